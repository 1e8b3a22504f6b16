/* SPDX-License-Identifier: BSD-3-Clause */
/* The program and the clients of bed_service.h. */
#include "tests/unit/durable/bed_service.h"

#include <string.h>

#define POLL_INTERVAL CN_MS(5)

struct cn_bed_service service;

static void spend(const struct cn_bed_replica *r, cn_ns time)
{
	cn_sim_port_spend(&bed.ports[r - bed.replicas], service.has_costs ? time : 0);
}

static void apply(void *context, const struct coronet_write *w)
{
	static uint64_t reply[CORONET_REQUEST_MAX / sizeof(uint64_t)];
	const struct cn_bed_request *request = w->data;
	struct cn_bed_replica *r = context;
	struct cn_sessions *all = cn_durable_sessions(r->d);

	reply[0] = ++r->n_applied;
	r->time_ns = w->time_ns;
	r->version = w->version;
	service.n_applied[r - bed.replicas][w->kind]++;
	service.cause = w->kind == CORONET_WRITE_SESSION_END ? w->cause : service.cause;
	spend(r, w->kind == CORONET_WRITE_TIMER ? service.timer_cost : 0);
	if (w->len < sizeof *request) {
		return;
	}
	spend(r, request->cost);
	(void)cn_sessions_reply(all, request->to != 0 ? request->to : w->session, reply,
		sizeof *reply +
			(size_t)((request->reply_len + r->odd_reply) % CORONET_REQUEST_MAX));
	for (size_t i = 0; request->to == CN_BED_TO_ALL && i < cn_sessions_count(all); i++) {
		(void)cn_sessions_reply(
			all, cn_sessions_at(all, i)->state.id, reply, (size_t)request->reply_len);
	}
	if (r->result_len != 0) {
		(void)cn_sessions_publish(all, reply, r->result_len);
	}
	if (request->delay != 0) {
		(void)cn_sessions_wake_at(
			all, w->time_ns + request->delay, w->index + r->odd_timer);
	}
}

static long query(void *context, const void *data, size_t len, void *answer)
{
	const struct cn_bed_replica *r = context;

	if (len == sizeof(cn_ns)) {
		spend(r, *(const cn_ns *)data);
		service.n_slow_queries++;
	}
	memcpy(answer, &r->n_applied, sizeof r->n_applied);
	return sizeof r->n_applied;
}

void cn_bed_service_open(uint32_t replicas)
{
	cn_bed_open(replicas);
	memset(&service, 0, sizeof service);
	for (uint32_t i = 0; i < CN_BED_REPLICAS; i++) {
		bed.replicas[i].config.service = true;
		bed.replicas[i].config.apply = apply;
		bed.replicas[i].config.query = query;
	}
}

static void stop(struct cn_bed_client *c)
{
	cn_sim_caller_hang_up(&c->caller);
	cn_service_client_fini(&c->caller.protocol);
}

void cn_bed_service_close(void)
{
	for (uint32_t i = 0; i < service.n_clients; i++) {
		stop(&service.clients[i]);
	}
	cn_bed_close();
}

void cn_bed_client_start(struct cn_bed_client *c, const struct cn_bed_replica *r,
	struct coronet_client_config config)
{
	stop(c);
	*c = (struct cn_bed_client){.polls = true};
	service.n_clients = CN_MAX(service.n_clients, (uint32_t)(c - service.clients) + 1);
	config.session_timeout_ms =
		config.session_timeout_ms != 0 ? config.session_timeout_ms : 2000;
	config.failover_ms = 500;
	cn_service_client_init(&c->caller.protocol, &config, r->config.replicas, ++bed.n_starts);
	c->caller.protocol.address = (uint32_t)(r - bed.replicas);
}

void cn_bed_client_poll(struct cn_bed_client *c)
{
	struct cn_service_client *p = &c->caller.protocol;
	struct coronet_client_event e;
	struct coronet_write write;

	if (bed.now < c->busy_until) {
		return;
	}
	cn_service_client_release(p, false);
	if (c->sends_only) {
		cn_service_client_hear(p, bed.now);
	} else {
		cn_sim_caller_receive(&c->caller, bed.now, SIZE_MAX);
	}
	while (bed.now >= c->busy_until && cn_service_client_next(p, bed.now, &e, &write)) {
		c->busy_until = bed.now + c->event_cost;
		c->n_timeouts += e.result == CS_ERR_TIMEOUT;
		c->n_replies += e.type == CORONET_CLIENT_REPLY;
		c->n_done += e.type == CORONET_CLIENT_DONE;
		c->n_answers += e.type == CORONET_CLIENT_ANSWER;
		c->n_writes += e.type == CORONET_CLIENT_WRITE;
		c->versions = e.type == CORONET_CLIENT_WRITE ? 10 * c->versions + write.version
							     : c->versions;
		c->n_results += e.type == CORONET_CLIENT_RESULT;
		c->n_chunks += e.type == CN_CLIENT_CHUNK;
		if (e.type < CORONET_CLIENT_WRITE && e.len >= sizeof c->count) {
			memcpy(&c->count, e.data, sizeof c->count);
		}
	}
	while (c->is_eager && cn_service_client_call(p, CN_SERVICE_REQUEST, &c->request,
				      sizeof c->request, NULL) == CS_OK) {
	}
	(void)cn_sim_caller_transmit(&c->caller, bed.now,
		bed.ports + (c->balancer != NULL ? c->balancer() - bed.replicas : 0));
}

void cn_bed_serve(cn_ns duration)
{
	for (const cn_ns end = bed.now + duration; bed.now < end; cn_bed_run(POLL_INTERVAL)) {
		for (uint32_t i = 0; i < service.n_clients; i++) {
			if (service.clients[i].polls) {
				cn_bed_client_poll(&service.clients[i]);
			}
		}
	}
}
