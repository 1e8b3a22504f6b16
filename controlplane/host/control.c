/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control thread's loop, what it does by itself (signals, the ring id store, the status page)
 * and the end of the daemon. Everything here may allocate, log and make system calls; nothing here
 * is ever waited for by a packet.
 */
#include "controlplane/host/control.h"

#include "controlplane/host/control_internal.h"
#include "controlplane/host/health/control_watch.h"
#include "controlplane/host/setup/placement.h"
#include "controlplane/host/setup/realtime.h"
#include "controlplane/host/setup/systemd_notify.h"
#include "controlplane/log/log.h"
#include "controlplane/status/replica_collect.h"
#include "dataplane/core/idle.h"
#include "rings/arena/resident.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <unistd.h>

/** Events taken from the channel before anything else is looked at. */
#define EVENT_BURST 4096u
/** Descriptors looked at by one turn. */
#define READY_BURST 64
/** The status page is renewed at least this often. */
#define STATUS_INTERVAL CN_SEC(1)
/** An interface that is not there after this time is worth a word. */
#define LINK_LATE CN_SEC(1)
/** Clients have so long to go when the daemon ends; then their groups learn it as a failure. */
#define STOP_CLIENTS_NS CN_SEC(1)
/** Engines' last messages have so long to be sent. */
#define STOP_ENGINES_NS CN_MS(500)
/** Whether they are is looked at so often. */
#define SENT_INTERVAL CN_MS(2)
/** Leaving takes so long at most. */
#define STOP_LEAVE_NS CN_SEC(2)
/** After a client's request the control thread looks on for the next one for so long. */
#define LINGER CN_US(50)
/** So long at most it looks at nothing but such requests and the other plane's events. */
#define LINGER_MAX CN_MS(1)
/** A paused node checks this often whether its application polls again [ms]. */
#define PAUSED_INTERVAL_MS 10

/** What the status page tells of this daemon, and what it took, in the log. */
static void begin_report(struct cn_control *c)
{
	const char *provider = cn_map_str(cn_cmap_store_map(c->keys), "quorum.provider");

	cn_planes_describe(&c->planes, c->memory, sizeof c->memory);
	c->report = (struct cn_status_source){.conf = c->conf.conf,
		.engines = c->planes.loader,
		.keys = cn_cmap_store_map(c->keys),
		.counters = c->planes.stats.map.base,
		.ipc = &((const struct cn_ipc_page *)c->planes.ipc.map.base)->stats,
		.hearing = cn_memb_hearing(cn_effects_memb(c->effects)),
		.recent = &c->recent,
		.snapshot = cn_snapshots_latest(c->planes.snapshots),
		.history = &c->history,
		.version = c->conf.version,
		.memory = c->memory,
		.hugepage_budget = (uint64_t)c->conf.conf->ipc.hugepage_budget_mib << 20,
		.me = c->planes.totem.me,
		.counts_votes = provider != NULL && provider[0] != '\0',
		.rx_capacity = c->planes.caps.rx_capacity,
		.window_offer = CN_PLANES_WINDOW_OFFER};
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "%s", c->memory);
	if (cn_planes_lacks_hugepages(&c->planes)) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"No hugepages are free: packet buffers and queues use normal pages, which "
			"is slightly slower. Raise vm.nr_hugepages, or set ipc.hugepages: no.");
	}
}

/**
 * Tells the service manager that we live. A poll core that hangs ends the daemon: its clients wait
 * for ever otherwise, and the control thread would go on to tickle the host's watchdog. Whom nobody
 * disarms resets the host, unless a new daemon takes it over in time.
 */
static void tell_alive(struct cn_control *c)
{
	const struct cn_stats_page *p = c->planes.stats.map.base;

	/* Pairs with the release of the publication; only the time is used. */
	if (cn_pulse_look(&c->pulse, __atomic_load_n(&p->updated_ns, __ATOMIC_ACQUIRE))) {
		cn_log(CN_LOG_MAIN, LOG_ALERT,
			"The poll thread is stuck: aborting. Restart the daemon, and read the "
			"flight recorder with qb-blackbox.");
		(void)cn_log_settle(); /* a log that takes nothing does not keep us */
		abort();
	}
	cn_notify_alive();
	if (!c->synced && c->stage == CN_CONTROL_RUNNING) {
		cn_notify_waiting(); /* for the interface, or for other nodes, however long */
	}
}

static void look_at_client(void *env, const struct cn_server_client *client)
{
	struct cn_status_source *r = env;

	r->delivery_fill = CN_MAX(r->delivery_fill, client->to_it);
	r->submit_fill = CN_MAX(r->submit_fill, client->from_it);
}

static void publish_status(struct cn_control *c)
{
	struct cn_memb_stats memb = *cn_memb_stats(cn_effects_memb(c->effects));
	struct cn_stats_page *counters = c->counters.map.base;

	/* Monitoring takes this counter for the failures, whoever finds them first. */
	memb.operational_token_lost += c->n_failures;
	memb.failures_detected = c->n_failures;
	c->report.snapshot = cn_snapshots_latest(c->planes.snapshots);
	c->report.links = cn_control_links(c);
	c->report.file_digest = c->reload.file_digest;
	c->report.state = cn_memb_state(cn_effects_memb(c->effects));
	c->report.n_clients = cn_server_clients(c->server);
	c->report.hugepage_bytes = cn_server_hugepage_bytes(c->server);
	c->report.delivery_fill = 0;
	c->report.submit_fill = 0;
	cn_server_each(c->server, look_at_client, &c->report);
	cn_recent_look(&c->recent, c->report.counters, counters, c->report.ipc, c->now);
	cn_status_collect(&c->report, c->now, &c->collected);
	cn_control_releases_check(c);
	cn_releases_collect(&c->releases, &c->collected);
	cn_replica_collect(c->report.engines, &c->collected);
	cn_group_recorder_update(&c->group_recorder, c->report.keys, &c->collected,
		cn_group_registry_update(&c->group_registry, c->report.keys, &c->collected));
	if (c->report.links != NULL) {
		cn_wrong_key_look(
			&c->wrong_key, c->report.links, c->rekey.waits_for, c->now, &c->collected);
	}
	cn_control_rekey_status(c);
	cn_local_links_look(&c->local_links, c->report.conf, &c->collected);
	cn_watch_probes_look(&c->watch_probes, c->report.snapshot, c->conf.conf, &c->collected);
	cn_status_page_write(c->status.map.base, &c->collected);
	cn_stats_page_set(
		counters, 0, (const uint64_t *)&memb, (uint32_t)(sizeof memb / sizeof(uint64_t)));
	__atomic_store_n(&counters->updated_ns, c->now, __ATOMIC_RELEASE);
	(void)cn_drop_log_poll(&c->drops, c->report.counters, &memb, c->now);
	cn_replica_log_status(&c->replica_log, &c->collected);
	cn_detector_log_faults(&c->detector_log, &c->collected);
	cn_device_log_look(&c->device_log, &c->collected);
	if (c->report.links != NULL) {
		cn_link_log_report(&c->link_log, c->report.links, c->conf.conf, c->now);
	}
	if (c->now >= c->keys_at) { /* the page is renewed more often */
		if (c->conf.guest == NULL) {
			tell_alive(c);
		}
		cn_control_keys_poll(c);
		cn_uplink_log(&c->planes.uplink, c->planes.transport);
		cn_control_files_poll(c);
		cn_notice_socket_poll(&c->notices, c->conf.conf);
		cn_notice_socket_poll(&c->standby_notices, c->conf.conf);
		cn_watch_probes_send(
			&c->watch_probes, c->report.snapshot, &c->collected, &c->watcher);
		c->keys_at = c->now + STATUS_INTERVAL;
	}
	cn_control_patience(c);
	c->status_at = c->now + STATUS_INTERVAL;
}

/** The ring waits for the interface, however long that takes: say so. */
static void report_link_late(struct cn_control *c)
{
	char addr[INET6_ADDRSTRLEN];

	c->link_late_at = CN_NEVER;
	cn_log(CN_LOG_TOTEM, LOG_WARNING,
		"No network interface with the address %s is up: waiting for it. Check the "
		"interface and this node's address in the nodelist.",
		cn_conf_addr_text(&c->conf.conf->link[cn_conf_first_link(c->conf.conf)].bind, addr,
			sizeof addr));
}

static void begin_stop(struct cn_control *c, enum cn_exit_status status)
{
	if (c->stage != CN_CONTROL_RUNNING) {
		return;
	}
	if (c->conf.guest == NULL) {
		cn_notify_stopping();
	}
	c->exit_status = status;
	c->stage = CN_CONTROL_STOPPING_CLIENTS;
	c->stage_end = c->now + STOP_CLIENTS_NS;
	cn_server_stop(c->server, c->now);
}

/** Goes on to the next stage once this one is done or its time is over. */
static void go_on_stopping(struct cn_control *c)
{
	if (c->stage == CN_CONTROL_STOPPING_CLIENTS &&
		(cn_server_clients(c->server) == 0 || c->now >= c->stage_end)) {
		c->stage = CN_CONTROL_STOPPING_ENGINES;
		c->stage_end = c->now + STOP_ENGINES_NS;
		cn_control_engines_stopping(c);
	}
	if (c->stage == CN_CONTROL_STOPPING_ENGINES &&
		(cn_port_empty(cn_office_port(c->office)) || c->now >= c->stage_end)) {
		c->stage = CN_CONTROL_STOPPING_LEAVE;
		c->stage_end = c->now + STOP_LEAVE_NS;
		cn_effects_leave(c->effects, c->now);
	}
	if (c->stage == CN_CONTROL_STOPPING_LEAVE &&
		(cn_effects_left(c->effects) || c->now >= c->stage_end)) {
		c->stage = CN_CONTROL_STOPPED;
	}
}

static void take_signal(struct cn_control *c)
{
	struct signalfd_siginfo si;

	while (read(c->signal_fd, &si, sizeof si) == (ssize_t)sizeof si) {
		if (si.ssi_signo == SIGUSR2) {
			cn_control_blackbox(c);
			continue;
		}
		if (si.ssi_signo == SIGHUP) {
			cn_control_reload_signal(c);
			continue;
		}
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "Node was shut down by a signal (%u).",
			si.ssi_signo);
		begin_stop(c, CN_EXIT_OK);
	}
}

static void serve_clients(struct cn_control *c, int wait_ms)
{
	struct epoll_event ev[READY_BURST];
	int n = epoll_wait(c->server_epfd, ev, READY_BURST, wait_ms);

	if (wait_ms != 0) {
		c->now = cn_clock_now();
	}
	for (int i = 0; i < n; i++) {
		cn_server_ready(c->server, ev[i].data.u64, c->now);
	}
}

static void serve(struct cn_control *c, enum cn_control_tag tag)
{
	switch (tag) {
	case CN_CONTROL_CHANNEL:
	case CN_CONTROL_OFFICE:
		break; /* what they bring is worked off every turn */
	case CN_CONTROL_SIGNAL:
		take_signal(c);
		break;
	case CN_CONTROL_REQUEST:
		cn_control_guest_requests(c);
		break;
	case CN_CONTROL_STORE:
		cn_control_ring_id_poll(c);
		break;
	case CN_CONTROL_SERVER:
		serve_clients(c, 0);
		break;
	case CN_CONTROL_STATUS_SOCKET:
		cn_status_socket_serve(c->status_socket);
		break;
	case CN_CONTROL_CAPTURE_SOCKET:
		cn_capture_socket_serve(
			c->capture_socket, c->planes.transport_ops, c->planes.transport);
		break;
	case CN_CONTROL_NAMES:
		c->reload.resolver.at = c->now;
		break;
	case CN_CONTROL_WATCHER:
		cn_watcher_lost(&c->watcher);
		break;
	case CN_CONTROL_NOTICES:
		cn_notice_socket_read(&c->notices, c->conf.conf, c->now);
		cn_notice_socket_read(&c->standby_notices, c->conf.conf, c->now);
		break;
	}
}

static int timeout_ms(const struct cn_control *c, cn_ns now)
{
	cn_ns at = cn_ns_min(cn_effects_deadline(c->effects), cn_server_deadline(c->server));

	at = cn_ns_min(at, cn_office_deadline(c->office));
	at = cn_ns_min(at, cn_ring_id_store_deadline(c->store));
	at = cn_ns_min(at, cn_ns_min(c->status_at, c->grow_at));
	at = cn_ns_min(at, c->rekey.at);
	at = cn_ns_min(at, cn_ns_min(c->precheck.tick_at, c->reload.resolver.at));
	if (c->stage != CN_CONTROL_RUNNING) {
		at = cn_ns_min(at, c->stage_end);
	}
	if (c->stage == CN_CONTROL_STOPPING_ENGINES) {
		at = cn_ns_min(at, now + SENT_INTERVAL); /* nobody tells that it is sent */
	}
	/* Rounded up: waking too early would only spin. */
	return at <= now ? 0 : (int)CN_MIN((at - now + CN_MS(1) - 1) / CN_MS(1), 3600000u);
}

static void turn(struct cn_control *c)
{
	struct epoll_event ev[READY_BURST];
	bool idle = cn_channel_event_arm(c->planes.channel) && cn_office_arm(c->office) && !c->more;
	int n = epoll_wait(c->epfd, ev, READY_BURST, idle ? timeout_ms(c, cn_clock_now()) : 0);

	cn_channel_event_disarm(c->planes.channel);
	cn_office_disarm(c->office);
	c->more = false;
	c->now = cn_clock_now();
	(void)cn_effects_poll(
		c->effects, c->now, EVENT_BURST); /* the rest waits for the next turn */
	for (int i = 0; i < n; i++) {
		serve(c, (enum cn_control_tag)ev[i].data.u32);
	}
	if (c->now >= cn_server_deadline(c->server)) {
		cn_server_on_time(c->server, c->now);
	}
	if (c->now >= cn_ring_id_store_deadline(c->store)) {
		cn_control_ring_id_poll(c);
	}
	if (c->now >= c->grow_at) {
		cn_control_engines_retry(c);
	}
	if (cn_office_poll(c->office, c->now) != 0) {
		cn_linger_worked(&c->linger);
		c->more = true;
	}
	cn_control_engines_quorum(c);
	c->more = cn_control_reload_poll(c) || c->more;
	if (c->die_wanted) {
		c->stage = CN_CONTROL_STOPPED;
	} else if (c->stop_wanted && c->stage == CN_CONTROL_RUNNING) {
		begin_stop(c, c->exit_status);
	}
	if (c->stage != CN_CONTROL_RUNNING && c->stage != CN_CONTROL_STOPPED) {
		go_on_stopping(c);
	}
	if (c->now >= c->status_at) {
		publish_status(c);
	}
	if (c->now >= c->link_late_at) {
		report_link_late(c);
	}
}

/**
 * Looks on for a moment: a client that works through the database asks again at once. Descriptors
 * wait meanwhile, for LINGER_MAX at most. False: nothing has happened. Otherwise the whole turn has
 * to look at what followed from it, before the thread sleeps.
 */
static bool linger(struct cn_control *c)
{
	cn_ns limit = c->planes.realtime ? 0 : LINGER; /* see the poll core's */
	cn_ns until = c->now + LINGER_MAX;
	bool looked = false;
	bool worked = false;

	while (cn_linger_turn(&c->linger, c->now, limit)) {
		c->now = cn_clock_now();
		if (cn_effects_poll(c->effects, c->now, EVENT_BURST) != 0 || c->now >= until) {
			return true;
		}
		looked = true;
		if (cn_office_poll(c->office, c->now) != 0) {
			worked = true;
			cn_linger_worked(&c->linger);
		}
	}
	return worked || !looked;
}

/** Has a daemon's control thread watched; an application watches itself. @return true if it is */
static bool start_watch(const struct cn_control *c, struct cn_control_watch *w)
{
	const struct cn_stats_page *counters = c->counters.map.base;
	int rc;

	if (c->conf.guest != NULL) {
		return false;
	}
	rc = cn_control_watch_start(w, &counters->updated_ns, STATUS_INTERVAL / CN_MS(1));
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Cannot watch the control thread: %s. The daemon will not abort if that "
			"hangs. Check its limits on threads and files.",
			strerrordesc_np(-rc));
	}
	return rc == 0;
}

enum cn_exit_status cn_control_run(struct cn_control *c)
{
	struct cn_control_watch watch;
	bool is_watched = start_watch(c, &watch);
	int rc;

	c->now = cn_clock_now();
	rc = cn_planes_start(&c->planes);
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_CRIT, "Cannot start the poll thread: %s",
			strerrordesc_np(-rc));
		c->exit_status = CN_EXIT_TRANSPORT;
		c->stage = CN_CONTROL_STOPPED;
	}
	/* The poll core tells when the interface is there, as an event: it starts membership. */
	c->link_late_at = c->now + LINK_LATE;
	while (c->stage != CN_CONTROL_STOPPED) {
		if (c->conf.guest != NULL && cn_control_guest_is_paused(c)) {
			/* Membership and engines stand still, as in a daemon that was stopped. */
			serve_clients(c, PAUSED_INTERVAL_MS);
			continue;
		}
		turn(c);
		if (c->more && c->stage == CN_CONTROL_RUNNING) {
			c->more = linger(c);
		}
	}
	if (is_watched) {
		cn_control_watch_stop(&watch);
	}
	cn_planes_stop(&c->planes);
	if (cn_effects_left(c->effects)) { /* otherwise the peers learn it from the watcher */
		cn_watcher_stop(&c->watcher);
	}
	return c->exit_status;
}

bool cn_control_has_left_patiently(const struct cn_control *c)
{
	const struct cn_conf_detector *d = &c->conf.conf->detector;

	return d->patience_ms > d->short_patience_ms && cn_effects_left(c->effects);
}

static void start_watcher(struct cn_control *c)
{
	const struct cn_control_guest *guest = c->conf.guest;
	const struct cn_watcher_conf how = {.program = guest != NULL ? guest->watcher : NULL,
		.incarnation = c->planes.detector.incarnation,
		.uses_links = (c->planes.detector.watch & CN_WATCH_USES_LINKS) != 0,
		.keys = &c->rekey,
		.epfd = c->epfd,
		.tag = CN_CONTROL_WATCHER};
	struct cn_notice_socket_conf notices = {.keys = &c->rekey,
		.channel = c->planes.channel,
		.epfd = c->epfd,
		.tag = CN_CONTROL_NOTICES};

	if (how.incarnation == 0) {
		return;
	}
	cn_notice_socket_start(&c->notices, &notices, c->conf.conf);
	notices.is_standby = true;
	cn_notice_socket_start(&c->standby_notices, &notices, c->conf.conf);
	/* Also with nobody to tell: a reload may bring watch addresses. */
	if (guest == NULL || guest->watcher != NULL) {
		cn_watcher_start(&c->watcher, &how, c->conf.conf);
	}
}

static enum cn_exit_status open_control(
	const struct cn_control_conf *conf, struct cn_control **ret, char *errbuf, size_t errlen)
{
	struct cn_control *c = calloc(1, sizeof *c);
	enum cn_exit_status status;

	*ret = NULL;
	if (conf->guest == NULL) {
		cn_realtime_lock_memory();
	}
	if (c == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return CN_EXIT_SERVICE;
	}
	c->conf = *conf;
	c->epfd = -1;
	c->server_epfd = -1;
	c->signal_fd = -1;
	c->grow_at = CN_NEVER;
	status = cn_control_parts_open(c, errbuf, errlen);
	if (status != CN_EXIT_OK) {
		cn_control_close(c);
		return status;
	}
	cn_control_reload_start(c);
	begin_report(c);
	start_watcher(c);
	*ret = c;
	return CN_EXIT_OK;
}

enum cn_exit_status cn_control_open(
	const struct cn_control_conf *conf, struct cn_control **ret, char *errbuf, size_t errlen)
{
	cn_placement_apply(conf->conf, conf->guest != NULL);

	struct cn_resident *resident = cn_planes_prefault_budget(conf->conf) != 0
					       ? cn_resident_begin(conf->guest == NULL)
					       : NULL;
	enum cn_exit_status status = open_control(conf, ret, errbuf, errlen);

	if (status == CN_EXIT_OK && resident != NULL) {
		cn_control_prefault(*ret, resident);
	}
	cn_resident_free(resident);
	return status;
}

struct cn_core *cn_control_core(struct cn_control *c)
{
	return c->planes.core;
}

void cn_control_close(struct cn_control *c)
{
	if (c != NULL) {
		cn_notice_socket_stop(&c->notices);
		cn_notice_socket_stop(&c->standby_notices);
		cn_watcher_report(&c->watcher);
		cn_control_parts_close(c);
		free(c);
	}
}
