/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the body of a PROGRESS packet, and a replica's report. The first byte says of which
 * byte order; the rest is read as either. What a decoder accepts must encode to the same again.
 */
#include "dataplane/cpg/progress_wire.h"
#include "ipc-shm/proto/replica_report.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static void try_progress(const uint8_t *body, size_t len, bool foreign)
{
	uint8_t again[CN_PROGRESS_WIRE_MAX];
	struct cn_progress_packet p;

	if (cn_progress_wire_decode(body, len, foreign, &p) == CN_OK) {
		uint32_t n = cn_progress_wire_encode(&p, again);

		cn_assert(n <= len && (foreign || memcmp(again, body, n) == 0));
	}
}

static void try_report(const uint8_t *data, size_t len)
{
	uint8_t first[CN_REPLICA_REPORT_MAX];
	uint8_t second[CN_REPLICA_REPORT_MAX];
	struct cn_replica_report r;
	size_t n;

	if (!cn_replica_report_decode(data, len, &r)) {
		return;
	}
	cn_assert(r.why[sizeof r.why - 1] == '\0' && strpbrk(r.why, "\n\033") == NULL);
	n = cn_replica_report_encode(&r, first);
	cn_assert(cn_replica_report_decode(first, n, &r));
	cn_assert(cn_replica_report_encode(&r, second) == n && memcmp(first, second, n) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size != 0) {
		try_progress(data + 1, size - 1, (data[0] & 1) != 0);
		try_report(data + 1, size - 1);
	}
	return 0;
}
