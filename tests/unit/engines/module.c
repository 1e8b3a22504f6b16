/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An engine for the loader's tests. Built several times: MODULE_* say what is right and wrong with
 * it. It logs what happens to it.
 */
#include "controlplane/engines/engine.h"

#include <errno.h>
#include <stdio.h>
#include <syslog.h>

#ifndef MODULE_ABI
#define MODULE_ABI CN_ENGINE_ABI
#endif
#ifndef MODULE_SIZE
#define MODULE_SIZE sizeof(struct cn_engine)
#endif
#ifndef MODULE_PRIORITY
#define MODULE_PRIORITY 1
#endif
#ifndef MODULE_SYNC
#define MODULE_SYNC false
#endif
#ifndef MODULE_INIT_RC
#define MODULE_INIT_RC 0
#endif

#ifndef MODULE_PLANE
#define MODULE_PLANE CN_PLANE_DATA
#endif

static struct {
	const struct cn_host *host;
	char buf[64];
} self;

static void say(const char *what)
{
	(void)snprintf(self.buf, sizeof self.buf, "%s %s", MODULE_NAME, what);
	self.host->log(self.host->env, LOG_INFO, self.buf);
}

static int module_init(const struct cn_host *host, void **ret)
{
	self.host = host;
	if (MODULE_INIT_RC != 0) {
		return MODULE_INIT_RC;
	}
	say("starts");
	*ret = &self;
	return 0;
}

static void module_exit(void *e)
{
	(void)e;
	say("stops");
}

/** Function 0 notes the message, 1 wants as many bytes as it has. */
__attribute__((unused)) static enum cn_verdict message(void *e, const struct cn_svc_msg *m)
{
	(void)e;
	if (m->function == 1) {
		self.host->want(self.host->env, m->len);
		return CN_OK;
	}
	return self.host->note(self.host->env, m->data, m->len) ? CN_OK : CN_DROP_NOBUF;
}

static void control_note(void *e, const void *data, uint32_t len)
{
	char text[32];

	(void)e;
	(void)snprintf(text, sizeof text, "notes %.*s", (int)len, (const char *)data);
	say(text);
}

static void control_request(void *e, uint64_t client, uint16_t type, const void *body, uint32_t len)
{
	(void)e;
	self.host->reply(self.host->env, client, type, body, len);
}

static const struct cn_engine_ordered ordered = {
#ifndef MODULE_NO_HANDLER
	.message = message
#endif
};
static const struct cn_engine_control control = {.note = control_note, .request = control_request};

/** Under its right name, or under one that nobody looks for. */
#ifdef MODULE_NO_SYMBOL
#define MODULE_SYMBOL cn_engine_none
extern const struct cn_engine cn_engine_none;
#else
#define MODULE_SYMBOL cn_engine_v1
#endif

__attribute__((visibility("default"))) const struct cn_engine MODULE_SYMBOL = {
	.abi = MODULE_ABI,
	.size = MODULE_SIZE,
	.name = MODULE_NAME,
	.service = MODULE_SERVICE,
	.priority = MODULE_PRIORITY,
	.plane = MODULE_PLANE,
	.sync = MODULE_SYNC,
#ifdef MODULE_NEEDS
	.needs = (const char *const[]){MODULE_NEEDS, NULL},
#endif
	.init = module_init,
	.exit = module_exit,
	.ordered = &ordered,
	.control = &control,
};
