/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the delivery queue of a native member. Other members choose the parts in it, so
 * these may be in any order and have any lengths; the other records are cut short at will. Every
 * byte that an event points to is read.
 */
#include "rings/base/assert.h"
#include "rings/base/bytes.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/ipc-shm/group_bed.h"

#include <string.h>

static void read_all(const void *data, size_t len)
{
	static uint8_t sink[GROUP_BED_BYTES];

	cn_assert(len <= sizeof sink);
	if (len != 0) {
		memcpy(sink, data, len);
		__asm__ volatile("" : : "r"(sink) : "memory"); /* keeps the copy */
	}
}

static void poll_once(coronet_group_t g, size_t limit)
{
	struct coronet_event events[4];
	size_t n;
	cs_error_t err = coronet_poll(g, events, limit, &n);

	cn_assert(n <= limit && (err == CS_OK || (err == CS_ERR_LIBRARY && n == 0)));
	for (size_t i = 0; i < n; i++) {
		const struct coronet_view *v = events[i].view;

		cn_assert(events[i].type == (v != NULL ? CORONET_VIEW : CORONET_MESSAGE));
		read_all(events[i].data, events[i].len);
		if (v != NULL) {
			read_all(v->members, v->n_members * sizeof *v->members);
			read_all(v->joined, v->n_joined * sizeof *v->joined);
			read_all(v->left, v->n_left * sizeof *v->left);
		}
	}
}

static void put_record(uint8_t what, uint8_t a, uint8_t b, size_t cut)
{
	struct cn_event_native_part part = {.message = {.nodeid = a % 4u},
		.part = a / 4u % 5u,
		.msg_len = a >= 240 ? UINT32_MAX - b : b / 8u % 12u};
	struct cn_event_cpg_confchg change = {.n_members = a % 8u, .n_left = a / 8u % 4u};
	struct cn_event_native_view view = {.ring = a};
	struct cn_ipc_cpg_address list[16];
	size_t list_len = b % 16u * sizeof *list;

	for (uint32_t i = 0; i < CN_ARRAY_LEN(list); i++) {
		list[i] = (struct cn_ipc_cpg_address){.nodeid = (i + b / 16u) % 8u, .pid = 1};
	}
	if (what == 0) {
		(void)group_bed_put(
			CN_EVENT_CPG_CONFCHG, &change, sizeof change - cut, list, list_len);
	} else if (what == 1) {
		(void)group_bed_put(CN_EVENT_CPG_CONFCHG_MORE, &view, 8 - cut, list, list_len);
	} else if (what == 2) {
		(void)group_bed_put(CN_EVENT_NATIVE_VIEW, &view, sizeof view - cut, list, 0);
	} else if (what == 3) {
		(void)group_bed_put(
			CN_EVENT_NATIVE_MESSAGE, &part, sizeof part.message - cut, list, b % 8u);
	} else {
		(void)group_bed_put(CN_EVENT_NATIVE_PART, &part, sizeof part - cut, list, b % 8u);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cn_rd r = cn_rd_init(data, size, false);
	coronet_group_t g = group_bed_open();

	while (cn_rd_left(&r) >= 3) {
		uint8_t what = cn_rd_u8(&r);
		uint8_t a = cn_rd_u8(&r);
		uint8_t b = cn_rd_u8(&r);

		if (what % 8 >= 6) {
			poll_once(g, 1u + a % 4u);
		} else {
			put_record(what % 8, a, b, what >= 248 ? 8 : 0);
		}
	}
	cn_assert(coronet_leave(g) == CS_OK);
	return 0;
}
