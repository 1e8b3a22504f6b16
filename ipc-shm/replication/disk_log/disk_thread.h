/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A store on a real directory, with a thread that executes its requests and one for its
 * maintenance, so that the caller never waits for the disk.
 */
#ifndef CN_DISK_THREAD_H
#define CN_DISK_THREAD_H

#include "ipc-shm/replication/disk_log/store.h"

#define CN_DISK_QUEUE_MAX 64u /**< requests that are submitted and not yet taken back */

struct cn_disk_thread;

/**
 * Opens the directory, which is made if it is missing, and starts the threads with all signals
 * blocked, placed as thread_placement.h says. options->random is chosen here.
 *
 * @return as cn_store_open()
 * @role any
 */
CN_MUST_CHECK int cn_disk_thread_open(const char *path, const struct cn_store_options *options,
	char text[CN_STORE_TEXT_MAX], struct cn_disk_thread **ret);

/** Executes what is queued, finishes the store and closes it. Takes NULL. @role owner */
void cn_disk_thread_close(struct cn_disk_thread *disk);

/** Queues a request; fewer than CN_DISK_QUEUE_MAX must be open. Never waits. @role owner */
void cn_disk_thread_submit(struct cn_disk_thread *disk, struct cn_store_request *request);

/** As cn_store_format_ahead(), on the caller's thread. @return as that. @role owner */
struct cn_formatted *cn_disk_thread_format_ahead(
	struct cn_disk_thread *disk, const void *entries, size_t len);

/**
 * Makes no system call.
 *
 * @return the oldest open request if it is complete, else NULL
 * @role owner
 */
struct cn_store_request *cn_disk_thread_take(struct cn_disk_thread *disk);

/** Waits for all open requests, and drops their completions. Takes NULL. @role owner */
void cn_disk_thread_drain(struct cn_disk_thread *disk);

/**
 * Call it before sleeping on cn_disk_thread_fd(): it clears the descriptor, and has the next
 * completion make it readable.
 *
 * @return false if a completion is there already: do not sleep
 * @role owner
 */
bool cn_disk_thread_arm(struct cn_disk_thread *disk);

/** Says that nobody sleeps any longer, so the next completion needs no system call. @role owner */
void cn_disk_thread_disarm(struct cn_disk_thread *disk);

/** Ends a sleep on cn_disk_thread_fd() that is armed, as a completion would. @role any */
void cn_disk_thread_wake(struct cn_disk_thread *disk);

/** @return an eventfd for poll() or epoll; do not read it @role owner */
int cn_disk_thread_fd(const struct cn_disk_thread *disk);

#endif
