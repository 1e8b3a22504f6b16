/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The datagrams between two replicas, and the frames of the streams that they carry. As in wire.h,
 * the structs have no padding and travel as they are.
 */
#ifndef CN_DURABLE_DATAGRAM_H
#define CN_DURABLE_DATAGRAM_H

#include "ipc-shm/replication/consensus/direct/stream.h"
#include "ipc-shm/replication/consensus/wire.h"

/** The two streams from one replica to another. */
enum cn_direct_stream {
	CN_STREAM_UNICAST,   /**< submissions to the sequencer, fetches and snapshots */
	CN_STREAM_SEQUENCED, /**< the sequencer's order; the same bytes for every follower */
	CN_N_STREAMS
};

enum cn_datagram_kind { CN_DATAGRAM_DATA = 1, CN_DATAGRAM_PROBE, CN_DATAGRAM_ACK };

struct cn_datagram {
	uint16_t magic;
	uint8_t kind;
	uint8_t stream;
	union {
		uint32_t wants_ack;
		uint32_t late_us; /**< of an ACK: by so much its sender's program has polled late */
	};
	uint64_t incarnation; /**< of the sender */
	union {
		/** DATA has its bytes in place of range.to. */
		struct {
			uint64_t timestamp;
			struct cn_stream_range range;
		} segment;
		/** It ends behind its last hole. */
		struct {
			uint64_t to;        /**< an incarnation */
			uint64_t sequences; /**< the epoch that the sender is ordering, or 0 */
			struct cn_durable_record record; /**< zero before the sender's first */
			struct cn_stream_ack state;
		} ack;
	};
};

#define CN_DATAGRAM_DATA_HEAD offsetof(struct cn_datagram, segment.range.to)
#define CN_DATAGRAM_PROBE_LEN (CN_DATAGRAM_DATA_HEAD + sizeof(uint64_t))
#define CN_DATAGRAM_ACK_HEAD  offsetof(struct cn_datagram, ack.state.holes.at)

/** Precedes each message of wire.h in a stream. The next frame is aligned to 8. */
struct cn_direct_frame {
	uint64_t len;                 /**< of the message [bytes] */
	uint64_t epoch, proposer;     /**< of the last proposal that the sender has followed */
	uint64_t serial;              /**< from 1 in each epoch; 0 for fetches and snapshots */
	struct coronet_member origin; /**< of the message */
};

/** @return the room that a message of len bytes takes in a stream [bytes]. @role any */
static inline size_t cn_direct_frame_size(size_t len)
{
	return sizeof(struct cn_direct_frame) + CN_ALIGN_UP(len, (size_t)8);
}

/**
 * Reads an untrusted datagram. For DATA, range.to is filled in.
 *
 * @return false if it is malformed; *ret is then undefined
 * @role any
 */
CN_MUST_CHECK bool cn_datagram_decode(const void *data, size_t len, struct cn_datagram *ret);

#endif
