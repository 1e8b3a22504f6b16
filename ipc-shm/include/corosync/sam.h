/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libsam: supervision of a process. sam_register() forks: the process that calls it becomes the
 * supervisor and does not return; its child continues, and if that ends or falls silent the policy
 * says what happens. Compatible with Corosync's library of this name.
 *
 * A process can supervise one program. Calls in the wrong order return CS_ERR_BAD_HANDLE. Every
 * child can use the handles of other libraries that were opened before sam_register(); threads do
 * not cross it. A process that the child forks may make the calls below, but has its own copy of
 * the stored data and no callback thread; if it is killed in a call that waits for the supervisor,
 * later calls return CS_ERR_LIBRARY. See coronet_libraries(7).
 */
#ifndef COROSYNC_SAM_H_DEFINED
#define COROSYNC_SAM_H_DEFINED

#include <corosync/corotypes.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What happens when the child ends in or after sam_start(), or is silent for too long. */
typedef enum {
	SAM_RECOVERY_POLICY_QUIT = 1,    /**< the supervisor ends with the child's status */
	SAM_RECOVERY_POLICY_RESTART = 2, /**< a new child returns from sam_register() */
	/** Flag: sam_start() waits for quorum; its loss, or the daemon's end, is a failure. */
	SAM_RECOVERY_POLICY_QUORUM = 0x08,
	SAM_RECOVERY_POLICY_QUORUM_QUIT = SAM_RECOVERY_POLICY_QUORUM | SAM_RECOVERY_POLICY_QUIT,
	SAM_RECOVERY_POLICY_QUORUM_RESTART =
		SAM_RECOVERY_POLICY_QUORUM | SAM_RECOVERY_POLICY_RESTART,
	/** Flag: the supervisor publishes its state in the keys resources.process.PID.* */
	SAM_RECOVERY_POLICY_CMAP = 0x10,
	SAM_RECOVERY_POLICY_CONFDB = 0x10
} sam_recovery_policy_t;

/** Checks whether all is well. @return 0: yes; otherwise no more signs of life are sent */
typedef int (*sam_hc_callback_t)(void);

/**
 * Prepares supervision; once per process.
 *
 * @param time_interval the longest silence [ms]; 0: only the child's end counts
 * @return CS_OK; CS_ERR_BAD_HANDLE: not the first time; CS_ERR_INVALID_PARAM: no such policy; with
 *         QUORUM also the errors of connecting
 */
cs_error_t sam_initialize(int time_interval, sam_recovery_policy_t recovery_policy);

/** Ends supervision for good. The child continues. */
cs_error_t sam_finalize(void);

/** From now on failures count. With QUORUM it waits for quorum. */
cs_error_t sam_start(void);

/** Until the next sam_start() failures do not count. */
cs_error_t sam_stop(void);

/** The signal that comes before SIGKILL, one interval earlier; SIGTERM at first. */
cs_error_t sam_warn_signal_set(int warn_signal);

/**
 * Forks. Returns in the child, and again in each further child.
 *
 * @param instance_id 1 in the first child, then one more each time; may be NULL
 * @return CS_OK; CS_ERR_LIBRARY: it cannot fork; with CMAP also the errors of connecting
 */
cs_error_t sam_register(unsigned int *instance_id);

/** A sign of life. */
cs_error_t sam_hc_send(void);

/**
 * Starts a thread that sends signs of life, and calls cb once per interval.
 *
 * @param cb NULL: the program sends signs of life itself again
 * @return CS_OK; CS_ERR_INVALID_PARAM: there is no interval; CS_ERR_LIBRARY: no thread
 */
cs_error_t sam_hc_callback_register(sam_hc_callback_t cb);

/** @param size of what sam_data_store() has stored last [bytes]; 0: nothing */
cs_error_t sam_data_getsize(size_t *size);

/** @param data [size] gets what was stored; CS_ERR_INVALID_PARAM: it is longer */
cs_error_t sam_data_restore(void *data, size_t size);

/** Stores data for later children. NULL: forgets what was stored. */
cs_error_t sam_data_store(const void *data, size_t size);

/** With CMAP: the child is killed, its state becomes failed, and it is not restarted. */
cs_error_t sam_mark_failed(void);

#ifdef __cplusplus
}
#endif

#endif
