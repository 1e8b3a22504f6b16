/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Aeron's transport as a contender of stream.h: one stream from host 1, and one back from each
 * other host. perf/compare/compare compiles this file against the Aeron that --aeron names.
 *
 *     publish=URI subscribe=URI   the two channels of this host
 *     destinations=URI,...        of a publication with control-mode=manual
 *     invoker=1                   the media driver runs in this thread, and not in aeronmd
 *
 * The media driver takes its settings from the environment.
 */
#include "perf/stream/stream.h"

#if __has_include(<aeronmd.h>) /* the linters read this file without Aeron */

#include <aeronc.h>
#include <aeronmd.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>

#define STREAM_ID 1
#define FRAGMENTS 256u
/** The client's housekeeping runs at every so many polls. */
#define CONDUCTOR_POLLS 128u

static aeron_driver_t *driver;
static aeron_t *client;
static aeron_exclusive_publication_t *publication;
static aeron_subscription_t *subscription;
static aeron_fragment_assembler_t *assembler;

static int check(int result)
{
	if (result < 0) {
		stream_fail("Aeron", aeron_errmsg());
	}
	return result;
}

static int run_driver(void)
{
	return driver == NULL ? 0 : check(aeron_driver_main_do_work(driver));
}

/** One step of waiting for the driver, while the streams are set up. */
static void run_all(void)
{
	(void)run_driver();
	(void)check(aeron_main_do_work(client));
	(void)sched_yield();
}

static void on_message(void *context, const uint8_t *data, size_t len, aeron_header_t *header)
{
	(void)context;
	(void)header;
	stream_received(data, len);
}

static void open_driver(void)
{
	aeron_driver_context_t *context;

	(void)check(aeron_driver_context_init(&context));
	(void)check(aeron_driver_context_set_threading_mode(context, AERON_THREADING_MODE_INVOKER));
	(void)check(aeron_driver_init(&driver, context));
	(void)check(aeron_driver_start(driver, true));
	(void)run_driver();
}

static void open_client(void)
{
	aeron_context_t *context;

	(void)check(aeron_context_init(&context));
	(void)check(aeron_context_set_use_conductor_agent_invoker(context, true));
	(void)check(aeron_context_set_pre_touch_mapped_memory(context, true));
	(void)check(aeron_init(&client, context));
	(void)check(aeron_start(client));
}

static void subscribe(const char *uri)
{
	aeron_async_add_subscription_t *pending;

	(void)check(aeron_fragment_assembler_create(&assembler, on_message, NULL));
	(void)check(aeron_async_add_subscription(
		&pending, client, uri, STREAM_ID, NULL, NULL, NULL, NULL));
	while (check(aeron_async_add_subscription_poll(&subscription, pending)) == 0) {
		run_all();
	}
}

static void publish(const char *uri)
{
	aeron_async_add_exclusive_publication_t *pending;

	(void)check(aeron_async_add_exclusive_publication(&pending, client, uri, STREAM_ID));
	while (check(aeron_async_add_exclusive_publication_poll(&publication, pending)) == 0) {
		run_all();
	}
}

static void add_destinations(const char *list)
{
	char *uris = strdup(list);

	for (char *rest = uris; rest != NULL;) {
		aeron_async_destination_t *pending;
		(void)check(aeron_exclusive_publication_async_add_destination(
			&pending, client, publication, strsep(&rest, ",")));
		while (check(aeron_exclusive_publication_async_destination_poll(pending)) == 0) {
			run_all();
		}
	}
	free(uris);
}

void contender_open(void)
{
	if (stream_option("invoker") != NULL) {
		open_driver();
	}
	open_client();
	subscribe(stream_required("subscribe"));
	publish(stream_required("publish"));
	if (stream_option("destinations") != NULL) {
		add_destinations(stream_required("destinations"));
	}
	while (!aeron_exclusive_publication_is_connected(publication)) {
		run_all();
	}
}

bool contender_send(const void *data, size_t len)
{
	int64_t position;

	do { /* an administrative action is the turn to the next term, which needs no waiting */
		position = aeron_exclusive_publication_offer(publication, data, len, NULL, NULL);
	} while (position == AERON_PUBLICATION_ADMIN_ACTION);
	if (position < 0 && position != AERON_PUBLICATION_BACK_PRESSURED &&
		position != AERON_PUBLICATION_NOT_CONNECTED) {
		stream_fail("offer", aeron_errmsg());
	}
	return position > 0;
}

bool contender_poll(void)
{
	static uint32_t n_polls;
	int work = run_driver();

	work += check(aeron_subscription_poll(
		subscription, aeron_fragment_assembler_handler, assembler, FRAGMENTS));
	if (++n_polls % CONDUCTOR_POLLS == 0) {
		(void)check(aeron_main_do_work(client));
	}
	return work != 0;
}

void contender_sleep(void)
{
	stream_fail("idle=sleep", "nothing wakes a client of Aeron");
}

#endif
