/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The codecs against packets of real Corosync rings: every datagram and every message that can be
 * put together decodes, encodes to the same bytes, and decodes to the same in the other byte order.
 * What the clients of those rings sent and saw (side-car files) is the independent witness.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/cpg/cpg_wire.h"
#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/wire.h"
#include "rings/base/bytes.h"
#include "tests/unit/support/pcap.h"
#include "tests/unit/support/wire_walk.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PORT        5405u
#define MCASTS_MAX  2000u
#define MESSAGE_MAX 1200000u

/** One ordered message of a file, once. */
struct stored {
	struct cn_mcast_hdr hdr;
	uint8_t *data; /**< [len] whole MCAST, in a buffer of its own */
	uint32_t len;
	bool cut; /**< the capture has only its beginning */
};

/** One sender's message under way. */
struct partial {
	uint8_t data[MESSAGE_MAX];
	size_t len;
	bool open; /**< a message has begun and goes on */
};

/** What was seen over all files. */
struct tally {
	uint32_t type[CN_WIRE_TYPE_N];
	uint32_t recovery;
	uint32_t leave;
	uint32_t rtr;
	uint32_t put_together; /**< datagrams that came as IP fragments */
	uint32_t messages;
	uint32_t client_messages; /**< cpg messages whose checksum the side-car knows */
	uint32_t cpg[CN_CPG_FN_N];
	uint32_t part[4];
	uint32_t sync[2];
	uint32_t other; /**< messages of services without a codec here */
};

static struct tally tally;
static struct stored stored[MCASTS_MAX];
static uint32_t n_stored;
static struct cn_wire_walk walk;
static char *side_car;

static uint32_t crc32_of(const uint8_t *p, size_t n)
{
	uint32_t crc = 0xffffffffu;

	for (size_t i = 0; i < n; i++) {
		crc ^= p[i];
		for (int k = 0; k < 8; k++) {
			crc = crc >> 1 ^ (crc & 1 ? 0xedb88320u : 0);
		}
	}
	return ~crc;
}

/** A copy in a block of exactly its size, so that an overrun is found. */
static uint8_t *exact_copy(const uint8_t *data, size_t len)
{
	uint8_t *p = malloc(len != 0 ? len : 1);

	assert_non_null(p);
	memcpy(p, data, len);
	return p;
}

/** Compares two encodings where they may not differ: nobody sets or reads target_nodeid. */
static void assert_same_totem(const uint8_t *seen, const uint8_t *ours, size_t len)
{
	assert_memory_equal(seen, ours, 9);
	assert_memory_equal(ours + 9, "\0\0\0\0", 4);
	assert_memory_equal(seen + 13, ours + 13, len - 13);
}

static void store(const uint8_t *data, uint32_t len, bool cut)
{
	struct cn_mcast_hdr hdr;

	assert_int_equal(cn_wire_mcast_decode(data, len, &hdr), CN_OK);
	for (uint32_t i = 0; i < n_stored; i++) {
		struct stored *s = &stored[i];

		if (s->hdr.seq != hdr.seq || !cn_ring_id_equal(&s->hdr.ring, &hdr.ring)) {
			continue;
		}
		/* Sent again, by whomever, it is the same message. */
		assert_memory_equal(s->data, data, CN_MIN(s->len, len));
		if (s->cut && !cut) {
			free(s->data);
			s->data = exact_copy(data, len);
			s->len = len;
			s->cut = false;
		}
		return;
	}
	assert_true(n_stored < MCASTS_MAX);
	stored[n_stored++] =
		(struct stored){.hdr = hdr, .data = exact_copy(data, len), .len = len, .cut = cut};
}

/** Counts and keeps one whole datagram that has been walked. */
static void take_datagram(const uint8_t *data, uint32_t len)
{
	struct cn_wire_header h;
	struct cn_mcast_hdr hdr;
	struct cn_token t;

	assert_int_equal(cn_wire_header_decode(data, len, &h), CN_OK);
	assert_false(h.foreign);
	tally.type[h.type]++;
	if (h.type == CN_WIRE_JOIN && h.nodeid == 0) {
		tally.leave++;
	} else if (h.type == CN_WIRE_TOKEN) {
		assert_int_equal(cn_wire_token_decode(data, len, &t), CN_OK);
		tally.rtr += t.n_rtr;
	} else if (h.type == CN_WIRE_MCAST) {
		assert_int_equal(cn_wire_mcast_decode(data, len, &hdr), CN_OK);
		assert_int_equal(h.target, 0);
		assert_int_equal(hdr.nodeid, hdr.system_from);
		if (hdr.recovery) {
			tally.recovery++;
			assert_int_equal(cn_wire_inner_decode(data, len, &hdr), CN_OK);
			data += CN_WIRE_MCAST_LEN;
			len -= CN_WIRE_MCAST_LEN;
		}
		store(data, len, false);
	}
}

static void check_datagram(const struct cn_pcap_datagram *d)
{
	uint8_t *data = exact_copy(d->data, d->len);
	static uint8_t ours[CN_WIRE_COMMIT_MAX];
	size_t n;

	assert_int_equal(cn_wire_walk_totem(data, d->len, &walk), CN_OK);
	n = walk.len;
	assert_true(data[3] == CN_WIRE_MCAST || n == d->len);
	assert_same_totem(data, walk.bytes, n);
	take_datagram(data, d->len);

	memcpy(ours, walk.bytes, n);
	cn_wire_walk_swap_totem(data, d->len);
	assert_int_equal(data[0], 0xC0);
	assert_int_equal(cn_wire_walk_totem(data, d->len, &walk), CN_OK);
	assert_int_equal(walk.len, n);
	assert_memory_equal(walk.bytes, ours, n);
	free(data);
}

/** A datagram that was captured in part: an MCAST tells where something is missing. */
static void check_beginning_of_datagram(const struct cn_pcap_datagram *d)
{
	struct cn_wire_header h;

	assert_int_equal(cn_wire_header_decode(d->data, d->len, &h), CN_OK);
	tally.type[h.type]++;
	if (h.type == CN_WIRE_MCAST && h.encapsulated == CN_WIRE_ORDINARY) {
		store(d->data, d->len, true);
	}
}

/** Clears padding and what lies behind the name in its place: whatever the client had there. */
static void mask_name(uint8_t *name)
{
	uint32_t n;

	memcpy(&n, name, sizeof n);
	memset(name + 4, 0, 4);
	memset(name + 8 + n, 0, CN_CPG_NAME_MAX - n);
}

/** Clears padding and address of messages that hand on their client's memory (zero-copy sends). */
static void mask_mcast(uint8_t *body, uint32_t conn)
{
	memset(body + 4, 0, 4);
	memset(body + 12, 0, 4);
	mask_name(body + 16);
	for (uint32_t at = 152; at < conn; at += 8) {
		memset(body + at + 4, 0, 4);
	}
	memset(body + conn, 0, 8);
}

/** Clears what senders of a body leave uninitialized, or set to addresses of their own. */
static void mask_garbage(uint8_t *body, size_t len)
{
	uint32_t id, n;

	memcpy(&id, body, sizeof id);
	if (id >> 16 != CN_EXEC_CPG) {
		return;
	}
	switch (id & 0xffffu) {
	case CN_CPG_FN_JOINLIST:
		for (size_t at = 32; at < len; at += CN_CPG_WIRE_ENTRY_LEN) {
			mask_name(body + at);
		}
		break;
	case CN_CPG_FN_MCAST:
		mask_mcast(body, 176);
		break;
	case CN_CPG_FN_PARTIAL_MCAST:
		mask_mcast(body, 192);
		break;
	case CN_CPG_FN_DOWNLIST:
		memcpy(&n, body + 24, sizeof n);
		memset(body + 32 + 4 * n, 0, len - 32 - 4 * n);
		break;
	default:
		mask_name(body + 16);
		break;
	}
}

/** The side-car knows a payload with this length and checksum. */
static bool known_to_clients(const struct cn_cpg_wire_mcast *m)
{
	char text[64];

	(void)snprintf(text, sizeof text, "\"len\": %u, \"crc32\": \"%08x\"", m->len,
		crc32_of(m->data, m->len));
	return strstr(side_car, text) != NULL;
}

static void count_message(const uint8_t *body, size_t len, bool whole)
{
	struct cn_cpg_wire_mcast m;

	tally.messages++;
	if (walk.sync) {
		tally.sync[walk.function]++;
		return;
	}
	if (walk.service != CN_EXEC_CPG) {
		tally.other++;
		return;
	}
	tally.cpg[walk.function]++;
	if (walk.function == CN_CPG_FN_PARTIAL_MCAST) {
		assert_int_equal(cn_cpg_wire_partial_decode(body, len, false, &m), CN_OK);
		tally.part[m.part]++;
	} else if (walk.function == CN_CPG_FN_MCAST && whole) {
		assert_int_equal(cn_cpg_wire_mcast_decode(body, len, false, &m), CN_OK);
		assert_true(known_to_clients(&m));
		tally.client_messages++;
	}
}

/** One message, put together. whole: no part of it was missing from the capture. */
static void check_message(const uint8_t *msg, size_t len, bool whole)
{
	uint8_t *data = exact_copy(msg, len);
	uint8_t *ours;
	size_t n;
	enum cn_verdict v = cn_wire_walk_message(data, len, false, &walk);

	if (!walk.known) {
		assert_int_equal(v, CN_DROP_SERVICE);
		assert_true(walk.service == CN_EXEC_CMAP || walk.service == CN_EXEC_CFG ||
			    walk.service == CN_EXEC_VOTEQUORUM);
	} else {
		assert_int_equal(v, CN_OK);
		assert_int_equal(walk.len, len);
		mask_garbage(data + walk.body_off, len - walk.body_off);
		assert_memory_equal(walk.bytes, data, len);
	}
	count_message(data + walk.body_off, len - walk.body_off, whole);

	n = walk.len;
	ours = exact_copy(walk.bytes, n);
	cn_wire_walk_swap_message(data, len);
	assert_int_equal(cn_wire_walk_message(data, len, true, &walk), v);
	assert_int_equal(walk.len, n);
	assert_memory_equal(walk.bytes, ours, n);
	free(ours);
	free(data);
}

/**
 * The rest of a message is missing: if its headers are there it is checked with zeros in the place
 * of what its length says is missing.
 */
static void check_beginning(struct partial *p)
{
	uint32_t size;

	if (!p->open || p->len < 5 + CN_CPG_WIRE_PARTIAL_LEN) {
		p->open = false;
		return;
	}
	memcpy(&size, p->data + 5 + 8, sizeof size);
	assert_true(size < MESSAGE_MAX - 5 && size + 5 > p->len);
	memset(p->data + p->len, 0, size + 5 - p->len);
	check_message(p->data, size + 5, false);
	p->open = false;
}

/** Adds the pieces of one frame to its sender's message; whole messages are checked. */
static void take_frame(struct partial *p, const struct stored *s)
{
	struct cn_frame f = {.data = s->data, .len = s->len, .total = s->len};
	struct cn_pack_packet pk;
	uint32_t off, n, i = 0;
	bool skip;

	if (s->cut) {
		check_beginning(p);
		return;
	}
	assert_int_equal(cn_pack_wire_decode(&f, CN_WIRE_MCAST_LEN, false, &pk), CN_OK);
	if (pk.continuation == 0) {
		check_beginning(p);
		p->len = 0;
	}
	skip = pk.continuation != 0 && !p->open;
	while (cn_pack_wire_next(&pk, &off, &n)) {
		bool last = ++i == pk.count;

		if (!skip) {
			assert_true(p->len + n < MESSAGE_MAX);
			memcpy(p->data + p->len, s->data + off, n);
			p->len += n;
		}
		p->open = last && pk.fragmented != 0 && !skip;
		if (!skip && !p->open) {
			check_message(p->data, p->len, true);
		}
		if (!p->open) {
			p->len = 0;
		}
		skip = false;
	}
	/* A piece whose beginning was missing and which goes on is not a beginning. */
	if (pk.fragmented != 0 && pk.count == 1 && pk.continuation != 0 && p->len == 0) {
		p->open = false;
	}
}

static int by_order(const void *a, const void *b)
{
	const struct cn_mcast_hdr *x = &((const struct stored *)a)->hdr;
	const struct cn_mcast_hdr *y = &((const struct stored *)b)->hdr;

	if (x->nodeid != y->nodeid) {
		return x->nodeid < y->nodeid ? -1 : 1;
	}
	if (x->ring.seq != y->ring.seq) {
		return x->ring.seq < y->ring.seq ? -1 : 1;
	}
	if (x->ring.rep != y->ring.rep) {
		return x->ring.rep < y->ring.rep ? -1 : 1;
	}
	return x->seq < y->seq ? -1 : x->seq > y->seq;
}

/** Puts all stored frames of a file together, sender by sender. */
static void check_messages(void)
{
	static struct partial p;

	qsort(stored, n_stored, sizeof stored[0], by_order);
	p.open = false;
	for (uint32_t i = 0; i < n_stored; i++) {
		const struct cn_mcast_hdr *h = &stored[i].hdr;
		const struct cn_mcast_hdr *b = i != 0 ? &stored[i - 1].hdr : h;

		/* this_seqno rises by one with each message of a sender: gaps are the file's. */
		if (h->nodeid != b->nodeid || !cn_ring_id_equal(&h->ring, &b->ring) ||
			h->this_seqno > b->this_seqno + 1) {
			check_beginning(&p);
		}
		take_frame(&p, &stored[i]);
	}
	check_beginning(&p);
	for (uint32_t i = 0; i < n_stored; i++) {
		free(stored[i].data);
	}
	n_stored = 0;
}

static char *read_text(const char *path)
{
	FILE *f = fopen(path, "rb");
	long size;
	char *text;

	assert_non_null(f);
	assert_int_equal(fseek(f, 0, SEEK_END), 0);
	size = ftell(f);
	rewind(f);
	text = calloc(1, (size_t)size + 1);
	assert_non_null(text);
	assert_int_equal(fread(text, 1, (size_t)size, f), size);
	(void)fclose(f);
	return text;
}

static void check_file(const char *dir, const char *name)
{
	char path[512];
	struct cn_pcap *p;
	struct cn_pcap_datagram d;
	unsigned announced;

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	p = cn_pcap_open(path);
	assert_non_null(p);
	(void)snprintf(path, sizeof path, "%s/%.*s.json", dir, (int)strlen(name) - 5, name);
	side_car = read_text(path);
	while (cn_pcap_next(p, &d)) {
		if (d.dst_port != PORT) {
			continue;
		}
		tally.put_together += d.sent > 1472;
		if (d.len == d.sent) {
			check_datagram(&d);
		} else if (d.len >= CN_WIRE_MCAST_LEN) {
			check_beginning_of_datagram(&d);
		}
	}
	assert_int_equal(
		sscanf(strstr(side_car, "\"packets\":"), "\"packets\": %u", &announced), 1);
	assert_true(cn_pcap_packets(p) == announced);
	check_messages();
	cn_pcap_close(p);
	free(side_car);
}

static void wire_decode__all_captured_datagrams__same_bytes_again(void **state)
{
	const char *dir = getenv("CN_TEST_PCAP");
	struct dirent *e;
	uint32_t files = 0;
	DIR *d;

	(void)state;
	dir = dir != NULL ? dir : "tests/data/pcap";
	d = opendir(dir);
	assert_non_null(d);
	while ((e = readdir(d)) != NULL) {
		size_t n = strlen(e->d_name);

		if (n > 5 && strcmp(e->d_name + n - 5, ".pcap") == 0) {
			check_file(dir, e->d_name);
			files++;
		}
	}
	(void)closedir(d);
	print_message("%u files: token %u, mcast %u (recovery %u), merge %u, join %u (leave %u), "
		      "commit %u, hold cancel %u, requests %u\n",
		files, tally.type[0], tally.type[1], tally.recovery, tally.type[2], tally.type[3],
		tally.leave, tally.type[4], tally.type[5], tally.rtr);
	print_message(
		"messages %u (of clients %u): barrier %u, list %u, procjoin %u, procleave %u, "
		"joinlist %u, mcast %u, downlist %u, partial %u+%u+%u, others %u\n",
		tally.messages, tally.client_messages, tally.sync[0], tally.sync[1], tally.cpg[0],
		tally.cpg[1], tally.cpg[2], tally.cpg[3], tally.cpg[5], tally.part[1],
		tally.part[2], tally.part[3], tally.other);
	/* The files do not change; what is found in them may not become less. */
	assert_int_equal(files, 51);
	for (uint32_t i = 0; i < CN_WIRE_TYPE_N; i++) {
		assert_true(tally.type[i] > 100);
	}
	assert_true(tally.put_together > 20);
	assert_int_equal(tally.recovery, 148);
	assert_int_equal(tally.leave, 14);
	assert_int_equal(tally.rtr, 369);
	assert_int_equal(tally.messages, 2242);
	assert_int_equal(tally.client_messages, 908);
	assert_int_equal(tally.sync[CN_SYNC_BARRIER], 513);
	assert_int_equal(tally.sync[CN_SYNC_BUILD], 128);
	assert_int_equal(tally.cpg[CN_CPG_FN_PROCJOIN], 27);
	assert_int_equal(tally.cpg[CN_CPG_FN_PROCLEAVE], 17);
	assert_int_equal(tally.cpg[CN_CPG_FN_JOINLIST], 70);
	assert_int_equal(tally.cpg[CN_CPG_FN_DOWNLIST], 127);
	assert_int_equal(tally.part[CN_CPG_PART_FIRST], 2);
	assert_int_equal(tally.part[CN_CPG_PART_LAST], 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(wire_decode__all_captured_datagrams__same_bytes_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
