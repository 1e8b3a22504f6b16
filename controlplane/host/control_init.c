/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens and closes what the control loop serves: both planes, the ring id store, membership, the
 * pages that other processes map, the flight recorders' file, the clients' server.
 */
#include "controlplane/host/control_internal.h"

#include "controlplane/host/setup/realtime.h"
#include "dataplane/core/idle.h"
#include "ipc-shm/proto/attach.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/signalfd.h>

static int add_fd(struct cn_control *c, int fd, enum cn_control_tag tag)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.u32 = (uint32_t)tag};

	return epoll_ctl(c->epfd, EPOLL_CTL_ADD, fd, &ev) == 0 ? 0 : -errno;
}

/** Each client takes two descriptors: as many as the system allows us. */
static void allow_descriptors(void)
{
	struct rlimit r;

	if (getrlimit(RLIMIT_NOFILE, &r) == 0 && r.rlim_cur < r.rlim_max) {
		r.rlim_cur = r.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &r); /* up to the hard limit it is always allowed */
	}
}

static int open_signals(struct cn_control *c)
{
	sigset_t set;
	int rc;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGTERM);
	(void)sigaddset(&set, SIGINT);
	(void)sigaddset(&set, SIGQUIT);
	(void)sigaddset(&set, SIGUSR2);
	(void)sigaddset(&set, SIGHUP);
	(void)sigaddset(&set, SIGPIPE); /* a client's hang-up is seen by its socket */
	rc = -pthread_sigmask(SIG_BLOCK, &set, NULL);
	(void)sigdelset(&set, SIGPIPE);
	c->signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (rc == 0 && c->signal_fd < 0) {
		rc = -errno;
	}
	return rc == 0 ? add_fd(c, c->signal_fd, CN_CONTROL_SIGNAL) : rc;
}

static int open_descriptors(struct cn_control *c)
{
	int rc;

	c->epfd = epoll_create1(EPOLL_CLOEXEC);
	c->server_epfd = epoll_create1(EPOLL_CLOEXEC);
	if (c->epfd < 0 || c->server_epfd < 0) {
		return -errno;
	}
	rc = c->conf.guest != NULL ? add_fd(c, c->conf.guest->request_fd, CN_CONTROL_REQUEST)
				   : open_signals(c);
	return rc == 0 ? add_fd(c, c->server_epfd, CN_CONTROL_SERVER) : rc;
}

static int open_membership(struct cn_control *c, uint64_t ring_seq)
{
	struct cn_effects_conf ec = {
		.size = sizeof ec, .channel = c->planes.channel, .pool = c->planes.pool_control};

	cn_control_memb_conf(c, &ec.memb);
	ec.memb.ring_seq = ring_seq;
	return cn_effects_open(&ec, &cn_control_ring_ops, c, &c->effects);
}

/** @return the group that may read the status, if this host has it. */
static gid_t monitoring_group(void)
{
	char strings[16384];
	struct group entry;
	struct group *found = NULL;

	(void)getgrnam_r(CN_ATTACH_STATUS_GROUP, &entry, strings, sizeof strings, &found);
	return found != NULL ? found->gr_gid : CN_STATUS_SOCKET_NO_GROUP;
}

/** The cluster does not depend on its monitoring, so a failure is only logged. */
static void open_status_socket(struct cn_control *c, const struct cn_server_conf *server)
{
	struct epoll_event ev = {.events = EPOLLIN | EPOLLET, .data.u32 = CN_CONTROL_STATUS_SOCKET};
	int rc = cn_status_socket_open(server, monitoring_group(), &c->status_socket);

	if (rc == 0 && epoll_ctl(c->epfd, EPOLL_CTL_ADD, cn_status_socket_fd(c->status_socket),
			       &ev) != 0) {
		rc = -errno;
	}
	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Cannot open the status socket in %s: %s. `coronet serve` cannot read this "
			"daemon; remove the cause and restart the daemon.",
			server->dir, strerrordesc_np(-rc));
	}
}

static int open_server(struct cn_control *c)
{
	const struct cn_server_page pages[] = {
		{.kind = CN_ATTACH_PAGE_IPC, .shm = &c->planes.ipc.shm},
		{.kind = CN_STATUS_PAGE_STATUS, .shm = &c->status.shm},
		{.kind = CN_STATUS_PAGE_COUNTERS, .shm = &c->planes.stats.shm},
		{.kind = CN_STATUS_PAGE_MEMBERSHIP, .shm = &c->counters.shm}};
	struct cn_server_conf sc = {.size = sizeof sc,
		.n_clients = CN_SERVER_CLIENTS,
		.dir = c->conf.runtime_dir,
		.hugepages = cn_uplink_hugepages(c->conf.conf),
		.hugepage_budget = (uint64_t)c->conf.conf->ipc.hugepage_budget_mib << 20,
		.plain_told = cn_planes_lacks_hugepages(&c->planes),
		.desk = c->planes.desk,
		.own_desk = cn_office_desk(c->office),
		.own_services = cn_office_services(c->office),
		.pages = pages,
		.n_pages = CN_ARRAY_LEN(pages),
		.ops = &cn_control_clients_ops,
		.env = c};
	int rc = cn_server_open(&sc, &c->server);

	if (rc == 0 && sc.dir != NULL) {
		open_status_socket(c, &sc);
		if (c->planes.transport_ops->capture != NULL) {
			c->capture_socket =
				cn_capture_socket_open(sc.dir, c->epfd, CN_CONTROL_CAPTURE_SOCKET);
		}
	}
	return rc;
}

/** Names membership's counters. */
static void name_counters(struct cn_stats_page *page)
{
	cn_stats_page_init(page);
#define NAME(name, help)       (void)cn_stats_page_add(page, "memb.", #name); /* in this order */
#define VERDICT(id, key, help) (void)cn_stats_page_add(page, "memb.rx_", key);
	CN_MEMB_STATS(NAME)
	CN_VERDICT_LIST(VERDICT)
#undef NAME
#undef VERDICT
	/* It is what it is now; the others count. */
	cn_stats_page_gauges(
		page, offsetof(struct cn_memb_stats, continuous_gather) / sizeof(uint64_t), 1);
}

_Static_assert(sizeof(struct cn_memb_stats) % sizeof(uint64_t) == 0, "only counters");

static int open_pages(struct cn_control *c)
{
	int rc = cn_planes_page_open("coronet-status", sizeof(struct cn_status_page), &c->status);

	if (rc == 0) {
		rc = cn_planes_page_open(
			"coronet-memb", sizeof(struct cn_stats_page), &c->counters);
	}
	if (rc == 0) {
		cn_status_page_init(c->status.map.base);
		name_counters(c->counters.map.base);
	}
	return rc;
}

static int open_blackbox(struct cn_control *c)
{
	const struct cn_blackbox_source sources[] = {
		{"poll", c->planes.recorder_data, CN_PLANES_RECORDS},
		{"control", c->planes.recorder_control, CN_PLANES_RECORDS}};
	int rc = cn_blackbox_open(c->conf.conf->state_dir, c->conf.conf->corosync_state_dir,
		c->planes.totem.me, sources, CN_ARRAY_LEN(sources), &c->blackbox);

	if (rc == 0 && c->conf.guest == NULL) {
		cn_blackbox_on_crash(c->blackbox);
	}
	return rc;
}

/** Everything that needs the planes. @return 0; -errno */
static int open_rest(struct cn_control *c, uint64_t ring_seq)
{
	int rc = open_membership(c, ring_seq);

	if (rc == 0) {
		rc = open_pages(c);
	}
	if (rc == 0) {
		rc = open_blackbox(c);
	}
	if (rc == 0) {
		rc = add_fd(c, cn_channel_event_fd(c->planes.channel), CN_CONTROL_CHANNEL);
	}
	if (rc == 0) {
		rc = add_fd(c, cn_ring_id_store_fd(c->store), CN_CONTROL_STORE);
	}
	if (rc == 0) {
		rc = add_fd(c, cn_office_fd(c->office), CN_CONTROL_OFFICE);
	}
	return rc;
}

enum cn_exit_status cn_control_parts_open(struct cn_control *c, char *errbuf, size_t errlen)
{
	const struct cn_conf *conf = c->conf.conf;
	struct cn_planes_conf pc = {.conf = conf,
		.engine_dir = c->conf.engine_dir,
		.exact_bind = c->conf.exact_bind,
		.await_device = c->conf.await_device,
		.follows_crash = c->conf.follows_crash,
		.embedded = c->conf.guest != NULL,
		.watched = c->conf.guest == NULL || c->conf.guest->watcher != NULL,
		.realtime = c->conf.guest == NULL && cn_realtime_enter(conf),
		.n_clients = CN_SERVER_CLIENTS,
		.loader_ops = &cn_control_engines_ops,
		.loader_env = c};
	uint64_t ring_seq = 0;
	enum cn_exit_status status;
	int rc;

	if (c->conf.guest == NULL) {
		allow_descriptors();
	}
	rc = open_descriptors(c);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "event loop: %s", strerrordesc_np(-rc));
		return CN_EXIT_SERVICE;
	}
	rc = cn_control_office_open(c);
	if (rc == 0) {
		rc = cn_control_keys_open(c);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "cannot set up the service engines: %s",
			strerrordesc_np(-rc));
		return CN_EXIT_SERVICE;
	}
	if (cn_control_rekey_load(c, conf, c->conf.tree, errbuf, errlen) != 0) {
		return CN_EXIT_TRANSPORT;
	}
	pc.keyring = c->rekey.ring;
	pc.office = c->office;
	pc.keys = cn_cmap_store_map(c->keys);
	pc.stats = cn_cmap_stats_map(c->stats);
	pc.manage = cn_control_manage(c);
	status = cn_planes_open(&pc, &c->planes, errbuf, errlen);
	if (status != CN_EXIT_OK) {
		return status;
	}
	cn_control_keys_engines(c);
	c->store = cn_ring_id_store_open(&(struct cn_ring_id_store_conf){.dir = conf->state_dir,
						 .corosync_dir = conf->corosync_state_dir,
						 .node = c->planes.totem.me,
						 .keys = pc.keys},
		&ring_seq, errbuf, errlen);
	if (c->store == NULL) {
		return CN_EXIT_RINGID;
	}
	rc = open_rest(c, ring_seq);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "control plane: %s", strerrordesc_np(-rc));
		return CN_EXIT_SERVICE;
	}
	rc = open_server(c); /* last: from here on clients may connect */
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "client socket in %s: %s",
			c->conf.runtime_dir != NULL ? c->conf.runtime_dir : "the process",
			rc == -EADDRINUSE ? "another daemon is listening there"
					  : strerrordesc_np(-rc));
		return CN_EXIT_LOCKED;
	}
	return CN_EXIT_OK;
}

void cn_control_parts_close(struct cn_control *c)
{
	/* The desks go first, and the server hangs up only after them. */
	cn_blackbox_close(c->blackbox);
	cn_effects_close(c->effects);
	cn_planes_close_desk(&c->planes);
	cn_office_close(c->office);
	c->office = NULL;
	cn_status_socket_close(c->status_socket); /* while the directory is still ours */
	cn_capture_socket_close(c->capture_socket);
	cn_server_close(c->server);
	cn_planes_close(&c->planes);
	cn_rekey_fini(&c->rekey);
	cn_conf_key_free(c->key_from_pipe);
	cn_reload_fini(&c->reload);
	cn_control_keys_close(c);
	cn_planes_page_close(&c->status);
	cn_planes_page_close(&c->counters);
	cn_ring_id_store_close(c->store);
	cn_descriptor_close(&c->epfd);
	cn_descriptor_close(&c->server_epfd);
	cn_descriptor_close(&c->signal_fd);
}
