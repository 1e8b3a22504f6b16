/* SPDX-License-Identifier: BSD-3-Clause */
/* Misuses the calls of coronet/replica.h on a running, quorate daemon. Each must give its error. */
#include <coronet/coronet.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#define EXPECT(got, wanted) expect(#got, (long)(got), (long)(wanted), __LINE__)

static coronet_group_t group;
static unsigned n_checks;
static uint64_t n_applied, n_done;
static bool leave_in_apply;
static char big[CORONET_WRITE_MAX + 1];

static void expect(const char *what, long got, long wanted, int line)
{
	if (got != wanted) {
		(void)fprintf(stderr, "line %d: %s is %ld, not %ld\n", line, what, got, wanted);
		exit(1);
	}
	n_checks++;
}

static void apply(void *context, const struct coronet_write *write)
{
	(void)context;
	EXPECT(write->index, ++n_applied);
	EXPECT(coronet_replica_poll(group, 0, NULL), CS_ERR_BAD_OPERATION);
	if (leave_in_apply) {
		EXPECT(coronet_leave(group), CS_OK);
	}
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	EXPECT(number, ++n_done);
	EXPECT(result, CS_OK);
}

/* A single replica transfers nothing. */

static bool snapshot_begin(void *context)
{
	(void)context;
	abort();
}

static long snapshot_read(void *context, void *buf)
{
	(void)buf;
	return snapshot_begin(context);
}

static void begin_or_end(void *context)
{
	(void)snapshot_begin(context);
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	(void)data;
	(void)len;
	return snapshot_begin(context);
}

static const struct coronet_replica_config good = {.size = sizeof good,
	.replicas = 1,
	.apply = apply,
	.done = done,
	.snapshot_begin = snapshot_begin,
	.snapshot_read = snapshot_read,
	.snapshot_end = begin_or_end,
	.restore_begin = begin_or_end,
	.restore_chunk = restore_chunk};

static void bad_settings(void)
{
	struct coronet_replica_config bad[] = {good, good, good, good, good, good};
	struct coronet_replica_status status;
	struct coronet_event event;
	size_t n = 0;

	bad[0].size = 0;
	bad[1].replicas = 0;
	bad[2].replicas = CORONET_REPLICAS_MAX + 1;
	bad[3].backlog = (1u << 20) - 1;
	bad[4].backlog = SIZE_MAX;
	bad[5].restore_chunk = NULL;
	EXPECT(coronet_join("plain", &group), CS_OK);
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		EXPECT(coronet_replicate(group, &bad[i]), CS_ERR_INVALID_PARAM);
	}
	EXPECT(coronet_replicate(group, NULL), CS_ERR_INVALID_PARAM);
	EXPECT(coronet_replica_write(group, "x", 1, NULL), CS_ERR_BAD_OPERATION);
	EXPECT(coronet_replica_poll(group, 0, NULL), CS_ERR_BAD_OPERATION);
	EXPECT(coronet_replica_status(group, &status), CS_ERR_BAD_OPERATION);
	while (n == 0) {
		(void)coronet_wait(group, 100);
		EXPECT(coronet_poll(group, &event, 1, &n), CS_OK);
	}
	EXPECT(coronet_replicate(group, &good), CS_ERR_BAD_OPERATION);
	EXPECT(coronet_leave(group), CS_OK);
	EXPECT(coronet_replicate(group, &good), CS_ERR_BAD_HANDLE);
}

/** An event loop without a timeout: a lost wake-up hangs it. */
static void sleep_until_done(uint64_t number)
{
	struct pollfd p = {.events = POLLIN};
	size_t n;

	EXPECT(coronet_fd(group, &p.fd), CS_OK);
	while (n_done < number) {
		EXPECT(coronet_replica_poll(group, 0, &n), CS_OK);
		EXPECT(n != 0 || poll(&p, 1, -1) == 1, true);
	}
}

int main(void)
{
	struct coronet_replica_status status = {0};
	struct coronet_event event;
	uint64_t number = 0;
	cs_error_t rc;
	void *buf;
	size_t n;

	bad_settings();
	EXPECT(coronet_join("replicated", &group), CS_OK);
	EXPECT(coronet_replicate(group, &good), CS_OK);
	EXPECT(coronet_replicate(group, &good), CS_ERR_EXIST);
	EXPECT(coronet_poll(group, &event, 1, &n), CS_ERR_BAD_OPERATION);
	EXPECT(coronet_replica_status(group, NULL), CS_ERR_INVALID_PARAM);
	EXPECT(coronet_replica_write(group, "x", 1, NULL), CS_ERR_TRY_AGAIN);
	while (status.state != CORONET_REPLICA_READY) {
		EXPECT(coronet_replica_poll(group, -1, NULL), CS_OK);
		EXPECT(coronet_replica_status(group, &status), CS_OK);
	}
	EXPECT(coronet_send(group, "x", 1, CORONET_SAFE), CS_ERR_BAD_OPERATION);
	EXPECT(coronet_claim(group, 1, &buf), CS_ERR_BAD_OPERATION);
	EXPECT(coronet_replica_write(group, NULL, 1, NULL), CS_ERR_INVALID_PARAM);
	EXPECT(coronet_replica_write(group, big, sizeof big, NULL), CS_ERR_TOO_BIG);
	EXPECT(coronet_replica_write(group, NULL, 0, &number), CS_OK);
	EXPECT(coronet_replica_write(group, big, CORONET_WRITE_MAX, &number), CS_OK);
	EXPECT(coronet_replica_write(group, big, CORONET_WRITE_MAX, &number), CS_ERR_TRY_AGAIN);
	EXPECT(number, 2);
	sleep_until_done(2);

	leave_in_apply = true;
	EXPECT(coronet_replica_write(group, "x", 1, NULL), CS_OK);
	EXPECT(coronet_replica_write(group, "y", 1, NULL), CS_OK);
	while ((rc = coronet_replica_poll(group, -1, NULL)) == CS_OK) {
	}
	EXPECT(rc, CS_ERR_BAD_HANDLE);
	EXPECT(n_applied, 3);
	EXPECT(coronet_replica_write(group, "x", 1, NULL), CS_ERR_BAD_HANDLE);
	printf("%u checks of the calls\n", n_checks);
	return 0;
}
