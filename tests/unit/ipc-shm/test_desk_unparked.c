/* SPDX-License-Identifier: BSD-3-Clause */
/* The client poller of an embedded node keeps polling its few clients, so they ring no doorbell. */
#include "ipc-shm/server/desk.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static bool event(void *env, const struct cn_desk_item *it)
{
	(void)env;
	(void)it;
	return true;
}

static void poll__idle_clients__parked_only_above_the_limit(void **state)
{
	static struct cn_ipc_page page;
	struct cn_desk_conf conf = {.size = sizeof conf,
		.n_clients = 2,
		.page = &page,
		.park_above = 1,
		.event = event};
	struct cn_fake_service svc = {.api = &cn_desk_api};
	struct cn_fake_client f[2];
	struct cn_desk *desk;

	(void)state;
	assert_int_equal(cn_desk_open(&conf, &desk), 0);
	assert_int_equal(cn_desk_service(desk, CN_SERVICE_CPG, &cn_fake_service_ops, &svc), 0);
	for (uint32_t i = 0; i < 2; i++) {
		cn_fake_client_open(&f[i], 1ull << 32 | i, CN_SERVICE_CPG);
		cn_desk_command(
			desk, &(struct cn_desk_item){.kind = CN_DESK_CMD_OPEN, .client = f[i].c});
		assert_int_equal(cn_desk_poll(desk, CN_SEC(1 + i)), 0);
		assert_int_equal(cn_wake_ring(&f[0].doorbell), i >= conf.park_above);
	}
	cn_desk_close(desk);
	cn_fake_client_close(&f[0]);
	cn_fake_client_close(&f[1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(poll__idle_clients__parked_only_above_the_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
