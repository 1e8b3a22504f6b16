/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The spill file of a connection: a sparse file in memory for data of any size that one process has
 * taken out of the deliver ring and another may have to deliver (aside.h, assembly.h). It exists
 * from the first fork() on; until then such data is on the heap.
 */
#ifndef CN_SPILL_H
#define CN_SPILL_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** A spill file. All zero until cn_spill_open(). */
struct cn_spill {
	bool in_use; /**< the connection has crossed fork(): data may not stay on the heap */
	int fd;      /**< if in_use; -1: it could not be created, and every write fails */
};

/** Creates the file, closed on exec. @return nothing: see `fd` @role any */
void cn_spill_open(struct cn_spill *s);

/** Closes the file in this process, if there is one. @return nothing @role any */
void cn_spill_close(struct cn_spill *s);

/**
 * Writes to the file.
 *
 * @param s      spill file
 * @param offset [bytes]
 * @param data   [len bytes]
 * @return false: there is no file or no memory, or RLIMIT_FSIZE forbids it
 * @role any
 */
CN_MUST_CHECK bool cn_spill_write(
	const struct cn_spill *s, uint64_t offset, const void *data, size_t len);

/**
 * Reads what some process has written.
 *
 * @param s      spill file
 * @param offset [bytes]
 * @param ret    [len bytes] filled
 * @return false: it is not there
 * @role any
 */
CN_MUST_CHECK bool cn_spill_read(const struct cn_spill *s, uint64_t offset, size_t len, void *ret);

/** Frees the memory of len bytes at offset, if there is a file. @return nothing @role any */
void cn_spill_discard(const struct cn_spill *s, uint64_t offset, uint64_t len);

#endif
