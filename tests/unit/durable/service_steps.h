/* SPDX-License-Identifier: BSD-3-Clause */
/* The clients X to Z of bed_service.h, and the steps that the plays with them share. */
#ifndef CN_DURABLE_SERVICE_STEPS_H
#define CN_DURABLE_SERVICE_STEPS_H

#include "tests/unit/durable/bed_service.h"
#include "tests/unit/durable/steps.h"

#define CONFIG(...)      ((struct coronet_client_config){.size = 1, __VA_ARGS__})
#define REQUEST(...)     ((struct cn_bed_request){__VA_ARGS__})
#define APPLIED(r, kind) service.n_applied[(r)-bed.replicas][CORONET_WRITE_##kind]
#define MOMENT           CN_MS(50)

static struct cn_bed_client *const x = &service.clients[0];
static struct cn_bed_client *const y = &service.clients[1];
static struct cn_bed_client *const z = &service.clients[2];

static inline struct cn_service_client *of(struct cn_bed_client *client)
{
	return &client->caller.protocol;
}

static inline struct cn_service_report report(const struct cn_bed_replica *r)
{
	struct cn_service_report ret;

	cn_server_describe(bed.ports[r - bed.replicas].server, &ret);
	return ret;
}

static inline void start_all(void)
{
	bed.limits.log_min = 80000;
	service.has_costs = true;
	start(a);
	start(b);
	start(c);
	cn_bed_serve(CN_SEC(1));
}

static inline void connect_to(struct cn_bed_client *client, const struct cn_bed_replica *r,
	struct coronet_client_config config)
{
	cn_bed_client_start(client, r, config);
	cn_bed_serve(MOMENT);
}

/** Three replicas, and the client X with the session "x" at A. */
static inline void begin_service(void)
{
	cn_bed_service_open(3);
	start_all();
	connect_to(x, a, CONFIG(.name = "x"));
	assert_int_equal(of(x)->phase, CN_PHASE_READY);
}

static inline void submit(struct cn_bed_client *client, struct cn_bed_request request)
{
	assert_int_equal(cn_service_client_call(
				 of(client), CN_SERVICE_REQUEST, &request, sizeof request, NULL),
		CS_OK);
}

static inline void assert_works(struct cn_bed_client *client)
{
	const uint64_t n_done = client->n_done;

	submit(client, REQUEST(0));
	cn_bed_serve(MOMENT);
	assert_int_equal(client->n_done, n_done + 1);
}

static inline void ask(struct cn_bed_client *client, cn_ns cost)
{
	assert_int_equal(cn_service_client_call(of(client), CN_SERVICE_QUERY, &cost,
				 cost != 0 ? sizeof cost : 0, NULL),
		CS_OK);
}

static inline int close_service(void **state)
{
	(void)state;
	cn_bed_service_close();
	cn_bed_datagram_max = CN_BED_DATAGRAM;
	return 0;
}

/* A play in direct epochs, or in both modes. */
#define DIRECT_PLAY(f)  cmocka_unit_test_teardown(f, close_service)
#define ORDERED_PLAY(f) cmocka_unit_test_setup_teardown(f, without_datagrams, close_service)
#define PLAY(f)         ORDERED_PLAY(f), DIRECT_PLAY(f)

#endif
