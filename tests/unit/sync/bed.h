/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A bed for the ordered half of synchronisation: a ring and engines that write down what happens in
 * one transcript. For tests only.
 */
#ifndef CN_SYNC_BED_H
#define CN_SYNC_BED_H

#include "dataplane/sync/sync.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BED_TEXT    8192u
#define BED_ENGINES 5u

/** One engine. What it sends is "state <service>.<n>". */
struct bed_engine {
	struct cn_engine engine;
	uint32_t n_states; /**< messages it sends in a synchronisation */
	uint32_t n_sent;
	bool not_ready;
	enum cn_verdict verdict;
	struct cn_out out;
	uint8_t buf[64];
};

/** Bits of the services "two" and "five". */
#define OURS 0x24ull

/** The engines: two that synchronise, two that do so on the control plane, one that does not. */
extern struct bed_engine bed_engines[BED_ENGINES];
/** What has happened since bed_clear(). */
extern char bed_text[BED_TEXT];
/** The unit. */
extern struct cn_sync *bed_sync;
/** Sequence number of the ring; bed_change() sets it, the messages have it. */
extern uint64_t bed_ring_seq;
/** What is forwarded to the control plane is written down. */
extern bool bed_hear;
/** What the control plane has to send: so many messages, and whether that is all. */
extern uint32_t bed_far_states;
extern bool bed_far_done;

/** Compares what has happened since the last call. */
void bed_expect(const char *what);
void bed_clear(void);
/** Writes down. */
void bed_put(const char *format, ...) __attribute__((format(printf, 1, 2)));

/** Own node 1, with the first n engines. */
void bed_open(uint32_t n, bool fixed);
/** Checks and frees the unit; as a teardown. */
int bed_close(void **state);

/** A configuration of nodes 1 to n, of which those up to n_trans came along. */
void bed_change(uint64_t seq, uint32_t n, uint32_t n_trans);
/** A message of node `from`, as the ring delivers it. */
void bed_deliver(uint32_t from, const uint8_t *data, size_t len);
void bed_list(uint32_t from, uint64_t services);
void bed_barrier(uint32_t from);
void bed_announce(uint32_t from, uint64_t features, uint32_t window, uint32_t rx_frames);
void bed_service(uint32_t from, uint32_t number, uint32_t function, uint32_t more);

/** The next own message goes into frames. @return false: there is none */
bool bed_send_one(void);
void bed_send_all(void);
/** A whole synchronisation in which all others say what we say. */
void bed_complete(uint32_t n, uint32_t n_services, uint64_t services);

#endif
