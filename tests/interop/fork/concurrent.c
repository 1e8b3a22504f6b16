/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Scenarios that Corosync's libraries do not survive: processes that use a handle at once, fork()
 * beside threads that are in a call, and processes that are killed in a call.
 */
#include "tests/interop/fork/fixture.h"

#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORKERS 3u
/** Instructions of a call at which its process is killed, in the short form. */
#define KILL_POINTS 24u

static void work(void)
{
	for (unsigned i = 0; i < 50 * fx.scale; i++) {
		check_requests();
		for (unsigned k = 0; k < 10; k++) {
			send_message(200);
		}
		if (i % 25 == 0) {
			send_message(LARGE);
		}
		CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ALL));
	}
}

static void at_once(void)
{
	pid_t workers[WORKERS];

	for (unsigned i = 0; i < WORKERS; i++) {
		workers[i] = spawn(work);
	}
	work();
	for (unsigned i = 0; i < WORKERS; i++) {
		reap(workers[i]);
	}
	receive_all();
}

/* Threads. */

static bool stopping;

/* Adds and frees handles, iterators and buffers: what takes the libraries' private locks. */
static void churn(void)
{
	cmap_iter_handle_t keys = 0;
	cpg_iteration_handle_t groups = 0;
	void *buffer = NULL;

	CHECK_OK(cmap_iter_init(fx.cmap, "totem.", &keys));
	CHECK_OK(cmap_iter_finalize(fx.cmap, keys));
	CHECK_OK(cpg_iteration_initialize(fx.cpg, CPG_ITERATION_ALL, NULL, &groups));
	CHECK_OK(cpg_iteration_finalize(groups));
	for (unsigned i = 0; i < 100; i++) {
		CHECK_OK(cpg_zcb_alloc(fx.cpg, 16, &buffer));
		CHECK_OK(cpg_zcb_free(fx.cpg, buffer));
	}
}

static void exchange(void)
{
	check_requests();
	send_message(100);
	CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ALL));
}

static void *repeat(void *arg)
{
	void (*const *fn)(void) = arg;

	while (!__atomic_load_n(&stopping, __ATOMIC_RELAXED)) {
		(*fn)();
	}
	return NULL;
}

static void churn_and_exchange(void)
{
	cmap_handle_t own = 0;

	CHECK_OK(cmap_initialize(&own));
	CHECK_OK(cmap_finalize(own));
	churn();
	exchange();
}

static void beside_threads(void)
{
	void (*jobs[])(void) = {churn, exchange};
	pthread_t threads[2];
	void *buffer = NULL;

	/* cpg_zcb_free() searches these with a lock held, which so is held at most forks. */
	for (unsigned i = 0; i < 5000; i++) {
		CHECK_OK(cpg_zcb_alloc(fx.cpg, 16, &buffer));
	}
	for (unsigned i = 0; i < 2; i++) {
		CHECK_EQ(pthread_create(&threads[i], NULL, repeat, &jobs[i]), 0);
	}
	for (unsigned i = 0; i < 20 * fx.scale; i++) {
		exchange();
		in_child(churn_and_exchange);
	}
	__atomic_store_n(&stopping, true, __ATOMIC_RELAXED);
	for (unsigned i = 0; i < 2; i++) {
		CHECK_EQ(pthread_join(threads[i], NULL), 0);
	}
	receive_all();
}

static pthread_barrier_t barrier;

static void wait_in_callback(void)
{
	(void)pthread_barrier_wait(&barrier);
	(void)pthread_barrier_wait(&barrier);
}

static void *dispatch_one(void *arg)
{
	CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ONE));
	return arg;
}

static void use_without_callback(void)
{
	fx.on_deliver = NULL;
	use_all();
}

static void beside_callback(void)
{
	pthread_t thread;

	CHECK_EQ(pthread_barrier_init(&barrier, NULL, 2), 0);
	fx.on_deliver = wait_in_callback;
	send_message(100);
	CHECK_EQ(pthread_create(&thread, NULL, dispatch_one, NULL), 0);
	(void)pthread_barrier_wait(&barrier);
	in_child(use_without_callback);
	(void)pthread_barrier_wait(&barrier);
	CHECK_EQ(pthread_join(thread, NULL), 0);
	use_without_callback();
}

static void *request_shutdown(void *arg)
{
	const corosync_cfg_handle_t *handle = arg;

	CHECK_EQ(corosync_cfg_try_shutdown(*handle, COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST),
		CS_ERR_BUSY);
	return NULL;
}

static void veto(void)
{
	CHECK_OK(corosync_cfg_replyto_shutdown(fx.cfg, COROSYNC_CFG_SHUTDOWN_FLAG_NO));
}

/* The thread's call returns only once the child has run, so fork() must not wait for it. */
static void beside_waiting_call(void)
{
	corosync_cfg_handle_t handle = 0;
	pthread_t thread;

	CHECK_OK(corosync_cfg_initialize(&handle, NULL));
	CHECK_OK(corosync_cfg_trackstart(fx.cfg, 0));
	CHECK_EQ(pthread_create(&thread, NULL, request_shutdown, &handle), 0);
	CHECK_OK(corosync_cfg_dispatch(fx.cfg, CS_DISPATCH_ONE));
	in_child(veto);
	CHECK_EQ(pthread_join(thread, NULL), 0);
	use_all();
}

/* Processes that are killed. */

static corosync_cfg_handle_t requester;

static void wait_for_veto(void)
{
	(void)request_shutdown(&requester);
}

static void get_nodeid(void)
{
	unsigned nodeid = 0;

	CHECK_OK(corosync_cfg_local_get(requester, &nodeid));
	CHECK_EQ(nodeid, 1);
}

/* The answer to the victim, CS_ERR_BUSY, arrives while the next caller waits for its own. */
static void killed_while_waiting(void)
{
	pid_t pid;

	CHECK_OK(corosync_cfg_initialize(&requester, NULL));
	CHECK_OK(corosync_cfg_trackstart(fx.cfg, 0));
	pid = spawn(wait_for_veto);
	CHECK_OK(corosync_cfg_dispatch(fx.cfg, CS_DISPATCH_ONE));
	CHECK_EQ(kill(pid, SIGKILL), 0);
	CHECK_EQ(waitpid(pid, NULL, 0), pid);
	pid = spawn(get_nodeid);
	(void)usleep(100000); /* a head start; the other order must work too */
	veto();
	reap(pid);
}

/** A call, what comes before it, and what must hold after its process was killed. */
struct victim {
	void (*prepare)(void);
	void (*call)(void);
	void (*verify)(void);
};

/* Kills a child so many instructions into its call, or at its end. @return the instructions */
static unsigned kill_after(const struct victim *v, unsigned limit)
{
	unsigned steps = 0;
	int status = 0;
	pid_t pid;

	v->prepare();
	pid = fork();
	CHECK(pid >= 0);
	if (pid == 0) {
		pid = getpid();
		CHECK_EQ(ptrace(PTRACE_TRACEME, 0, NULL, NULL), 0);
		(void)kill(pid, SIGSTOP);
		v->call();
		(void)kill(pid, SIGSTOP);
		_exit(1);
	}
	CHECK_EQ(waitpid(pid, &status, 0), pid);
	do {
		CHECK_EQ(ptrace(PTRACE_SINGLESTEP, pid, NULL, NULL), 0);
		CHECK_EQ(waitpid(pid, &status, 0), pid);
		CHECK(WIFSTOPPED(status));
	} while (++steps < limit && WSTOPSIG(status) == SIGTRAP);
	CHECK_EQ(kill(pid, SIGKILL), 0);
	CHECK_EQ(waitpid(pid, &status, 0), pid);
	v->verify();
	return steps;
}

static void kill_throughout(const struct victim *v)
{
	unsigned total;
	unsigned stride;

	total = kill_after(v, ~0u);
	stride = total / (KILL_POINTS * fx.scale) + 1;
	CHECK(total > KILL_POINTS);
	for (unsigned limit = 1; limit < total; limit += stride) {
		(void)kill_after(v, limit);
	}
}

static void nothing(void)
{
}

static void get_key(void)
{
	uint32_t value;

	CHECK_OK(cmap_get_uint32(fx.cmap, "totem.version", &value));
}

static void killed_in_request(void)
{
	kill_throughout(&(struct victim){get_key, get_key, check_own_key});
}

static void get_membership(void)
{
	struct cpg_name empty = {.length = 1, .value = "-"};
	static struct cpg_address members[CPG_MEMBERS_MAX];
	int n = CPG_MEMBERS_MAX;

	CHECK_OK(cpg_membership_get(fx.cpg, &empty, members, &n));
}

static void killed_in_query(void)
{
	kill_throughout(&(struct victim){nothing, get_membership, check_requests});
}

/* The victim's message may be lost with it. The next one arrives, and the descriptor is right. */
static void verify_messages(void)
{
	unsigned next = fx.tally->sent;
	int fd = -1;

	CHECK_OK(cpg_fd_get(fx.cpg, &fd));
	send_message(100);
	while (fx.tally->copies[next] == 0) {
		CHECK(readable(fd, 20000));
		CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ALL));
	}
	CHECK(!readable(fd, 0));
}

static uint32_t message;

static void number_message(void)
{
	fill_message(&message, sizeof message);
}

static void mcast(void)
{
	struct iovec iov = {.iov_base = &message, .iov_len = sizeof message};

	CHECK_OK(cpg_mcast_joined(fx.cpg, CPG_TYPE_AGREED, &iov, 1));
}

static void killed_in_send(void)
{
	kill_throughout(&(struct victim){number_message, mcast, verify_messages});
}

static void await_message(void)
{
	int fd = -1;

	CHECK_OK(cpg_fd_get(fx.cpg, &fd));
	send_message(sizeof message);
	CHECK(readable(fd, 20000));
}

static void dispatch_all(void)
{
	CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ALL));
}

static void killed_in_dispatch(void)
{
	kill_throughout(&(struct victim){await_message, dispatch_all, verify_messages});
}

static void leave(void)
{
	CHECK_OK(cpg_leave(fx.cpg, &fx.group));
}

/* Either the handle is still a member and its message arrives, or sending is refused. */
static void verify_membership(void)
{
	struct iovec iov = {.iov_base = &message, .iov_len = sizeof message};
	cs_error_t err;

	number_message();
	err = cpg_mcast_joined(fx.cpg, CPG_TYPE_AGREED, &iov, 1);
	if (err == CS_ERR_NOT_EXIST) {
		while (fx.tally->members != 0) {
			CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ONE));
		}
		CHECK_OK(cpg_join(fx.cpg, &fx.group));
		err = cpg_mcast_joined(fx.cpg, CPG_TYPE_AGREED, &iov, 1);
	}
	CHECK_OK(err);
	while (fx.tally->copies[message] == 0) {
		CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ONE));
	}
}

static void killed_in_leave(void)
{
	kill_throughout(&(struct victim){nothing, leave, verify_membership});
}

const struct scenario concurrent_scenarios[] = {
	{"at-once", at_once},
	{"beside-threads", beside_threads},
	{"beside-callback", beside_callback},
	{"beside-waiting-call", beside_waiting_call},
	{"killed-while-waiting", killed_while_waiting},
	{"killed-in-request", killed_in_request},
	{"killed-in-query", killed_in_query},
	{"killed-in-send", killed_in_send},
	{"killed-in-dispatch", killed_in_dispatch},
	{"killed-in-leave", killed_in_leave},
	{NULL, NULL},
};
