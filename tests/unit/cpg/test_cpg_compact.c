/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which clients get their messages in the compact form.
 */
#include "ipc-shm/proto/compact.h"

#include "tests/unit/cpg/bed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define LONGEST "twenty-three-characters"

static void deliver__by_flag_and_name__compact_or_full(void **state)
{
	static const struct {
		uint16_t flags;
		const char *group;
		const char *event;
	} joins[] = {
		{CN_REQ_CPG_COMPACT, LONGEST, "compact " LONGEST " 1/10 text\n"},
		{CN_REQ_CPG_COMPACT, LONGEST "+", "deliver " LONGEST "+ 1/10 text\n"},
		{CN_REQ_CPG_COMPACT, "g", "compact g 1/10 text\n"},
		{0, "g", "deliver g 1/10 text\n"}, /* a client that does not ask for it */
	};
	static struct bed_node b;
	struct cn_client *c;
	struct bed_msg m;

	(void)state;
	bed_open(&b, 1);
	bed_view(&b, 1, 8, false);
	c = bed_attach(&b, 10);
	for (size_t i = 0; i < CN_ARRAY_LEN(joins); i++) {
		struct cn_req_cpg_join join = {.group = bed_name(joins[i].group), .pid = 10};

		assert_int_equal(
			bed_request(c, CN_REQ_CPG_JOIN, joins[i].flags, &join, sizeof join),
			CN_TAKE_SEND);
		m = bed_outgoing(c, CN_REQ_CPG_JOIN, joins[i].flags, &join, sizeof join);
		bed_deliver_all(&b, 1, &m);
		c->log.len = 0;
		m = bed_mcast(c, "text");
		bed_deliver_all(&b, 1, &m);
		bed_expect(c, joins[i].event);
		assert_int_equal(bed_leave(c, &m), CN_CS_OK);
		bed_deliver_all(&b, 1, &m);
	}
	assert_null(bed_detach(c).data);
	bed_close(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(deliver__by_flag_and_name__compact_or_full),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
