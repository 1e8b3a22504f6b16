/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A test bed for the engine of replicated keys: several nodes, each with a map, a state directory
 * and an engine, and rings that order their messages, break, and are synchronised like real ones.
 * The test decides whom messages reach that are under way when a ring breaks. For tests only.
 */
#ifndef CN_KEYS_BED_H
#define CN_KEYS_BED_H

#include "controlplane/engines/engine.h"
#include "controlplane/engines/keys/keys_engine.h"
#include "controlplane/engines/votequorum/vote_conf.h"

#include <stdbool.h>
#include <stdint.h>

#define BED_NODES    5u
#define BED_MESSAGES 256u
/** Result of a change that is not answered yet. */
#define BED_WAITS 1000

/** Prepares nodes 1 to n, none of which runs. Every ring of more than half of them has quorum. */
void bed_open(uint32_t n);
/** Sets the options of votequorum, before any node starts. NULL: there is no provider. */
void bed_quorum(const struct cn_vote_conf *conf);
/** Sets a node's votes for the next rings. */
void bed_votes(uint32_t node, uint32_t votes);
/** Replaces the engines' clock. */
void bed_clock(cn_ns (*now)(void));
/** Stops everything and removes all files. @return 0 */
int bed_close(void **state);

/** Starts or ends a node's daemon; its files stay. A node that runs is alone, without a ring. */
void bed_start(uint32_t node);
void bed_stop(uint32_t node);
bool bed_runs(uint32_t node);
/** The node's engine; it runs. */
struct cn_keys *bed_engine(uint32_t node);
/** The file of the node's keys. */
const char *bed_file(uint32_t node);
/** What the node has logged since its start. */
const char *bed_log(uint32_t node);
/** What the node has tried to send in all synchronisations. */
uint64_t bed_sync_bytes(uint32_t node);

/** The node's messages find no room. */
void bed_full(uint32_t node, bool full);
/** While its disk has failed, a node stores no ring number; its keys are still written. */
void bed_ring_disk_failed(uint32_t node, bool failed);
/** The next rings get numbers from seq on. */
void bed_next_ring_seq(uint64_t seq);
/** Allows the node's engine to end its daemon, which keeps running until bed_stop(). */
void bed_may_leave(uint32_t node);
/** A member of later rings that has no such engine; the others are told nothing by it. */
void bed_stranger(bool is_there);

/**
 * A client of the node makes a change.
 *
 * @param ret_rc [1] becomes BED_WAITS, and what is answered; lives until bed_close()
 * @return 0: it is under way; -errno: answered
 */
int bed_write(uint32_t node, const struct cn_map_write *w, int *ret_rc);
/** The same for a text. */
int bed_set(uint32_t node, const char *key, const char *value, int *ret_rc);

/** Delivers up to n of the messages that wait, chosen by pick, to all of their ring. */
void bed_deliver(uint32_t n, uint32_t (*pick)(uint32_t below));
/** Runs the engines' timers. @return whether an engine still has one, as for its disk */
bool bed_tick(void);
/** Delivers everything and waits for the disks. */
void bed_settle(void);
/** A message of `from`, delivered in its ring; body as on the wire. */
void bed_forge(uint32_t from, uint16_t function, const void *body, uint32_t len);

/**
 * Rings form again, one of the running nodes of each group. Messages that were under way are
 * received by those of their ring that pick chooses, and always by their sender.
 *
 * @param group [BED_NODES] by node - 1
 * @param whole false: the new rings are not synchronised before they break; then this must be
 *   called again
 */
void bed_rings(const uint32_t *group, bool whole, uint32_t (*pick)(uint32_t below));
/** All running nodes in one ring, nothing lost. */
void bed_together(void);

/** The number of the node's ring; 0 unless that has synchronised its keys. */
uint64_t bed_ring_of(uint32_t node);
/** All members of each ring have the same keys, and equal digests mean that. */
void bed_check_equal(void);
/** Has the ring of the node quorum, or without a provider, all nodes? */
bool bed_quorate(uint32_t node);
/** The text of a key at a node; NULL: it is not there. */
const char *bed_get(uint32_t node, const char *key);

#endif
