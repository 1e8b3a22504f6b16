/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The two files that keep ring ids unique: ringid_N, Corosync's file with the ring number, and
 * starts_N, which counts the daemon's starts and lets rings form while ringid_N cannot be written
 * (controlplane/membership/ring_seq.h). Repeats failed writes and reports them. Used by the control
 * loop, which never waits for the disk once the store is open.
 */
#ifndef CN_RING_ID_STORE_H
#define CN_RING_ID_STORE_H

#include "controlplane/engines/map.h"
#include "rings/base/time.h"

#include <stddef.h>
#include <stdint.h>

/** Rings wait this long for a write; then the disk counts as failed. */
#define CN_RING_ID_STORE_HANG CN_SEC(2)

struct cn_ring_id_store;

/** Where the files are, and where their faults are published. */
struct cn_ring_id_store_conf {
	const char *dir;          /**< the state directory */
	const char *corosync_dir; /**< static; gets a copy of each ring id. NULL: none */
	uint32_t node;
	struct cn_map *keys; /**< outlives the store */
};

/** What membership has to know. */
struct cn_ring_id_result {
	enum { CN_RING_ID_NO_NEWS, CN_RING_ID_WRITTEN, CN_RING_ID_FAILED } kind;
	uint64_t ring_seq;     /**< WRITTEN: the number on disk */
	uint64_t start_number; /**< FAILED: this start's; 0: it is not on disk either */
};

/**
 * Reads both files, proves that the ring number can be written, and counts this start.
 *
 * @param ret_seq the ring number on disk
 * @param errbuf  [errlen] on failure: file, cause and remedy
 * @return the store; NULL: this node must not start
 * @role control, at start
 */
CN_MUST_CHECK struct cn_ring_id_store *cn_ring_id_store_open(
	const struct cn_ring_id_store_conf *conf, uint64_t *ret_seq, char *errbuf, size_t errlen);

/** Tries once more to write what has failed, and frees the store. NULL is fine. @role control */
void cn_ring_id_store_close(struct cn_ring_id_store *s);

/** Has a ring number written. Never blocks. @return nothing. @role control */
void cn_ring_id_store_write(struct cn_ring_id_store *s, uint64_t ring_seq, cn_ns now);

/** @return a descriptor that is readable when cn_ring_id_store_poll() is due. @role control */
int cn_ring_id_store_fd(const struct cn_ring_id_store *s);

/** @return when cn_ring_id_store_poll() is due at the latest, or CN_NEVER. @role control */
cn_ns cn_ring_id_store_deadline(const struct cn_ring_id_store *s);

/** Collects results and repeats writes. @return FAILED each second while it lasts. @role control */
struct cn_ring_id_result cn_ring_id_store_poll(struct cn_ring_id_store *s, cn_ns now);

#endif
