/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A durable replica: gives the protocol of ipc-shm/replication/consensus a group, a directory with
 * its disk thread, a wall clock and memory.
 */
#include "ipc-shm/lib/coronet/alarm.h"
#include "ipc-shm/lib/coronet/replica_kind.h"
#include "ipc-shm/lib/coronet/service/listener.h"
#include "ipc-shm/replication/disk_log/disk_thread.h"
#include "ipc-shm/replication/disk_log/fs_caveat.h"
#include "rings/base/clock.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/statvfs.h>
#include <unistd.h>

/** About a fast disk's sync. Each commit would otherwise wake a replica two or three times. */
#define BUSY_POLL CN_US(300)
/** A poll without events ticks only when that is due, or after so long: some state has no timer. */
#define TICK_INTERVAL CN_MS(1)
/** A sequencer that leaves waits so long at most for its successor. */
#define HAND_OVER_MAX   CN_SEC(1)
#define HAND_OVER_SLEEP CN_US(20)

/** Only a build with per-packet assertions reads this variable. */
#define STRETCH_VARIABLE "CORONET_TEST_STRETCH"
#define STRETCH_MAX      100u
#ifdef CN_DASSERT
#define IS_TEST_BUILD true
#else
#define IS_TEST_BUILD false
#endif

_Static_assert(CN_DURABLE_REQUESTS_MAX < CN_DISK_QUEUE_MAX, "the disk's queue never fills");
_Static_assert(CORONET_NAME_MAX == CN_STORE_NAME_MAX, "a directory holds any group's name");

struct replica {
	struct cn_replica_base base;
	struct cn_durable *protocol; /**< a mapping of its own; NULL: not made yet */
	struct cn_disk_thread *disk;
	struct cn_service_listener *listener; /**< NULL without `service` */
	struct cn_buffer image;               /**< for coronet_replica_sessions() */
	struct cn_alarm alarm;
	cn_ns tick_at; /**< the next tick is due */
	cn_ns ticked_at;
	int dir_fd; /**< for the free space, wherever the program changes to; -1: none */
	char name[CORONET_NAME_MAX + 1];
	char path[];
};

static struct cn_durable *protocol_of(const struct cn_replica_base *r)
{
	return ((const struct replica *)r)->protocol;
}

/* The protocol's host. */

static bool host_send(void *env, const void *head, size_t head_len, const void *body, size_t len)
{
	const struct replica *r = env;

	return cn_replica_send_parts(r->base.group, CN_DURABLE_KIND, CORONET_AGREED,
		(struct cn_replica_part[]){{head, head_len}, {body, len}});
}

static size_t host_datagram_max(void *env)
{
	return cn_group_direct_max(((const struct replica *)env)->base.group);
}

static bool host_is_hot(void *env)
{
	return cn_group_is_hot(((const struct replica *)env)->base.group);
}

static bool host_send_datagram(void *env, const struct cn_durable_packet *p)
{
	const struct replica *r = env;

	return cn_group_send_direct(r->base.group, p->to, p->n_to,
		&(struct cn_group_datagram){
			.head = p->head, .head_len = p->head_len, .body = p->body, .len = p->len});
}

static void host_stalled(void *env, uint32_t node)
{
	cn_group_direct_stalled(((const struct replica *)env)->base.group, node);
}

static void host_flush(void *env)
{
	cn_group_flush_direct(((const struct replica *)env)->base.group);
}

static bool host_is_member(void *env, struct coronet_member member)
{
	const struct coronet_view *view = &((const struct replica *)env)->base.group->view.shown;

	for (uint32_t i = 0; i < view->n_members; i++) {
		if (view->members[i].node == member.node && view->members[i].pid == member.pid) {
			return true;
		}
	}
	return false;
}

static bool host_is_recorded(void *env)
{
	return cn_group_find_record(((const struct replica *)env)->base.group) != CS_ERR_NOT_EXIST;
}

static void host_publish(void *env, const void *record, size_t len)
{
	const struct replica *r = env;

	cn_group_publish(r->base.group, record, len);
}

static void host_submit(void *env, struct cn_store_request *request)
{
	const struct replica *r = env;

	cn_disk_thread_submit(r->disk, request);
}

static struct cn_formatted *host_format_ahead(void *env, const void *entries, size_t len)
{
	return cn_disk_thread_format_ahead(((const struct replica *)env)->disk, entries, len);
}

static uint64_t host_wall_clock(void *env)
{
	(void)env;
	return cn_clock_read(CLOCK_REALTIME);
}

static cn_ns host_clock(void *env)
{
	(void)env;
	return cn_clock_now();
}

/* The kind's operations. */

static void event(struct cn_replica_base *r, const struct coronet_event *e, cn_ns now)
{
	struct cn_service_listener *listener = ((struct replica *)r)->listener;
	struct cn_durable *d = protocol_of(r);

	(void)now;
	switch (e->type) {
	case CN_GROUP_EVENT_KIND + CN_DURABLE_KIND:
		cn_durable_message(d, e->sender, e->data, e->len);
		break;
	case CN_GROUP_EVENT_KIND + CN_SESSION_LIST_KIND:
		if (listener != NULL) {
			cn_server_take_list_request(&listener->server, e->data, e->len);
		}
		break;
	case CN_GROUP_EVENT_DIRECT:
		cn_durable_datagram(d, e->sender, e->data, e->len);
		break;
	case CN_GROUP_EVENT_PROGRESS:
		cn_durable_progress(d, e->sender, e->data, e->len);
		break;
	case CN_GROUP_EVENT_KIND + CN_NATIVE_KIND_REPORT:
		cn_durable_hear(d, e->sender, e->data, e->len);
		break;
	case CORONET_VIEW:
		cn_durable_view(d, e->view);
		break;
	case CN_GROUP_EVENT_TRANSITIONAL:
		cn_durable_transitional(d);
		break;
	case CN_GROUP_EVENT_REGULAR:
		cn_durable_regular(d);
		break;
	default:
		cn_durable_refuse(d);
	}
}

static cn_ns tick(struct cn_replica_base *base, cn_ns now, size_t *n)
{
	struct replica *r = (struct replica *)base;
	struct cn_store_request *request;
	bool has_input;
	cn_ns next;

	if (!base->group->watched) {
		cn_disk_thread_disarm(r->disk); /* otherwise another thread may be asleep */
	}
	while ((request = cn_disk_thread_take(r->disk)) != NULL) {
		cn_durable_complete(r->protocol, request);
		++*n;
	}
	has_input = r->listener != NULL && cn_service_listener_poll(r->listener, now) != 0;
	*n += has_input;
	if (*n == 0 && now < r->tick_at && now - r->ticked_at < TICK_INTERVAL) {
		return r->tick_at;
	}
	r->ticked_at = now;
	r->tick_at = CN_NEVER; /* a callback may ask for the next */
	if (r->listener != NULL) {
		cn_service_listener_tick(r->listener, now);
	}
	if (has_input) {
		(void)cn_server_step(&r->listener->server, now); /* the next step tells that too */
	}
	next = cn_durable_tick(r->protocol, now);
	if (r->listener != NULL) {
		next = cn_ns_min(next, cn_server_step(&r->listener->server, now));
	}
	r->tick_at = cn_ns_min(r->tick_at, next);
	*n += *n == 0 && r->tick_at <= now; /* an event loop must not sleep on work that is left */
	return r->tick_at;
}

static bool arm(struct cn_replica_base *base)
{
	struct replica *r = (struct replica *)base;

	if (r->listener != NULL) {
		r->listener->poll_at = 0; /* a new connection may end the sleep */
	}
	cn_alarm_set(&r->alarm, r->tick_at);
	if (cn_disk_thread_arm(r->disk)) {
		return true;
	}
	if (base->group->watched) {
		cn_disk_thread_wake(
			r->disk); /* coronet_fd() cannot tell its caller to poll again */
	}
	return false;
}

static void detach(struct cn_replica_base *r)
{
	cn_durable_detach(protocol_of(r));
	((struct replica *)r)->tick_at = 0;
}

static void attach(struct cn_replica_base *r)
{
	cn_durable_attach(protocol_of(r), r->group->link.self);
	((struct replica *)r)->tick_at = 0;
}

static cs_error_t final_error(const struct cn_replica_base *r)
{
	return cn_durable_error(protocol_of(r));
}

/** A write or a read needs a tick, and the thread that polls may be asleep. */
static cs_error_t request_tick(struct cn_replica_base *base, cs_error_t err)
{
	struct replica *r = (struct replica *)base;

	if (err == CS_OK) {
		r->tick_at = 0;
		if (!base->polling && base->group->watched) {
			cn_disk_thread_wake(r->disk);
		}
	}
	return err;
}

static cs_error_t take_write(struct cn_replica_base *r, const void *data, size_t len, uint64_t *ret)
{
	return request_tick(r, cn_durable_write(protocol_of(r), data, len, ret));
}

static void describe(const struct cn_replica_base *r, struct cn_durable_status *ret)
{
	const struct cn_service_listener *listener = ((const struct replica *)r)->listener;

	cn_durable_describe(protocol_of(r), ret);
	if (listener != NULL) {
		cn_service_listener_describe(listener, ret);
	}
}

/**
 * Any member's leave, also a non-voter's, makes the others elect again. That election can choose
 * this replica, whose last record is a sequencer's, and then no successor comes until it leaves.
 *
 * @return true if no more is to be waited for: a successor works, or another member has left
 */
static bool ends_hand_over(const struct coronet_event *e, uint64_t epoch)
{
	return e->type == CN_GROUP_EVENT_PROGRESS ? cn_durable_is_successor(e->data, e->len, epoch)
						  : e->type == CORONET_VIEW && e->view->n_left != 0;
}

static void hand_over(struct cn_replica_base *r)
{
	const uint64_t epoch = cn_durable_hand_over(protocol_of(r));
	const cn_ns until = cn_clock_now() + HAND_OVER_MAX;
	struct coronet_event e;
	size_t n = 0;

	if (epoch == 0 || r->polling) {
		return;
	}
	/* An embedded node runs only while it is polled, and the others may share this disk. */
	while (cn_group_poll(r->group, &e, 1, &n) == CS_OK && cn_clock_now() < until &&
		(n == 0 || !ends_hand_over(&e, epoch))) {
		if (n == 0) {
			(void)nanosleep(&(struct timespec){.tv_nsec = HAND_OVER_SLEEP}, NULL);
		}
	}
}

static void stop(struct cn_replica_base *r)
{
	cn_durable_stop(protocol_of(r));
}

static void destroy(struct cn_replica_base *base)
{
	struct replica *r = (struct replica *)base;

	cn_disk_thread_drain(r->disk);          /* open requests refer to the memory of the rest */
	cn_service_listener_close(r->listener); /* so that clients do not wait for the disk */
	cn_disk_thread_close(r->disk);
	cn_buffer_free(&r->image);
	if (r->protocol != NULL) {
		cn_durable_fini(r->protocol);
		(void)munmap(r->protocol, cn_durable_size(&CN_DURABLE_LIMITS));
	}
	cn_descriptor_close(&r->dir_fd);
	cn_alarm_close(&r->alarm);
	free(r);
}

cs_error_t cn_replica_durable_read(struct cn_replica_base *r, uint64_t *ret_number)
{
	return request_tick(r, cn_durable_read(protocol_of(r), ret_number));
}

cs_error_t cn_replica_durable_stored(struct cn_replica_base *r, uint64_t index)
{
	((struct replica *)r)->ticked_at = 0; /* a snapshot may wait for it */
	return cn_durable_stored(protocol_of(r), index);
}

void cn_replica_durable_retain(struct cn_replica_base *r, uint64_t len)
{
	cn_durable_retain(protocol_of(r), len);
	((struct replica *)r)->ticked_at = 0;
}

struct cn_sessions *cn_replica_durable_sessions(struct cn_replica_base *r)
{
	return cn_durable_sessions(protocol_of(r));
}

const struct cn_refusal_report *cn_replica_durable_refusals(const struct cn_replica_base *r)
{
	return &((const struct replica *)r)->listener->refusals.report;
}

cs_error_t cn_replica_durable_image(struct cn_replica_base *r, const void **ret, size_t *ret_len)
{
	struct cn_buffer *image = &((struct replica *)r)->image;
	const cs_error_t err = cn_durable_save_sessions(protocol_of(r), image);

	*ret = image->len != 0 ? (const void *)image->data : "";
	*ret_len = image->len;
	return err;
}

uint64_t cn_replica_durable_free_space(const struct cn_replica_base *r)
{
	struct statvfs fs;

	return fstatvfs(((const struct replica *)r)->dir_fd, &fs) == 0
		       ? (uint64_t)fs.f_bavail * fs.f_frsize
		       : 0;
}

void cn_replica_durable_report_meter(
	const struct cn_replica_base *r, struct cn_report_sections *ret)
{
	cn_durable_report_meter(protocol_of(r), ret);
	cn_durable_report_logic(protocol_of(r), ret);
}

/* Opening. */

/** @param rc the -errno of opening a directory */
static cs_error_t directory_error(int rc)
{
	if (rc == -EWOULDBLOCK) {
		return CS_ERR_BUSY;
	}
	return rc == -ENOMEM ? CS_ERR_NO_MEMORY : CS_ERR_ACCESS;
}

static cs_error_t open_directory(struct replica *r)
{
	const struct cn_store_options options = {
		.name = r->name, .replica = r->base.config.id, .no_sync = r->base.config.no_sync};
	char text[CN_STORE_TEXT_MAX] = "";
	int rc = cn_disk_thread_open(r->path, &options, text, &r->disk);

	if (rc != 0) {
		return cn_replica_refuse(r->base.group, directory_error(rc), "%s", text);
	}
	r->dir_fd = open(r->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	r->base.caveat = (uint8_t)cn_fs_caveat_of(r->dir_fd);
	return CS_OK;
}

/**
 * The buffers are ring buffers, through which every write moves on. So each page is made present
 * now, and is a transparent hugepage if the kernel has one.
 */
static void *map_buffers(size_t len)
{
	const size_t page = (size_t)getpagesize();
	uint8_t *memory =
		mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (memory == MAP_FAILED) {
		return NULL;
	}
	(void)madvise(memory, len, MADV_HUGEPAGE);
	for (size_t at = 0; at < len; at += page) {
		memory[at] = 0;
	}
	return memory;
}

/** Tests may stretch all timers of consensus by a factor, for a host that stalls. */
static cs_error_t stretch_timers(struct replica *r, struct cn_durable_limits *limits)
{
	const char *text = IS_TEST_BUILD ? secure_getenv(STRETCH_VARIABLE) : NULL;
	char *end;

	if (text == NULL) {
		return CS_OK;
	}
	unsigned long factor = strtoul(text, &end, 10);

	if (*end != '\0' || factor < 1 || factor > STRETCH_MAX) {
		return cn_replica_refuse(r->base.group, CS_ERR_INVALID_PARAM,
			STRETCH_VARIABLE " is \"%.20s\", but must be a number from 1 to %u.", text,
			STRETCH_MAX);
	}
	limits->first_timeout *= factor;
	return CS_OK;
}

static cs_error_t open_protocol(struct replica *r)
{
	struct cn_durable_host host = {.limits = CN_DURABLE_LIMITS,
		.default_id = r->base.group->link.self.node,
		.env = r,
		.send = host_send,
		.datagram_max = host_datagram_max,
		.is_hot = host_is_hot,
		.send_datagram = host_send_datagram,
		.stalled = host_stalled,
		.flush = host_flush,
		.is_member = host_is_member,
		.is_recorded = host_is_recorded,
		.publish = host_publish,
		.submit = host_submit,
		.format_ahead = host_format_ahead,
		.clock = host_clock,
		.wall_clock = host_wall_clock,
		.allocate = malloc,
		.release = free};
	const cs_error_t error = stretch_timers(r, &host.limits);
	void *memory;

	if (error != CS_OK) {
		return error;
	}
	if (getentropy(&host.incarnation, sizeof host.incarnation) != 0) {
		return cn_replica_refuse(r->base.group, CS_ERR_NO_RESOURCES,
			"The kernel gives no random numbers: %m.");
	}
	host.incarnation |= 1;
	if (!cn_alarm_open(&r->alarm) || !cn_alarm_watch(&r->alarm, cn_disk_thread_fd(r->disk))) {
		return cn_replica_refuse(
			r->base.group, CS_ERR_NO_RESOURCES, "The replica gets no timer: %m.");
	}
	memory = map_buffers(cn_durable_size(&host.limits));
	if (memory == NULL) {
		return cn_replica_refuse(r->base.group, CS_ERR_NO_MEMORY,
			"There is no memory for the replica's %zu bytes.",
			cn_durable_size(&host.limits));
	}
	r->protocol = cn_durable_init(memory, &r->base.config, &host);
	return CS_OK;
}

static cs_error_t open_service(struct replica *r)
{
	const cs_error_t err =
		cn_service_listener_open(&r->base, r->protocol, r->name, &r->listener);

	if (err == CS_OK && r->listener->epoll_fd >= 0 &&
		!cn_alarm_watch(&r->alarm, r->listener->epoll_fd)) {
		return cn_replica_refuse(r->base.group, CS_ERR_NO_RESOURCES,
			"The replica cannot watch its port: %m.");
	}
	return err;
}

/** This comes last, as it changes the membership for good. */
static cs_error_t prepare_group(const struct replica *r)
{
	struct cn_group *g = r->base.group;
	cs_error_t err = cn_group_options(g, CN_GROUP_BOUNDARIES | CN_GROUP_PROGRESS |
						     CN_GROUP_NO_BACKPRESSURE | CN_GROUP_REPORTS |
						     CN_GROUP_DIRECT);

	return err == CS_OK ? cn_group_watch(g, r->alarm.fd) : err;
}

cs_error_t cn_replica_durable_open(struct cn_group *g, const struct coronet_replica_config *config,
	struct cn_replica_base **ret)
{
	static const struct cn_replica_ops kind = {.event = event,
		.tick = tick,
		.arm = arm,
		.detach = detach,
		.attach = attach,
		.error = final_error,
		.write = take_write,
		.describe = describe,
		.hand_over = hand_over,
		.stop = stop,
		.destroy = destroy};
	size_t path_size = strlen(config->directory) + 1;
	struct replica *r = calloc(1, sizeof *r + path_size);
	cs_error_t err;

	if (r == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	memcpy(r->path, config->directory, path_size);
	memcpy(r->name, g->link.origin.request.group.value, g->link.origin.request.group.len);
	r->base = (struct cn_replica_base){.kind = &kind, .group = g, .config = *config};
	r->base.config.directory = r->path;
	r->base.config.rejoin = true;
	/* A real-time thread does not yield to the threads that it waits for. */
	r->base.busy_poll = sched_getscheduler(0) == SCHED_OTHER ? BUSY_POLL : 0;
	r->dir_fd = -1;
	r->alarm = CN_ALARM_CLOSED;
	err = open_directory(r);
	err = err == CS_OK ? open_protocol(r) : err;
	err = err == CS_OK && config->service ? open_service(r) : err;
	err = err == CS_OK ? prepare_group(r) : err;
	if (err != CS_OK) {
		destroy(&r->base);
		return err;
	}
	attach(&r->base);
	*ret = &r->base;
	return CS_OK;
}
