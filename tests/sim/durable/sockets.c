/* SPDX-License-Identifier: BSD-3-Clause */
/* Moves bytes between clients and servers; see sockets.h. */
#include "tests/sim/durable/sockets.h"

#include "rings/base/assert.h"

#include <stdlib.h>

static size_t move(struct cn_buffer *from, struct cn_buffer *to, size_t max)
{
	const size_t len = CN_MIN(from->len, max);

	cn_buffer_add(to, from->data, len);
	cn_buffer_consume(from, len);
	return len;
}

static void free_if_closed(struct cn_sim_socket *s)
{
	if (s->port == NULL && s->client_closed) {
		cn_buffer_free(&s->up);
		cn_buffer_free(&s->down);
		free(s);
	}
}

static void disguise(struct cn_sim_socket *s, struct cn_service_welcome *w)
{
	if (s->port->is_foreign) {
		w->name[0]++;
		w->group[0] = ~w->group[0];
		w->group[1] = ~w->group[1];
	}
	if (s->port->is_old) {
		w->version = CN_SERVICE_VERSION;
		s->is_old = true;
	}
}

static void host_transmit(struct cn_service_connection *c)
{
	struct cn_sim_socket *s = (struct cn_sim_socket *)c;
	size_t len;

	if (!s->is_welcomed && c->phase == CN_CONNECTION_WELCOMED) {
		disguise(s, (void *)(c->output.data + c->output.len -
				     sizeof(struct cn_service_welcome)));
	}
	s->is_welcomed |= c->phase == CN_CONNECTION_WELCOMED;
	if (c->times_pong && !c->output.failed) {
		s->longest_pause_ms =
			CN_MAX(s->longest_pause_ms, cn_service_front(&c->output)->number);
		cn_sim_port_spend(s->port, s->port->pong_cost);
	}
	len = move(&c->output, &s->down, s->port->window - s->down.len);
	if (len != 0 && cn_sim_port_clock(s->port) > *s->port->now) {
		s->early_len = (*s->port->now < s->early_until ? s->early_len : 0) + len;
		s->early_until = cn_sim_port_clock(s->port);
	}
	s->port->n_sends += len != 0;
	cn_sim_port_spend(s->port, len != 0 ? s->port->send_cost : 0);
	/* One frame, or one read of the log, may go beyond the limit. */
	cn_assert(c->output.len <= c->server->host.limits.output + 2 * CN_ENTRY_SIZE_MAX);
}

static void host_close(struct cn_service_connection *c)
{
	struct cn_sim_socket *s = (struct cn_sim_socket *)c;

	cn_list_del(&s->link);
	s->port = NULL;
	free_if_closed(s);
}

cn_ns cn_sim_port_clock(const struct cn_sim_port *port)
{
	return CN_MAX(*port->now, port->busy_until);
}

void cn_sim_port_spend(struct cn_sim_port *port, cn_ns time)
{
	if (time != 0) {
		port->busy_until = cn_sim_port_clock(port) + time;
	}
}

static cn_ns host_clock(void *env)
{
	return cn_sim_port_clock(env);
}

static void accept_socket(struct cn_sim_socket *s)
{
	cn_list_del(&s->link);
	cn_list_add_tail(&s->port->sockets, &s->link);
	cn_server_accept(s->port->server, &s->connection);
}

static bool host_shake_hands(void *env)
{
	struct cn_sim_port *port = env;
	struct cn_sim_socket *s = CN_CONTAINER_OF(port->arrivals.next, struct cn_sim_socket, link);

	if (cn_list_empty(&port->arrivals)) {
		return false;
	}
	if (s->client_closed) {
		cn_sim_port_spend(port, port->handshake_cost / 16);
		host_close(&s->connection);
	} else {
		cn_sim_port_spend(port, port->handshake_cost);
		accept_socket(s);
	}
	return !cn_list_empty(&port->arrivals);
}

static bool host_send_page(void *env, const struct cn_session_page *page, size_t len)
{
	struct cn_sim_port *port = env;

	port->n_pages++;
	port->n_rows = (len - offsetof(struct cn_session_page, rows)) / sizeof *page->rows;
	return true;
}

void cn_sim_port_open(struct cn_sim_port *port, struct cn_durable *d,
	const struct cn_server_limits *limits, size_t window, const cn_ns *now)
{
	static const char name[CORONET_NAME_MAX] = "sim";

	*port = (struct cn_sim_port){.server = malloc(sizeof *port->server + limits->recent),
		.window = window,
		.now = now};
	cn_assert(port->server != NULL);
	cn_list_init(&port->sockets);
	cn_list_init(&port->arrivals);
	cn_server_init(port->server, d,
		&(struct cn_server_host){*limits, name, host_transmit, host_close, host_shake_hands,
			port, host_clock, .send_page = host_send_page},
		port->server + 1);
}

void cn_sim_port_close(struct cn_sim_port *port, bool power_failure)
{
	if (port->server == NULL) {
		return;
	}
	CN_LIST_FOREACH (struct cn_sim_socket, socket, &port->sockets, link) {
		socket->down_hangs |= power_failure;
	}
	CN_LIST_FOREACH_SAFE (struct cn_sim_socket, socket, &port->arrivals, link) {
		socket->down_hangs |= power_failure;
		host_close(&socket->connection);
	}
	cn_server_fini(port->server);
	free(port->server);
	port->server = NULL;
	port->busy_until = 0;
}

cn_ns cn_sim_port_step(struct cn_sim_port *port, size_t max)
{
	if (port->server == NULL) {
		return CN_NEVER;
	}
	CN_LIST_FOREACH_SAFE (struct cn_sim_socket, s, &port->sockets, link) {
		struct cn_service_connection *c = &s->connection;

		if (c->output.len != 0 && s->down.len < port->window) {
			cn_server_notify(c, false);
		}
		if (s->up_hangs || !cn_server_wants_input(c)) {
			continue;
		}
		if (move(&s->up, &c->input, max) != 0) {
			cn_server_notify(c, true);
		} else if (s->client_closed && s->up.len == 0 && !c->lingers) {
			cn_server_drop(c, false);
		}
	}
	if (!cn_list_empty(&port->arrivals)) {
		cn_server_expect_handshakes(port->server, *port->now);
	}
	return cn_server_step(port->server, *port->now);
}

struct cn_sim_socket *cn_sim_connect(struct cn_sim_port *port)
{
	struct cn_sim_socket *s = port->server != NULL ? calloc(1, sizeof *s) : NULL;

	if (s != NULL) {
		s->port = port;
		cn_list_add_tail(&port->arrivals, &s->link);
		if (port->handshake_cost == 0) {
			accept_socket(s);
		}
	}
	return s;
}

void cn_sim_caller_hang_up(struct cn_sim_caller *c)
{
	if (c->socket != NULL) {
		c->socket->client_closed = true;
		free_if_closed(c->socket);
		c->socket = NULL;
	}
}

void cn_sim_caller_receive(struct cn_sim_caller *c, cn_ns now, size_t max)
{
	struct cn_service_client *p = &c->protocol;
	struct cn_sim_socket *s = c->socket;
	const enum cn_service_reading reading = cn_service_client_reading(p, now);

	if (reading == CN_READ_NOTHING || (s != NULL && s->down_hangs)) {
		return;
	}
	max = reading == CN_READ_ALL ? SIZE_MAX : max;
	if (s != NULL && now < s->early_until) {
		max = CN_MIN(max, s->down.len - CN_MIN(s->down.len, s->early_len));
	}
	if (s != NULL && move(&s->down, &p->input, max) != 0) {
		cn_service_client_hear(p, now);
	} else if (s == NULL || (s->port == NULL && s->down.len == 0)) {
		cn_service_client_lose(p, now, CS_ERR_TRY_AGAIN, "closed");
	}
}

cn_ns cn_sim_caller_transmit(struct cn_sim_caller *c, cn_ns now, struct cn_sim_port *ports)
{
	struct cn_service_client *p = &c->protocol;
	const cn_ns next = cn_service_client_tick(p, now);

	if (!cn_service_client_is_up(p) || c->attempt != p->attach.attempt) {
		cn_sim_caller_hang_up(c);
	}
	if (c->attempt != p->attach.attempt) {
		c->attempt = p->attach.attempt;
		c->socket = cn_sim_connect(&ports[p->address]);
	}
	if (c->socket != NULL && c->socket->port != NULL) {
		if (c->socket->connection.phase == CN_CONNECTION_NEW) {
			c->socket->connection.read_only = c->has_read_key;
			c->socket->connection.identity = c->identity;
		}
		(void)move(&p->output, &c->socket->up, c->socket->port->window - c->socket->up.len);
	}
	return next;
}
