/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A session's group through libcoronet; see load_api.h. The library is loaded only when it is
 * asked for, so that the same program runs beside Corosync's libraries.
 */
#include "apps/bench/load_api.h"

#include <coronet/coronet.h>

#include <dlfcn.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#define LIBRARY      "libcoronet.so.1"
#define NODE_LIBRARY "libcoronet-node.so.1"
/** Events of one poll. */
#define BATCH 256u

#define CALLS(X) X(claim) X(commit) X(fd) X(join) X(leave) X(poll) X(self) X(send) X(wait)

static struct {
#define MEMBER(name) __typeof__(coronet_##name) *name; // NOLINT(bugprone-macro-parentheses): a name
	CALLS(MEMBER)
	MEMBER(node_close)
	MEMBER(node_join)
	MEMBER(node_open)
#undef MEMBER
} lib;

static struct {
	const char *name;
	struct coronet_node *node; /**< NULL: the daemon */
	coronet_group_t group;     /**< 0: not joined */
	int fd;                    /**< -1: coronet_wait() does the sleeping */
	bool drained;              /**< the last poll found nothing */
} native;

/** Stores a function's address in the pointer at ret. @return false: there is no such function */
static bool find(void *library, const char *name, void *ret)
{
	void *address = dlsym(library, name);

	memcpy(ret, &address, sizeof address);
	return address != NULL;
}

static bool load(struct cn_load_session *s)
{
	void *library = dlopen(LIBRARY, RTLD_NOW);
	bool found = library != NULL;

#define FIND(name) found = found && find(library, "coronet_" #name, &lib.name);
	CALLS(FIND)
#undef FIND
	if (!found) {
		// NOLINTNEXTLINE(concurrency-mt-unsafe): one thread
		cn_load_session_fail(s, "--api needs a libcoronet with groups: %s", dlerror());
	}
	return found;
}

static cs_error_t call_join(void)
{
	return native.node != NULL ? lib.node_join(native.node, native.name, &native.group)
				   : lib.join(native.name, &native.group);
}

/** Prepares a group that has been joined for the run. @return as open() */
static int begin(struct cn_load_session *s)
{
	/* coronet_wait() counts in milliseconds, which is too coarse for a schedule. */
	bool has_schedule = s->opt->mode == CN_LOAD_RATE || s->opt->mode == CN_LOAD_ARRIVALS ||
			    s->opt->pause_ns != 0;
	struct coronet_member self;

	if (!cn_load_session_ok(s, "coronet_self", lib.self(native.group, &self))) {
		return -1;
	}
	s->nodeid = self.node;
	s->pid = self.pid;
	native.fd = -1;
	if (has_schedule && !s->opt->spin &&
		!cn_load_session_ok(s, "coronet_fd", lib.fd(native.group, &native.fd))) {
		return -1;
	}
	return 0;
}

static int open_group(struct cn_load_session *s)
{
	native.name = s->opt->group;
	return load(s) && cn_load_session_retry(s, "coronet_join", call_join, true) ? begin(s) : -1;
}

static void print_warning(void *context, int priority, const char *subsystem, const char *text)
{
	(void)context;
	if (priority <= LOG_WARNING) {
		(void)fprintf(stderr, "coronet-bench: [%s] %s\n", subsystem, text);
	}
}

static int open_embedded(struct cn_load_session *s)
{
	const struct coronet_node_options options = {.size = sizeof options,
		.config_file = s->opt->config_file,
		.node_id = s->opt->node_id,
		.runtime_dir = secure_getenv("CORONET_RUNTIME_DIR"),
		.engine_dir = s->opt->engine_dir,
		.log = print_warning};
	void *groups = dlopen(LIBRARY, RTLD_NOW);
	void *node = groups != NULL ? dlopen(NODE_LIBRARY, RTLD_NOW) : NULL;
	char why[sizeof s->error];

	if (node == NULL || !find(groups, "coronet_node_join", &lib.node_join) ||
		!find(node, "coronet_node_open", &lib.node_open) ||
		!find(node, "coronet_node_close", &lib.node_close)) {
		// NOLINTNEXTLINE(concurrency-mt-unsafe): one thread
		cn_load_session_fail(s, "--api=embedded needs libcoronet-node: %s", dlerror());
		return -1;
	}
	if (lib.node_open(&options, &native.node, why, sizeof why) != CS_OK) {
		cn_load_session_fail(s, "%s", why);
		return -1;
	}
	return open_group(s);
}

static cs_error_t send_control(const void *msg, size_t len)
{
	return lib.send(native.group, msg, len, CORONET_AGREED);
}

static cs_error_t send_load(
	const struct cn_load_session *s, const struct cn_load_header *h, uint32_t len)
{
	void *buf;
	cs_error_t rc = lib.claim(native.group, len, &buf);

	if (rc != CS_OK) {
		return rc;
	}
	if (!h->full) {
		memcpy(buf, s->pool, len); /* an application writes every byte, too */
	}
	cn_load_wire_payload_put(h, s->pool, buf, len);
	return lib.commit(native.group, len, s->opt->safe ? CORONET_SAFE : CORONET_AGREED);
}

static void on_view(struct cn_load_session *s, const struct coronet_view *v)
{
	struct cn_load_change c = {.n_members = v->n_members, .is_loss = v->n_left != 0};

	for (uint32_t i = 0; i < v->n_members && i < CN_LOAD_MEMBERS_MAX; i++) {
		c.members[i] = (struct cn_load_address){v->members[i].node, v->members[i].pid};
	}
	if (v->n_left != 0 || v->n_joined != 0) {
		const struct coronet_member *who = v->n_left != 0 ? v->left : v->joined;

		c.who = (struct cn_load_address){who->node, who->pid};
		cn_load_session_change(s, &c);
	}
}

/** However a sleep ends, the next poll tells what there is to know. */
static void sleep_for(cn_ns wait)
{
	if (native.fd >= 0) {
		(void)ppoll(&(struct pollfd){.fd = native.fd, .events = POLLIN}, 1,
			&(struct timespec){.tv_nsec = (long)wait}, NULL);
	} else {
		(void)lib.wait(native.group, (int)(wait / CN_MS(1)));
	}
}

static void receive(struct cn_load_session *s, bool now, cn_ns wait)
{
	struct coronet_event events[BATCH];
	size_t n;

	if (!now && wait != 0 && native.drained) {
		sleep_for(wait);
	}
	if (!cn_load_session_ok(s, "coronet_poll", lib.poll(native.group, events, BATCH, &n))) {
		return;
	}
	native.drained = n == 0;
	for (const struct coronet_event *ev = events; ev != events + n; ev++) {
		if (ev->type == CORONET_MESSAGE) {
			cn_load_session_message(
				s, ev->sender.node, ev->sender.pid, ev->data, ev->len);
		} else if (ev->type == CORONET_VIEW) {
			on_view(s, ev->view);
		}
	}
}

static void close_group(struct cn_load_session *s)
{
	(void)s;
	if (native.group != 0) {
		(void)lib.leave(native.group); /* the handle is valid */
	}
	if (native.node != NULL) {
		(void)lib.node_close(native.node); /* likewise */
	}
	memset(&native, 0, sizeof native);
}

const struct cn_load_api cn_load_native = {.open = open_group,
	.send = send_control,
	.send_load = send_load,
	.receive = receive,
	.close = close_group};

const struct cn_load_api cn_load_embedded = {.open = open_embedded,
	.send = send_control,
	.send_load = send_load,
	.receive = receive,
	.close = close_group};
