/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the frames of the clients' protocol, without a cluster. The first byte chooses the
 * kind of client, and the second how many bytes arrive at a time. The rest is a stream, which is
 * scanned as both sides do, and which the client gets as its replica's.
 */
#include "ipc-shm/replication/service/client.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

enum { READ_ONLY = 1, FOLLOWS = 2, MIRRORS = 4, CLOSES = 8, SUBSCRIBES = 16 };

struct seen {
	uint64_t n_done, n_answers, serial, index;
	struct cn_result_point result;
};

/** A copy of the exact size lets AddressSanitizer see a read behind the input. */
static void scan(const uint8_t *data, size_t size)
{
	uint8_t *copy = malloc(size);
	struct cn_buffer rest = {.data = copy, .len = size};

	cn_assert(copy != NULL);
	memcpy(copy, data, size);
	while (cn_service_scan(&rest) == CN_SCAN_WHOLE) {
		const struct cn_service_frame *f = cn_service_front(&rest);
		const struct cn_service_verdict *verdict = cn_service_verdict_of(f->code);
		const size_t frame_size = cn_service_frame_size(f);

		cn_assert(frame_size <= rest.len && f->len <= CN_ENTRY_SIZE_MAX);
		cn_assert(verdict->text != NULL && strlen(verdict->text) == verdict->len);
		rest.data += frame_size;
		rest.len -= frame_size;
	}
	free(copy);
}

/** Whatever a replica sends, the events keep the order that coronet/client.h promises. */
static void check(
	const struct cn_service_client *c, const struct coronet_client_event *e, struct seen *seen)
{
	const uint8_t *data = e->data;

	cn_assert(e->len == 0 || (data >= c->input.memory && (uintptr_t)data % 8 == 0 &&
					 data + e->len <= c->input.memory + c->input.cap));
	if (e->type == CORONET_CLIENT_DONE) {
		cn_assert(seen->n_done == 0 || e->number == seen->n_done + 1);
		seen->n_done = e->number;
	} else if (e->type == CORONET_CLIENT_ANSWER) {
		cn_assert(e->number == ++seen->n_answers && e->number <= c->queries.n_made);
	} else if (e->type == CORONET_CLIENT_REPLY) {
		cn_assert(seen->serial == 0 || e->serial == seen->serial + 1);
		seen->serial = e->serial;
	} else if (e->type == CORONET_CLIENT_RESULT) {
		cn_assert(cn_result_is_before(seen->result, c->follower.result));
		cn_assert(e->index == c->follower.result.index && e->number != 0);
		seen->result = c->follower.result;
	} else if (e->type == CORONET_CLIENT_WRITE) {
		const struct cn_entry *entry = cn_service_entry_of(e->write);

		cn_assert(e->index == entry->index && e->len <= entry->len);
		cn_assert(e->index > seen->index || seen->index == 0);
		seen->index = e->index;
	}
}

/** Once the client has connected, it makes three calls of each kind. */
static void make_calls(struct cn_service_client *c, unsigned kind)
{
	for (int i = 0; i < 3; i++) {
		cn_assert(cn_service_client_call(c, CN_SERVICE_QUERY, "?", 1, NULL) == CS_OK);
		cn_assert(c->read_only ||
			  cn_service_client_call(c, CN_SERVICE_REQUEST, "!", 1, NULL) == CS_OK);
	}
	if (kind & MIRRORS) {
		cn_service_client_mirror(c, NULL);
	} else if (kind & FOLLOWS) {
		cn_assert(cn_service_client_follow(c, CORONET_FOLLOW_OLDEST) == CS_OK);
	} else if (kind & SUBSCRIBES) {
		cn_assert(cn_service_client_subscribe(c, (struct cn_result_point){0}) == CS_OK);
	}
	if ((kind & CLOSES) && !c->read_only) {
		cn_service_client_close(c);
	}
}

static void play(unsigned kind, size_t step, const uint8_t *data, size_t size)
{
	const struct coronet_client_config config = {
		.read_only = kind & READ_ONLY, .session_timeout_ms = 10000, .failover_ms = 500};
	struct cn_service_client c;
	struct coronet_client_event event;
	struct coronet_write write;
	struct seen seen = {0};
	cn_ns now = CN_SEC(1);

	cn_service_client_init(&c, &config, 1, 1);
	for (size_t at = 0; at < size && c.phase != CN_PHASE_ENDED; at += step) {
		now = c.phase == CN_PHASE_WAITING ? CN_MAX(now, c.deadline) : now;
		(void)cn_service_client_tick(&c, now);
		cn_buffer_clear(&c.output);
		cn_buffer_add(&c.input, data + at, CN_MIN(step, size - at));
		for (bool goes_on = true; goes_on;) {
			goes_on = cn_service_client_next(&c, now, &event, &write);
			if (goes_on) {
				check(&c, &event, &seen);
			} else if (c.phase == CN_PHASE_READY && c.queries.n_made == 0) {
				make_calls(&c, kind);
				goes_on = true;
			}
		}
		cn_service_client_release(&c, false);
	}
	cn_service_client_fini(&c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size > 2) {
		scan(data + 2, size - 2);
		play(data[0], (size_t)data[1] + 1, data + 2, size - 2);
	}
	return 0;
}
