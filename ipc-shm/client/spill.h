/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The spill space of a connection: sparse storage for data of any size that one process has taken
 * out of the deliver ring and another may have to deliver (aside.h, assembly.h). It exists from the
 * first fork() on; until then such data is on the heap.
 *
 * The connections of a library share one file in memory, and take blocks of it as they write. What
 * the file cannot take (RLIMIT_FSIZE, no descriptor) stays on the writer's heap, where only it and
 * its later children find it. So a program whose children do not use the handle needs no file.
 *
 * The connection's dispatch lock guards writing, reading and discarding.
 */
#ifndef CN_SPILL_H
#define CN_SPILL_H

#include "rings/base/bits.h"
#include "rings/base/list.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** A spill space as one process sees it. All zero until cn_spill_open(). */
struct cn_spill {
	bool in_use;                /**< the connection has crossed fork() */
	struct cn_spill_file *file; /**< NULL: there was no memory, and every write fails */
	uint64_t id;                /**< marks its blocks in the file */
	struct cn_list copies;      /**< its blocks on this heap; changed under CN_FORK_LISTS */
};

/** Opens an empty space. Call it from a fork hook. @return nothing: see `file` @role any */
void cn_spill_open(struct cn_spill *s);

/** Closes it in this process, if it is open. The others keep its data. @return nothing @role any */
void cn_spill_close(struct cn_spill *s);

/**
 * Appends to a range, or starts one. Never raises SIGXFSZ.
 *
 * @param s      spill space
 * @param offset [bytes]
 * @param data   [len bytes]
 * @return false: there is no memory, or the end of the range is on another process's heap
 * @role any
 */
CN_MUST_CHECK bool cn_spill_write(
	struct cn_spill *s, uint64_t offset, const void *data, size_t len);

/**
 * Reads what some process has written.
 *
 * @param s      spill space
 * @param offset [bytes]
 * @param ret    [len bytes] filled
 * @return false: it was discarded, or is on another process's heap
 * @role any
 */
CN_MUST_CHECK bool cn_spill_read(const struct cn_spill *s, uint64_t offset, size_t len, void *ret);

/** Frees the blocks that lie wholly in len bytes at offset, if any. @return nothing @role any */
void cn_spill_discard(struct cn_spill *s, uint64_t offset, uint64_t len);

#endif
