/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A reliable byte stream over datagrams, with selective retransmits and a congestion window. Pure.
 *
 * Offsets only grow. Each datagram has a timestamp that only grows too, and that ACKs echo. A
 * probe is a datagram without data: it names the oldest offset that the sender still has, and the
 * highest that it has sent. So one mechanism opens a stream, reveals a lost tail, and lets a
 * receiver skip what the sender has given up. Only holes that an ACK names are retransmitted.
 */
#ifndef CN_STREAM_H
#define CN_STREAM_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stddef.h>

/** Holes that a receiver tracks; further ones merge with the last. */
#define CN_STREAM_HOLES_MAX 16u

struct cn_stream_limits {
	size_t buffer;   /**< of a receiver [bytes]; a power of 2 */
	size_t segment;  /**< the data of one datagram [bytes] */
	cn_ns ack_delay; /**< also half of the queueing delay that a sender aims at */
	cn_ns probe_max; /**< between two probes */
	cn_ns hot_floor; /**< the shortest probe timeout of a hot ring; 0: the ring is not hot */
};

/** The bytes of a stream, each at its offset modulo `cap`. */
struct cn_stream_buffer {
	uint8_t *mem;
	size_t cap; /**< [bytes] a power of 2 */
};

struct cn_stream_holes {
	uint64_t n;
	struct cn_stream_range {
		uint64_t from, to;
	} at[CN_STREAM_HOLES_MAX]; /**< [n] ascending */
};

/** A receiver's state, which travels as its ACK. */
struct cn_stream_ack {
	uint64_t echo;     /**< the latest timestamp that has arrived */
	uint64_t consumed; /**< the reader needs nothing before this offset */
	uint64_t seen;     /**< all before this offset has arrived, or is in a hole */
	struct cn_stream_holes holes;
};

/** What to send next. */
struct cn_stream_segment {
	enum { CN_SEGMENT_NONE, CN_SEGMENT_PROBE, CN_SEGMENT_RETRANSMIT, CN_SEGMENT_NEW } kind;
	bool wants_ack; /**< without the delay */
	struct cn_stream_range range;
};

/** Limits the bytes in flight. A round ends when all that was sent before it is acknowledged. */
struct cn_stream_congestion {
	uint64_t window;
	uint64_t ceiling; /**< lowered by loss */
	uint64_t round_end;
	uint64_t peak; /**< the most that was acknowledged in one period of this round [bytes] */
	uint64_t in_period;
	cn_ns period_end;
	bool drained;      /**< an ACK of this round has met no long queue */
	bool filled, lost; /**< in this round */
};

/** What has happened since the receiver last got further, or had everything. It outlasts restarts.
 */
struct cn_stream_stall {
	uint32_t n_retransmits; /**< of the first missing byte */
	uint32_t n_copies;      /**< the same, but the owner does not clear it */
	bool retried;           /**< by a probe or a retransmit; the owner may clear it */
	/* The owner counts the signs of life that the receiver gives by other ways. */
	uint32_t n_reports;
	cn_ns reported_at;
};

struct cn_stream_sender {
	uint64_t start;    /**< the oldest offset that the receiver may need */
	uint64_t received; /**< without a hole */
	uint64_t seen, sent;
	uint64_t echo;
	struct cn_stream_holes holes; /**< that are to be retransmitted */
	uint64_t retransmitted_at;    /**< a timestamp */
	uint64_t n_retransmitted;     /**< bytes that may still be on their way */
	cn_ns rtt, min_rtt;           /**< 0 before the first ACK */
	cn_ns probe_at;               /**< 0: at once */
	uint32_t n_probes;            /**< since the last progress */
	struct cn_stream_congestion congestion;
	struct cn_stream_stall stall;
};

/** Copies len bytes, at most `cap`, to their place. @role owner */
void cn_stream_put(const struct cn_stream_buffer *b, uint64_t offset, const void *data, size_t len);

/** @return len bytes in one piece: in place, or in scratch[len] if they wrap. @role owner */
const void *cn_stream_view(
	const struct cn_stream_buffer *b, uint64_t offset, size_t len, void *scratch);

/** Has a sender, which is zero at first, go on at this offset or a later one. @role owner */
void cn_stream_restart(struct cn_stream_sender *s, uint64_t offset);

/**
 * @param end of the bytes that are ready to be sent
 * @return the next datagram. Its data does not wrap in a buffer of at least limits->buffer
 * @role owner
 */
struct cn_stream_segment cn_stream_next(const struct cn_stream_sender *s,
	const struct cn_stream_limits *limits, uint64_t end, cn_ns now);

/** That datagram has left with this timestamp, which is about the time. @role owner */
void cn_stream_sent(struct cn_stream_sender *s, const struct cn_stream_limits *limits,
	const struct cn_stream_segment *segment, uint64_t timestamp);

/**
 * @param ack    untrusted, but with at most CN_STREAM_HOLES_MAX holes
 * @param unread the part of the round trip that is due to programs which poll late
 * @role owner
 */
void cn_stream_acked(struct cn_stream_sender *s, const struct cn_stream_limits *limits,
	const struct cn_stream_ack *ack, cn_ns unread, cn_ns now);

/** Takes a datagram's data, unless it lies outside the buffer. @role owner */
void cn_stream_receive(struct cn_stream_ack *r, const struct cn_stream_buffer *b, uint64_t offset,
	const void *data, size_t len);

/** Takes a probe, whose range is no longer than the buffer. @role owner */
void cn_stream_probed(struct cn_stream_ack *r, struct cn_stream_range range);

/** @return how much lies behind `consumed` without a hole [bytes]. @role owner */
static inline size_t cn_stream_readable(const struct cn_stream_ack *r)
{
	return (size_t)((r->holes.n != 0 ? r->holes.at[0].from : r->seen) - r->consumed);
}

/** True if all up to `end` is sent, and neither a probe nor a retransmit is due. */
static inline bool cn_stream_is_idle(const struct cn_stream_sender *s, uint64_t end, cn_ns now)
{
	return end <= s->sent && s->holes.n == 0 && now < s->probe_at;
}

#endif
