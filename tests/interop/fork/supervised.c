/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Scenarios of libsam, whose sam_register() forks: every instance of the supervised program uses
 * the handles that were opened before. They cover what Corosync's testsam does with such handles.
 */
#include "tests/interop/fork/fixture.h"

#include <corosync/sam.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/** The process that calls sam_register(); its keys bear its id. */
static pid_t supervisor;

static cs_error_t get_key(const char *name, char **ret)
{
	char key[CMAP_KEYNAME_MAXLEN];

	(void)snprintf(key, sizeof key, "resources.process.%d.%s", (int)supervisor, name);
	return cmap_get_string(fx.cmap, key, ret);
}

static bool key_is(const char *name, const char *wanted)
{
	char *value = NULL;
	bool same;

	CHECK_OK(get_key(name, &value));
	same = strcmp(value, wanted) == 0;
	free(value);
	return same;
}

/* @return the number of the instance that this is */
static unsigned supervise(int interval_ms, int policy)
{
	unsigned instance = 0;

	supervisor = getpid();
	CHECK_OK(sam_initialize(interval_ms, (sam_recovery_policy_t)policy));
	CHECK_OK(sam_register(&instance));
	(void)alarm(20);
	return instance;
}

static void wait_for_kill(void)
{
	for (;;) {
		(void)pause();
	}
}

/* An instance that fails a check is restarted too, so each one counts that it got through. */
static void restarted_program(void)
{
	unsigned instance = supervise(0, SAM_RECOVERY_POLICY_RESTART | SAM_RECOVERY_POLICY_CMAP);

	CHECK_EQ(fx.tally->delivered, instance - 1);
	CHECK(key_is("recovery", "restart"));
	CHECK(key_is("state", "stopped"));
	if (instance == 4) {
		use_all();
		CHECK_OK(sam_mark_failed());
		wait_for_kill();
	}
	CHECK_OK(sam_start());
	CHECK(key_is("state", "running"));
	use_all();
	(void)raise(SIGKILL);
}

static void restarts(void)
{
	supervisor = spawn(restarted_program);
	reap(supervisor);
	CHECK_EQ(fx.tally->delivered, 4);
	CHECK(key_is("state", "failed"));
}

static void orderly_program(void)
{
	(void)supervise(0, SAM_RECOVERY_POLICY_QUIT | SAM_RECOVERY_POLICY_CMAP);
	CHECK(key_is("recovery", "quit"));
	for (unsigned round = 0; round < 2; round++) {
		CHECK_OK(sam_start());
		CHECK(key_is("state", "running"));
		CHECK_OK(sam_stop());
		CHECK(key_is("state", "stopped"));
	}
	CHECK_OK(sam_finalize());
}

static void silent_program(void)
{
	(void)supervise(50, SAM_RECOVERY_POLICY_QUIT | SAM_RECOVERY_POLICY_CMAP);
	use_all();
	CHECK_OK(sam_start());
	wait_for_kill();
}

static void quits(void)
{
	char *value = NULL;

	supervisor = spawn(orderly_program);
	reap(supervisor);
	CHECK_EQ(get_key("state", &value), CS_ERR_NOT_EXIST);
	supervisor = spawn(silent_program);
	reap(supervisor);
	CHECK(key_is("state", "failed"));
	use_all();
}

static void set_quorate(bool wanted)
{
	int quorate = !wanted;

	CHECK_OK(cmap_set_uint32(fx.cmap, "quorum.expected_votes", wanted ? 1 : 2));
	while (quorate != wanted) {
		(void)usleep(1000);
		CHECK_OK(quorum_getquorate(fx.quorum, &quorate));
	}
}

static void *exit_while_waiting(void *arg)
{
	while (!key_is("state", "waiting for quorum")) {
		(void)usleep(1000);
	}
	_exit(0);
	return arg;
}

/* The first instance ends while it waits for quorum, the second loses quorum, the third is done. */
static void program_that_needs_quorum(void)
{
	unsigned instance =
		supervise(0, SAM_RECOVERY_POLICY_QUORUM_RESTART | SAM_RECOVERY_POLICY_CMAP);
	pthread_t thread;

	CHECK_EQ(fx.tally->delivered, instance - 1);
	send_message(100);
	receive_all();
	if (instance == 1) {
		CHECK_EQ(pthread_create(&thread, NULL, exit_while_waiting, NULL), 0);
		CHECK_EQ(sam_start(), -1); /* it does not return */
	}
	set_quorate(true);
	if (instance == 2) {
		CHECK_OK(sam_start());
		set_quorate(false);
		wait_for_kill();
	}
}

static void needs_quorum(void)
{
	int status = -1;

	set_quorate(false);
	CHECK(waitpid(spawn(program_that_needs_quorum), &status, 0) > 0);
	set_quorate(true);
	CHECK_EQ(status, 0);
	CHECK_EQ(fx.tally->delivered, 3);
}

static void store_often(void)
{
	static uint8_t data[300000]; /* more than the socket takes at once */

	for (unsigned i = 0; i < 5; i++) {
		CHECK_OK(sam_data_store(data, sizeof data));
		CHECK_OK(sam_hc_send());
	}
}

static void *store_in_thread(void *arg)
{
	for (unsigned i = 0; i < 10; i++) {
		store_often();
	}
	return arg;
}

static void forking_program(void)
{
	pthread_t thread;

	(void)supervise(0, SAM_RECOVERY_POLICY_QUIT);
	CHECK_OK(sam_start());
	CHECK_EQ(pthread_create(&thread, NULL, store_in_thread, NULL), 0);
	for (unsigned i = 0; i < 10; i++) {
		in_child(store_often);
	}
	CHECK_EQ(pthread_join(thread, NULL), 0);
	CHECK_OK(sam_stop());
	use_all();
}

static void program_forks(void)
{
	in_child(forking_program);
	CHECK_EQ(fx.tally->delivered, 1);
}

const struct scenario sam_scenarios[] = {
	{"sam-restarts", restarts},
	{"sam-quits", quits},
	{"sam-needs-quorum", needs_quorum},
	{"sam-program-forks", program_forks},
	{NULL, NULL},
};
