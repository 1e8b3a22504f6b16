/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The records in the disk's log and snapshots, and the rules by which every node accepts or drops
 * one. There is no I/O here. docs/internals/disk.md has the layouts and the reasons.
 */
#ifndef CN_DISK_RECORD_H
#define CN_DISK_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CN_RECORD_HEADER_MAX 48u /**< [bytes] */
#define CN_DISK_STATE_LEN    56u /**< encoded [bytes] */
#define CN_CHECKPOINT_LEN    64u /**< encoded [bytes] */

/** cn_record.client of a CONNECT that only fences, and takes the disk from nobody. */
#define CN_RECORD_NO_CLIENT UINT64_MAX

/** The numbers are stored. */
enum cn_record_kind {
	CN_RECORD_EXTENT = 0,   /**< a snapshot's chunk; in a log, a write that no fence stops */
	CN_RECORD_WRITE = 1,    /**< without data, the range becomes a hole */
	CN_RECORD_ALLOCATE = 2, /**< the range becomes zeros, and keeps its space */
	CN_RECORD_CONNECT = 3,  /**< a client has come: the fence */
	CN_RECORD_CONNECT_EXCLUSIVE = 4,
	CN_RECORD_SIZE = 5,    /**< the size goes from `offset` to `len`; at first from 0 */
	CN_RECORD_STATE = 6,   /**< a snapshot's first chunk; the data is a cn_disk_state */
	CN_RECORD_UNKNOWN = 7, /**< blocks that a snapshot lacks; `seen` is the sender's entry */
	CN_N_RECORD_KINDS
};

struct cn_record {
	enum cn_record_kind kind;
	uint64_t offset, len; /**< [bytes] */
	uint64_t server;      /**< the sending process's random number */
	uint64_t seen;    /**< an index that the server had applied while the client still waited */
	uint64_t client;  /**< the index of the CONNECT before its first write; 0 in that record */
	const void *data; /**< [len], or NULL */
};

/** What all nodes hold besides the volume. All zero until the log has a size. */
struct cn_disk_state {
	uint64_t size, first_size; /**< now, and at first [bytes] */
	uint64_t fence;            /**< the index of the last CONNECT */
	uint64_t fence_server;     /**< which sent that record */
	uint64_t fence_before;     /**< the index of the last CONNECT of any other server */
	uint64_t first_client;     /**< earlier clients may not write */
	uint64_t is_exclusive;     /**< `first_client` has connected exclusively */
};

/** A place in the log, and the state there. */
struct cn_checkpoint {
	uint64_t index; /**< of the last record; 0: none */
	struct cn_disk_state state;
};

enum cn_record_verdict {
	CN_RECORD_ACCEPTED,
	CN_RECORD_FENCED,     /**< it may be sent again if its client still waits */
	CN_RECORD_SUPERSEDED, /**< a later client has the disk */
	CN_RECORD_INVALID,    /**< it does not fit the disk's size */
};

/** Copies words between the host's byte order and the stored one, either way. @role any */
void cn_record_copy_words(void *to, const void *from, size_t len);

/** The data may be in its place already. @return the length in ret [bytes] @role any */
size_t cn_record_encode(const struct cn_record *record, void *ret);

/** ret->data points into `bytes`. @return false if they are malformed @role any */
bool cn_record_decode(const void *bytes, size_t len, struct cn_record *ret);

/** Moves the state on by the record at this index of the log. @return the verdict @role any */
enum cn_record_verdict cn_record_judge(
	struct cn_disk_state *state, const struct cn_record *record, uint64_t index);

/**
 * @param index of the record, a CONNECT_EXCLUSIVE
 * @return the index at which its client had connected: the record's data, if it has any
 * @role any
 */
uint64_t cn_record_opened(const struct cn_record *record, uint64_t index);

/** Writes CN_DISK_STATE_LEN bytes. @role any */
void cn_record_encode_state(const struct cn_disk_state *state, void *ret);

/** @return the state in CN_DISK_STATE_LEN bytes @role any */
struct cn_disk_state cn_record_decode_state(const void *bytes);

/** @return the checkpoint in CN_CHECKPOINT_LEN bytes @role any */
struct cn_checkpoint cn_record_decode_checkpoint(const void *bytes);

/** True if the record's range lies within a disk of this size. */
static inline bool cn_record_fits(const struct cn_record *record, uint64_t size)
{
	return record->offset <= size && record->len <= size - record->offset;
}

#endif
