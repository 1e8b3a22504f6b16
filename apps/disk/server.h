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

/** Only server.c changes it, but for `n_clients`. */
extern struct cn_nbd_server {
	pthread_mutex_t lock;
	pthread_cond_t polled; /**< signalled at least every 100 ms */
	coronet_group_t group;
	bool is_ready;      /**< the replica has a majority, and has caught up */
	bool is_admitted;   /**< and the log has a size, which is at least size= */
	bool is_barred;     /**< the replica differs from the majority, so it only votes */
	uint64_t last_read; /**< the number of the latest read that has ended */
	uint64_t n_failed_reads;
	uint64_t n_clients;
	bool is_ending; /**< so no client may connect */
} cn_nbd_server;

/** Checks the volume and the daemon while errors still reach the terminal. @return 0 @role any */
int cn_nbd_server_prepare(void);

/** Joins the group and starts the threads, after nbdkit's fork(). @return 0 @role any */
int cn_nbd_server_start(void);

/** Ends the threads, leaves the group, and writes the deferred zeros. @role any */
void cn_nbd_server_stop(void);

/**
 * Sends a record as this server's. The submission must stay in place while it is open.
 *
 * @return false: try again after the next poll
 * @role owner
 */
bool cn_nbd_server_submit(struct cn_record record, struct cn_submission *submission);

/** Closes a submission if it is open. Its record may still be applied. @role owner */
void cn_nbd_server_abandon(struct cn_submission *submission);

#endif
