/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks the members before a reload, answers their questions, and starts the reload that SIGHUP asks
 * for.
 */
#include "controlplane/host/reload/precheck.h"

#include "controlplane/log/log.h"
#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync_wire.h"
#include "rings/base/assert.h"
#include "rings/base/bytes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/**
 * Members have so many ticks to answer. A tick is a SAFE message of the asker, sent a second after
 * the last one has come back. So only time in which the ring reaches every member counts. A fixed
 * timeout would end while the ring still waits for a silent host, and blame a node that is well.
 */
#define TICKS         10u
#define TICK_INTERVAL CN_SEC(1)

/** Function of the cfg service that has every node read its file, and its length. @source Corosync
 * 3.1.7 exec/cfg.c */
#define FN_RELOAD  3u
#define RELOAD_LEN 16u

void cn_precheck_init(struct cn_precheck *c, const struct cn_precheck_conf *conf)
{
	*c = (struct cn_precheck){.conf = *conf, .tick_at = CN_NEVER};
}

void cn_precheck_ask(struct cn_precheck *c, cn_manage_agreed fn, void *arg)
{

	cn_assert(c->n_callers < CN_PRECHECK_CALLERS); /* each has one question under way */
	c->callers[c->n_callers++] = (struct cn_precheck_caller){.fn = fn, .arg = arg};
}

/** The first who asks has its answer. @param why for a failure */
static void answer(struct cn_precheck *c, int rc, const char *why)
{
	struct cn_precheck_caller a = c->callers[0];

	c->question.running = false;
	c->tick_at = CN_NEVER;
	c->n_callers--;
	memmove(&c->callers[0], &c->callers[1], c->n_callers * sizeof c->callers[0]);
	if (rc != 0) {
		cn_reload_failed(c->conf.reload, why);
	}
	a.fn(a.arg, rc);
}

static bool send_message(struct cn_precheck *c, const struct cn_agree_msg *m)
{
	uint8_t body[CN_AGREE_BODY_MAX];

	return c->conf.send(c->conf.env, &(struct cn_loader_msg){.service = CN_EXEC_CORONET,
						 .function = CN_SYNC_WIRE_FN_AGREE,
						 .body = body,
						 .safe = m->kind == CN_AGREE_TICK,
						 .len = cn_agree_encode(m, body)});
}

/** Puts the question, where all can be asked. */
static void begin(struct cn_precheck *c, const struct cn_precheck_ring *ring, cn_ns now)
{
	struct cn_agree_msg m = {.kind = CN_AGREE_ASK, .node = c->conf.me};

	if ((ring->limits->features & CN_FEATURE_AGREE) == 0) {
		answer(c, 0, NULL);
		return;
	}
	cn_agree_begin(&c->question, c->conf.me, ring->members, ring->n_members);
	c->n_ticks = 0;
	c->n_reasons = 0;
	m.round = c->question.round;
	if (!send_message(c, &m)) {
		answer(c, -EAGAIN, "the check could not be sent to all nodes");
		return;
	}
	c->tick_at = now + TICK_INTERVAL;
}

static const char *reason_of(const struct cn_precheck *c, uint32_t node)
{
	for (uint32_t i = 0; i < c->n_reasons; i++) {
		if (c->reason[i].node == node) {
			return c->reason[i].text;
		}
	}
	return "run coronet conf check there";
}

/** Ends the question: logs each veto, or else the member that has not answered. */
static void conclude(struct cn_precheck *c)
{
	const struct cn_agree *q = &c->question;
	uint32_t missing = cn_agree_missing(q);
	char why[CN_AGREE_TEXT + 32];
	int rc = 0;

	for (const struct cn_agree_member *m = q->member; m < q->member + q->n_members; m++) {
		if (cn_agree_is_veto(m)) {
			cn_log(CN_LOG_MAIN, LOG_ERR,
				"Reload rejected: invalid configuration on node %u: %s", m->id,
				reason_of(c, m->id));
			if (rc == 0 || m->id == q->asker) {
				(void)snprintf(
					why, sizeof why, "node %u: %s", m->id, reason_of(c, m->id));
			}
			rc = -EINVAL;
		}
	}
	if (missing != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Reload rejected: node %u did not validate its file in time. Check its "
			"disk "
			"and name resolution.",
			missing);
		(void)snprintf(
			why, sizeof why, "node %u did not validate its file in time", missing);
		rc = -ETIMEDOUT;
	}
	answer(c, rc, rc != 0 ? why : NULL);
}

bool cn_precheck_poll(struct cn_precheck *c, const struct cn_precheck_ring *ring, cn_ns now)
{

	if (c->n_callers == 0) {
		return false;
	}
	if (!c->question.running) {
		if (ring->limits->window_size == 0) {
			return false; /* a synchronisation tells who the members are */
		}
		begin(c, ring, now);
		return true;
	}
	if (cn_agree_complete(&c->question) || c->n_ticks >= TICKS) {
		conclude(c);
		return true;
	}
	if (now >= c->tick_at) {
		struct cn_agree_msg m = {
			.kind = CN_AGREE_TICK, .node = c->conf.me, .round = c->question.round};

		c->tick_at = send_message(c, &m) ? CN_NEVER : now + TICK_INTERVAL;
	}
	return false;
}

void cn_precheck_change(struct cn_precheck *c)
{
	c->question.running = false;
	c->tick_at = CN_NEVER;
}

static void send_answer(struct cn_precheck *c, const struct cn_agree_msg *m)
{
	if (!send_message(c, m)) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Cannot answer the reload check of node %u: the send queue is full. Reload "
			"again.",
			m->node);
	}
}

/** The names in the file are known. */
static void look_at_file(const struct cn_resolver_request *w)
{
	struct cn_precheck *c = w->owner;
	struct cn_agree_msg m = {.kind = CN_AGREE_ANSWER, .node = w->node, .round = w->id};

	m.refused = cn_reload_check(
			    c->conf.reload, m.text, sizeof m.text, m.removed, &m.n_removed) != 0;
	send_answer(c, &m);
}

/** A member wants to know. */
static void take_question(struct cn_precheck *c, const struct cn_agree_msg *asked)
{
	struct cn_resolver_request w = {
		.fn = look_at_file, .owner = c, .node = asked->node, .id = asked->round};
	struct cn_agree_msg m = {.kind = CN_AGREE_ANSWER,
		.node = asked->node,
		.round = asked->round,
		.refused = 1,
		.text = "too many reload checks are waiting for name resolution"};

	if (!cn_resolver_request(&c->conf.reload->resolver, &w)) {
		send_answer(c, &m);
	}
}

static void take_answer(struct cn_precheck *c, uint32_t node, const struct cn_agree_msg *m)
{
	if (cn_agree_answer(&c->question, node, m) && m->refused != 0 &&
		c->n_reasons < CN_PRECHECK_REASONS) {
		c->reason[c->n_reasons].node = node;
		memcpy(c->reason[c->n_reasons++].text, m->text, sizeof m->text);
	}
}

enum cn_verdict cn_precheck_message(struct cn_precheck *c, const struct cn_svc_msg *m)
{
	struct cn_agree_msg msg;
	enum cn_verdict v = cn_agree_decode(m->data, m->len, m->swapped, &msg);

	if (v != CN_OK) {
		return v;
	}
	if (msg.kind == CN_AGREE_ASK && msg.node == m->node) {
		take_question(c, &msg);
	} else if (msg.kind == CN_AGREE_ANSWER && msg.node == c->conf.me) {
		take_answer(c, m->node, &msg);
	} else if (msg.kind == CN_AGREE_TICK && m->node == c->conf.me && c->question.running &&
		   msg.round == c->question.round) {
		c->n_ticks++;
		c->tick_at = *c->conf.reload->resolver.conf.now + TICK_INTERVAL;
	}
	return CN_OK;
}

/* A signal asks. */

static void signal_agreed(void *arg, int rc)
{
	struct cn_precheck *c = arg;
	uint8_t body[RELOAD_LEN];
	struct cn_wr w = cn_wr_init(body, sizeof body);
	struct cn_loader_msg m = {.service = CN_EXEC_CFG,
		.function = FN_RELOAD,
		.body = body,
		.len = sizeof body,
		.safe = true};

	cn_wr_u32(&w, c->conf.me);
	cn_wr_zero(&w, 12); /* no client waits for it */
	if (rc == 0 && !c->conf.send(c->conf.env, &m)) {
		rc = -EAGAIN;
	}
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR, "Reload on SIGHUP failed: %s.", strerrordesc_np(-rc));
	}
}

void cn_precheck_signal(struct cn_precheck *c)
{
	for (uint32_t i = 0; i < c->n_callers; i++) {
		if (c->callers[i].fn == signal_agreed) {
			return; /* one is under way */
		}
	}
	cn_log(CN_LOG_MAIN, LOG_NOTICE,
		"SIGHUP received: reloading the configuration on all nodes.");
	cn_precheck_ask(c, signal_agreed, c);
}
