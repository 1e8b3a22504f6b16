/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Clients for the replicas of bed.h. The program answers a request with the count of its writes,
 * and a query likewise. A query of 8 bytes names the time that it takes.
 */
#ifndef CN_DURABLE_BED_SERVICE_H
#define CN_DURABLE_BED_SERVICE_H

#include "tests/unit/durable/bed.h"

#define CN_BED_CLIENTS 512u
#define CN_BED_TO_ALL  UINT64_MAX

struct cn_bed_request {
	uint64_t to;        /**< the session that gets the reply; 0: the own; or CN_BED_TO_ALL */
	uint64_t reply_len; /**< [bytes] beyond the count */
	cn_ns delay;        /**< of a timer; 0: none */
	cn_ns cost;         /**< the time that apply() takes */
};

struct cn_bed_client {
	struct cn_sim_caller caller;
	bool polls;
	bool sends_only;  /**< it reads nothing, but pings and never fails over */
	cn_ns event_cost; /**< not 0: it takes one event of a poll, and works on it for so long */
	cn_ns busy_until;
	bool is_eager; /**< it keeps as many `request`s open as it may */
	struct cn_bed_request request;
	const struct cn_bed_replica *(*balancer)(
		void);       /**< optional: its one address leads there */
	uint64_t n_timeouts; /**< answers that are a failure */
	uint64_t n_replies, n_done, n_answers, n_writes, n_chunks, n_results;
	uint64_t versions; /**< of the writes that it has followed, as decimal digits */
	uint64_t count;    /**< of the last reply or answer */
};

struct cn_bed_service {
	struct cn_bed_client clients[CN_BED_CLIENTS];
	bool has_costs;          /**< callbacks take the time that the clients name */
	cn_ns timer_cost;        /**< that apply() takes for a timer */
	uint32_t n_clients;      /**< the others were never started */
	uint32_t n_slow_queries; /**< that query() has run */
	/** What each replica has applied since the bed was opened, by enum coronet_write_kind. */
	uint32_t n_applied[CN_BED_REPLICAS][4];
	uint32_t cause; /**< of the last end of a session */
};

extern struct cn_bed_service service;

/** As cn_bed_open(), with `service` and that program for all replicas. */
void cn_bed_service_open(uint32_t replicas);
void cn_bed_service_close(void);

/** Ends the client as a crash would, and starts another, which tries this replica first. */
void cn_bed_client_start(struct cn_bed_client *c, const struct cn_bed_replica *r,
	struct coronet_client_config config);
void cn_bed_client_poll(struct cn_bed_client *c);

/** Runs the replicas, and polls the clients each 5 ms. */
void cn_bed_serve(cn_ns duration);

#endif
