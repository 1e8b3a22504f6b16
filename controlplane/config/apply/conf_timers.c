/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Derived timeouts. Integer arithmetic stands for Corosync's floating point: token / (r + 0.2) is
 * 5 * token / (5 * r + 1), 0.8 * t - 10 is (4 * t - 50) / 5, 1.2 * token is 6 * token / 5.
 */
#include "controlplane/config/apply/conf_timers.h"

#include "rings/base/bits.h"

#include <inttypes.h>
#include <string.h>

/* Three ticks of a 100 Hz clock: no timeout is shorter [ms]. */
#define MIN_MS 30u
/* The shortest token timeout of a poll thread that has a CPU to itself [ms]. */
#define MIN_DEDICATED_MS 2u
/* Time for four retransmissions of the token at the shortest interval [ms]. */
#define MIN_LOSS_MS 126u
/* Heartbeats in one token timeout. */
#define HEARTBEATS_PER_TOKEN 10u
/* A longer token timeout does not slow heartbeats: other nodes may have the default [ms]. */
#define PACE_MAX_MS 3000u
/* What the hold timeout of the shortest token_retransmit comes to [ms]. */
#define MIN_HOLD_MS 14u
/* Corosync's flow control until the file or the members say more [packets]. */
#define WINDOW_DEFAULT   50u
#define MESSAGES_DEFAULT 17u
/* Largest sum of window_size and max_messages [packets]. */
#define WINDOW_SUM_MAX 16384u

static uint32_t clamp(uint64_t v)
{
	return v > UINT32_MAX ? UINT32_MAX : (uint32_t)v;
}

static bool has_heartbeats(const struct cn_conf_job *j)
{
	return j->c->detector.mode == CN_CONF_HEARTBEAT;
}

/** Only a poll thread that never waits for a CPU can keep the shortest timeouts. */
static uint32_t token_min_ms(const struct cn_conf_job *j)
{
	const struct cn_conf *c = j->c;
	bool dpdk = c->totem.transport == CN_CONF_DPDK;
	bool dedicated = (dpdk ? c->dpdk.port[0].idle : c->totem.idle) == CN_CONF_SPIN &&
			 (dpdk ? c->dpdk.port[0].poll_core : c->totem.poll_core) >= 0 &&
			 c->totem.poll_core_exclusive;

	return has_heartbeats(j) && dedicated ? MIN_DEDICATED_MS : MIN_MS;
}

static void token(struct cn_conf_job *j, size_t n_nodes)
{
	struct cn_conf_totem *t = &j->c->totem;
	uint64_t extra = n_nodes > 2 ? (n_nodes - 2) * (uint64_t)t->token_coefficient_ms : 0;

	t->token_ms = clamp(t->token_ms + extra);
	if (t->token_ms < token_min_ms(j)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.token",
			"the token timeout of %zu nodes is %" PRIu32
			" ms (token + (nodes - 2) * token_coefficient): expected numbers from %u%s",
			n_nodes, t->token_ms, token_min_ms(j),
			has_heartbeats(j) && token_min_ms(j) == MIN_MS
				? ", or from 2 with idle: spin on an exclusive poll_core"
				: "");
	}
}

static void retransmit(struct cn_conf_job *j)
{
	struct cn_conf_totem *t = &j->c->totem;

	if (t->token_retransmit_ms == 0 && t->token_ms >= token_min_ms(j)) {
		t->token_retransmit_ms =
			clamp(5 * (uint64_t)t->token_ms / (5 * (uint64_t)t->token_retransmits + 1));
		if (t->token_retransmit_ms < MIN_MS && has_heartbeats(j)) {
			/* Heartbeats keep the short timeout, so Totem's timers need not. */
			t->token_retransmit_ms = MIN_MS;
			j->c->detector.loss_min_ms = MIN_LOSS_MS;
		} else if (t->token_retransmit_ms < MIN_MS) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
				cn_conf_job_written(j, "totem.token") ||
						!cn_conf_job_written(j,
							"totem.token_retransmits_before_loss_const")
					? "totem.token"
					: "totem.token_retransmits_before_loss_const",
				"a token timeout of %" PRIu32 " ms with %" PRIu32
				" retransmissions makes token_retransmit %" PRIu32
				" ms: it must be at least %u; raise token, or lower "
				"token_retransmits_before_loss_const",
				t->token_ms, t->token_retransmits, t->token_retransmit_ms, MIN_MS);
			return;
		}
	}
	if (t->token_ms < MIN_MS && j->c->detector.loss_min_ms == 0 && has_heartbeats(j)) {
		j->c->detector.loss_min_ms = clamp(2 * (uint64_t)t->token_retransmit_ms);
	}
	if (t->hold_ms == 0 && t->token_retransmit_ms >= MIN_MS) {
		t->hold_ms = clamp((4 * (uint64_t)t->token_retransmit_ms - 50) / 5);
		cn_assert(t->hold_ms >= MIN_HOLD_MS);
	}
}

/** Corosync's heartbeat is nothing on the wire: only a shorter patience with the token. */
static void silence(struct cn_conf_job *j)
{
	struct cn_conf_totem *t = &j->c->totem;
	uint64_t beats = t->heartbeat_failures_allowed * (uint64_t)t->token_retransmit_ms +
			 t->max_network_delay_ms;

	t->silence_ms = t->token_ms;
	if (t->heartbeat_failures_allowed != 0 && beats < t->token_ms) {
		t->silence_ms = (uint32_t)beats;
	}
}

/** @param written_ms totem.token without the coefficient's part */
static void detector(struct cn_conf_job *j, uint32_t written_ms)
{
	const struct cn_conf_totem *t = &j->c->totem;
	struct cn_conf_detector *d = &j->c->detector;
	uint32_t base_ms =
		cn_conf_job_written(j, "totem.token_coefficient") ? t->token_ms : written_ms;

	/* Such a file is valid only by the default coefficient, so it relies on that. */
	if (base_ms < token_min_ms(j) && t->token_ms >= token_min_ms(j)) {
		cn_conf_job_warn(j, "totem.token",
			"token is %" PRIu32 " ms, which is less than %" PRIu32
			": a silent node is declared failed after %" PRIu32
			" ms, with the default token_coefficient",
			written_ms, token_min_ms(j), t->token_ms);
		base_ms = t->token_ms;
	}
	d->token_ms = CN_MIN(base_ms, t->silence_ms);
	d->short_patience_ms =
		clamp((uint64_t)d->token_ms + t->consensus_ms); /* 0 unless written */
	base_ms = CN_MIN(d->token_ms, CN_MAX(written_ms, token_min_ms(j)));
	d->interval_us = CN_MIN(base_ms, PACE_MAX_MS) * 1000 / HEARTBEATS_PER_TOKEN;
}

static void patience(struct cn_conf_job *j)
{
	const struct cn_conf_totem *t = &j->c->totem;
	struct cn_conf_detector *d = &j->c->detector;
	uint64_t token_ms = t->token_ms;
	uint64_t consensus_ms = t->consensus_ms != 0 ? t->consensus_ms : 6 * token_ms / 5;
	uint64_t corosync_ms = CN_MIN(token_ms, (uint64_t)t->silence_ms) + consensus_ms;

	d->patience_ms = d->short_patience_ms;
	if (d->patience != CN_CONF_PATIENCE_SHORT) {
		/* A silence counts from the last heartbeat, up to an interval before the fault.
		 * Adding nothing would give the short patience, which drops a crashed daemon at
		 * once. */
		d->patience_ms = clamp(CN_MAX(corosync_ms, (uint64_t)d->short_patience_ms) +
				       CN_MAX(d->interval_us / 1000, 1u));
	}
}

static void consensus(struct cn_conf_job *j)
{
	struct cn_conf_totem *t = &j->c->totem;

	if (t->consensus_ms == 0) {
		t->consensus_ms =
			clamp(6 * (uint64_t)CN_MAX(t->token_ms, j->c->detector.loss_min_ms) / 5);
	}
	if (t->consensus_ms < t->join_ms) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
			cn_conf_job_written(j, "totem.consensus") ? "totem.consensus"
								  : "totem.join",
			"the consensus timeout is %" PRIu32 " ms and the join timeout %" PRIu32
			" ms: consensus must be at least join",
			t->consensus_ms, t->join_ms);
	}
}

static void windows(struct cn_conf_job *j)
{
	struct cn_conf_totem *t = &j->c->totem;
	uint64_t window = t->window_size != 0 ? t->window_size : WINDOW_DEFAULT;
	uint64_t messages = t->max_messages != 0 ? t->max_messages : MESSAGES_DEFAULT;

	if (window + messages > WINDOW_SUM_MAX) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
			t->window_size != 0 ? "totem.window_size" : "totem.max_messages",
			"window_size and max_messages are %" PRIu64 " together: the maximum is %u",
			window + messages, WINDOW_SUM_MAX);
	} else if (window > CN_CONF_WINDOW_MAX) {
		cn_conf_job_warn(j, "totem.window_size",
			"window_size is %u: %u is used, the largest window that can work",
			t->window_size, CN_CONF_WINDOW_MAX);
		t->window_size = CN_CONF_WINDOW_MAX;
	}
}

static void pings(struct cn_conf_job *j)
{
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		struct cn_conf_link *l = &j->c->link[i];
		if (l->knet_ping_interval_ms == 0) {
			l->knet_ping_interval_ms =
				clamp(j->c->totem.token_ms / (2 * (uint64_t)l->knet_pong_count));
		}
		if (l->knet_ping_timeout_ms == 0) {
			l->knet_ping_timeout_ms = j->c->totem.token_ms / l->knet_pong_count;
		}
	}
}

void cn_conf_timers_apply(struct cn_conf_job *j, size_t n_nodes)
{
	uint32_t written_ms = j->c->totem.token_ms;

	token(j, n_nodes);
	retransmit(j);
	silence(j);
	if (has_heartbeats(j)) {
		detector(j, written_ms);
		patience(j);
	}
	consensus(j);
	windows(j);
	j->c->totem.has_miss_count = cn_conf_job_written(j, "totem.miss_count_const");
	pings(j);
}
