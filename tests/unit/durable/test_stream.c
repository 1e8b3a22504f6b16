/* SPDX-License-Identifier: BSD-3-Clause */
/* One stream over a path that loses, repeats and reorders, to a reader that pauses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "ipc-shm/replication/consensus/direct/stream.h"
#include "rings/base/bits.h"
#include "tests/sim/rng.h"

#define BUFFER    1024u
#define PATH_LEN  64u
#define TOTAL     20000u
#define STEPS_MAX 1000000u

/** A segment is one word, which holds its own offset. */
static const struct cn_stream_limits limits = {
	.buffer = BUFFER, .segment = 8, .ack_delay = 200, .probe_max = 4000};

static struct {
	struct cn_rng rng;
	uint32_t loss_ppm;
	struct cn_stream_sender sender;
	struct cn_stream_ack receiver;
	uint64_t words[BUFFER / 8];
	/** What is under way stays until it is overwritten, and can arrive many times. */
	struct cn_stream_segment segments[PATH_LEN];
	uint64_t timestamps[PATH_LEN];
	struct cn_stream_ack acks[PATH_LEN];
	uint64_t n_sent, most_holes;
} w;

static void step(cn_ns now)
{
	const struct cn_stream_buffer buffer = {(uint8_t *)w.words, BUFFER};
	const struct cn_stream_segment next = cn_stream_next(&w.sender, &limits, TOTAL, now);
	const uint64_t i = cn_rng_below(&w.rng, PATH_LEN);

	if (next.kind != CN_SEGMENT_NONE) {
		cn_stream_sent(&w.sender, &limits, &next, now);
		if (!cn_rng_chance(&w.rng, w.loss_ppm)) {
			w.segments[w.n_sent % PATH_LEN] = next;
			w.timestamps[w.n_sent++ % PATH_LEN] = now;
		}
	}
	if (w.segments[i].kind == CN_SEGMENT_PROBE) {
		cn_stream_probed(&w.receiver, w.segments[i].range);
	} else if (w.segments[i].kind != CN_SEGMENT_NONE) {
		const uint64_t offset = w.segments[i].range.from;

		cn_stream_receive(&w.receiver, &buffer, offset, &offset, sizeof offset);
	}
	w.receiver.echo = CN_MAX(w.receiver.echo, w.timestamps[i]);
	w.most_holes = CN_MAX(w.most_holes, w.receiver.holes.n);
	w.acks[now % PATH_LEN] = w.receiver;
	cn_stream_acked(&w.sender, &limits, &w.acks[i], 0, now);
	while (now / 4096 % 4 != 0 && cn_stream_readable(&w.receiver) != 0) {
		assert_int_equal(w.words[w.receiver.consumed % BUFFER / 8], w.receiver.consumed);
		w.receiver.consumed += 8;
	}
}

static void stream__any_loss_and_order__delivers_each_byte(void **state)
{
	uint64_t most_holes = 0;

	(void)state;
	for (uint32_t seed = 0; seed < 16; seed++) {
		w = (__typeof__(w)){.rng = cn_rng_init(seed, 0), .loss_ppm = CN_PPM / 24 * seed};
		for (cn_ns now = 1; now < STEPS_MAX && w.sender.start != TOTAL; now++) {
			/* Loss keeps the window small, and only a large one has many holes. */
			if (seed % 2 != 0) {
				w.sender.congestion.window = BUFFER;
			}
			step(now);
		}
		assert_int_equal(w.receiver.consumed, TOTAL);
		assert_int_equal(
			cn_stream_next(&w.sender, &limits, TOTAL, CN_SEC(9)).kind, CN_SEGMENT_NONE);
		most_holes = CN_MAX(most_holes, w.most_holes);
	}
	assert_int_equal(most_holes, CN_STREAM_HOLES_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stream__any_loss_and_order__delivers_each_byte)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
