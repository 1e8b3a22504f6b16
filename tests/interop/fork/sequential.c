/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Scenarios in which one process after the other uses the handles.
 */
#include "tests/interop/fork/fixture.h"

#include <coronet/coronet.h>
#include <fcntl.h>
#include <pthread.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>

/** More keys and groups than one answer of the daemon holds. */
#define KEYS   600u
#define GROUPS 40u

static void use_with_grandchild(void)
{
	use_all();
	in_child(use_all);
	use_all();
}

static void generations(void)
{
	use_all();
	in_child(use_all);
	in_child(use_all);
	in_child(use_with_grandchild);
	use_all();
	CHECK_EQ(fx.tally->out_of_order, 0);
}

static void daemonized(void)
{
	int parent_alive[2];
	char byte;

	send_message(100);
	CHECK_EQ(pipe(parent_alive), 0);
	CHECK_EQ(daemon(1, 1), 0);
	(void)close(parent_alive[1]);
	CHECK_EQ(read(parent_alive[0], &byte, 1), 0);
	(void)alarm(20);
	use_all();
}

/* Events. */

static void dispatch_one(void)
{
	CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ONE));
}

static void send_two(void)
{
	send_message(100);
	send_message(100);
}

static void readiness(void)
{
	int fd = -1;

	CHECK_OK(cpg_fd_get(fx.cpg, &fd));
	for (unsigned round = 0; round < 3; round++) {
		CHECK(!readable(fd, 0));
		in_child(send_two);
		CHECK(readable(fd, 20000));
		in_child(dispatch_one);
		CHECK(readable(fd, 20000));
		in_child(dispatch_one);
	}
	CHECK(!readable(fd, 0));
	CHECK_EQ(cpg_dispatch(fx.cpg, CS_DISPATCH_ONE_NONBLOCKING), CS_ERR_TRY_AGAIN);
	CHECK_EQ(fx.tally->delivered, 6);
}

/* The first round starts its message before any fork(), the second after one. */
static void large_message(void)
{
	for (unsigned round = 0; round < 2; round++) {
		send_message(LARGE);
		dispatch_one();
		in_child(dispatch_one);
		in_child(dispatch_one);
		CHECK_EQ(fx.tally->delivered, round);
		receive_all();
	}
}

/* While it waits for the large message, the library moves the others out of its ring. */
static void build_backlog(void)
{
	for (unsigned i = 0; i < 1500; i++) {
		send_message(1000 + i % 7);
	}
	send_message(LARGE);
}

static void dispatch_some(void)
{
	for (unsigned i = 0; i < 600; i++) {
		dispatch_one();
	}
}

static void backlog(void)
{
	build_backlog();
	in_child(dispatch_some);
	dispatch_some();
	in_child(build_backlog);
	in_child(dispatch_some);
	dispatch_some();
	in_child(receive_all);
	use_all();
	CHECK_EQ(fx.tally->out_of_order, 0);
}

static void fork_once(void)
{
	fx.on_deliver = NULL;
	in_child(use_all);
}

static void in_callback(void)
{
	send_two();
	fx.on_deliver = fork_once;
	receive_all();
	use_all();
	CHECK_EQ(fx.tally->delivered, 4);
}

static void track_quorum(void)
{
	CHECK_OK(quorum_trackstart(fx.quorum, CS_TRACK_CURRENT));
	CHECK_OK(votequorum_trackstart(fx.votequorum, 0, CS_TRACK_CURRENT));
}

static void dispatch_quorum(void)
{
	unsigned before = fx.tally->votequorum_events;

	CHECK_OK(quorum_dispatch(fx.quorum, CS_DISPATCH_ONE));
	while (fx.tally->votequorum_events == before) {
		CHECK_OK(votequorum_dispatch(fx.votequorum, CS_DISPATCH_ONE));
	}
}

static void quorum_events(void)
{
	for (unsigned round = 1; round <= 2; round++) {
		in_child(track_quorum);
		in_child(dispatch_quorum);
		CHECK_OK(quorum_dispatch(fx.quorum, CS_DISPATCH_ALL));
		CHECK_OK(votequorum_dispatch(fx.votequorum, CS_DISPATCH_ALL));
		CHECK_EQ(fx.tally->quorum_events, round);
		CHECK_EQ(fx.tally->votequorum_events, round);
	}
}

static void request_shutdown(void)
{
	corosync_cfg_handle_t own = 0;

	CHECK_OK(corosync_cfg_initialize(&own, NULL));
	CHECK_EQ(corosync_cfg_try_shutdown(own, COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST), CS_ERR_BUSY);
}

static void dispatch_cfg(void)
{
	CHECK_OK(corosync_cfg_dispatch(fx.cfg, CS_DISPATCH_ONE));
}

/* A child receives the question, and its parent answers it. */
static void shutdown_veto(void)
{
	pid_t requester;

	CHECK_OK(corosync_cfg_trackstart(fx.cfg, 0));
	requester = spawn(request_shutdown);
	in_child(dispatch_cfg);
	CHECK_OK(corosync_cfg_replyto_shutdown(fx.cfg, COROSYNC_CFG_SHUTDOWN_FLAG_NO));
	reap(requester);
	CHECK_EQ(fx.tally->shutdown_events, 1);
}

/* Groups and buffers. */

static void leave(void)
{
	CHECK_OK(cpg_leave(fx.cpg, &fx.group));
	while (fx.tally->members != 0) {
		dispatch_one();
	}
}

static void join(void)
{
	CHECK_OK(cpg_join(fx.cpg, &fx.group));
	while (fx.tally->members != 1) {
		dispatch_one();
	}
}

static void rejoin(void)
{
	in_child(leave);
	in_child(join);
	use_all();
}

static void send_after_leave(void)
{
	in_child(leave);
	CHECK_EQ(cpg_mcast_joined(fx.cpg, CPG_TYPE_AGREED, NULL, 0), CS_ERR_NOT_EXIST);
}

static void *zcb;

static void send_zcb(void)
{
	fill_message(zcb, 500);
	CHECK_OK(cpg_zcb_mcast_joined(fx.cpg, CPG_TYPE_AGREED, zcb, 500));
	receive_all();
}

static void zero_copy(void)
{
	CHECK_OK(cpg_zcb_alloc(fx.cpg, 500, &zcb));
	in_child(send_zcb);
	in_child(send_zcb);
	send_zcb();
	CHECK_OK(cpg_zcb_free(fx.cpg, zcb));
}

/* Iterators and trackers. They count their steps in the tally of messages. */

static uint64_t iterator;

static void next_keys(void)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];

	for (unsigned i = 0; i < KEYS / 4; i++) {
		CHECK_OK(cmap_iter_next(fx.cmap, iterator, key, NULL, NULL));
		CHECK_EQ(fx.tally->copies[strtoul(strrchr(key, '.') + 1, NULL, 10)]++, 0);
	}
}

static void cmap_iterator(void)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];

	for (unsigned i = 0; i < KEYS; i++) {
		(void)snprintf(key, sizeof key, "fork.iterated.with_a_rather_long_name.%u", i);
		CHECK_OK(cmap_set_uint8(fx.cmap, key, 1));
	}
	CHECK_OK(cmap_iter_init(fx.cmap, "fork.iterated.", &iterator));
	next_keys();
	in_child(next_keys);
	in_child(next_keys);
	next_keys();
	CHECK_EQ(cmap_iter_next(fx.cmap, iterator, key, NULL, NULL), CS_ERR_NO_SECTIONS);
	CHECK_OK(cmap_iter_finalize(fx.cmap, iterator));
}

static void next_groups(void)
{
	struct cpg_iteration_description_t entry;

	for (unsigned n = 0; n < GROUPS / 4;) {
		CHECK_OK(cpg_iteration_next(iterator, &entry));
		if (entry.group.value[0] == '#') {
			CHECK_EQ(fx.tally->copies[entry.group.value[1] - '0']++, 0);
			n++;
		}
	}
}

static void cpg_iterator(void)
{
	for (unsigned i = 0; i < GROUPS; i++) {
		struct cpg_name name = {.length = 2, .value = {'#', (char)('0' + i)}};
		cpg_handle_t member = 0;

		CHECK_OK(cpg_initialize(&member, NULL));
		CHECK_OK(cpg_join(member, &name));
		CHECK_OK(cpg_dispatch(member, CS_DISPATCH_ONE));
	}
	CHECK_OK(cpg_iteration_initialize(fx.cpg, CPG_ITERATION_ALL, NULL, &iterator));
	next_groups();
	in_child(next_groups);
	in_child(next_groups);
	next_groups();
	CHECK_OK(cpg_iteration_finalize(iterator));
}

static void on_change(cmap_handle_t handle, cmap_track_handle_t track, int32_t event,
	const char *key, struct cmap_notify_value now, struct cmap_notify_value was, void *tracked)
{
	(void)handle, (void)track, (void)event, (void)now, (void)was;
	CHECK_EQ(strcmp(key, tracked), 0);
	fx.tally->delivered++;
}

static void track(char *key)
{
	cmap_track_handle_t handle;

	CHECK_OK(cmap_track_add(
		fx.cmap, key, CMAP_TRACK_ADD | CMAP_TRACK_MODIFY, on_change, key, &handle));
}

static void change(const char *key)
{
	CHECK_OK(cmap_set_uint32(fx.cmap, key, ++fx.tally->sent));
	while (fx.tally->delivered < fx.tally->sent) {
		CHECK_OK(cmap_dispatch(fx.cmap, CS_DISPATCH_ONE));
	}
}

static void track_in_child(void)
{
	static char key[] = "fork.tracked.child";

	change("fork.tracked.before");
	track(key);
	change(key);
}

/* The event of a child's tracker must not reach a tracker that the parent adds later. */
static void trackers(void)
{
	static char before[] = "fork.tracked.before";
	static char after[] = "fork.tracked.after";

	track(before);
	in_child(track_in_child);
	track(after);
	CHECK_OK(cmap_set_uint32(fx.cmap, "fork.tracked.child", 0));
	change(after);
	change(before);
	CHECK_OK(cmap_dispatch(fx.cmap, CS_DISPATCH_ALL));
	CHECK_EQ(fx.tally->delivered, 4);
}

static coronet_handle_t coronet;

static void compare_and_set(void)
{
	uint32_t values[] = {fx.tally->sent, ++fx.tally->delivered};
	struct coronet_value was = {CMAP_VALUETYPE_UINT32, sizeof values[0], &values[0]};
	struct coronet_value now = {CMAP_VALUETYPE_UINT32, sizeof values[1], &values[1]};

	CHECK_OK(coronet_compare_and_set(coronet, "fork.swapped", &was, &now));
	CHECK_EQ(coronet_compare_and_set(coronet, "fork.swapped", &was, &now), CS_ERR_EXIST);
	CHECK_OK(cmap_get_uint32(fx.cmap, "fork.swapped", &fx.tally->sent));
	CHECK_EQ(fx.tally->sent, fx.tally->delivered);
}

static void libcoronet(void)
{
	CHECK_OK(cmap_set_uint32(fx.cmap, "fork.swapped", 0));
	CHECK_OK(coronet_initialize(&coronet));
	in_child(compare_and_set);
	in_child(compare_and_set);
	compare_and_set();
}

/* The end of a handle, and children that do not want it. */

static void finalize_two(void)
{
	CHECK_OK(cmap_finalize(fx.cmap));
	CHECK_OK(cpg_finalize(fx.cpg));
}

static void finalized_by_child(void)
{
	uint32_t value = 0;

	in_child(finalize_two);
	CHECK_EQ(cmap_get_uint32(fx.cmap, "totem.version", &value), CS_ERR_LIBRARY);
	CHECK_EQ(cpg_mcast_joined(fx.cpg, CPG_TYPE_AGREED, NULL, 0), CS_ERR_LIBRARY);
	CHECK_EQ(cpg_dispatch(fx.cpg, CS_DISPATCH_ALL), CS_ERR_LIBRARY);
	CHECK_OK(cmap_finalize(fx.cmap));
}

static void close_and_finalize(void)
{
	closefrom(STDERR_FILENO + 1);
	CHECK_EQ(cpg_finalize(fx.cpg), CS_ERR_LIBRARY);
	CHECK_OK(cmap_finalize(fx.cmap));
}

static void descriptors_closed_by_child(void)
{
	/* The daemon is asleep in some rounds and awake in others. */
	for (unsigned i = 0; i < 20; i++) {
		use_all();
		in_child(close_and_finalize);
	}
	use_all();
}

/* The number of open descriptors above the standard ones, which must all be closed on exec. */
static unsigned count_descriptors(void)
{
	unsigned n = 0;

	for (int fd = STDERR_FILENO + 1; fd < 256; fd++) {
		int flags = fcntl(fd, F_GETFD);

		CHECK(flags < 0 || (flags & FD_CLOEXEC) != 0);
		n += flags >= 0;
	}
	return n;
}

static void exec_true(void)
{
	(void)count_descriptors();
	(void)execlp("true", "true", NULL);
	_exit(1);
}

static void other_programs(void)
{
	char name[] = "true";
	char *argv[] = {name, NULL};
	unsigned before = count_descriptors();
	pid_t pid = 0;

	send_two();
	CHECK_EQ(system("true"), 0); // NOLINT(cert-env33-c,concurrency-mt-unsafe): under test
	CHECK_EQ(pclose(popen("true", "r")), 0); // NOLINT(cert-env33-c): under test
	CHECK_EQ(posix_spawnp(&pid, name, NULL, NULL, argv, environ), 0);
	reap(pid);
	CHECK_EQ(count_descriptors(), before); /* the libraries have not prepared for a fork() */
	in_child(exec_true);
	use_all();
}

/* Resource limits. A SIGXFSZ would end the scenario. */

static void set_limit(__rlimit_resource_t resource, rlim_t value)
{
	struct rlimit limit;

	CHECK_EQ(getrlimit(resource, &limit), 0);
	limit.rlim_cur = value;
	CHECK_EQ(setrlimit(resource, &limit), 0);
}

/* Each handle has two descriptors, and there are not enough for a third. */
static void many_handles(void)
{
	set_limit(RLIMIT_NOFILE, 256);
	for (unsigned i = 0; i < 100; i++) {
		cmap_handle_t handle;

		CHECK_OK(cmap_initialize(&handle));
		if (i % 10 == 9) {
			in_child(exec_true);
		}
	}
	for (unsigned i = 0; i < 30; i++) {
		CHECK(open("/dev/null", O_RDONLY | O_CLOEXEC) >= 0);
	}
	use_all();
}

/* More than the deliver ring holds, sent without dispatching. */
static void send_and_receive_much(void)
{
	build_backlog();
	receive_all();
	CHECK_EQ(fx.tally->out_of_order, 0);
}

/* The limit allows no block of the spill file, then a few, and then drops with a block half full.
 */
static void file_size_limit(void)
{
	set_limit(RLIMIT_FSIZE, 0);
	send_message(LARGE);
	dispatch_one();
	in_child(exec_true);
	send_and_receive_much();
	set_limit(RLIMIT_FSIZE, 2500000);
	send_and_receive_much();
	set_limit(RLIMIT_FSIZE, 1U << 30);
	build_backlog();
	dispatch_some();
	set_limit(RLIMIT_FSIZE, 4096);
	send_and_receive_much();
}

static void do_nothing(void)
{
}

static void no_descriptor_at_fork(void)
{
	set_limit(RLIMIT_NOFILE, STDERR_FILENO + 1);
	in_child(do_nothing);
	send_and_receive_much();
}

/* More than the limit passes through the spill file: its space is reused. */
static void shared_below_file_size_limit(void)
{
	set_limit(RLIMIT_FSIZE, 16U << 20);
	large_message();
	backlog();
}

/* Fork handlers that are older than the libraries', as in a program that uses dlopen(). */

static void (*early_handler)(void);

static void run_early_handler(void)
{
	if (early_handler != NULL) {
		early_handler();
	}
}

static void register_early_handlers(void)
{
	CHECK_EQ(pthread_atfork(run_early_handler, run_early_handler, run_early_handler), 0);
}

static void (*const before_libraries)(void)
	__attribute__((used, section(".preinit_array"))) = register_early_handlers;

static void reconnect_cmap(void)
{
	static bool replaced;
	cmap_handle_t handle;

	(void)alarm(20);
	CHECK_OK(cmap_initialize(&handle));
	if (replaced) {
		CHECK_OK(cmap_finalize(handle));
		return;
	}
	/* The prepare handler runs first: its handle crosses the fork. */
	CHECK_OK(cmap_finalize(fx.cmap));
	fx.cmap = handle;
	replaced = true;
}

static void early_handlers(void)
{
	early_handler = reconnect_cmap;
	in_child(use_all);
	early_handler = NULL;
	use_all();
}

const struct scenario sequential_scenarios[] = {
	{"generations", generations},
	{"daemonized", daemonized},
	{"readiness", readiness},
	{"large-message", large_message},
	{"backlog", backlog},
	{"in-callback", in_callback},
	{"quorum-events", quorum_events},
	{"shutdown-veto", shutdown_veto},
	{"rejoin", rejoin},
	{"send-after-leave", send_after_leave},
	{"zero-copy", zero_copy},
	{"cmap-iterator", cmap_iterator},
	{"cpg-iterator", cpg_iterator},
	{"trackers", trackers},
	{"libcoronet", libcoronet},
	{"finalized-by-child", finalized_by_child},
	{"descriptors-closed-by-child", descriptors_closed_by_child},
	{"other-programs", other_programs},
	{"many-handles", many_handles},
	{"file-size-limit", file_size_limit},
	{"no-descriptor-at-fork", no_descriptor_at_fork},
	{"shared-below-file-size-limit", shared_below_file_size_limit},
	{"early-handlers", early_handlers},
	{NULL, NULL},
};
