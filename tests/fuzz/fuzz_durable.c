/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the messages, records and reports of durable replicas. The input is ordered in a
 * working group of two, and again while a third replica catches up. A forged message can mislead
 * the replicas, or end one with an error; it must not break an invariant, crash or hang them.
 */
#include "ipc-shm/replication/consensus/comparison.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/durable/bed.h"

#include <stdlib.h>
#include <string.h>

static const uint8_t *input;
static size_t input_len;

/** Puts the input before the donor's reply to each of the third replica's first requests. */
static void interfere(const void *data, size_t len)
{
	struct cn_durable_msg m;

	if (cn_durable_wire_decode(data, len, &m) && input_len > 2 &&
		m.header.kind + 1 == input[2] &&
		(m.header.kind == CN_DURABLE_FETCH || m.header.kind == CN_DURABLE_PULL)) {
		cn_bed_inject(input, input_len);
		bed.watch = NULL;
	}
}

static bool digest(void *context, uint64_t part, uint64_t *ret, uint64_t *ret_next)
{
	(void)context;
	*ret = part;
	*ret_next = part * 2;
	return true;
}

static bool discard(void *env, const void *head, size_t head_len, const void *body, size_t len)
{
	(void)env;
	(void)head;
	(void)body;
	return head_len + len != 0;
}

/** The input is the only reply to `coronet replica check`, which must end and find none equal. */
static void disturb_comparison(uint64_t nonce)
{
	struct cn_comparison c = {.send = discard, .timeout = 4, .nonce = nonce - 1};

	for (cn_ns now = 0; cn_comparison_tick(&c, now); now++) {
		cn_assert(now < 2 * c.timeout);
		cn_comparison_message(&c, input, input_len);
	}
	for (uint32_t i = 0; i < c.n; i++) {
		cn_assert(!cn_compared_is_equal(&c.replicas[i]));
	}
}

/** @return whether only the replicas of a service with versions would act on the message */
static bool needs_service(const struct cn_durable_msg *m)
{
	return m->header.kind >= CN_DURABLE_PROPOSE_SERVICE ||
	       (m->header.kind == CN_DURABLE_ANSWER && m->len != 0) ||
	       (m->header.kind == CN_DURABLE_REQUEST && m->request.change >= CN_DURABLE_UPGRADE);
}

static void disturb_group(bool is_service)
{
	static const uint8_t write[200];

	cn_bed_datagram_max = input[2] >= CN_DURABLE_CHECK ? CN_BED_DATAGRAM : 0;
	cn_bed_open(2);
	bed.limits.sequenced = 2 * bed.limits.stream;
	bed.limits.window = bed.limits.cache = 1u << 20;
	bed.limits.log_min = 14000;
	/* The group's id has the time of its founding, and the corpus names that id. */
	for (uint32_t i = 0; i < CN_BED_REPLICAS; i++) {
		bed.replicas[i].clock_offset = -(int64_t)CN_BED_EPOCH;
		bed.replicas[i].config.digest = digest;
		bed.replicas[i].config.service = is_service;
		bed.replicas[i].config.max_version = is_service ? 1 + i : 0;
	}
	cn_bed_start(&bed.replicas[0]);
	cn_bed_start(&bed.replicas[1]);
	for (uint32_t i = 0; i < 30; i++) {
		cn_bed_run(0);
		cn_assert(cn_durable_write(bed.replicas[0].d, write, sizeof write, NULL) == CS_OK);
	}
	cn_bed_run(0);
	bed.watch = interfere;
	cn_bed_start(&bed.replicas[2]);
	cn_bed_run(0);
	cn_bed_inject(input, input_len);
	cn_durable_progress(bed.replicas[0].d, (struct coronet_member){99, 99}, input, input_len);
	cn_durable_hear(bed.replicas[0].d, (struct coronet_member){99, 99}, input, input_len);
	cn_bed_run(CN_SEC(3));
	cn_bed_close();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	void *aligned = malloc(size + 1);
	struct cn_durable_record record;
	struct cn_replica_report report;
	struct cn_durable_msg m;

	cn_assert(aligned != NULL);
	input = memcpy(aligned, data, size);
	input_len = size;
	if (cn_durable_wire_decode(input, size, &m)) {
		cn_assert(cn_durable_wire_head_len(m.header.kind) + m.len == size);
		if (m.header.kind == CN_DURABLE_DIGEST) {
			disturb_comparison(m.digest.request.nonce);
		}
		disturb_group(needs_service(&m));
	} else if (cn_durable_record_decode(input, size, &record) && size <= sizeof record) {
		disturb_group(false);
	} else if (cn_replica_report_decode(input, size, &report) && report.clock_ns != 0) {
		disturb_group(report.sections.spans.run != 0);
	}
	free(aligned);
	return 0;
}
