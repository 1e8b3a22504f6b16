/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: both sides of the clients' protocol. One client submits, queries and follows, and
 * another mirrors. Each three bytes of the input choose a socket and a direction, a byte that is
 * under way there, and the bits to flip in it; without bits, what follows in the input is inserted.
 * That may end those clients. It must not crash anybody, nor disturb a third client.
 */
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/durable/bed_service.h"

#define ROUNDS 40u

static const uint8_t *input, *input_end;

static void damage(bool upwards)
{
	struct cn_sim_socket *s =
		input_end - input >= 3 ? service.clients[input[0] & 1].caller.socket : NULL;
	const uint8_t *step = input;
	struct cn_buffer *b;

	if (s == NULL || upwards != ((step[0] & 2) != 0)) {
		return;
	}
	b = upwards ? &s->up : &s->down;
	input += 3;
	if (step[2] == 0) {
		const size_t len = CN_MIN((size_t)step[1], (size_t)(input_end - input));

		cn_buffer_add(b, input, len);
		input += len;
	} else if (b->len != 0) {
		b->data[(size_t)(step[0] >> 2 << 8 | step[1]) % b->len] ^= step[2];
	}
}

static void act(struct cn_bed_client *c)
{
	static const struct cn_bed_request request = {.delay = CN_MS(1)};
	struct cn_service_client *p = &c->caller.protocol;

	if (p->phase == CN_PHASE_ENDED || !c->polls) {
		cn_bed_client_start(c, bed.replicas,
			(struct coronet_client_config){.read_only = c == &service.clients[1]});
		if (p->read_only) {
			cn_service_client_mirror(p, NULL);
		} else {
			cn_assert(cn_service_client_follow(p, CORONET_FOLLOW_OLDEST) == CS_OK);
		}
	}
	if (cn_service_client_n_open(p) == 0 && cn_service_client_call(p, CN_SERVICE_REQUEST,
							&request, sizeof request, NULL) == CS_OK) {
		cn_assert(cn_service_client_call(p, CN_SERVICE_QUERY, "?", 1, NULL) == CS_OK);
	}
	cn_bed_client_poll(c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cn_bed_client *third = &service.clients[2];

	input = data;
	input_end = data + size;
	cn_bed_service_open(1);
	bed.limits.batch = 1024;
	bed.limits.window = bed.limits.stream = 4096;
	bed.limits.cache = bed.limits.sequenced = bed.server_limits.recent = 8192;
	cn_bed_create(bed.replicas, 1);
	cn_bed_start(bed.replicas);
	cn_bed_run(0);
	bed.n_starts += 1u << 16; /* so that no flipped byte turns another client into this one */
	cn_bed_client_start(third, bed.replicas, (struct coronet_client_config){0});
	bed.n_starts += 0x1010101;
	for (uint32_t i = 0; i < ROUNDS; i++) {
		damage(false);
		act(&service.clients[0]);
		act(&service.clients[1]);
		damage(true);
		cn_bed_client_poll(third);
		cn_bed_run(CN_MS(10));
	}
	cn_assert(cn_service_client_call(
			  &third->caller.protocol, CN_SERVICE_REQUEST, "", 0, NULL) == CS_OK);
	cn_bed_serve(CN_MS(10));
	cn_assert(third->n_done == 1);
	cn_bed_service_close();
	return 0;
}
