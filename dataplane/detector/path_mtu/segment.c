/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Splits packets that are too long for a path, and reassembles them; see path_mtu.h. A lost segment
 * loses its packet, which the protocol above repeats like any other.
 */
#include "dataplane/detector/path_mtu/segment.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/path_mtu/path_mtu.h"

#include <string.h>

_Static_assert((CN_PATH_MTU_MIN - CN_SEGMENT_HEADER_LEN) * CN_SEGMENTS_MAX >= CN_FRAME_MAX,
	"the longest packet passes the narrowest path");

/** 2^32 divided by the golden ratio. */
#define ID_STRIDE 0x9E3779B9u

/** Lists the nodes that get the segments. @return how many */
static uint32_t list_receivers(struct cn_detector *d, uint32_t to, bool ring)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];
		bool meant = to == CN_TO_ALL ? !ring || cn_detector_in_ring(node) : to == node->id;

		if (meant && node->unicast_at != 0) {
			d->segments.to[n++] = node->id;
		}
	}
	return n;
}

void cn_path_mtu_split(struct cn_detector *d, const struct cn_frame *f, uint32_t to, bool ring)
{
	struct cn_segments *s = &d->segments;
	uint32_t limit = cn_path_mtu_split_above(d, ring);
	struct cn_segment m = {.nodeid = d->conf.me};
	uint32_t n;

	if (f->total <= limit || f->total > CN_FRAME_MAX) {
		return;
	}
	n = list_receivers(d, to, ring);
	if (n == 0) {
		return;
	}
	/* A receiver may hold segments from the daemon that ran here before. If ours had the same
	 * id, it would mix them into one packet, so neighbouring incarnations begin far apart. */
	m.id = ++s->id + (uint32_t)d->conf.incarnation * ID_STRIDE;
	m.total = (uint16_t)f->total;
	m.step = (uint16_t)(CN_MIN(limit, CN_SEGMENT_MAX) - CN_SEGMENT_HEADER_LEN);
	for (; m.idx < cn_path_wire_n_segments(&m); m.idx++) {
		uint32_t len = cn_path_wire_segment_len(&m);

		cn_path_wire_segment_encode(&m, s->out);
		cn_frame_copy(f, (uint32_t)m.idx * m.step, s->out + CN_SEGMENT_HEADER_LEN, len);
		d->send(d->env, s->out, CN_SEGMENT_HEADER_LEN + len, s->to, n);
	}
	d->stats.split++;
}

/** @return the slot of the segment's packet, which may be a new one */
static uint32_t slot_of(struct cn_segments *s, const struct cn_segment *m)
{
	uint32_t at;

	for (at = 0; at < CN_REASSEMBLY_SLOTS; at++) {
		const struct cn_segment *of = &s->slot[at].of;

		if (of->nodeid == m->nodeid && of->id == m->id && of->total == m->total &&
			of->step == m->step) {
			return at;
		}
	}
	at = s->oldest;
	s->oldest = (at + 1) % CN_REASSEMBLY_SLOTS;
	s->slot[at] = (struct cn_reassembly){.of = *m, .n_missing = cn_path_wire_n_segments(m)};
	return at;
}

const uint8_t *cn_path_mtu_reassemble(
	struct cn_detector *d, const uint8_t *data, uint32_t len, uint32_t *ret_len)
{
	struct cn_segments *s = &d->segments;
	struct cn_reassembly *r;
	struct cn_segment m;
	enum cn_verdict v = cn_path_wire_segment_decode(data, len, &m);
	uint32_t at;

	if (v != CN_OK || cn_detector_index(d, m.nodeid) == d->n) {
		cn_detector_count_drop(d, v != CN_OK ? v : CN_DROP_SOURCE);
		return NULL;
	}
	at = slot_of(s, &m);
	r = &s->slot[at];
	if ((r->got[m.idx / 64] >> m.idx % 64 & 1) != 0) {
		return NULL;
	}
	r->got[m.idx / 64] |= (uint64_t)1 << m.idx % 64;
	memcpy(s->packet[at] + (size_t)m.idx * m.step, data + CN_SEGMENT_HEADER_LEN,
		cn_path_wire_segment_len(&m));
	if (--r->n_missing != 0) {
		return NULL;
	}
	d->stats.reassembled++;
	*ret_len = m.total;
	return s->packet[at];
}
