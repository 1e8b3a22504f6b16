/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the failure detector of node 1 of four. The input is a list of packets, each behind
 * three bytes: the milliseconds that pass before it, and its length, low byte first. What the
 * detector sends must decode, and its limits must be usable.
 */
#include "dataplane/detector/path_mtu/path_mtu.h"
#include "dataplane/detector/path_mtu/path_wire.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define LONGEST 1472u

static const uint32_t nodes[] = {1, 2, 3, 300};

static void check_sent(void *env, const uint8_t *data, uint32_t len, const uint32_t *to, uint32_t n)
{
	static struct cn_heartbeat heartbeat;
	struct cn_probe_packet probe;
	struct cn_segment segment;

	(void)env;
	cn_assert(len <= LONGEST && n < CN_ARRAY_LEN(nodes) && (n == 0 || to[0] != 1));
	cn_assert(cn_heartbeat_decode(data, len, &heartbeat) == CN_OK ||
		  cn_path_wire_probe_decode(data, len, &probe) == CN_OK ||
		  cn_path_wire_segment_decode(data, len, &segment) == CN_OK);
}

static void take(struct cn_detector *d, const uint8_t *data, uint32_t len, cn_ns now)
{
	uint8_t *packet = malloc(CN_MAX(len, 1u)); /* a read past its end is found */
	uint32_t total = 0;

	cn_assert(packet != NULL);
	memcpy(packet, data, len);
	if (cn_heartbeat_kind(packet, len) == CN_PACKET_SEGMENT) {
		const uint8_t *whole = cn_path_mtu_reassemble(d, packet, len, &total);

		cn_assert(whole == NULL || (total != 0 && total <= CN_FRAME_MAX));
	} else if (cn_heartbeat_kind(packet, len) != 0) {
		cn_detector_on_packet(d, packet, len, now);
	}
	free(packet);
}

/** Does what the poll core would. */
static void run(struct cn_detector *d, cn_ns now)
{
	static uint8_t bytes[LONGEST];
	static struct cn_proposal proposal;
	struct cn_frame f = {.data = bytes, .len = LONGEST, .total = LONGEST};

	if (now >= cn_detector_deadline(d)) {
		cn_detector_on_time(d, now);
	}
	if (cn_detector_propose(d, &proposal)) {
		cn_assert(proposal.n_chosen != 0 && proposal.chosen[0] == 1);
	}
	if (cn_detector_ends_ring(d)) {
		cn_detector_ring_down(d);
		cn_detector_ring(d, (struct cn_ring_id){.rep = 1, .seq = now}, proposal.chosen,
			proposal.n_chosen, now);
	}
	cn_assert(cn_path_mtu_limit(d) >= CN_PATH_MTU_MIN);
	cn_path_mtu_split(d, &f, CN_TO_ALL, false);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cn_detector_conf conf = {.me = 1,
		.incarnation = 1,
		.interval_ns = CN_MS(20),
		.patience_ns = CN_MS(200),
		.short_patience_ns = CN_MS(200),
		.token_ns = CN_MS(200),
		.votes = 1};
	/* Mapped, since a sanitizer's calloc() would touch all of it. */
	void *mem = mmap(NULL, cn_detector_size(), PROT_READ | PROT_WRITE,
		MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct cn_detector *d;
	cn_ns now = CN_SEC(1);

	cn_assert(mem != MAP_FAILED);
	d = cn_detector_init(mem, &conf, check_sent, NULL);
	cn_detector_nodes(d, nodes, CN_ARRAY_LEN(nodes));
	cn_path_mtu_longest(d, LONGEST);
	while (size >= 3) {
		size_t len = CN_MIN((size_t)data[1] | (size_t)data[2] << 8, size - 3);

		now += CN_MS(data[0]);
		(void)cn_detector_wake(d, now); /* nothing waits that could be outdated */
		take(d, data + 3, (uint32_t)len, now);
		run(d, now);
		data += 3 + len;
		size -= 3 + len;
	}
	return munmap(mem, cn_detector_size());
}
