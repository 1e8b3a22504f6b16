/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stands in for the daemons' direct datagrams. They share the ring's network and its faults, and
 * arrive only in the regular configuration in which they were sent. Also the predicate D14.
 */
#include "tests/sim/cluster/net.h"
#include "tests/sim/durable/parts.h"

/** Of the trial for D14: how long one write may take [token timeouts]. */
#define WRITE_TOKENS 40u

/** Precedes a datagram on the network. */
struct envelope {
	uint64_t ring;
	struct coronet_member from, to;
};

static uint64_t ring_of(const struct slot *s)
{
	return s->node->ring.seq * SLOTS_MAX + s->node->ring.rep;
}

static bool is_running(const struct slot *s)
{
	return link_is_member(s) && s->regular && run.sim->now >= s->node->paused_until;
}

size_t datagrams_of_ring(const struct slot *s)
{
	struct cn_rng rng = cn_rng_init(ring_of(s), run.plain_ring_ppm);

	return s->lacks_datagrams || cn_rng_chance(&rng, run.plain_ring_ppm)
		       ? 0
		       : CN_DURABLE_DATAGRAM_MIN +
				 cn_rng_scale(&rng, DATAGRAM_MAX - CN_DURABLE_DATAGRAM_MIN);
}

size_t datagrams_max(void *env)
{
	return ((const struct slot *)env)->datagram_max;
}

/** One ring in five is hot. The length of its datagrams is random, and the same at all its nodes.
 */
bool datagrams_are_hot(void *env)
{
	return datagrams_max(env) % 5 == 1;
}

static void arrive(uint32_t to_idx, const uint8_t *data, uint32_t len)
{
	struct slot *to = &run.slots[to_idx];
	struct envelope e;

	memcpy(&e, data, sizeof e);
	if (is_running(to) && to->pid == e.to.pid && e.ring == ring_of(to) &&
		!chance(to->loss_ppm)) {
		link_push_datagram(to, e.from, data + sizeof e, len - sizeof e);
	}
}

bool datagrams_send(void *env, const struct cn_durable_packet *p)
{
	struct slot *s = env;
	struct {
		struct envelope e;
		uint8_t data[DATAGRAM_MAX];
	} out = {.e = {.ring = ring_of(s), .from = {s->node->id, s->pid}}};

	cn_assert(p->head_len + p->len <= s->datagram_max);
	if (chance(QUEUE_FULL_PPM)) {
		return false;
	}
	link_note_record(s);
	memcpy(out.data, p->head, p->head_len);
	if (p->len != 0) {
		memcpy(out.data + p->head_len, p->body, p->len);
		strikes_aim(s, 256);
	}
	for (uint32_t i = 0; i < p->n_to && is_running(s); i++) {
		out.e.to = p->to[i];
		cn_net_carry(run.sim->net, s->idx, p->to[i].node - 1, &out,
			(uint32_t)(sizeof out.e + p->head_len + p->len), arrive);
	}
	return true;
}

void datagrams_flush(void *env)
{
	(void)env;
}

/** @return bits of the sequencer and a majority of voters; 0 unless all share one direct epoch */
static uint32_t draw_majority(void)
{
	const struct cn_durable *first = run.slots[0].d;
	const uint32_t from = (uint32_t)below(run.n_slots);
	uint32_t sequencer = 0;
	uint32_t voters = 0;

	for (uint32_t i = 0; i < run.n_slots; i++) {
		const struct slot *s = &run.slots[(from + i) % run.n_slots];

		if (first == NULL || s->d == NULL || !cn_durable_in_direct_epoch(s->d) ||
			s->d->election.epoch != first->election.epoch ||
			!cn_durable_current(s->d)) {
			return 0;
		}
		sequencer |= (uint32_t)cn_durable_sequences(s->d) << s->idx;
		if (cn_durable_is_voter(&first->history.voters, s->node->id) &&
			2 * (uint32_t)__builtin_popcount(voters) <= first->history.voters.n) {
			voters |= 1u << s->idx;
		}
	}
	return sequencer != 0 ? sequencer | voters : 0;
}

/** @return whether the voters among these complete a burst of writes and a read each */
static bool all_write(uint32_t those)
{
	bool open = true;

	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		for (uint32_t i = 0; i < 16 && (those >> s->idx & 1); i++) {
			program_write(s);
			s->last_number = 0;
			process_wake(s, run.sim->now + 1);
		}
	}
	for (uint32_t i = 0; i < WRITE_TOKENS && open; i++) {
		ending_wait(1);
		open = false;
		for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
			open |= (those >> s->idx & 1) &&
				(s->d == NULL || s->n_done != s->n_written ||
					s->n_reads_done != s->n_reads);
		}
	}
	return !open;
}

void datagrams_try_majority(void)
{
	const uint64_t n_incidents = ending_n_incidents();
	const uint64_t ring = ring_of(run.slots);
	uint32_t those;
	bool goes_on = true;

	run.ring_stalls = true;
	ending_wait(4);
	those = draw_majority();
	for (struct slot *s = run.slots; s < run.slots + run.n_slots && those != 0; s++) {
		if (!(those >> s->idx & 1)) {
			note(s, "FAILS beside the majority");
			s->idle_until = chance(CN_PPM / 2) ? CN_NEVER : 0;
			s->loss_ppm = (uint32_t)below(CN_PPM);
			run.marks[MARK_MAJORITY]++;
		}
	}
	/* More than the sequencer's buffer holds. */
	for (size_t len = 0; len < run.limits.sequenced && those != 0 && goes_on; len += 1024) {
		goes_on = all_write(those);
	}
	if (!goes_on && ending_n_incidents() == n_incidents && ring_of(run.slots) == ring) {
		VIOLATE("D14", "the sequencer and a majority (%#x) wait for another node", those);
	}
	run.ring_stalls = false;
}
