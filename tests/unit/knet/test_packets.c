/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From packets to messages: the wire format, the duplicate window and reassembly.
 */
#include "dataplane/transport/knet/reassembly.h"
#include "dataplane/transport/knet/window.h"
#include "dataplane/transport/knet/wire.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
/* after the headers that it needs */
#include <cmocka.h>

static const uint8_t data[] = {1, 0, 1, 2, 0, 0, 3, 4, 0, 0, 1, 3, 2, 0, 'x'};
static const uint8_t ping[] = {
	1, 0x81, 1, 2, 0, 0, 7, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 3, 4, 1};
static const uint8_t probe[] = {1, 0x83, 1, 2, 0, 0, 7, 3, 4};

static struct cn_knet_reassembly reassembly;
static uint8_t message[CN_KNET_MESSAGE_MAX + 1];

static struct cn_knet_packet decode_and_encode(const uint8_t *bytes, uint32_t len, uint32_t header)
{
	struct cn_knet_packet p;
	uint8_t again[CN_KNET_PING_LEN];

	assert_int_equal(cn_knet_wire_decode(bytes, len, &p), CN_OK);
	assert_int_equal(p.node, 0x102);
	assert_int_equal(cn_knet_wire_encode(&p, again), header);
	assert_memory_equal(again, bytes, header);
	for (uint32_t shorter = 0; shorter < len; shorter++) {
		struct cn_knet_packet none;

		assert_int_equal(cn_knet_wire_decode(bytes, shorter, &none), CN_DROP_SHORT);
	}
	return p;
}

static void wire_decode__each_layout__fields_and_the_same_bytes_again(void **state)
{
	struct cn_knet_packet p = decode_and_encode(data, sizeof data, CN_KNET_DATA_LEN);

	(void)state;
	assert_true(p.type == CN_KNET_DATA && p.data.seq == 0x304 && p.data.to_all);
	assert_true(p.data.n_fragments == 3 && p.data.fragment == 2);
	assert_true(p.data.len == 1 && p.data.payload[0] == 'x');
	p = decode_and_encode(ping, sizeof ping, CN_KNET_PING_LEN);
	assert_true(
		p.type == CN_KNET_PING && p.link == 7 && p.ping.seq == 0x304 && p.ping.periodic);
	p = decode_and_encode(probe, sizeof probe, CN_KNET_PROBE_LEN);
	assert_true(p.type == CN_KNET_PROBE && p.link == 7 && p.probe_id == 0x304);
}

static void wire_decode__field_out_of_range__dropped(void **state)
{
	static const struct {
		const uint8_t *packet;
		uint32_t len;
		uint32_t at;
		uint8_t value;
		enum cn_verdict verdict;
	} cases[] = {
		{data, sizeof data, 0, 2, CN_DROP_VERSION},
		{ping, sizeof ping, 1, 0x85, CN_DROP_TYPE},
		{data, sizeof data, 11, 0, CN_DROP_FIELD},
		{data, sizeof data, 11, 254, CN_OK},
		{data, sizeof data, 11, 255, CN_DROP_FIELD},
		{data, sizeof data, 12, 0, CN_DROP_FIELD},
		{data, sizeof data, 12, 3, CN_OK},
		{data, sizeof data, 12, 4, CN_DROP_FIELD},
		{data, sizeof data, 13, 31, CN_OK},
		{data, sizeof data, 13, 32, CN_DROP_FIELD},
		{ping, sizeof ping, 6, 8, CN_DROP_FIELD},
		{probe, sizeof probe, 6, 8, CN_DROP_FIELD},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		uint8_t bytes[sizeof ping];
		struct cn_knet_packet p;

		memcpy(bytes, cases[i].packet, cases[i].len);
		bytes[cases[i].at] = cases[i].value;
		assert_int_equal(cn_knet_wire_decode(bytes, cases[i].len, &p), cases[i].verdict);
	}
}

static bool delivers(struct cn_knet_window *w, uint32_t seq, cn_ns now)
{
	uint64_t position = cn_knet_window_admit(w, (uint16_t)seq, now);

	if (position != 0) {
		cn_knet_window_mark(w, position);
	}
	return position != 0;
}

static void window_admit__copies_and_late_messages_over_three_cycles__each_once(void **state)
{
	(void)state;
	for (uint32_t step = 2; step < CN_KNET_WINDOW; step = 3 * step + 1) {
		struct cn_knet_window w = {0};

		for (uint32_t seq = step; seq < 3 * 65536; seq += step) {
			assert_true(delivers(&w, seq, 0));
			assert_true(delivers(&w, seq - 1, 0));
			assert_false(delivers(&w, seq, 0));
			assert_false(delivers(&w, seq - 1, 0));
			assert_true(seq == step || !delivers(&w, seq - step, 0));
		}
	}
}

static void window_admit__in_doubt__forgets_and_gives_a_new_position(void **state)
{
	struct cn_knet_window w = {0};
	uint64_t first = cn_knet_window_admit(&w, 7, 0);

	(void)state;
	assert_true(delivers(&w, 7, 0));
	assert_true(delivers(&w, 7 + CN_KNET_WINDOW - 1, 0));
	assert_false(delivers(&w, 7, 0));
	assert_true(delivers(&w, 7 + CN_KNET_WINDOW, 0));
	assert_true(delivers(&w, 7, 0));
	assert_false(delivers(&w, 7, CN_KNET_WINDOW_LIFE));
	assert_true(delivers(&w, 7, CN_KNET_WINDOW_LIFE + 1));
	cn_knet_window_clear(&w);
	assert_true(cn_knet_window_admit(&w, 7, CN_KNET_WINDOW_LIFE + 1) > first);
}

/** Fragment i, from 1, of the first `total` bytes of the message. */
static struct cn_knet_data fragment_of(uint32_t total, uint32_t size, uint32_t i)
{
	uint32_t at = (i - 1) * size;

	return (struct cn_knet_data){.n_fragments = (uint8_t)((total + size - 1) / size),
		.fragment = (uint8_t)i,
		.payload = message + at,
		.len = CN_MIN(size, total - at)};
}

static enum cn_verdict add(uint16_t node, uint64_t position, struct cn_knet_data d)
{
	return cn_knet_reassembly_add(&reassembly, node, position, &d);
}

static bool completes(uint16_t node, uint64_t position, struct cn_knet_data d, uint32_t total)
{
	assert_int_equal(cn_knet_reassembly_add(&reassembly, node, position, &d), CN_OK);
	if (d.len != 0) {
		assert_int_equal(d.len, total);
		assert_memory_equal(d.payload, message, total);
	}
	return d.len != 0;
}

static int setup(void **state)
{
	(void)state;
	memset(&reassembly, 0, offsetof(struct cn_knet_reassembly, buf));
	for (size_t i = 0; i < sizeof message; i++) {
		message[i] = (uint8_t)(i * 7 + i / 251);
	}
	return 0;
}

static void reassembly_add__any_first_fragment__whole_at_the_last_to_come(void **state)
{
	static const uint32_t sizes[] = {259, 1397, 32768, 65535};

	(void)state;
	for (size_t k = 0; k < CN_ARRAY_LEN(sizes); k++) {
		uint32_t n = fragment_of(CN_KNET_MESSAGE_MAX, sizes[k], 1).n_fragments;

		for (uint32_t first = 0; first < n; first++) {
			for (uint32_t i = 0; i < n; i++) {
				struct cn_knet_data d = fragment_of(
					CN_KNET_MESSAGE_MAX, sizes[k], (first + i) % n + 1);

				assert_int_equal(
					completes(1, 9, d, CN_KNET_MESSAGE_MAX), i == n - 1);
			}
		}
	}
}

static void reassembly_add__contradiction_or_too_long__dropped_and_the_rest_kept(void **state)
{
	(void)state;
	assert_false(completes(1, 9, fragment_of(2500, 1000, 1), 2500));
	assert_int_equal(add(1, 9, fragment_of(2500, 1000, 1)), CN_DROP_DUP);
	assert_int_equal(add(1, 9, fragment_of(2500, 999, 2)), CN_DROP_FIELD);
	assert_int_equal(add(1, 9, fragment_of(3500, 1000, 2)), CN_DROP_FIELD);
	assert_false(completes(1, 9, fragment_of(2500, 1000, 3), 2500));
	assert_true(completes(1, 9, fragment_of(2500, 1000, 2), 2500));

	assert_int_equal(add(1, 10, fragment_of(sizeof message, 32768, 1)), CN_DROP_LONG);
	assert_int_equal(add(1, 11, fragment_of(sizeof message, 40000, 1)), CN_OK);
	assert_int_equal(add(1, 11, fragment_of(sizeof message, 40000, 2)), CN_DROP_LONG);
	assert_int_equal(add(1, 12, fragment_of(sizeof message, 40000, 2)), CN_OK);
	assert_int_equal(add(1, 12, fragment_of(sizeof message, 40000, 1)), CN_DROP_LONG);
}

static void reassembly_add__one_message_more_than_slots__the_oldest_is_given_up(void **state)
{
	(void)state;
	for (uint16_t node = 1; node <= CN_KNET_REASSEMBLY_SLOTS + 1; node++) {
		assert_false(completes(node, 9, fragment_of(1500, 1000, 1), 1500));
	}
	assert_int_equal(reassembly.given_up, 1);
	cn_knet_reassembly_forget(&reassembly, 2);
	for (uint16_t node = CN_KNET_REASSEMBLY_SLOTS + 1; node >= 1; node--) {
		assert_int_equal(completes(node, 9, fragment_of(1500, 1000, 2), 1500), node > 2);
	}
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup(name, setup)
	const struct CMUnitTest tests[] = {
		CASE(wire_decode__each_layout__fields_and_the_same_bytes_again),
		CASE(wire_decode__field_out_of_range__dropped),
		CASE(window_admit__copies_and_late_messages_over_three_cycles__each_once),
		CASE(window_admit__in_doubt__forgets_and_gives_a_new_position),
		CASE(reassembly_add__any_first_fragment__whole_at_the_last_to_come),
		CASE(reassembly_add__contradiction_or_too_long__dropped_and_the_rest_kept),
		CASE(reassembly_add__one_message_more_than_slots__the_oldest_is_given_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
