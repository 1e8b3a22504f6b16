/* SPDX-License-Identifier: BSD-3-Clause */
/* Long messages beside short ones; see background.h. Each begins and ends with its number. */
#include "perf/stream/background.h"

#include "perf/stream/stream.h"
#include "rings/base/clock.h"

#include <string.h>

static bool (*try_send)(const void *data, size_t len);
static bool is_sender;
static size_t size;
static cn_ns interval, started_at, due_at;
static uint64_t n_sent, n_received, n_bytes;
static _Alignas(64) uint8_t message[STREAM_SIZE_MAX];

void background_open(bool (*send)(const void *data, size_t len))
{
	uint32_t rate = stream_number("background_rate");

	try_send = send;
	is_sender = stream_number("background") == stream_number("host");
	interval = rate == 0 ? 0 : CN_MS(1000) / rate;
	size = stream_number("background_size");
	if (size < 2 * sizeof n_sent || size > sizeof message) {
		stream_fail("background_size", "it is from 16 to 1047552");
	}
	memset(message, 1, size); /* untouched pages would all be the one cached page of zeros */
}

void background_received(const void *data, size_t len)
{
	const size_t edge = sizeof n_received;

	if (len != size || memcmp(data, &n_received, edge) != 0 ||
		memcmp((const uint8_t *)data + len - edge, &n_received, edge) != 0) {
		stream_fail("a long message", "lost, damaged or out of order");
	}
	n_received++;
	n_bytes += len;
}

void background_start(cn_ns start)
{
	if (try_send == NULL && stream_option("background") != NULL) {
		stream_fail("background", "this contender has no second stream");
	}
	started_at = due_at = start;
	n_bytes = 0;
}

void background_send(void)
{
	if (!is_sender || cn_clock_now() < due_at) {
		return;
	}
	memcpy(message, &n_sent, sizeof n_sent);
	memcpy(message + size - sizeof n_sent, &n_sent, sizeof n_sent);
	if (try_send(message, size)) {
		n_sent++;
		due_at += interval;
	}
}

double background_mb_per_second(void)
{
	return (double)n_bytes * 1e3 / (double)(cn_clock_now() - started_at);
}
