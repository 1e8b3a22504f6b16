/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What cfg engines send each other: there and back, in the other byte order, cut off anywhere, and
 * with lengths that lie.
 */
#include "controlplane/engines/cfg/cfg_wire.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define HEADER 16u

static uint8_t msg[HEADER + CN_CFG_WIRE_KILL_LEN];

static void make_kill(const char *reason)
{
	struct cn_cfg_wire_kill m = {.node = 2};

	memset(msg, 0xee, sizeof msg);
	(void)strcpy(m.reason, reason);
	cn_cfg_wire_kill_encode(&m, msg + HEADER);
}

static void kill_encode__a_reason__bytes_of_corosync(void **state)
{
	(void)state;
	make_kill("Killed");
	assert_memory_equal(msg + 16, "\2\0\0\0\0\0\0\0", 8);
	assert_memory_equal(msg + 24, "\7\0\0\0\0\0\0\0Killed\0", 15);
	assert_int_equal(sizeof msg, 288);
}

static void kill_decode__encoded__the_same(void **state)
{
	char longest[CN_CFG_WIRE_REASON];
	struct cn_cfg_wire_kill m;

	(void)state;
	memset(longest, 'x', sizeof longest);
	longest[sizeof longest - 1] = '\0';
	make_kill(longest);
	assert_int_equal(cn_cfg_wire_kill_decode(msg, sizeof msg, false, &m), CN_OK);
	assert_int_equal(m.node, 2);
	assert_string_equal(m.reason, longest);
	make_kill("");
	assert_int_equal(cn_cfg_wire_kill_decode(msg, sizeof msg, false, &m), CN_OK);
	assert_string_equal(m.reason, "");
}

static void kill_decode__other_byte_order__swapped(void **state)
{
	struct cn_cfg_wire_kill m;

	(void)state;
	make_kill("why");
	memcpy(msg + 16, "\0\0\0\2", 4);
	memcpy(msg + 24, "\0\4", 2);
	assert_int_equal(cn_cfg_wire_kill_decode(msg, sizeof msg, true, &m), CN_OK);
	assert_int_equal(m.node, 2);
	assert_string_equal(m.reason, "why");
}

static void kill_decode__garbage_behind_the_reason__left_out(void **state)
{
	struct cn_cfg_wire_kill m;

	(void)state;
	make_kill("why");
	memset(msg + 32 + 4, 'y', sizeof msg - 36);
	assert_int_equal(cn_cfg_wire_kill_decode(msg, sizeof msg, false, &m), CN_OK);
	assert_string_equal(m.reason, "why");
	msg[24] = 0; /* a length of 256 without a NUL anywhere */
	msg[25] = 1;
	memset(msg + 32, 'z', sizeof msg - 32);
	assert_int_equal(cn_cfg_wire_kill_decode(msg, sizeof msg, false, &m), CN_OK);
	assert_int_equal(strlen(m.reason), CN_CFG_WIRE_REASON - 1);
}

static void decode__cut_off_or_lying__dropped(void **state)
{
	struct cn_cfg_wire_reload r;
	struct cn_cfg_wire_kill m;

	(void)state;
	make_kill("why");
	for (size_t len = 0; len < sizeof msg; len++) {
		assert_int_equal(cn_cfg_wire_kill_decode(msg, len, false, &m), CN_DROP_BODY);
	}
	for (size_t len = 0; len < HEADER + CN_CFG_WIRE_RELOAD_LEN; len++) {
		assert_int_equal(cn_cfg_wire_reload_decode(msg, len, false, &r), CN_DROP_BODY);
	}
	msg[24] = 1; /* 257 */
	msg[25] = 1;
	assert_int_equal(cn_cfg_wire_kill_decode(msg, sizeof msg, false, &m), CN_DROP_BODY);
}

static void reload__there_and_back__the_same(void **state)
{
	struct cn_cfg_wire_reload m = {.node = 3, .conn = 0x0102030405060708u};
	struct cn_cfg_wire_reload r;

	(void)state;
	cn_cfg_wire_reload_encode(&m, msg + HEADER);
	assert_int_equal(
		cn_cfg_wire_reload_decode(msg, HEADER + CN_CFG_WIRE_RELOAD_LEN, false, &r), CN_OK);
	assert_int_equal(r.node, 3);
	assert_true(r.conn == m.conn);
}

static void crypto_decode__of_corosync_and_coronet__phase_and_fingerprint(void **state)
{
	const uint64_t id = 0x1122334455667788u;
	uint32_t phase = 2;
	struct cn_key_phase m;

	(void)state;
	memcpy(msg + HEADER, &phase, sizeof phase);
	memcpy(msg + HEADER + 8, &id, sizeof id);
	assert_int_equal(cn_cfg_wire_crypto_decode(msg, HEADER + 8, false, &m), CN_OK);
	assert_true(m.sends && !m.has_key_id);
	assert_int_equal(cn_cfg_wire_crypto_decode(msg, HEADER + 7, false, &m), CN_DROP_BODY);
	assert_int_equal(cn_cfg_wire_crypto_decode(msg, HEADER + 8, true, &m), CN_DROP_BODY);
	phase = __builtin_bswap32(1);
	memcpy(msg + HEADER, &phase, sizeof phase);
	assert_int_equal(cn_cfg_wire_crypto_decode(msg, HEADER + 16, true, &m), CN_OK);
	assert_true(!m.sends && m.has_key_id && m.key_id == __builtin_bswap64(id));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(kill_encode__a_reason__bytes_of_corosync),
		cmocka_unit_test(kill_decode__encoded__the_same),
		cmocka_unit_test(kill_decode__other_byte_order__swapped),
		cmocka_unit_test(kill_decode__garbage_behind_the_reason__left_out),
		cmocka_unit_test(decode__cut_off_or_lying__dropped),
		cmocka_unit_test(reload__there_and_back__the_same),
		cmocka_unit_test(crypto_decode__of_corosync_and_coronet__phase_and_fingerprint),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
