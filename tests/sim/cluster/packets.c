/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Membership packets as lines of text. Called by observe.c if the trace asks for it: a run without
 * a transcript pays nothing.
 */
#include "tests/sim/cluster/packets.h"

#include "dataplane/totem/wire.h"
#include "rings/base/assert.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static void print_ids(FILE *out, const uint32_t *id, uint32_t n)
{
	fputc('{', out);
	for (uint32_t i = 0; i < n; i++) {
		fprintf(out, "%s%" PRIu32, i == 0 ? "" : " ", id[i]);
	}
	fputc('}', out);
}

static void print_ring(FILE *out, struct cn_ring_id id)
{
	fprintf(out, "%" PRIu32 ".%" PRIu64, id.rep, id.seq);
}

static bool print_join(FILE *out, const uint8_t *data, uint32_t len)
{
	struct cn_join j;

	if (cn_wire_join_decode(data, len, &j) != CN_OK) {
		return false;
	}
	fprintf(out, "%s, ring number %" PRIu64 ": ", j.nodeid == 0 ? "leave" : "join", j.ring_seq);
	print_ids(out, j.proc, j.n_proc);
	fputs(" failed ", out);
	print_ids(out, j.failed, j.n_failed);
	return true;
}

static bool print_commit(FILE *out, const uint8_t *data, uint32_t len)
{
	static struct cn_commit c;

	if (cn_wire_commit_decode(data, len, &c) != CN_OK) {
		return false;
	}
	fprintf(out, "commit token no %" PRIu32 " for ring ", c.token_seq);
	print_ring(out, c.ring);
	fputs(": ", out);
	print_ids(out, c.addr, c.n);
	for (uint32_t i = 0; i < c.n; i++) {
		const struct cn_commit_memb *m = &c.memb[i];
		if (m->ring.rep == 0) {
			continue; /* it has not been there yet */
		}
		fprintf(out, ", %" PRIu32 " of ", c.addr[i]);
		print_ring(out, m->ring);
		fprintf(out, " aru %" PRIu32 " delivered %" PRIu32 "%s", m->aru, m->high_delivered,
			m->received != 0 ? " has all" : "");
	}
	return true;
}

static bool print_merge(FILE *out, const uint8_t *data, uint32_t len)
{
	struct cn_merge_detect d;

	if (cn_wire_merge_decode(data, len, &d) != CN_OK) {
		return false;
	}
	fputs("merge detect of ring ", out);
	print_ring(out, d.ring);
	return true;
}

static bool print_cancel(FILE *out, const uint8_t *data, uint32_t len)
{
	struct cn_hold_cancel h;

	if (cn_wire_hold_cancel_decode(data, len, &h) != CN_OK) {
		return false;
	}
	fputs("hold cancel of ring ", out);
	print_ring(out, h.ring);
	return true;
}

static bool print_any(FILE *out, const uint8_t *data, uint32_t len)
{
	switch (len > 3 ? data[3] : CN_WIRE_TYPE_N) {
	case CN_WIRE_JOIN:
		return print_join(out, data, len);
	case CN_WIRE_COMMIT:
		return print_commit(out, data, len);
	case CN_WIRE_MERGE_DETECT:
		return print_merge(out, data, len);
	case CN_WIRE_HOLD_CANCEL:
		return print_cancel(out, data, len);
	default:
		return false;
	}
}

void cn_packets_note(struct cn_trace *t, uint32_t proc, const uint8_t *data, uint32_t len)
{
	char *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);
	bool known;

	cn_assert(out != NULL);
	known = print_any(out, data, len);
	(void)fclose(out); /* of memory */
	cn_assert(text != NULL);
	if (!known) {
		free(text);
		return;
	}
	*CN_TRACE_PUSH(&t->text) = text;
	cn_trace_add(t, CN_TR_PACKET, proc)->a = t->text.n - 1;
}
