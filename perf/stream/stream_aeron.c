/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Aeron's transport as a contender of stream.h: one stream from host 1, and one back from each
 * other host. perf/compare/compare compiles this file against the Aeron that --aeron names.
 *
 *     publish=URI subscribe=URI   the two channels of this host
 *     destinations=URI,...        of a publication with control-mode=manual
 *     background_publish=URI background_subscribe=URI   the channels for background.h
 *     invoker=1                   the media driver runs in this thread, and not in aeronmd
 *
 * The media driver takes its settings from the environment.
 */
#include "perf/stream/background.h"
#include "perf/stream/stream.h"

#if __has_include(<aeronmd.h>) /* the linters read this file without Aeron */

#include <aeronc.h>
#include <aeronmd.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FRAGMENTS 256u
/** The client's housekeeping runs at every so many polls. */
#define CONDUCTOR_POLLS 128u

struct stream {
	int32_t id;
	void (*received)(const void *data, size_t len);
	aeron_exclusive_publication_t *publication;
	aeron_subscription_t *subscription;
	aeron_fragment_assembler_t *assembler;
};

static aeron_driver_t *driver;
static aeron_t *client;
static struct stream timed = {.id = 1, .received = stream_received};
static struct stream background = {.id = 2, .received = background_received};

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
	const struct stream *s = context;

	(void)header;
	s->received(data, len);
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

static void subscribe(struct stream *s, const char *uri)
{
	aeron_async_add_subscription_t *pending;

	(void)check(aeron_fragment_assembler_create(&s->assembler, on_message, s));
	(void)check(
		aeron_async_add_subscription(&pending, client, uri, s->id, NULL, NULL, NULL, NULL));
	while (check(aeron_async_add_subscription_poll(&s->subscription, pending)) == 0) {
		run_all();
	}
}

static void publish(struct stream *s, const char *uri)
{
	aeron_async_add_exclusive_publication_t *pending;

	(void)check(aeron_async_add_exclusive_publication(&pending, client, uri, s->id));
	while (check(aeron_async_add_exclusive_publication_poll(&s->publication, pending)) == 0) {
		run_all();
	}
}

static void add_destinations(const char *list)
{
	char *uris = strdup(list);

	for (char *rest = uris; rest != NULL;) {
		aeron_async_destination_t *pending;
		(void)check(aeron_exclusive_publication_async_add_destination(
			&pending, client, timed.publication, strsep(&rest, ",")));
		while (check(aeron_exclusive_publication_async_destination_poll(pending)) == 0) {
			run_all();
		}
	}
	free(uris);
}

static void await_subscriber(const struct stream *s)
{
	while (!aeron_exclusive_publication_is_connected(s->publication)) {
		run_all();
	}
}

static bool offer(const struct stream *s, const void *data, size_t len)
{
	int64_t position;

	do { /* an administrative action is the turn to the next term, which needs no waiting */
		position = aeron_exclusive_publication_offer(s->publication, data, len, NULL, NULL);
	} while (position == AERON_PUBLICATION_ADMIN_ACTION);
	if (position < 0 && position != AERON_PUBLICATION_BACK_PRESSURED &&
		position != AERON_PUBLICATION_NOT_CONNECTED) {
		stream_fail("offer", aeron_errmsg());
	}
	return position > 0;
}

static bool send_background(const void *data, size_t len)
{
	return offer(&background, data, len);
}

/** The second stream gets the shortest terms that take its messages: eight times their length. */
static void open_background(void)
{
	size_t term_len = 65536;
	char uri[256];

	while (term_len / 8 < stream_number("background_size")) {
		term_len *= 2;
	}
	(void)snprintf(uri, sizeof uri, "%s|term-length=%zu", stream_required("background_publish"),
		term_len);
	subscribe(&background, stream_required("background_subscribe"));
	publish(&background, uri);
	await_subscriber(&background);
	background_open(send_background);
}

void contender_open(void)
{
	if (stream_option("invoker") != NULL) {
		open_driver();
	}
	open_client();
	subscribe(&timed, stream_required("subscribe"));
	publish(&timed, stream_required("publish"));
	if (stream_option("destinations") != NULL) {
		add_destinations(stream_required("destinations"));
	}
	await_subscriber(&timed);
	if (stream_option("background") != NULL) {
		open_background();
	}
}

bool contender_send(const void *data, size_t len)
{
	return offer(&timed, data, len);
}

static int poll_stream(const struct stream *s)
{
	return check(aeron_subscription_poll(
		s->subscription, aeron_fragment_assembler_handler, s->assembler, FRAGMENTS));
}

bool contender_poll(void)
{
	static uint32_t n_polls;
	int work = run_driver();

	work += poll_stream(&timed);
	if (background.subscription != NULL) {
		work += poll_stream(&background);
	}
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
