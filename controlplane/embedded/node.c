/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcoronet-node: the calls of <coronet/node.h>, which run in the application's thread and make it
 * the poll thread. The log and DPDK exist once per process, so the node does too. It is static,
 * which keeps a pointer to it harmless after it was closed.
 */
#include <coronet/node.h>

#include "controlplane/embedded/control_thread.h"
#include "controlplane/host/control_conf.h"
#include "dataplane/core/stepper.h"
#include "ipc-shm/client/local_node.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <syslog.h>
#include <unistd.h>

#define EXPORT __attribute__((visibility("default")))

/** A blocking call sleeps so long between steps that find no work. */
#define TURN_SLEEP CN_US(100)
/** Steps that finish what the last one began, before a sleep is prepared. */
#define SETTLE_STEPS 4u

enum state {
	CLOSED,
	OPEN,
	IN_USE, /**< a thread is in a call */
	FORKED  /**< this process is a child of the one that has the node */
};

static struct {
	enum state state; /**< atomic; guards all below */
	bool ended;       /**< the core has stopped */
	bool worked;      /**< the last step found work */
	bool watched;     /**< the application has the node's descriptor */
	struct cn_stepper stepper;
	struct cn_control_thread *thread;
	coronet_log_fn log;
	void *log_context;
	cn_ns polled_at; /**< atomic; the control thread reads it */
} node;

/** A bug of ours, not bad input: going on could corrupt what the cluster has agreed on. */
void cn_assert_fail(const char *expr, const char *file, int line)
{
	char text[512];

	if (node.log != NULL) {
		(void)snprintf(text, sizeof text, "%s:%d: internal error, assertion failed: %s",
			file, line, expr);
		node.log(node.log_context, LOG_CRIT, "MAIN", text);
	}
	abort();
}

/** @return the state found; if that is `from`, the node is the caller's until leave() */
static enum state enter_from(enum state from)
{
	/* Pairs with the release in leave(). */
	(void)__atomic_compare_exchange_n(
		&node.state, &from, IN_USE, false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED);
	return from;
}

static cs_error_t enter(void)
{
	enum state found = enter_from(OPEN);

	if (CN_LIKELY(found == OPEN)) {
		return CS_OK;
	}
	return found == IN_USE ? CS_ERR_BUSY : CS_ERR_BAD_HANDLE;
}

static void leave(enum state to)
{
	__atomic_store_n(&node.state, to, __ATOMIC_RELEASE);
}

/** Leaves a node that stays open. @return CS_OK; CS_ERR_LIBRARY: it has stopped */
static cs_error_t leave_open(void)
{
	cs_error_t err = node.ended ? CS_ERR_LIBRARY : CS_OK;

	leave(OPEN);
	return err;
}

static void step(void)
{
	cn_ns now;
	int work;

	if (CN_UNLIKELY(node.ended)) {
		return;
	}
	now = cn_clock_now();
	__atomic_store_n(&node.polled_at, now, __ATOMIC_RELAXED);
	work = cn_stepper_step(&node.stepper, now);
	node.worked = work > 0;
	if (CN_UNLIKELY(work < 0)) {
		node.ended = true;
		cn_control_thread_core_ended(node.thread);
	}
}

static void turn(void)
{
	step();
	cn_stepper_wake(&node.stepper); /* the caller may go back to sleep without a poll */
	if (!node.worked && !node.ended) {
		(void)nanosleep(&(struct timespec){.tv_nsec = TURN_SLEEP}, NULL); /* or shorter */
	}
}

static void arm(void)
{
	for (uint32_t i = 0; i < SETTLE_STEPS && node.worked; i++) {
		step();
	}
	if (!node.ended) {
		cn_stepper_arm(&node.stepper);
	}
}

/* The table for libcoronet. */

/** @return false: there are no descriptors, or too many requests wait */
static bool connect_pair(int *ret)
{
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0) {
		return false;
	}
	if (fcntl(fds[1], F_SETFL, O_NONBLOCK) != 0 ||
		!cn_control_thread_request(node.thread, fds[1])) {
		(void)close(fds[0]); /* nothing to be flushed */
		(void)close(fds[1]);
		return false;
	}
	*ret = fds[0];
	return true;
}

static cs_error_t op_connect(int *ret)
{
	cs_error_t err = enter();

	if (err == CS_OK) {
		err = node.ended ? CS_ERR_LIBRARY : connect_pair(ret) ? CS_OK : CS_ERR_NO_RESOURCES;
		leave(OPEN);
	}
	return err;
}

static cs_error_t op_step(void)
{
	cs_error_t err = enter();

	if (CN_UNLIKELY(err != CS_OK)) {
		return err;
	}
	step();
	return leave_open();
}

static cs_error_t op_flush(void)
{
	cs_error_t err = enter();
	bool was_armed;

	if (CN_UNLIKELY(err != CS_OK)) {
		return err;
	}
	was_armed = node.stepper.armed;
	step();
	if (was_armed) {
		cn_stepper_wake(&node.stepper);
	}
	return leave_open();
}

static cs_error_t op_turn(void)
{
	cs_error_t err = enter();

	if (err != CS_OK) {
		return err;
	}
	turn();
	return leave_open();
}

static cs_error_t op_arm(void)
{
	cs_error_t err = enter();

	if (err != CS_OK) {
		return err;
	}
	arm();
	return leave_open();
}

static cs_error_t op_fd(int *ret)
{
	cs_error_t err = enter();

	if (err == CS_OK) {
		*ret = cn_stepper_fd(&node.stepper);
		leave(OPEN);
	}
	return err;
}

static struct coronet_node handle = {.version = CN_LOCAL_NODE_VERSION,
	.connect = op_connect,
	.step = op_step,
	.flush = op_flush,
	.turn = op_turn,
	.arm = op_arm,
	.fd = op_fd};

/* The public calls. */

/** The child has none of the node's threads, and shares its sockets with the parent. */
static void after_fork(void)
{
	if (node.state != CLOSED) {
		node.state = FORKED;
	}
}

static __attribute__((constructor)) void watch_forks(void)
{
	(void)pthread_atfork(NULL, NULL, after_fork); /* fails only without memory */
}

/** @return what is wrong with them; NULL: nothing */
static const char *check_options(const struct coronet_node_options *o)
{
	if (o == NULL) {
		return "options is NULL";
	}
	if (o->size < sizeof *o) {
		return "options.size must be sizeof(struct coronet_node_options); if it is, "
		       "rebuild the program";
	}
	if (o->size > sizeof *o) {
		return "options.size is that of a later version of libcoronet-node";
	}
	return o->config_file == NULL ? "options.config_file is NULL" : NULL;
}

static cs_error_t start(const struct coronet_node_options *options, char *why, size_t why_size)
{
	const struct cn_control_thread_conf conf = {
		.options = options, .polled_at = &node.polled_at};
	int rc = cn_stepper_init(&node.stepper);
	cs_error_t err = CS_ERR_INIT;

	node.ended = false;
	node.worked = false;
	node.log = options->log;
	node.log_context = options->log_context;
	node.watched = false;
	__atomic_store_n(&node.polled_at, CN_NEVER, __ATOMIC_RELAXED);
	if (rc == 0) {
		err = cn_control_thread_open(&conf, &node.thread, why, why_size);
	} else {
		(void)snprintf(why, why_size, "event loop: %s", strerrordesc_np(-rc));
	}
	if (err != CS_OK) {
		cn_stepper_fini(&node.stepper);
		return err;
	}
	cn_stepper_start(&node.stepper, cn_control_thread_core(node.thread));
	step();
	return CS_OK;
}

EXPORT cs_error_t coronet_node_open(const struct coronet_node_options *options,
	struct coronet_node **ret, char *why, size_t why_size)
{
	const char *wrong = ret == NULL ? "node is NULL" : check_options(options);
	cs_error_t err;

	why_size = why != NULL ? why_size : 0;
	if (wrong != NULL) {
		(void)snprintf(why, why_size, "%s", wrong);
		return CS_ERR_INVALID_PARAM;
	}
	if (enter_from(CLOSED) != CLOSED) {
		(void)snprintf(why, why_size,
			"this process has a node already, or was forked from a process that had "
			"one");
		return CS_ERR_EXIST;
	}
	err = start(options, why, why_size);
	leave(err == CS_OK ? OPEN : CLOSED);
	if (err == CS_OK) {
		*ret = &handle;
	}
	return err;
}

EXPORT cs_error_t coronet_node_poll(struct coronet_node *n)
{
	cs_error_t err = n == &handle ? enter() : CS_ERR_BAD_HANDLE;

	if (err != CS_OK) {
		return err;
	}
	step();
	if (node.watched) {
		arm();
	}
	return leave_open();
}

EXPORT cs_error_t coronet_node_fd(struct coronet_node *n, int *fd)
{
	cs_error_t err = n != &handle ? CS_ERR_BAD_HANDLE
			 : fd == NULL ? CS_ERR_INVALID_PARAM
				      : enter();

	if (err == CS_OK) {
		node.watched = true;
		*fd = cn_stepper_fd(&node.stepper);
		arm(); /* the caller may sleep before it polls again */
		leave(OPEN);
	}
	return err;
}

EXPORT cs_error_t coronet_node_close(struct coronet_node *n)
{
	cs_error_t err = n == &handle ? enter() : CS_ERR_BAD_HANDLE;
	bool asked = false;

	if (err != CS_OK) {
		return err;
	}
	while (!node.ended) {
		asked = asked || cn_control_thread_request(node.thread, CN_CONTROL_REQUEST_STOP);
		turn();
	}
	cn_control_thread_close(node.thread);
	cn_stepper_fini(&node.stepper);
	leave(CLOSED);
	return CS_OK;
}
