/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Before a reload every member is asked whether its own file can be put into effect, so that a bad
 * file on one node changes nothing anywhere. That works where all members are Coronet nodes that
 * have announced it; beside others a reload goes out without a question, as with Corosync.
 */
#include "controlplane/host/control_internal.h"
#include "controlplane/log/log.h"
#include "controlplane/sync/exec_wire.h"
#include "controlplane/sync/sync_wire.h"
#include "rings/base/assert.h"
#include "rings/base/bytes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/** Members have so long to answer. */
#define PATIENCE CN_SEC(10)

/** Function of the cfg service that has every node read its file, and its length. @source Corosync
 * 3.1.7 exec/cfg.c */
#define FN_RELOAD  3u
#define RELOAD_LEN 16u

void cn_control_agree_ask(void *env, cn_manage_agreed fn, void *arg)
{
	struct cn_control *c = env;
	struct cn_control_reload *r = &c->reload;

	cn_assert(r->n_askers < CN_CONTROL_ASKERS); /* each has one question under way */
	r->askers[r->n_askers++] = (struct cn_control_asker){.fn = fn, .arg = arg};
}

/** The first who asks has its answer. */
static void answer(struct cn_control *c, int rc)
{
	struct cn_control_reload *r = &c->reload;
	struct cn_control_asker a = r->askers[0];

	r->question.running = false;
	r->late_at = CN_NEVER;
	r->n_askers--;
	memmove(&r->askers[0], &r->askers[1], r->n_askers * sizeof r->askers[0]);
	if (rc != 0) {
		cn_control_reload_failed(c);
	}
	a.fn(a.arg, rc);
}

static bool send_message(struct cn_control *c, const struct cn_agree_msg *m)
{
	uint8_t body[CN_AGREE_BODY_MAX];

	return cn_office_send(c->office, &(struct cn_loader_msg){.service = CN_EXEC_CORONET,
						 .function = CN_SYNC_WIRE_FN_AGREE,
						 .body = body,
						 .len = cn_agree_encode(m, body)});
}

/** Puts the question, where all can be asked. */
static void begin(struct cn_control *c)
{
	struct cn_control_reload *r = &c->reload;
	struct cn_agree_msg m = {.kind = CN_AGREE_ASK, .node = c->planes.totem.me};

	if ((c->report.limits.features & CN_FEATURE_AGREE) == 0) {
		answer(c, 0);
		return;
	}
	cn_agree_begin(&r->question, c->members, c->n_members);
	m.round = r->question.round;
	if (!send_message(c, &m)) {
		answer(c, -EAGAIN);
		return;
	}
	r->late_at = c->now + PATIENCE;
}

bool cn_control_agree_poll(struct cn_control *c)
{
	struct cn_control_reload *r = &c->reload;

	if (r->n_askers == 0) {
		return false;
	}
	if (!r->question.running) {
		if (c->report.limits.window_size == 0) {
			return false; /* a synchronisation tells who the members are */
		}
		begin(c);
		return true;
	}
	if (cn_agree_complete(&r->question)) {
		answer(c, r->question.refused ? -EINVAL : 0);
		return true;
	}
	if (c->now < r->late_at) {
		return false;
	}
	cn_log(CN_LOG_MAIN, LOG_ERR,
		"Nothing is read anew: node %u does not say whether it can read its file.",
		cn_agree_missing(&r->question));
	answer(c, -ETIMEDOUT);
	return true;
}

void cn_control_agree_change(struct cn_control *c)
{
	c->reload.question.running = false;
	c->reload.late_at = CN_NEVER;
}

static void send_answer(struct cn_control *c, const struct cn_agree_msg *m)
{
	if (!send_message(c, m)) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"There is no room for telling node %u whether the file can be read.",
			m->node);
	}
}

/** The names in the file are known. */
static void look_at_file(struct cn_control *c, const struct cn_control_wish *w)
{
	struct cn_agree_msg m = {.kind = CN_AGREE_ANSWER, .node = w->node, .round = w->id};

	m.refused = cn_control_reload_check(c, m.text, sizeof m.text) != 0;
	send_answer(c, &m);
}

/** A member wants to know. */
static void take_question(struct cn_control *c, const struct cn_agree_msg *asked)
{
	struct cn_control_wish w = {.fn = look_at_file, .node = asked->node, .id = asked->round};
	struct cn_agree_msg m = {.kind = CN_AGREE_ANSWER,
		.node = asked->node,
		.round = asked->round,
		.refused = 1,
		.text = "too many questions wait for the resolver"};

	if (!cn_control_names_want(c, &w)) {
		send_answer(c, &m);
	}
}

enum cn_verdict cn_control_agree_message(void *env, const struct cn_svc_msg *m)
{
	struct cn_control *c = env;
	struct cn_agree_msg msg;
	enum cn_verdict v = cn_agree_decode(m->data, m->len, m->swapped, &msg);

	if (v != CN_OK) {
		return v;
	}
	if (msg.kind == CN_AGREE_ASK && msg.node == m->node) {
		take_question(c, &msg);
	} else if (msg.kind == CN_AGREE_ANSWER && msg.node == c->planes.totem.me &&
		   cn_agree_answer(&c->reload.question, m->node, msg.round, msg.refused != 0) &&
		   msg.refused != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Nothing is read anew: node %u cannot use its file: %s", m->node, msg.text);
	}
	return CN_OK;
}

/* A signal asks. */

static void signal_agreed(void *arg, int rc)
{
	struct cn_control *c = arg;
	uint8_t body[RELOAD_LEN];
	struct cn_wr w = cn_wr_init(body, sizeof body);
	struct cn_loader_msg m = {.service = CN_EXEC_CFG,
		.function = FN_RELOAD,
		.body = body,
		.len = sizeof body,
		.safe = true};

	cn_wr_u32(&w, c->planes.totem.me);
	cn_wr_zero(&w, 12); /* no client waits for it */
	if (rc == 0 && !cn_office_send(c->office, &m)) {
		rc = -EAGAIN;
	}
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR, "The reload that a signal asked for is not done: %s.",
			strerrordesc_np(-rc));
	}
}

void cn_control_agree_signal(struct cn_control *c)
{
	if (cn_loader_find(c->planes.loader, CN_EXEC_CFG) == UINT32_MAX) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"A signal asks for a reload, but the engine cfg is not loaded.");
		return;
	}
	for (uint32_t i = 0; i < c->reload.n_askers; i++) {
		if (c->reload.askers[i].fn == signal_agreed) {
			return; /* one is under way */
		}
	}
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "A signal asks for a reload on all nodes.");
	cn_control_agree_ask(c, signal_agreed, c);
}
