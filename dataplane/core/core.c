/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One turn of the poll loop. While the control plane owns the ring every received frame crosses to
 * it in order of arrival, and its frames are sent.
 *
 * No allocation, lock or log here. Sending is batched: a token goes out with the frames before it
 * in one call of the transport, those after it follow in the next, and then messages are delivered.
 */
#include "dataplane/core/core.h"

#include "dataplane/core/copies.h"
#include "dataplane/core/core_state.h"
#include "dataplane/core/detect.h"
#include "dataplane/core/findings.h"
#include "dataplane/core/idle.h"
#include "dataplane/core/outbox.h"
#include "dataplane/core/pacer.h"
#include "dataplane/core/recorder.h"
#include "dataplane/core/stats.h"
#include "dataplane/core/totem_ops.h"
#include "dataplane/detector/path_mtu/path_mtu.h"
#include "dataplane/detector/path_mtu/path_wire.h"
#include "dataplane/totem/wire.h"
#include "dataplane/totem/wire_layout.h"
#include "dataplane/transport/crypto/keyring.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"
#include "rings/ring/pool.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** How often to look for idle assembly buffers. */
#define SLOT_INTERVAL CN_SEC(1)
/** How often to retry a delivery that waits for room, unless something wakes us. */
#define BLOCKED_INTERVAL CN_MS(1)
/** How often to offer frames again while the transport's queue is full. */
#define FULL_INTERVAL CN_US(50)
/** How often to review what the clients send. */
#define SHARING_INTERVAL CN_MS(20)
/** So many direct datagrams between two reviews of the traffic show that replicas are writing. */
#define SHARING_DATAGRAMS 8u
/** Longest sleep: the age of the counters shows whether the loop lives. */
#define SLEEP_MAX CN_SEC(10)
/** Visits of the token in a row at which the aru stood still; then something may be wrong. */
#define STILL 3u

_Static_assert(CN_PACKET_TYPE_AT == offsetof(struct cn_wire_layout_header, type) &&
		       CN_PACKET_KIND_AT == offsetof(struct cn_wire_layout_header, encapsulated) &&
		       CN_VITAL_MAGIC == CN_WIRE_MAGIC &&
		       CN_VITAL_TARGET_AT == offsetof(struct cn_wire_layout_header, target_nodeid),
	"what transports look at");

/* Received frames. */

static CN_NOINLINE void frame_to_control(struct cn_core *c, struct cn_frame *f)
{
	c->stats.to_control++;
	if (!cn_channel_event(c->conf.channel, &(struct cn_channel_item){.kind = CN_EVT_FRAME,
						       .received = {.frame = f, .at = c->now}})) {
		c->stats.to_control_dropped++;
		frame_put(c, f);
	}
}

static void take_frame(struct cn_core *c, struct cn_frame *f)
{
	if (cn_totem_ring(c->totem) == NULL) {
		frame_to_control(c, f);
	} else {
		(void)cn_totem_on_frame(c->totem, f, c->now); /* counted inside */
	}
}

/** A message without a number, which has come by another link already. A copy of a HOLD CANCEL or
 * PARK packet does no harm. */
static bool is_copy(struct cn_core *c, const struct cn_frame *f)
{
	uint8_t type = type_of(f);

	return type != CN_WIRE_TOKEN && type != CN_WIRE_HOLD_CANCEL &&
	       cn_copies_is_copy(&c->copies, f, c->now);
}

/** Any packet but an MCAST, which concerns the ring alone. */
static CN_NOINLINE void take_unordered(struct cn_core *c, struct cn_frame *f)
{
	enum cn_packet_class kind;

	if (c->has_links && is_copy(c, f)) {
		c->stats.rx_copies++;
		frame_put(c, f);
		return;
	}
	if (cn_heartbeat_kind(f->data, f->len) == CN_PACKET_SEGMENT) {
		f = cn_detect_reassemble(c, f);
		if (f == NULL) {
			return;
		}
	}
	kind = cn_packet_classify(f->data, f->len);
	if (kind == CN_CLASS_DIRECT) {
		cn_core_direct_receive(c, f);
	} else if (kind == CN_CLASS_PROGRESS) {
		cn_core_progress_receive(c, f);
	} else if (type_of(f) == CN_WIRE_MCAST || cn_detect_receive(c, f)) {
		take_frame(c, cn_pool_spill(c->conf.pool, f));
		return;
	}
	frame_put(c, f);
}

static uint32_t receive(struct cn_core *c)
{
	uint32_t n = c->conf.transport_ops->rx(c->conf.transport, c->rx, RX_BURST);

	if (CN_UNLIKELY(c->pacer.rate_mbit != 0)) {
		cn_pacer_received(&c->pacer, c->rx, n, c->now);
	}
	for (uint32_t i = 0; i < n; i++) {
		struct cn_frame *f = c->rx[i];

		f->refs = 1;
		if (type_of(f) == CN_WIRE_MCAST) {
			if (CN_UNLIKELY(c->now >= c->stages.receive.due)) {
				cn_stages_received(c);
			}
			take_frame(c, cn_pool_spill(c->conf.pool, f));
		} else {
			take_unordered(c, f);
		}
	}
	c->stats.rx_frames += n;
	return n;
}

/* Commands. */

/** The longest frame to make. The interface may carry less than the settings assume, because it was
 * not up when they were made, and a path may carry less than the interface. */
static uint32_t longest_frame(struct cn_core *c)
{
	struct cn_transport_caps caps;
	uint32_t longest;

	c->conf.transport_ops->caps(c->conf.transport, &caps);
	longest = CN_MIN(c->conf.totem.mcast_max, caps.mcast_max);
	if (c->detector != NULL) {
		/* If the transport searches the MTUs, the shortest probes measure round trips. */
		cn_path_mtu_longest(c->detector,
			caps.fragments ? CN_PATH_MTU_MIN : longest + CN_FRAME_ENCAPSULATION);
	}
	return CN_MIN(longest, c->path_mtu - CN_FRAME_ENCAPSULATION);
}

static void set_totem(struct cn_core *c, const struct cn_totem_conf *conf)
{
	struct cn_totem_conf fitting = *conf;

	c->conf.totem = *conf;
	fitting.mcast_max = longest_frame(c);
	c->mcast_max = fitting.mcast_max;
	c->pacer.rate_mbit = conf->pacing_mbit;
	cn_totem_reconf(c->totem, &fitting);
}

/** Adapts to nodes connected since, which may take shorter frames, or allow longer ones. */
static CN_NOINLINE void fit_frames(struct cn_core *c)
{
	if (c->link_up && longest_frame(c) != c->mcast_max) {
		set_totem(c, &c->conf.totem);
	}
}

static CN_NOINLINE void check_link(struct cn_core *c, bool rebuild)
{
	enum cn_link_state s = c->conf.transport_ops->check(c->conf.transport, rebuild);
	bool up = s == CN_LINK_UP;

	c->n_checks++;
	c->check_at = c->now + c->conf.check_ns;
	if (up) {
		set_totem(c, &c->conf.totem);
	}
	if (up != c->link_up || rebuild) {
		c->link_up = up;
		cn_recorder_note(c->conf.recorder, c->now, CN_REC_LINK, (uint32_t)s, 0, 0);
		send_event(c, &(struct cn_channel_item){.kind = CN_EVT_LINK, .link = s});
	}
}

static void command_down(struct cn_core *c, enum cn_down why)
{
	if (cn_totem_ring(c->totem) != NULL) {
		cn_totem_order_down(c->totem, why);
	} else {
		send_event(c, &(struct cn_channel_item){.kind = CN_EVT_DOWN, .down = {.why = why}});
	}
}

static void command_reconf(struct cn_core *c, const struct cn_channel_item *it)
{
	c->conf.check_ns = it->reconf.check_ns;
	c->check_at = cn_ns_min(c->check_at, c->now + c->conf.check_ns);
	set_totem(c, it->reconf.conf);
	if (c->detector != NULL && it->reconf.detector != NULL) {
		c->conf.detector = *it->reconf.detector;
		cn_detector_reconf(c->detector, &c->conf.detector);
	}
	send_event(c, &(struct cn_channel_item){.kind = CN_EVT_RECONF, .reconf = it->reconf});
}

static void command_install(struct cn_core *c, struct cn_install *in)
{
	cn_outbox_members(c, in->ring->members, in->ring->n_members); /* the node list may be new */
	if (c->detector != NULL) {
		cn_detector_ring(
			c->detector, in->ring->id, in->ring->members, in->ring->n_members, c->now);
	}
	cn_totem_install(c->totem, in, c->now);
}

static void command_peers(struct cn_core *c, const struct cn_peer_list *list)
{
	const struct cn_transport_ops *ops = c->conf.transport_ops;
	const struct cn_ring *r = cn_totem_ring(c->totem);
	int rc = ops->peers_set(c->conf.transport, list->peers, list->n);

	if (r != NULL) {
		cn_outbox_members(c, r->members, r->n_members);
	}
	if (c->detector != NULL && rc == 0) {
		cn_detect_peers(c, list);
	}
	if (rc == 0 && list->links != NULL && ops->links_set != NULL) {
		rc = ops->links_set(c->conf.transport, list->links);
		c->n_checks++; /* its sockets may be new */
	}
	if (ops->listed_set != NULL) {
		ops->listed_set(c->conf.transport, list->only_listed);
	}
	send_event(c,
		&(struct cn_channel_item){.kind = CN_EVT_PEERS, .peers = {.list = list, .rc = rc}});
}

static CN_NOINLINE void take_command(struct cn_core *c, const struct cn_channel_item *it)
{
	switch (it->kind) {
	case CN_CMD_SEND:
		cn_outbox_send_lent(c, it->send.frame, it->send.to);
		break;
	case CN_CMD_SEND_LAST:
		cn_outbox_send_lent(c, it->send.frame, it->send.to);
		it->send.frame->refs = 1;
		frame_put(c, it->send.frame);
		break;
	case CN_CMD_PUT:
		it->frame->refs = 1;
		frame_put(c, it->frame);
		break;
	case CN_CMD_INSTALL:
		command_install(c, it->install);
		break;
	case CN_CMD_FRAME:
		it->frame->refs = 1;
		take_frame(c, it->frame);
		break;
	case CN_CMD_CHECK:
		check_link(c, it->rebuild);
		break;
	case CN_CMD_DOWN:
		command_down(c, it->down.why);
		break;
	case CN_CMD_RECONF:
		command_reconf(c, it);
		break;
	case CN_CMD_PEERS:
		command_peers(c, it->peers.list);
		break;
	case CN_CMD_SLOT:
		cn_totem_slot_return(c->totem, it->slot);
		c->slot_at = c->now + SLOT_INTERVAL;
		break;
	case CN_CMD_PROPOSAL:
		c->proposal_lent = false;
		break;
	case CN_CMD_QUORATE:
		if (c->detector != NULL) {
			cn_detector_quorum(c->detector, &it->quorum_rule);
		}
		break;
	case CN_CMD_PONG:
		cn_detector_on_pong(c->detector);
		break;
	case CN_CMD_KEYRING:
		cn_keyring_serve(it->keyring);
		send_event(c,
			&(struct cn_channel_item){.kind = CN_EVT_KEYRING, .keyring = it->keyring});
		break;
	case CN_CMD_ENDED:
		cn_detect_ended(c, it->ended.nodeid, it->ended.incarnation);
		break;
	case CN_CMD_QUIT:
		c->quit = true;
		break;
	default:
		c->conf.delivery->command(c->conf.delivery_env, it);
		break;
	}
}

static uint32_t take_commands(struct cn_core *c)
{
	uint32_t n = cn_channel_commands(c->conf.channel, c->commands, COMMAND_BURST);

	for (uint32_t i = 0; i < n; i++) {
		take_command(c, &c->commands[i]);
	}
	return n;
}

/* The loop. */

/**
 * Counts a time in which we did not run. What was sent to us meanwhile is dropped unread: the
 * others thought that we were gone, and if we believed them we would give them up in turn.
 *
 * @source Corosync 3.1.7 exec/totemsrp.c, pause_flush()
 */
static void note_pause(struct cn_core *c, cn_ns now)
{
	bool paused = c->last_step != 0 && now - c->last_step > c->conf.totem.token_ns &&
		      cn_core_deadline(c) < now - c->conf.totem.token_ns / 2;

	if ((c->detector != NULL && cn_detector_wake(c->detector, now)) || paused) {
		c->stats.pauses++;
		cn_recorder_note(c->conf.recorder, now, CN_REC_PAUSE, 0, 0, now - c->last_step);
		c->stats.flushed += c->conf.transport_ops->discard(c->conf.transport);
	} else if (now - c->last_step >= CN_STALL_MIN && c->last_step != 0 && c->reads_clock) {
		cn_stall_meter_note(&c->stalls, CN_MAX(c->last_step, cn_core_deadline(c)), now);
	}
	c->last_step = now;
}

static CN_NOINLINE void publish(struct cn_core *c)
{
	struct cn_transport_stats transport;
	struct cn_pool_stats pool;
	struct cn_stats_source s = {.core = &c->stats,
		.totem = cn_totem_stats(c->totem),
		.transport = &transport,
		.pool = &pool,
		.detector = c->detector != NULL ? cn_detector_stats(c->detector) : NULL,
		.ring = cn_totem_ring(c->totem)};

	c->stats.stalled_percent = cn_stall_meter_percent(&c->stalls, c->now);
	c->conf.transport_ops->stats(c->conf.transport, &transport);
	cn_pool_stats(c->conf.pool, &pool);
	cn_stats_update(c->conf.page, &s, c->now);
	cn_detect_publish(c);
	if (c->conf.delivery->publish != NULL) {
		c->conf.delivery->publish(c->conf.delivery_env);
	}
}

/** Lends an idle assembly buffer to the control plane, which releases its pages. */
static CN_NOINLINE void lend_slot(struct cn_core *c)
{
	uint8_t *slot = cn_totem_slot_lend(c->totem);

	c->slot_at = slot != NULL ? CN_NEVER : c->now + SLOT_INTERVAL;
	if (slot != NULL) {
		send_event(c, &(struct cn_channel_item){.kind = CN_EVT_SLOT, .slot = slot});
	}
}

static CN_NOINLINE void review_sharing(struct cn_core *c)
{
	const uint64_t datagrams = c->stats.direct_rx + c->stats.direct_tx;
	const uint64_t frames = c->totem_stats->mcast_rx + c->totem_stats->mcast_tx;
	enum cn_traffic traffic = CN_TRAFFIC_LIGHT;

	if (c->conf.delivery->traffic != NULL) {
		traffic = c->conf.delivery->traffic(c->conf.delivery_env,
			datagrams - c->datagrams >= SHARING_DATAGRAMS, c->now);
	}
	cn_totem_traffic(c->totem, traffic);
	c->bulk_frames = traffic != CN_TRAFFIC_LIGHT ? (uint32_t)(frames - c->frames) : 0;
	c->frames = frames;
	c->datagrams = datagrams;
	c->sharing_at = c->now + SHARING_INTERVAL;
}

/** Tells the ordering core of waiting messages: it sends them, or asks for the token. */
static CN_ALWAYS_INLINE void kick(struct cn_core *c)
{
	if (c->conf.source->backlog(c->conf.source_env) != 0) {
		cn_latency_queued(&c->probe, c->now);
		cn_totem_kick(c->totem, c->now);
	} else if (c->conf.delivery->sync_backlog(c->conf.delivery_env) != 0) {
		cn_totem_kick(c->totem, c->now);
	}
}

/** Lets clients see what was delivered, and sends what is queued. Peers wait for only a few of
 * the wake-ups. @return frames sent */
static CN_ALWAYS_INLINE uint32_t show_and_flush(struct cn_core *c)
{
	uint32_t sent = 0;

	if (c->n_outbox != 0 && !defers_outbox(c)) {
		/* If the token follows our messages, the next holder is waiting to answer them. */
		const struct cn_tx *last = &c->outbox[c->n_outbox - 1];
		bool hands_over = (c->outbox[0].to == CN_TO_ALL && last->to != CN_TO_ALL) ||
				  cn_packet_has_trailer(last->frame->data, last->frame->len);

		if (!hands_over) {
			c->conf.source->show(c->conf.source_env, SHOW_FIRST_MAX);
		}
		sent = cn_outbox_flush(c);
	}
	c->conf.source->show(c->conf.source_env, UINT32_MAX);
	return sent;
}

/**
 * Sends the progress records that are due, and the direct datagrams that are queued.
 *
 * @return 1 if the clients' datagrams need not wait any longer, which is work for the next step
 */
static uint32_t send_unordered(struct cn_core *c)
{
	bool held;

	if (c->now >= c->progress_at) {
		c->progress_at = c->conf.progress.run(c->conf.progress.env, c->now);
	}
	if (c->bursts.n == 0) {
		return 0;
	}
	held = c->bursts.held;
	cn_core_direct_flush(c);
	return held && !c->bursts.held;
}

/** Takes the clients' requests. At a parked token their messages leave at once. @return work */
static uint32_t take_requests(struct cn_core *c)
{
	uint32_t work = c->conf.source->poll(c->conf.source_env, c->now);

	cn_totem_slow(c->totem, c->conf.source->slow(c->conf.source_env));
	if (work == 0) {
		return 0;
	}
	/* A stall since the step began must not stretch the lease. */
	if (c->reads_clock) {
		c->now = cn_clock_now();
	}
	work += send_unordered(c);
	kick(c);
	return c->n_outbox != 0 ? work + show_and_flush(c) : work;
}

/** Continues a delivery that waited for room: in an idle ring no frame or token would do so. */
static uint32_t deliver_blocked(struct cn_core *c)
{
	if (!cn_totem_blocked(c->totem)) {
		return 0;
	}
	cn_totem_on_time(c->totem, c->now);
	return cn_totem_blocked(c->totem) ? 0 : 1;
}

/**
 * Is the interface to be checked from time to time? Whoever can be reached by nobody has to; and if
 * the ring's aru stands still or multicast heartbeats are overdue, an interface that was made anew
 * may have left a multicast group: then tokens still come, but no messages.
 */
static bool is_in_doubt(const struct cn_core *c)
{
	const struct cn_ring *r = cn_totem_ring(c->totem);

	return c->alone || !c->link_up || (r != NULL && r->aru_count >= STILL) ||
	       (c->detector != NULL && cn_detector_misses_multicast(c->detector));
}

/** Runs when frames and wake-ups are out, so that no message waits for it. */
static void count_latencies(struct cn_core *c)
{
	struct cn_latency *l = c->conf.latency;

	if (CN_UNLIKELY(c->stages.sampling)) {
		cn_stages_follow(c);
	}
	if (c->totem_stats->rotation_ns != c->token_interval) {
		c->token_interval = c->totem_stats->rotation_ns;
		cn_durations_add(&l->token, c->token_interval);
	}
	if (c->probe.stage != CN_LATENCY_IDLE &&
		cn_latency_follow(&c->probe, cn_totem_ring(c->totem),
			c->conf.source->backlog(c->conf.source_env) != 0)) {
		cn_durations_add(
			&l->delivery, (c->reads_clock ? cn_clock_now() : c->now) - c->probe.began);
	}
}

static void look_for_stall(struct cn_core *c, cn_ns now)
{
	const struct cn_ring *r = cn_totem_ring(c->totem);

	if (cn_stall_has_news(&c->stall, c->totem_stats, r) &&
		c->conf.transport_ops->stalled != NULL &&
		cn_stall_look(&c->stall, c->totem_stats, r, c->conf.totem.retransmit_ns, now)) {
		c->conf.transport_ops->stalled(c->conf.transport, now);
	}
}

uint32_t cn_core_step(struct cn_core *c, cn_ns now)
{
	uint64_t withheld = c->stats.tx_withheld;
	uint32_t work = 0;
	uint32_t received;

	note_pause(c, now);
	c->now = now;
	c->offers_before = agreed_offers(c);
	work += take_commands(c);
	/* Before receiving: what misses the token waits for a whole rotation. */
	work += take_requests(c);
	now = c->now;
	received = now >= c->receive_at ? receive(c) : 0;
	work += received;
	work += deliver_blocked(c);
	work += send_unordered(c);
	cn_findings_report(c);
	work += c->detector != NULL ? cn_detect_run(c, received != 0) : 0;
	if (work != 0 || c->worked) {
		kick(c); /* a delivery, also the last of the step before, may have freed a sender */
	}
	if (now >= cn_totem_deadline(c->totem)) {
		cn_totem_on_time(c->totem, now);
		work++;
	}
	look_for_stall(c, now);
	if (now >= c->check_at && is_in_doubt(c)) {
		check_link(c, false);
	}
	work += show_and_flush(c); /* a frame to ourselves can be received now */
	/* A step whose frames were all withheld is not idle: its deliveries may free a sender. */
	work += (uint32_t)(c->stats.tx_withheld - withheld);
	if (now >= c->sharing_at) {
		review_sharing(c);
	}
	if (now >= c->slot_at) {
		lend_slot(c);
	}
	if (work != 0 && c->conf.latency != NULL) {
		count_latencies(c);
	}
	c->stats.steps++;
	c->stats.busy_steps += work != 0;
	c->worked = work != 0;
	if (now >= c->stats_at) {
		fit_frames(c);
		if (c->conf.page != NULL) {
			publish(c);
		}
		c->stats_at = now + CN_STATS_INTERVAL;
	}
	return work;
}

cn_ns cn_core_deadline(const struct cn_core *c)
{
	/* An unlimited sleep could not be told from a pause. */
	cn_ns at = c->now + cn_ns_min(c->conf.totem.token_ns / 2, SLEEP_MAX);

	at = cn_ns_min(at, cn_totem_deadline(c->totem));
	at = cn_ns_min(at, c->progress_at);
	at = cn_ns_min(at, cn_stall_meter_deadline(&c->stalls, c->now));
	if (c->detector != NULL) {
		at = cn_ns_min(at, cn_detector_deadline(c->detector));
	}
	at = cn_ns_min(at, c->conf.source->deadline(c->conf.source_env));
	if (is_in_doubt(c)) {
		at = cn_ns_min(at, c->check_at);
	}
	if (cn_totem_blocked(c->totem)) {
		at = cn_ns_min(at, c->now + BLOCKED_INTERVAL);
	}
	if (c->n_outbox != 0 || c->bursts.held) {
		at = cn_ns_min(at, c->now + FULL_INTERVAL);
	}
	if (c->n_outbox != 0) {
		at = cn_ns_min(at, cn_pacer_deadline(&c->pacer, c->now));
	}
	return at;
}

void cn_core_begin(struct cn_core *c)
{
	cn_recorder_note(c->conf.recorder, cn_clock_now(), CN_REC_START, c->conf.totem.me, 0, 0);
	c->reads_clock = true;
}

void cn_core_run(struct cn_core *c)
{
	struct cn_idle_waiter waiter = {0};

	cn_core_begin(c);
	while (!c->quit) {
		cn_ns now = cn_clock_now();
		uint64_t datagrams = c->stats.direct_rx + c->stats.direct_tx;
		uint32_t work = cn_core_step(c, now);
		/* No message follows a heartbeat, so those are no reason to busy-poll. */
		uint32_t heartbeats = work != 0 ? cn_detect_heartbeats(c) : 0;

		cn_idle_stepped(&waiter, now, work);
		if (work > heartbeats) {
			datagrams = c->stats.direct_rx + c->stats.direct_tx - datagrams;
			/* A small congestion window spreads a flood over many short turns. It is
			 * bulk all the same, or a real-time thread would starve its clients. */
			cn_idle_worked(&waiter, &c->conf, now,
				cn_idle_units(work - heartbeats, datagrams) + c->bulk_frames);
		} else if (work == 0 && !c->quit) {
			c->stats.sleeps +=
				cn_idle_wait(&waiter, &c->conf, now, cn_core_deadline(c));
		}
		c->receive_at = waiter.receive_at;
	}
	cn_core_end(c);
}

void cn_core_end(struct cn_core *c)
{
	(void)cn_outbox_send(c, c->n_outbox); /* a last attempt */
	cn_recorder_note(c->conf.recorder, cn_clock_now(), CN_REC_QUIT, 0, 0, 0);
	send_event(c, &(struct cn_channel_item){.kind = CN_EVT_QUIT});
}

/* Open, close, small calls. */

int cn_core_open(const struct cn_core_conf *conf, struct cn_core **ret)
{
	struct cn_core *c = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(sizeof *c, CN_CACHE_LINE));
	struct cn_transport_caps caps;

	cn_assert(conf->size == sizeof *conf);
	if (c == NULL) {
		return -ENOMEM;
	}
	memset(c, 0, sizeof *c);
	c->conf = *conf;
	c->totem_mem = aligned_alloc(
		CN_CACHE_LINE, CN_ALIGN_UP(cn_totem_size(&conf->totem), CN_CACHE_LINE));
	if (c->totem_mem == NULL || cn_detect_open(c) != 0) {
		cn_core_close(c);
		return -ENOMEM;
	}
	conf->transport_ops->caps(conf->transport, &caps);
	c->has_links = caps.links > 1;
	c->mcast_max = conf->totem.mcast_max;
	c->progress_at = CN_NEVER;
	c->path_mtu = UINT32_MAX;
	c->split_above = UINT32_MAX;
	c->pacer.rate_mbit = conf->totem.pacing_mbit;
	c->totem = cn_totem_init(c->totem_mem, &conf->totem, &cn_core_totem_ops, c);
	c->totem_stats = cn_totem_stats(c->totem);
	*ret = c;
	return 0;
}

void cn_core_close(struct cn_core *c)
{
	if (c == NULL) {
		return;
	}
	cn_outbox_drop(c);
	cn_core_direct_drop(c);
	free(c->detector);
	free(c->totem_mem);
	free(c);
}

void cn_core_sync_done(struct cn_core *c, const struct cn_limits *limits)
{
	cn_recorder_note(c->conf.recorder, c->now, CN_REC_SYNC_DONE, limits->window_size,
		limits->max_messages, limits->features);
	if (!cn_totem_sync_done(c->totem, limits)) {
		return; /* the members of the next ring will agree on new ones */
	}
	tell_links(
		c, (limits->features & CN_FEATURE_LINKS) != 0 ? CN_LINKS_CHOSEN : CN_LINKS_FIRST);
	/* Once per ring, so there is always room: the next ring needs this event's reader. */
	send_event(c, &(struct cn_channel_item){.kind = CN_EVT_SYNCED, .synced = *limits});
}

bool cn_core_event(struct cn_core *c, const struct cn_channel_item *it)
{
	return cn_channel_event(c->conf.channel, it);
}

const struct cn_core_stats *cn_core_stats(const struct cn_core *c)
{
	return &c->stats;
}

const struct cn_totem_stats *cn_core_totem_stats(const struct cn_core *c)
{
	return cn_totem_stats(c->totem);
}

cn_ns cn_core_now(const struct cn_core *c)
{
	return c->now;
}
