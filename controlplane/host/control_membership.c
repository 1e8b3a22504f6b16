/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control loop does for membership: executes what is not a matter of the channel, keeps
 * what the status page tells of the ring, and passes events that are not membership's on.
 */
#include "controlplane/host/control_internal.h"

#include "controlplane/host/setup/realtime.h"
#include "controlplane/host/setup/systemd_notify.h"
#include "controlplane/log/log.h"
#include "controlplane/status/membership_log.h"
#include "dataplane/core/recorder.h"
#include "rings/base/scale.h"

/** The status and the log show a change of a link after this time at the latest. */
#define LINKS_DELAY CN_MS(10)

static void op_persist(void *env, uint64_t ring_seq)
{
	struct cn_control *c = env;

	cn_ring_id_store_write(c->store, ring_seq, c->now);
}

/** Tells a failure from the other reasons for which the detector ends a ring. */
static void refine_cause(struct cn_control *c, struct cn_memb_trace *t)
{
	if (t->from != CN_STATE_OPERATIONAL || t->cause != CN_CAUSE_DETECTOR) {
		return;
	}
	c->report.snapshot = cn_snapshots_latest(c->planes.snapshots);
	if (cn_status_collect_is_failure(&c->report)) {
		t->cause = CN_CAUSE_FAILURE;
		c->n_failures++;
	}
}

/** The status has n^2 paths, so while a large cluster changes, it keeps to its periodic renewal. */
static void renew_status(struct cn_control *c, cn_ns delay)
{
	if (!cn_scale_is_large(c->collected.n_peers)) {
		c->status_at = cn_ns_min(c->status_at, c->now + delay);
	}
}

static void op_trace(void *env, const struct cn_memb_trace *trace)
{
	struct cn_control *c = env;
	struct cn_memb_trace refined = *trace;
	const struct cn_memb_trace *t = &refined;

	refine_cause(c, &refined);
	cn_recorder_note(
		c->planes.recorder_control, c->now, CN_REC_STATE, t->state, t->cause, t->a);
	cn_membership_log_state(t);
	cn_status_collect_cause(&c->report, t);
	if (t->from == CN_STATE_OPERATIONAL || t->from == CN_STATE_START) {
		c->report.forming_ns = c->now;
	}
	renew_status(c, 0);
}

static void op_installing(void *env, const struct cn_install *in)
{
	struct cn_control *c = env;
	struct cn_status_source *r = &c->report;

	r->snapshot = cn_snapshots_latest(c->planes.snapshots);
	cn_status_collect_ring(r, in, c->now);
	cn_recorder_note(c->planes.recorder_control, c->now, CN_REC_INSTALL, r->ring.rep,
		r->n_members, r->ring.seq);
	cn_membership_log_ring(in);
	cn_membership_log_failed(&r->failed);
	cn_detector_log_change(&c->detector_log, r->snapshot, &r->change);
	renew_status(c, 0);
}

static void op_link_state(void *env, uint32_t state)
{
	static const char *const says[] = {
		[CN_LINK_DOWN] = "down: no other node is reachable. Check the link",
		[CN_LINK_UP] = "up",
		[CN_LINK_FAILED] = ("gone (device or address removed): no other node is reachable "
				    "until it returns")};
	struct cn_control *c = env;
	bool up = state == CN_LINK_UP;

	c->link_late_at = CN_NEVER;
	if (up != c->report.link_up) {
		c->report.link_up = up;
		cn_log(CN_LOG_TOTEM, up ? LOG_NOTICE : LOG_WARNING, "The network interface is %s.",
			says[state]);
	}
	c->status_at = c->now;
}

/** The ring's synchronisation has ended: what holds on it, and clients may come. */
static void synced(struct cn_control *c, const struct cn_limits *agreed)
{
	struct cn_limits *l = &c->report.limits;

	if (!c->synced) {
		c->synced = true;
		cn_log(CN_LOG_MAIN, LOG_NOTICE,
			"Completed service synchronization, ready to provide service.");
		if (c->conf.guest == NULL) {
			cn_notify_ready();
		}
	}
	if ((agreed->features & CN_FEATURE_SAFE) != (l->features & CN_FEATURE_SAFE)) {
		cn_log(CN_LOG_CPG, LOG_NOTICE, "SAFE messages are delivered %s.",
			(agreed->features & CN_FEATURE_SAFE) != 0
				? "only once every member has received them"
				: "as AGREED messages: not every member supports SAFE delivery");
	}
	*l = *agreed;
	cn_control_keys_synced(c, l);
	c->status_at = c->now;
}

static void op_suspension(void *env, bool suspended)
{
	struct cn_control *c = env;

	if (suspended != cn_loader_quorum(c->planes.loader)->suspended) {
		cn_loader_suspend_quorum(c->planes.loader, suspended);
		renew_status(c, 0);
	}
}

static void op_event(void *env, const struct cn_channel_item *it)
{
	struct cn_control *c = env;

	if (it->kind == CN_PLANES_EVT_IPC) {
		struct cn_desk_item ipc = cn_planes_ipc_unwrap(it);
		cn_server_event(c->server, &ipc, c->now);
	} else if (it->kind == CN_PLANES_EVT_NOTES || it->kind == CN_PLANES_EVT_WANT) {
		cn_control_engines_event(c, it);
	} else if (it->kind == CN_EVT_SYNCED) {
		synced(c, &it->synced);
	} else if (it->kind == CN_EVT_KEYRING) {
		cn_rekey_served(&c->rekey, c->now);
		c->more = true;
	} else if (it->kind == CN_EVT_LINKS) {
		/* Not at once: many links change together, and membership may be busy with them. */
		renew_status(c, LINKS_DELAY);
		/* At once, since this also loads the library for a peer's compressed messages. */
		cn_uplink_log(&c->planes.uplink, c->planes.transport);
	} else if (it->kind == CN_EVT_PEERS) {
		int rc = cn_planes_changed(&c->planes, it);
		if (rc != 0) {
			cn_log(CN_LOG_TOTEM, LOG_ERR,
				"The transport rejected the new nodelist: %s. Restart the daemon "
				"to apply it.",
				strerrordesc_np(-rc));
		}
	}
}

static void op_slot_idle(void *env, void *slot)
{
	(void)env;
	cn_realtime_drop_memory(slot, CN_SLOT_BYTES);
}

/** Trying on would be in the others' way: they would wait for us, and for longer each time. */
static void op_no_memory(void *env, size_t bytes)
{
	struct cn_control *c = env;

	if (!c->stop_wanted && c->stage == CN_CONTROL_RUNNING) {
		cn_log(CN_LOG_TOTEM, LOG_CRIT,
			"Out of memory for the next ring (%zu KiB): exiting. Free memory, or raise "
			"the daemon's memory limits.",
			bytes / 1024);
		c->stop_wanted = true;
		c->exit_status = CN_EXIT_MEMORY;
	}
}

const struct cn_effects_ops cn_control_ring_ops = {
	.persist = op_persist,
	.trace = op_trace,
	.installing = op_installing,
	.event = op_event,
	.suspension = op_suspension,
	.slot_idle = op_slot_idle,
	.link_state = op_link_state,
	.no_memory = op_no_memory,
};
