/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Compares the peers' clocks with ours; see rollback.h.
 */
#include "dataplane/transport/knet/rollback.h"

#include <string.h>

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
	return known && gain > (int64_t)CN_ROLLBACK_JUMP;
}

bool cn_rollback_suspected(struct cn_rollback *r, struct cn_rollback_clock *clock,
	const struct cn_knet_packet *ping, bool fresh, cn_ns limit, cn_ns now)
{
	bool silence = r->ping_at != 0 && now > r->ping_at + limit;
	bool jump = (fresh || ping->trailer.epoch == clock->epoch) && follow(clock, ping, now);

	r->ping_at = now;
	return silence || jump;
}
