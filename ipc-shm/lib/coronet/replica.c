/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The calls of coronet/replica.h: they give the protocol of ipc-shm/replica a group, a clock and
 * memory. Its control messages are of a kind that no application sees.
 */
#include "ipc-shm/replica/replica.h"

#include "ipc-shm/lib/coronet/group_handle.h"
#include "rings/base/clock.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define CONTROL_KIND 1u
/** Events handled per poll. */
#define BATCH 64u
/** Own writes that may be under way [bytes]. */
#define WINDOW             ((size_t)512 << 10)
#define DEFAULT_BACKLOG    ((size_t)64 << 20)
#define DEFAULT_TIMEOUT_MS 10000u
/** The part of the backlog that stays in memory after use, for the next short wait [bytes]. */
#define BACKLOG_KEPT ((size_t)64 << 10)
/** The size of the settings in programs that were built against release 0.2.0 [bytes]. */
#define CONFIG_SIZE_0_2 offsetof(struct coronet_replica_config, directory)

_Static_assert(WINDOW >= CORONET_WRITE_MAX + 24, "the longest write fits");

/** One mapping. Its pages take memory only while they are in use. */
struct replica {
	struct cn_replica protocol;
	struct cn_group *group; /**< NULL once a callback has left it */
	bool polling;
	size_t mapped; /**< [bytes] */
	_Alignas(8) uint8_t chunk[CORONET_CHUNK_MAX];
	uint8_t backlog[];
};

static bool host_send(void *env, const struct cn_replica_out *out)
{
	struct replica *r = env;
	size_t len = out->head_len + out->body_len;
	void *buf;

	if (cn_group_claim(r->group, out->control ? CONTROL_KIND : 0, len, &buf) != CS_OK) {
		return false; /* if the group has failed, the next poll says so */
	}
	if (out->head_len != 0) {
		memcpy(buf, out->head, out->head_len);
	}
	if (out->body_len != 0) {
		memcpy((uint8_t *)buf + out->head_len, out->body, out->body_len);
	}
	return cn_group_commit(r->group, len, out->safe ? CORONET_SAFE : CORONET_AGREED) == CS_OK;
}

static void host_release(void *env, size_t len)
{
	struct replica *r = env;
	/* BACKLOG_KEPT is a multiple of every page size. */
	size_t from = (sizeof *r / BACKLOG_KEPT + 2) * BACKLOG_KEPT;

	if (sizeof *r + len > from) {
		/* If it fails, as with locked memory, the pages just stay. */
		(void)madvise((uint8_t *)r + from, sizeof *r + len - from, MADV_DONTNEED);
	}
}

static uint8_t *host_resize_staging(void *env, uint8_t *buf, size_t len)
{
	(void)env;
	if (len == 0) {
		free(buf);
		return NULL;
	}
	return realloc(buf, len);
}

static void destroy(struct replica *r)
{
	cn_replica_fini(&r->protocol);
	(void)munmap(r, r->mapped);
}

static cs_error_t layer_poll(
	struct cn_group *g, struct coronet_event *events, size_t limit, size_t *n)
{
	(void)g;
	(void)events;
	(void)limit;
	*n = 0;
	return CS_ERR_BAD_OPERATION; /* the protocol must not miss an event */
}

/** Keeps coronet_wait() in a callback from releasing the events that are being handled. */
static bool layer_busy(struct cn_group *g)
{
	return ((struct replica *)g->layer_env)->polling;
}

static void layer_close(struct cn_group *g)
{
	struct replica *r = g->layer_env;

	r->group = NULL;
	cn_replica_fail(&r->protocol, CS_ERR_BAD_HANDLE);
	if (!r->polling) {
		destroy(r);
	}
}

static const struct cn_group_layer layer = {
	.poll = layer_poll, .busy = layer_busy, .close = layer_close};

static cs_error_t find(coronet_group_t group, struct replica **ret)
{
	const struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	*ret = g->layer_env;
	return g->layer == &layer ? CS_OK : CS_ERR_BAD_OPERATION;
}

/** @return whether the settings are valid; *ret has their defaults filled in */
static bool complete(const struct coronet_replica_config *c, struct coronet_replica_config *ret)
{
	if (c == NULL || (c->size != sizeof *c && c->size != CONFIG_SIZE_0_2)) {
		return false;
	}
	*ret = (struct coronet_replica_config){0};
	memcpy(ret, c, c->size);
	ret->backlog = c->backlog != 0 ? c->backlog : DEFAULT_BACKLOG;
	ret->timeout_ms = c->timeout_ms != 0 ? c->timeout_ms : DEFAULT_TIMEOUT_MS;
	return c->replicas != 0 && c->replicas <= CORONET_REPLICAS_MAX &&
	       ret->backlog >= 2 * WINDOW * c->replicas && ret->backlog <= SIZE_MAX / 2 &&
	       c->apply != NULL && c->snapshot_begin != NULL && c->snapshot_read != NULL &&
	       c->snapshot_end != NULL && c->restore_begin != NULL && c->restore_chunk != NULL;
}

CN_PUBLIC cs_error_t coronet_replicate(
	coronet_group_t group, const struct coronet_replica_config *config)
{
	struct cn_group *g = cn_group_get(group);
	struct coronet_replica_config c;
	struct replica *r;

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (!complete(config, &c)) {
		return CS_ERR_INVALID_PARAM;
	}
	if (g->layer != NULL) {
		return CS_ERR_EXIST;
	}
	if (g->ring != 0 || g->claimed) {
		return CS_ERR_BAD_OPERATION;
	}
	r = mmap(NULL, sizeof *r + c.backlog, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS,
		-1, 0);
	if (r == MAP_FAILED) {
		return CS_ERR_NO_MEMORY;
	}
	r->group = g;
	r->mapped = sizeof *r + c.backlog;
	cn_replica_init(&r->protocol, &c,
		&(struct cn_replica_host){.self = g->link.self,
			.window = WINDOW,
			.backlog = r->backlog,
			.chunk = r->chunk,
			.env = r,
			.send = host_send,
			.release = host_release,
			.resize_staging = host_resize_staging});
	g->layer = &layer;
	g->layer_env = r;
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_replica_write(
	coronet_group_t group, const void *data, size_t len, uint64_t *number)
{
	struct replica *r;
	cs_error_t err = find(group, &r);

	if (err != CS_OK) {
		return err;
	}
	if (data == NULL && len != 0) {
		return CS_ERR_INVALID_PARAM;
	}
	err = cn_replica_write(&r->protocol, data, len, number);
	return err == CS_ERR_TRY_AGAIN && r->group->error != CS_OK ? r->group->error : err;
}

/** Handles one batch of events. *ret_sleep: how long the protocol can do without a call. */
static cs_error_t turn(struct replica *r, size_t *ret_n, cn_ns *ret_sleep)
{
	struct coronet_event events[BATCH];
	cs_error_t err = cn_group_poll(r->group, events, BATCH, ret_n);
	cn_ns now = cn_clock_now();
	cn_ns next;

	if (err != CS_OK) {
		return err;
	}
	r->polling = true;
	for (size_t i = 0; i < *ret_n; i++) {
		cn_replica_event(&r->protocol, &events[i],
			events[i].type == CN_GROUP_EVENT_KIND + CONTROL_KIND, now);
	}
	next = cn_replica_tick(&r->protocol, now);
	r->polling = false;
	*ret_sleep = next > now ? next - now : 0;
	err = r->protocol.error;
	if (r->group == NULL) {
		destroy(r);
		return CS_ERR_BAD_HANDLE;
	}
	return err;
}

CN_PUBLIC cs_error_t coronet_replica_poll(coronet_group_t group, int timeout_ms, size_t *n)
{
	struct replica *r;
	cs_error_t err = find(group, &r);
	size_t n_events = 0;
	cn_ns sleep = 0;

	if (err == CS_OK) {
		err = r->polling ? CS_ERR_BAD_OPERATION : turn(r, &n_events, &sleep);
	}
	/* With no time to sleep, coronet_wait() still arms the descriptor of an event loop. */
	if (err == CS_OK && n_events == 0 && (timeout_ms != 0 || r->group->watched)) {
		cn_ns most_ms = timeout_ms < 0 ? INT_MAX : (cn_ns)timeout_ms;

		err = coronet_wait(group, (int)CN_MIN(most_ms, sleep / CN_MS(1) + 1));
		if (err == CS_ERR_TIMEOUT || err == CS_ERR_INTERRUPT) {
			err = CS_OK;
		} else if (err == CS_OK) {
			err = turn(r, &n_events, &sleep);
		}
	}
	if (n != NULL) {
		*n = n_events;
	}
	return err;
}

CN_PUBLIC cs_error_t coronet_replica_status(
	coronet_group_t group, struct coronet_replica_status *status)
{
	struct replica *r;
	cs_error_t err = find(group, &r);

	if (err != CS_OK) {
		return err;
	}
	if (status == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	cn_replica_describe(&r->protocol, status);
	return CS_OK;
}
