/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: direct datagrams in the cpg engine. The first byte is the number of receivers, and
 * the rest a member's request, whose packet must be accepted. Then the rest is laid over that
 * packet with exclusive or, in either byte order: a member gets an event exactly if it is accepted.
 */
#include "tests/fuzz/fuzz.h"
#include "tests/unit/cpg/direct_fixture.h"

static void try_request(uint16_t n_to, const uint8_t *body, uint32_t len)
{
	enum cn_take take;

	direct.sent = (struct direct_packet){0};
	take = bed_request(direct.member[1][1], CN_REQ_NATIVE_DIRECT, n_to, body, len);
	cn_assert(take == CN_TAKE_DONE || (take == CN_TAKE_BAD && direct.sent.to == 0));
	for (uint32_t node = 1; node <= DIRECT_NODES; node++) {
		if ((direct.sent.to >> node & 1) != 0) {
			enum cn_verdict v = direct_receive(node, direct.sent, false);

			cn_assert(v == CN_OK);
		}
	}
}

static void try_packet(const uint8_t *noise, size_t len, bool foreign)
{
	struct direct_packet p = direct.sent;
	uint64_t before = direct.member[2][1]->n_events;
	enum cn_verdict v;

	/* From the end, where a request has its datagram, which may be anything. */
	p.len = (uint32_t)CN_MIN(len, sizeof p.body);
	for (uint32_t i = 0; i < p.len; i++) {
		p.body[i] ^= noise[len - 1 - i];
	}
	v = direct_receive(2, p, foreign);
	cn_assert(direct.member[2][1]->n_events - before == (v == CN_OK));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	/* Datagrams change no table, so one ring serves all inputs. */
	if (direct.order.ring == 0) {
		direct_open();
		direct_join(3, 2);
	}
	if (size != 0) {
		try_request(data[0], data + 1, (uint32_t)size - 1);
		try_packet(data + 1, size - 1, false);
		try_packet(data + 1, size - 1, true);
	}
	return 0;
}
