/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An administrator who adds and removes replicas at random, and does not wait for the replies. Each
 * set that a replica offers is checked against what the disks have had.
 */
#include "tests/sim/durable/parts.h"

static void request(void *env, uint64_t arg)
{
	struct slot *s = &run.slots[below(run.n_slots)];

	if (run.sim->closing || is_healed()) {
		return;
	}
	if (s->d != NULL && s->pid != 0 && run.n_acked != 0) {
		if (run.request.id == 0 || chance(CN_PPM / 2)) {
			run.request.id = 1 + (uint32_t)below(run.n_slots);
			run.request.change =
				!run.grows && cn_durable_is_voter(
						      &s->d->history.voters, run.request.id)
					? CN_DURABLE_REMOVE
					: CN_DURABLE_ADD;
		}
		(void)link_send_request(s, &run.request);
	}
	cn_sim_at(run.sim, run.sim->now + cn_rng_scale(&run.rng, 8 * run.sim->opt.token), request,
		env, arg);
}

void admin_begin(void)
{
	cn_sim_at(run.sim, run.sim->opt.token, request, NULL, 0);
}

void admin_check(const struct slot *s, const struct cn_durable_new_voters *offer)
{
	const struct cn_voters *old = &s->d->history.voters;

	if (!disk_majority_has(old, offer->epoch, old->index)) {
		VIOLATE("D6", "the set of index %lu changes before it is committed", old->index);
	}
	for (uint32_t i = 0; i < offer->voters.n; i++) {
		uint32_t id = offer->voters.ids[i];

		if (!cn_durable_is_voter(old, id) && !disk_has_reached(id, offer->epoch, 0)) {
			VIOLATE("D6", "replica %u is added before it has caught up", id);
		}
	}
	if (offer->voters.n != old->n && old->n % 2 == 0 && !(old->flags & CN_VOTERS_CHANGING)) {
		VIOLATE("D6", "a set of %u changes while half of it can elect", old->n);
	}
	if (offer->voters.n != old->n && offer->voters.n % 2 == 0 &&
		!(offer->voters.flags & CN_VOTERS_CHANGING)) {
		VIOLATE("D6", "half of a new set of %u can elect before it is committed",
			offer->voters.n);
	}
	run.marks[MARK_ADDED] += offer->voters.n > old->n;
	run.marks[MARK_REMOVED] += offer->voters.n < old->n;
}
