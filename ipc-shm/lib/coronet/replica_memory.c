/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replica without a directory: gives the protocol of ipc-shm/replication/memory a group and
 * memory. Its control messages are of a kind that no application sees.
 */
#include "ipc-shm/lib/coronet/replica_kind.h"
#include "ipc-shm/replication/memory/replica.h"

#include <stdlib.h>
#include <sys/mman.h>

#define CONTROL_KIND 1u
/** Own writes that may be under way [bytes]. */
#define WINDOW ((size_t)512 << 10)
/** The part of the backlog that stays in memory after use, for the next short wait [bytes]. */
#define BACKLOG_KEPT ((size_t)64 << 10)

_Static_assert(WINDOW >= CORONET_WRITE_MAX + 24, "the longest write fits");

/** One mapping. Its pages take memory only while they are in use. */
struct replica {
	struct cn_replica_base base;
	struct cn_replica protocol;
	_Alignas(8) uint8_t chunk[CORONET_CHUNK_MAX];
	uint8_t backlog[];
};

static struct cn_replica *protocol_of(struct cn_replica_base *r)
{
	return &((struct replica *)r)->protocol;
}

static const struct cn_replica *const_protocol_of(const struct cn_replica_base *r)
{
	return &((const struct replica *)r)->protocol;
}

static bool host_send(void *env, const struct cn_replica_out *out)
{
	const struct replica *r = env;

	return cn_replica_send_parts(r->base.group, out->control ? CONTROL_KIND : 0,
		out->safe ? CORONET_SAFE : CORONET_AGREED,
		(struct cn_replica_part[]){{out->head, out->head_len}, {out->body, out->body_len}});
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

static void event(struct cn_replica_base *r, const struct coronet_event *e, cn_ns now)
{
	cn_replica_event(protocol_of(r), e, e->type == CN_GROUP_EVENT_KIND + CONTROL_KIND, now);
}

static cn_ns tick(struct cn_replica_base *r, cn_ns now, size_t *n)
{
	(void)n;
	return cn_replica_tick(protocol_of(r), now);
}

static void detach(struct cn_replica_base *r)
{
	cn_replica_detach(protocol_of(r));
}

static void attach(struct cn_replica_base *r)
{
	cn_replica_attach(protocol_of(r), r->group->link.self);
}

static cs_error_t final_error(const struct cn_replica_base *r)
{
	return const_protocol_of(r)->error;
}

static cs_error_t take_write(struct cn_replica_base *r, const void *data, size_t len, uint64_t *ret)
{
	return cn_replica_write(protocol_of(r), data, len, ret);
}

static void describe(const struct cn_replica_base *r, struct cn_durable_status *ret)
{
	*ret = (struct cn_durable_status){.text = ""};
	cn_replica_describe(const_protocol_of(r), &ret->base);
	if (const_protocol_of(r)->error == CS_ERR_VERSION) {
		ret->base.state = CORONET_REPLICA_WAITING;
		ret->base.reason = CORONET_REASON_VERSION;
		ret->conflict.place = CN_VERSION_OF_PEER;
		ret->conflict.peer = const_protocol_of(r)->too_old;
	}
	ret->is_copy = ret->base.state == CORONET_REPLICA_READY ||
		       ret->base.state == CORONET_REPLICA_NO_QUORUM;
}

static void stop(struct cn_replica_base *r)
{
	cn_replica_fail(protocol_of(r), CS_ERR_BAD_HANDLE);
}

static void destroy(struct cn_replica_base *r)
{
	cn_replica_fini(protocol_of(r));
	(void)munmap(r, sizeof(struct replica) + r->config.backlog);
}

cs_error_t cn_replica_memory_open(struct cn_group *g, const struct coronet_replica_config *config,
	struct cn_replica_base **ret)
{
	static const struct cn_replica_ops kind = {.event = event,
		.tick = tick,
		.detach = detach,
		.attach = attach,
		.error = final_error,
		.write = take_write,
		.describe = describe,
		.stop = stop,
		.destroy = destroy};
	struct replica *r;

	if (config->backlog < 2 * WINDOW * config->replicas || config->backlog > SIZE_MAX / 2) {
		return cn_replica_refuse(g, CS_ERR_INVALID_PARAM,
			"`backlog` is out of range; it needs 1 MiB for each replica.");
	}
	r = mmap(NULL, sizeof *r + config->backlog, PROT_READ | PROT_WRITE,
		MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (r == MAP_FAILED) {
		return cn_replica_refuse(g, CS_ERR_NO_MEMORY,
			"There is no memory for a `backlog` of %zu bytes.", config->backlog);
	}
	r->base = (struct cn_replica_base){.kind = &kind, .group = g, .config = *config};
	cn_replica_init(&r->protocol, config,
		&(struct cn_replica_host){.self = g->link.self,
			.window = WINDOW,
			.backlog = r->backlog,
			.chunk = r->chunk,
			.env = r,
			.send = host_send,
			.release = host_release,
			.resize_staging = host_resize_staging});
	*ret = &r->base;
	return CS_OK;
}
