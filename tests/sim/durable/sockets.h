/* SPDX-License-Identifier: BSD-3-Clause */
/* TCP between the service's clients and servers, for the simulator, directed plays and fuzzers. */
#ifndef CN_SIM_SOCKETS_H
#define CN_SIM_SOCKETS_H

#include "ipc-shm/replication/service/client.h"
#include "ipc-shm/replication/service/server.h"

struct cn_sim_port;

/** It is freed once both sides have closed it. */
struct cn_sim_socket {
	struct cn_service_connection connection;
	struct cn_sim_port *port; /**< NULL once the server has closed it */
	struct cn_list link;
	struct cn_buffer up, down; /**< on their way to the server, and to the client */
	size_t early_len;          /**< the end of `down` was written behind a callback, */
	cn_ns early_until;         /**< which returns only then */
	bool is_welcomed, client_closed;
	bool is_old;               /**< as its port was at the WELCOME */
	uint64_t longest_pause_ms; /**< that a PONG has asked for */
	bool up_hangs, down_hangs; /**< nothing arrives, not even a close */
};

struct cn_sim_port {
	struct cn_server *server; /**< NULL: connections are refused */
	struct cn_list sockets;
	struct cn_list arrivals; /**< sockets that are not accepted yet */
	cn_ns handshake_cost;    /**< of each; 0: a connection is accepted at once */
	cn_ns pong_cost;         /**< of each to a client whose calls wait */
	cn_ns send_cost;         /**< the time that it takes to give a socket any bytes */
	uint64_t n_sends;
	size_t window; /**< that a socket holds in each direction [bytes] */
	const cn_ns *now;
	bool is_foreign;        /**< it greets as a replica of another group */
	bool is_old;            /**< its WELCOME names the version that has no results */
	cn_ns busy_until;       /**< its process is in a callback */
	size_t n_pages, n_rows; /**< of the list of sessions that it has sent; of the last */
};

struct cn_sim_caller {
	struct cn_service_client protocol;
	struct cn_sim_socket *socket;
	uint64_t attempt;
	bool has_read_key;
	struct cn_service_identity identity; /**< in its certificate; empty: it has a key */
};

void cn_sim_port_open(struct cn_sim_port *port, struct cn_durable *d,
	const struct cn_server_limits *limits, size_t window, const cn_ns *now);
/** Ends the server, if there is one; after a power failure its clients notice nothing. */
void cn_sim_port_close(struct cn_sim_port *port, bool power_failure);
/** Hands the server up to `max` bytes of each socket, and steps it. @return as cn_server_step() */
cn_ns cn_sim_port_step(struct cn_sim_port *port, size_t max);

/** @return the time in the port's process, which is ahead while that is busy */
cn_ns cn_sim_port_clock(const struct cn_sim_port *port);
/** The port's process works for so long. */
void cn_sim_port_spend(struct cn_sim_port *port, cn_ns time);

/** @return a new connection, or NULL */
struct cn_sim_socket *cn_sim_connect(struct cn_sim_port *port);

/** Closes the caller's socket, if it has one. What it has sent may still arrive. */
void cn_sim_caller_hang_up(struct cn_sim_caller *c);
/** Hands the client up to `max` bytes, or the end of its connection. */
void cn_sim_caller_receive(struct cn_sim_caller *c, cn_ns now, size_t max);
/** Ticks the client, connects to ports[address] and sends. @return when its tick is due */
cn_ns cn_sim_caller_transmit(struct cn_sim_caller *c, cn_ns now, struct cn_sim_port *ports);

#endif
