/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes the memory resident that a node has taken while it opened, so that its poll thread takes
 * no page fault. Transports, engines, DPDK and OpenSSL each allocate their own, so that memory is
 * found by comparing the process's mappings before and after. Of a thread's stack only the top is
 * taken, and of the loaded programs and libraries the small segments.
 *
 * The older mappings of an embedded node's process are the application's, and are left alone.
 *
 * A new anonymous mapping does not show which thread has made it. If there is more of such memory
 * than the node can have allocated, all of it is left alone, so that an application's reservation
 * does not become resident.
 */
#ifndef CN_RESIDENT_H
#define CN_RESIDENT_H

#include <stdbool.h>
#include <stddef.h>

struct cn_resident;

struct cn_resident_found {
	size_t bytes;    /**< that cn_resident_touch() would add at most */
	size_t doubtful; /**< anonymous memory that it would leave alone [bytes] */
};

/**
 * Notes the mappings that are not the node's. cn_resident_find() reports a failure to read them.
 *
 * @param owns_process the node is a daemon, whose heap has begun before this call
 * @return NULL: no memory
 * @role control
 */
struct cn_resident *cn_resident_begin(bool owns_process);

/** Keeps [len bytes] out of the comparison. @role control */
void cn_resident_skip(struct cn_resident *r, const void *mem, size_t len);

/** Names [len bytes] that are the node's, whatever the comparison finds. @role control */
void cn_resident_add(struct cn_resident *r, const void *mem, size_t len);

/**
 * Finds what is to be touched, once.
 *
 * @param heap_max the most that the node's new anonymous memory can lack of being resident [bytes]
 * @return 0; -errno: /proc/self/maps cannot be read
 * @role control
 */
int cn_resident_find(struct cn_resident *r, size_t heap_max, struct cn_resident_found *ret);

/** Maps the pages that were found, and those of the process's code. @role control */
void cn_resident_touch(const struct cn_resident *r);

/** @param r NULL is fine. @role control */
void cn_resident_free(struct cn_resident *r);

#endif
