/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules of replay protection; see replay.h.
 */
#include "dataplane/transport/knet/replay.h"

#include <string.h>

#define WORD_BITS 64u
#define N_WORDS   (CN_REPLAY_WINDOW / WORD_BITS + 1)

/* Pongs with the old nonce have been on the wire, so they must not prove anything again. */
static void forget(struct cn_replay *r)
{
	*r = (struct cn_replay){.state = CN_REPLAY_UNKNOWN};
}

/* A daemon may be silent for long before it ends, as while it dumps core. */
static void lapse(struct cn_replay *r)
{
	uint64_t epoch = r->epoch;

	forget(r);
	r->lapsed_epoch = epoch;
}

/* Only a daemon's end releases this packet, so a late copy cannot tell anything false. */
static bool ends_epoch(const struct cn_replay *r, const struct cn_knet_packet *packet)
{
	uint64_t epoch = r->state == CN_REPLAY_UNKNOWN ? r->lapsed_epoch : r->epoch;

	return packet->has_trailer && packet->trailer.counter == CN_REPLAY_LAST && epoch != 0 &&
	       packet->trailer.epoch == epoch;
}

/* All that the node sent before this pong may have been recorded, and counts as seen. */
static void prove(struct cn_replay *r, const struct cn_knet_packet *pong, cn_ns now)
{
	uint64_t counter = pong->trailer.counter;

	*r = (struct cn_replay){.state = pong->has_trailer ? CN_REPLAY_EPOCH : CN_REPLAY_PLAIN,
		.epoch = pong->trailer.epoch,
		.previous = r->nonce,
		.heard_at = now,
		.highest = counter,
		.newest = counter,
		.floor = counter,
		.next_floor = counter,
		.floor_at = now};
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		r->last[i] = counter;
	}
}

static bool echoes(const struct cn_knet_packet *pong, uint64_t nonce, cn_ns limit, cn_ns now)
{
	cn_ns sent_at;

	memcpy(&sent_at, pong->ping.echo + CN_REPLAY_CLOCK_AT, sizeof(sent_at));
	return nonce != 0 &&
	       memcmp(pong->ping.echo + CN_REPLAY_NONCE_AT, &nonce, sizeof(nonce)) == 0 &&
	       now - sent_at <= limit;
}

static bool is_for(const struct cn_knet_packet *packet, uint32_t me)
{
	return packet->type == CN_KNET_DATA && packet->data.to_all
		       ? (packet->trailer.to & cn_knet_receiver_bit(me)) != 0
		       : packet->trailer.to == me;
}

static bool is_as_proven(const struct cn_replay *r, const struct cn_knet_packet *packet)
{
	return packet->has_trailer
		       ? r->state == CN_REPLAY_EPOCH && r->epoch == packet->trailer.epoch
		       : r->state == CN_REPLAY_PLAIN;
}

static enum cn_replay_verdict check_unproven(
	struct cn_replay *r, const struct cn_knet_packet *packet, cn_ns limit, cn_ns now)
{
	if (packet->type == CN_KNET_PONG && echoes(packet, r->nonce, limit, now)) {
		prove(r, packet, now);
		return CN_REPLAY_PROVEN;
	}
	/* A Corosync node that got its pong would take our data, trailer and all. */
	if (packet->type == CN_KNET_PING && (packet->has_trailer || r->state != CN_REPLAY_EPOCH)) {
		return CN_REPLAY_ANSWER;
	}
	return CN_REPLAY_UNPROVEN;
}

static void advance(struct cn_replay *r, uint64_t counter)
{
	uint64_t word = r->highest / WORD_BITS;
	uint64_t n = CN_MIN(counter / WORD_BITS - word, (uint64_t)N_WORDS);

	for (uint64_t i = 1; i <= n; i++) {
		r->seen[(word + i) % N_WORDS] = 0;
	}
	r->highest = counter;
}

/* The window alone does not shut out a packet that was lost: the node may be idle, or all its data
 * may be withheld while its pings pass. */
static void raise_floor(struct cn_replay *r, cn_ns now)
{
	if (now - r->floor_at >= CN_REPLAY_AGE) {
		r->floor = now - r->floor_at < 2 * CN_REPLAY_AGE ? r->next_floor : r->newest;
		r->next_floor = r->newest;
		r->floor_at = now;
	}
}

static enum cn_replay_verdict check_data(struct cn_replay *r, uint64_t counter)
{
	uint64_t *word = &r->seen[counter / WORD_BITS % N_WORDS];
	uint64_t bit = 1ull << counter % WORD_BITS;

	if (counter <= r->floor) {
		return counter == CN_REPLAY_PROBE ? CN_REPLAY_HARMLESS : CN_REPLAY_STALE;
	}
	if (counter > r->highest) {
		advance(r, counter);
	} else if (r->highest - counter >= CN_REPLAY_WINDOW) {
		return CN_REPLAY_STALE;
	} else if ((*word & bit) != 0) {
		return CN_REPLAY_DUPLICATE;
	}
	*word |= bit;
	return CN_REPLAY_ACCEPT;
}

/* Pings and probes have no window: on a slow link, any number of data packets may overtake them. */
static enum cn_replay_verdict check_counter(
	struct cn_replay *r, const struct cn_knet_packet *packet, cn_ns now)
{
	raise_floor(r, now);
	r->newest = CN_MAX(r->newest, packet->trailer.counter);
	if (packet->type == CN_KNET_DATA) {
		return check_data(r, packet->trailer.counter);
	}
	if (packet->trailer.counter <= r->last[packet->link]) {
		return CN_REPLAY_STALE;
	}
	r->last[packet->link] = packet->trailer.counter;
	return CN_REPLAY_ACCEPT;
}

enum cn_replay_verdict cn_replay_check(struct cn_replay *r, const struct cn_knet_packet *packet,
	uint32_t me, cn_ns limit, cn_ns now)
{
	enum cn_replay_verdict v;

	if (packet->has_trailer && !is_for(packet, me)) {
		return CN_REPLAY_STALE;
	}
	if (r->state != CN_REPLAY_UNKNOWN && now > r->heard_at + limit) {
		lapse(r);
	}
	if (ends_epoch(r, packet)) {
		forget(r);
		return CN_REPLAY_ACCEPT;
	}
	if (!is_as_proven(r, packet)) {
		return check_unproven(r, packet, limit, now);
	}
	/* The node answers a replay of our own old ping if it has restarted since. */
	if (packet->type == CN_KNET_PONG && !echoes(packet, r->nonce, limit, now) &&
		!echoes(packet, r->previous, limit, now)) {
		return CN_REPLAY_STALE;
	}
	v = packet->has_trailer ? check_counter(r, packet, now) : CN_REPLAY_ACCEPT;
	if (v == CN_REPLAY_ACCEPT) {
		r->heard_at = now;
	}
	return v;
}
