/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core's side of the failure detector; see detect.h.
 */
#include "dataplane/core/detect.h"

#include "dataplane/core/core_state.h"
#include "dataplane/core/outbox.h"
#include "dataplane/core/snapshots.h"
#include "dataplane/detector/path_mtu/path_mtu.h"
#include "dataplane/detector/path_mtu/path_wire.h"
#include "dataplane/transport/vital.h"

#include <errno.h>
#include <stdlib.h>

/** Visits of the token at which the aru stands still, after which the path to the member that holds
 * it down is probed: more than the repair of a lost frame takes. */
#define STALL_VISITS 16u

_Static_assert(CN_SEGMENT_MAX <= CN_WIRE_COMMIT_MAX, "a segment fits the scratch");
_Static_assert(CN_WIRE_JOIN_MAX <= CN_WIRE_COMMIT_MAX, "a JOIN fits the scratch");

static void send_packet(
	void *env, const uint8_t *data, uint32_t len, const uint32_t *to, uint32_t n)
{
	struct cn_core *c = env;
	/* Segments come in numbers, and must leave the reserve to the token. */
	bool segment = cn_heartbeat_kind(data, len) == CN_PACKET_SEGMENT;
	struct cn_frame *f =
		cn_pool_alloc(c->conf.pool, len, segment ? CN_POOL_NORMAL : CN_POOL_RESERVE);

	if (f == NULL) {
		c->stats.tx_dropped++;
		return;
	}
	f->refs = 1;
	cn_frame_fill(f, 0, data, len);
	for (uint32_t i = 0; i < n; i++) {
		cn_outbox_add(c, f, to[i]);
	}
	frame_put(c, f);
}

int cn_detect_open(struct cn_core *c)
{
	void *mem;

	if (c->conf.detector.incarnation == 0) {
		return 0;
	}
	mem = calloc(1, cn_detector_size());
	if (mem == NULL) {
		return -ENOMEM;
	}
	c->detector = cn_detector_init(mem, &c->conf.detector, send_packet, c);
	cn_detect_peers(c, &c->conf.nodes);
	return 0;
}

void cn_detect_peers(struct cn_core *c, const struct cn_peer_list *list)
{
	uint32_t nodes[CN_NODES_MAX];

	cn_assert(list->n <= CN_NODES_MAX);
	for (uint32_t i = 0; i < list->n; i++) {
		nodes[i] = list->peers[i].node;
	}
	cn_detector_nodes(c->detector, nodes, list->n);
}

/** Takes over what the detector knows of narrow paths. */
static void take_limits(struct cn_core *c)
{
	uint32_t ring = cn_path_mtu_limit(c->detector);

	if (ring != c->path_mtu) {
		c->path_mtu = ring;
		c->stats_at = c->now; /* this step looks at the limits */
	}
	c->split_above = cn_path_mtu_split_above(c->detector, false);
}

void cn_detect_ended(struct cn_core *c, uint32_t nodeid, uint64_t incarnation)
{
	uint8_t packet[CN_ENDED_LEN];

	cn_ended_encode(&(struct cn_ended){.nodeid = nodeid, .incarnation = incarnation}, packet);
	cn_detector_on_packet(c->detector, packet, sizeof packet, c->now);
	take_limits(c);
}

/** A path that has narrowed must be found before its member gives up for `fail_recv_const`. */
static void probe_stall(struct cn_core *c)
{
	const struct cn_ring *r = cn_totem_ring(c->totem);

	if (r == NULL || r->aru_count < c->probed_count) {
		c->probed_count = 0;
	} else if (r->aru_count >= c->probed_count + STALL_VISITS) {
		c->probed_count = r->aru_count;
		cn_path_mtu_check(c->detector, r->aru_addr, c->now);
		if (c->conf.transport_ops->path_check != NULL) {
			c->conf.transport_ops->path_check(c->conf.transport, r->aru_addr);
		}
	}
}

void cn_detect_split(struct cn_core *c, const struct cn_frame *f, uint32_t to)
{
	cn_path_mtu_split(c->detector, f, to, type_of(f) == CN_WIRE_MCAST);
}

struct cn_frame *cn_detect_reassemble(struct cn_core *c, struct cn_frame *segment)
{
	uint32_t len = CN_MIN(segment->total, (uint32_t)sizeof c->commit_bytes);
	const uint8_t *packet = NULL;
	struct cn_frame *f = NULL;

	if (c->detector != NULL) {
		cn_frame_copy(segment, 0, c->commit_bytes, len);
		packet = cn_path_mtu_reassemble(c->detector, c->commit_bytes, len, &len);
	}
	frame_put(c, segment);
	if (packet != NULL) {
		f = cn_pool_alloc(c->conf.pool, len, cn_vital_class(packet, len));
	}
	if (f != NULL) {
		f->refs = 1;
		cn_frame_fill(f, 0, packet, len);
	}
	return f;
}

static void pass_join_lists(struct cn_core *c, const struct cn_frame *f)
{
	uint32_t len = CN_MIN(f->total, (uint32_t)sizeof c->commit_bytes);
	struct cn_join j;

	cn_frame_copy(f, 0, c->commit_bytes, len);
	if (cn_wire_join_decode(c->commit_bytes, len, &j) != CN_OK) {
		return;
	}
	cn_detector_on_failed_list(c->detector, j.nodeid, j.failed, j.n_failed, c->now);
	if (j.nodeid == c->conf.detector.me) {
		cn_detector_on_own_join(c->detector, j.proc, j.n_proc);
	}
}

bool cn_detect_receive(struct cn_core *c, const struct cn_frame *f)
{
	struct cn_wire_header h;

	if (cn_heartbeat_kind(f->data, f->len) != 0) {
		if (c->detector != NULL) {
			uint32_t len = CN_MIN(f->total, (uint32_t)sizeof c->commit_bytes);

			cn_frame_copy(f, 0, c->commit_bytes, len);
			cn_detector_on_packet(c->detector, c->commit_bytes, len, c->now);
			take_limits(c);
		}
		return false;
	}
	if (c->detector == NULL || cn_wire_header_decode(f->data, f->len, &h) != CN_OK) {
		return true;
	}
	if (h.type == CN_WIRE_JOIN && h.nodeid != c->conf.detector.me) {
		pass_join_lists(c, f);
	}
	if (h.type == CN_WIRE_JOIN || h.type == CN_WIRE_MERGE_DETECT) {
		return cn_detector_on_membership(c->detector, h.nodeid,
			h.encapsulated == CN_MARK_HEARTBEATS || h.encapsulated == CN_MARK_CHOSEN,
			c->now);
	}
	/* With multicast, a PARK packet may show nothing of the unicast path. */
	if (h.type == CN_WIRE_TOKEN || !c->conf.detector.multicast) {
		cn_detector_on_traffic(c->detector, h.nodeid, c->now);
	}
	return true;
}

void cn_detect_ring_down(struct cn_core *c, enum cn_down why)
{
	cn_detector_ring_down(c->detector);
	if (why == CN_DOWN_FAIL_RECV) {
		cn_detector_resign(c->detector, c->now);
	}
}

void cn_core_all_installed(struct cn_core *c, uint64_t ring_seq)
{
	if (c->detector != NULL) {
		cn_detector_all_installed(c->detector, ring_seq);
	}
}

void cn_detect_publish(struct cn_core *c)
{
	if (c->detector != NULL && c->conf.snapshots != NULL) {
		cn_detector_stalled(c->detector, (uint32_t)c->stats.stalled_percent);
		cn_snapshot_take(c->detector, c->now, cn_snapshots_next(c->conf.snapshots));
		cn_snapshots_publish(c->conf.snapshots);
	}
}

/** @return true if the wait has changed; joins that waited then need a step */
static bool pass_merge_wait(struct cn_core *c)
{
	enum cn_merge_prospect merge = cn_detector_merge_prospect(c->detector);

	if (merge == c->merge || c->conf.delivery->awaits_merge == NULL) {
		return false;
	}
	c->merge = merge;
	c->conf.delivery->awaits_merge(
		c->conf.delivery_env, merge != CN_MERGE_UNEXPECTED, merge == CN_MERGE_LATER);
	return true;
}

static CN_NOINLINE uint32_t run_timers(struct cn_core *c)
{
	bool has_changed;

	cn_detector_on_time(c->detector, c->now);
	take_limits(c);
	cn_totem_stay(c->totem, cn_detector_stay(c->detector));
	cn_totem_limit_hold(c->totem, cn_detector_hold_limit(c->detector));
	cn_totem_relay(c->totem, cn_detector_tolerates_paths(c->detector));
	has_changed = pass_merge_wait(c);
	if (cn_detector_ping(c->detector)) {
		send_event(c, &(struct cn_channel_item){.kind = CN_EVT_PING});
	}
	return has_changed;
}

/* A snapshot precedes each event, so that the control plane can say why the ring changes. */
static CN_NOINLINE uint32_t pass_decisions(struct cn_core *c)
{
	uint32_t work = 0;

	if (!c->proposal_lent && cn_detector_propose(c->detector, &c->proposal)) {
		c->proposal_lent = true;
		cn_detect_publish(c);
		send_event(c, &(struct cn_channel_item){
				      .kind = CN_EVT_PROPOSAL, .proposal = &c->proposal});
		work++;
	}
	if (cn_detector_ends_ring(c->detector) && cn_totem_ring(c->totem) != NULL) {
		cn_detect_publish(c);
		cn_totem_order_down(c->totem, CN_DOWN_DETECTOR);
		work += cn_totem_ring(c->totem) == NULL;
	}
	return work;
}

uint32_t cn_detect_run(struct cn_core *c, bool more_waits)
{
	uint32_t work = 0;

	if (c->now >= cn_detector_deadline(c->detector) &&
		!(more_waits && cn_detector_is_catching_up(c->detector, c->now))) {
		work = run_timers(c);
	}
	probe_stall(c);
	return cn_detector_has_news(c->detector) ? work + pass_decisions(c) : work;
}

uint32_t cn_detect_heartbeats(struct cn_core *c)
{
	uint64_t before = c->n_heartbeats;

	if (c->detector != NULL) {
		const struct cn_detector_stats *s = cn_detector_stats(c->detector);

		c->n_heartbeats = s->heartbeat_tx + s->heartbeat_rx;
	}
	return (uint32_t)(c->n_heartbeats - before);
}

void cn_detect_sending(struct cn_core *c, struct cn_frame *f)
{
	struct cn_wire_header h;

	if (type_of(f) == CN_WIRE_MERGE_DETECT) {
		f->data[offsetof(struct cn_wire_layout_header, encapsulated)] = CN_MARK_HEARTBEATS;
	} else if (type_of(f) == CN_WIRE_JOIN &&
		   cn_wire_header_decode(f->data, f->len, &h) == CN_OK && h.nodeid == 0) {
		cn_detector_leave(c->detector);
	} else if (type_of(f) == CN_WIRE_JOIN) {
		pass_join_lists(c, f);
	}
}
