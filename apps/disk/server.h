/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This node's replica, with the thread that polls it and the thread that takes checkpoints.
 * nbdkit's threads share the replica under one lock, whose holder is the owner.
 */
#ifndef CN_DISK_SERVER_H
#define CN_DISK_SERVER_H

#include "apps/disk/copy.h"

#include <pthread.h>
#include <sys/queue.h>

/** The most data in one record [bytes]. */
#define CN_NBD_DATA_MAX (CORONET_WRITE_MAX - 4096u)

/** A record of this node on its way through the log. */
struct cn_submission {
	uint64_t number;                /**< the replica's; 0: it is not open */
	enum cn_record_verdict verdict; /**< an unknown outcome counts as fenced */
	uint64_t index;
	uint64_t *first_index; /**< if not NULL and still 0, also receives `index` */
	uint64_t left_len;     /**< bytes of the piece that follow this record */
	TAILQ_ENTRY(cn_submission) link;
};

/** What a request sleeps for. With neither, it is woken by each poll. */
struct cn_wait {
	const struct cn_submission *submission; /**< until that is closed; or NULL */
	uint64_t read;                          /**< until this barrier has passed; or 0 */
};

/** Only server.c changes it, but for `n_clients`. */
extern struct cn_nbd_server {
	pthread_mutex_t lock;
	coronet_group_t group;
	bool is_ready;    /**< the replica has a majority, and has caught up */
	bool is_admitted; /**< and the log has a size, which is at least size= */
	bool is_barred;   /**< the replica differs from the majority, so it only votes */
	_Atomic uint64_t n_failed_reads;
	uint64_t n_clients;
	bool is_ending; /**< so no client may connect */
} cn_nbd_server;

/** Checks the volume and the daemon while errors still reach the terminal. @return 0 @role any */
int cn_nbd_server_prepare(void);

/** Joins the group and starts the threads, after nbdkit's fork(). @return 0 @role any */
int cn_nbd_server_start(void);

/** Ends the threads, leaves the group, and takes a last checkpoint. @role any */
void cn_nbd_server_stop(void);

/**
 * Sends a record as this server's. The submission must stay in place while it is open.
 *
 * @return false: try again after the next poll
 * @role owner
 */
bool cn_nbd_server_submit(struct cn_record record, struct cn_submission *submission);

/** @return the number of a read barrier that begins after this call, for many reads @role owner */
uint64_t cn_nbd_server_barrier(void);

/**
 * Releases the lock, and sleeps for at most about 200 ms. It returns without the lock.
 *
 * @return true if what it has waited for has happened
 * @role owner
 */
bool cn_nbd_server_sleep(struct cn_wait wait);

/** Closes a submission if it is open. Its record may still be applied. @role owner */
void cn_nbd_server_abandon(struct cn_submission *submission);

/** A read is repeated if this changes meanwhile. It needs no lock. */
static inline uint64_t cn_nbd_server_count_setbacks(void)
{
	return cn_nbd_server.n_failed_reads + cn_copy.n_restores;
}

#endif
