/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An engine of the control plane for the office's tests, of two names. It logs what happens to it,
 * sends what its clients ask it to, and tells its clients of each ordered message.
 */
#include "controlplane/engines/engine.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>

static struct {
	const struct cn_host *host;
	struct cn_client *client;
	cn_ns at;
	bool patient; /**< done with its part of a synchronisation only at its time */
} self;

__attribute__((format(printf, 1, 2))) static void say(const char *fmt, ...)
{
	char text[160];
	int n = snprintf(text, sizeof text, "%s ", ENGINE_NAME);
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text + n, sizeof text - (size_t)n, fmt, ap);
	va_end(ap);
	self.host->log(self.host->env, LOG_INFO, text);
}

static int engine_init(const struct cn_host *host, void **ret)
{
	self.host = host;
	self.client = NULL;
	self.at = CN_NEVER;
	self.patient = false;
	*ret = &self;
	return host->now(host->env) == 0 ? -EPROTO : 0;
}

static void engine_exit(void *e)
{
	(void)e;
}

static enum cn_verdict message(void *e, const struct cn_svc_msg *m)
{
	void *event;

	(void)e;
	say("message %u of %u: %.*s", m->function, m->node, (int)(m->len - CN_SVC_HEADER),
		(const char *)m->data + CN_SVC_HEADER);
	if (self.client != NULL) {
		event = self.host->clients->event_claim(self.client, 1, m->len - CN_SVC_HEADER);
		if (event != NULL) {
			memcpy(event, m->data + CN_SVC_HEADER, m->len - CN_SVC_HEADER);
			self.host->clients->event_commit(self.client);
		}
	}
	return m->function == 9 ? CN_DROP_SERVICE : CN_OK;
}

static void change(void *e, bool transitional, const struct cn_view *v)
{
	(void)e;
	say("%s %u", transitional ? "transitional" : "regular", v->n_members);
}

static void sync_init(void *e, const struct cn_view *v)
{
	(void)e;
	say("init %llu", (unsigned long long)v->ring_seq);
}

static void sync_process(void *e)
{
	(void)e;
	say("process");
	(void)self.host->sync_send(self.host->env, 5, "state", 5);
	if (self.patient) {
		self.at = self.host->now(self.host->env) + 10;
	} else {
		self.host->sync_done(self.host->env);
		self.host->sync_done(self.host->env); /* once more does nothing */
	}
}

static void sync_activate(void *e)
{
	(void)e;
	say("activate");
}

static void sync_abort(void *e)
{
	(void)e;
	say("abort");
}

static void sync_running(void *e, bool running)
{
	(void)e;
	say("%s", running ? "runs" : "rests");
}

static cn_ns deadline(void *e)
{
	(void)e;
	return self.at;
}

static void on_time(void *e, cn_ns now)
{
	(void)e;
	(void)now;
	self.at = CN_NEVER;
	say("time");
	self.host->sync_done(self.host->env);
}

static void quorum(void *e, const struct cn_quorum *q)
{
	(void)e;
	say("%s of %u, asked %d", q->quorate ? "quorate" : "inquorate", q->view.n_members,
		self.host->quorum(self.host->env)->quorate);
}

static int opened(void *svc, struct cn_client *c)
{
	(void)svc;
	self.client = c;
	return 0;
}

/** 1: echo; 2: send; 3: stop the daemon; 4: be patient; 5: quorum is lost; 6: answered never; 7:
 * the client lives, for 10 more; 8: quorum is gained. */
static enum cn_take request(void *svc, struct cn_client *c, const struct cn_request *r)
{
	static const uint32_t members[] = {4};
	bool sent = true;

	(void)svc;
	switch (r->type) {
	case 2:
		sent = self.host->send(self.host->env, 3, r->body, r->len, false);
		break;
	case 3:
		self.host->stop(self.host->env, 7);
		break;
	case 4:
		self.patient = true;
		break;
	case 5:
	case 8:
		self.host->quorum_set(
			self.host->env, &(struct cn_quorum){.quorate = r->type == 8,
						.view = {.n_members = 1, .members = members}});
		break;
	case 6:
		return CN_TAKE_SEND;
	case 7:
		self.at = self.host->now(self.host->env) + 10;
		break;
	default:
		break;
	}
	self.host->clients->reply(
		c, sent ? CN_CS_OK : CN_CS_TRY_AGAIN, r->body, r->type == 1 ? r->len : 0);
	return CN_TAKE_DONE;
}

static void closed(void *svc, struct cn_client *c)
{
	(void)svc;
	(void)c;
	self.client = NULL;
	say("closed");
}

static const struct cn_engine_ordered ordered = {
	.message = message,
	.change = change,
	.sync_init = sync_init,
	.sync_process = sync_process,
	.sync_activate = sync_activate,
	.sync_abort = sync_abort,
	.sync_running = sync_running,
};

static const struct cn_client_ops clients = {
	.opened = opened, .request = request, .closed = closed};

static const struct cn_engine_control control = {
	.deadline = deadline, .on_time = on_time, .quorum = quorum};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = ENGINE_NAME,
	.service = ENGINE_SERVICE,
	.priority = 1,
	.plane = CN_PLANE_CONTROL,
	.sync = true,
	.init = engine_init,
	.exit = engine_exit,
	.ordered = &ordered,
	.clients = &clients,
	.control = &control,
};
