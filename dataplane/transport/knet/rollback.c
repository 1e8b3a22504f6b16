/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Watches our clock and the peers' for jumps; see rollback.h.
 */
#include "dataplane/transport/knet/rollback.h"

#include "dataplane/transport/knet/state.h"

#include <string.h>

/* A peer's clock that gains more than this at once has jumped. */
#define JUMP CN_MS(500)
/* A peer's clock may run slower than ours by one part in so many; NTP slews by half of that. */
#define DRIFT 1000u

/* @return whether the peer's clock has jumped ahead */
static bool follow(struct cn_rollback_clock *c, const struct cn_knet_packet *ping, cn_ns now)
{
	uint64_t expected = c->lead - (now - c->at) / DRIFT;
	uint64_t lead;
	int64_t gain;
	bool known = c->epoch != 0;

	memcpy(&lead, ping->ping.echo + CN_REPLAY_CLOCK_AT, sizeof(lead));
	lead -= now;
	gain = (int64_t)(lead - expected);
	/* A delayed ping shows too little. Another epoch may count from another boot. */
	c->lead = gain > 0 || c->epoch != ping->trailer.epoch ? lead : expected;
	c->epoch = ping->trailer.epoch;
	c->at = now;
	return known && gain > (int64_t)JUMP;
}

/* @return whether the endpoint has not run for so long that the peers' proofs of it have lapsed */
static bool was_absent(struct cn_knet *k, cn_ns now)
{
	cn_ns since = k->ran_at;
	cn_ns limit = 0;

	k->ran_at = now;
	if (since == 0 || now <= since + CN_REPLAY_AGE) {
		return false;
	}
	for (uint32_t link = 0; link < CN_LINKS_MAX; link++) {
		limit = CN_MAX(limit, cn_knet_silence_limit(k, link));
	}
	return now > since + limit;
}

/* What we have seen of the others' packets is as old as our counter, so their proofs go too. */
static void renew(struct cn_knet *k, cn_ns now)
{
	cn_keyring_renew(k->keyring);
	cn_gcm_restart(&k->sessions, now);
	k->stats.epochs_renewed++;
	for (uint32_t i = 0; i < k->n_peers; i++) {
		struct cn_knet_peer *p = k->order[i];

		p->replay = (struct cn_replay){.state = CN_REPLAY_UNKNOWN};
		p->sessions = (struct cn_gcm_peer){0};
		p->clock = (struct cn_rollback_clock){0}; /* all show the same jump */
		for (uint32_t set = p->links.configured; set != 0;) {
			p->challenge_at = 0;
			cn_knet_ping_challenge(k, p, cn_knet_pop_link(&set), now);
		}
	}
}

void cn_rollback_on_time(struct cn_knet *k, cn_ns now)
{
	if (was_absent(k, now) && k->keyring->send != NULL) {
		renew(k, now);
	}
}

void cn_rollback_on_ping(struct cn_knet *k, struct cn_knet_peer *p,
	const struct cn_knet_packet *ping, bool fresh, cn_ns now)
{
	bool comparable = fresh || ping->trailer.epoch == p->clock.epoch;

	if (was_absent(k, now) || (comparable && follow(&p->clock, ping, now))) {
		renew(k, now);
	}
}
