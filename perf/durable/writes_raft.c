/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Debian's libraft, with its libuv backend, as a contender of writes.h. Options: dir, host (1 to
 * 3), and reads=1 for a barrier in the place of each write: libraft has no other read that cannot
 * be stale. The writes between two polls are one batch. The state is empty, and no snapshot is
 * taken.
 */
#include "apps/bench/writes/writes.h"

#include <raft.h>
#include <raft/uv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct raft_buffer batch[WRITES_BURST];
static unsigned n_batch;
static uv_loop_t loop;
static uv_timer_t timer;
static struct raft server;
static uint64_t host;
static unsigned n_applied;
static bool reads;

static void check(const char *what, int rc)
{
	if (rc != 0) {
		writes_fail(what, raft_strerror(rc));
	}
}

static void *must(void *p)
{
	check("memory", p == NULL ? RAFT_NOMEM : 0);
	return p;
}

static int apply(struct raft_fsm *fsm, const struct raft_buffer *entry, void **result)
{
	(void)fsm;
	*result = NULL;
	n_applied++;
	writes_committed();
	if (memcmp(entry->base, &host, sizeof host) == 0) {
		writes_ended(true);
	}
	return 0;
}

static void release(struct raft_apply *request, int status, void *result)
{
	(void)result;
	free(request);
	check("a write", status);
}

static void passed(struct raft_barrier *request, int status)
{
	free(request);
	check("a read", status);
	n_applied++;
	writes_ended(true);
}

static void wake(uv_timer_t *t)
{
	uv_stop(t->loop);
}

void contender_open(void)
{
	static struct raft_uv_transport transport;
	static struct raft_io io;
	static struct raft_fsm fsm = {.version = 1, .apply = apply};
	static const char *const addresses[] = {
		"10.77.0.1:9001", "10.77.0.2:9001", "10.77.0.3:9001"};
	struct raft_configuration members;
	const char *address;
	raft_id leader = 0;

	host = strtoull(writes_option("host", "1"), NULL, 10);
	reads = writes_option("reads", NULL) != NULL;
	raft_configuration_init(&members);
	for (raft_id id = 1; id <= 3; id++) {
		check("members",
			raft_configuration_add(&members, id, addresses[id - 1], RAFT_VOTER));
	}
	check("libuv", uv_loop_init(&loop) != 0 || uv_timer_init(&loop, &timer) != 0);
	check("transport", raft_uv_tcp_init(&transport, &loop));
	check("directory", raft_uv_init(&io, &loop, writes_option("dir", "."), &transport));
	raft_uv_set_connect_retry_delay(&io, 50);
	check("init", raft_init(&server, &io, &fsm, host, addresses[(host - 1) % 3]));
	check("bootstrap", raft_bootstrap(&server, &members));
	raft_set_pre_vote(&server, true);
	raft_set_snapshot_threshold(&server, 1u << 31);
	check("start", raft_start(&server));
	while (leader == 0) {
		contender_poll(10);
		raft_leader(&server, &leader, &address);
	}
}

bool contender_leads(void)
{
	return raft_state(&server) == RAFT_LEADER;
}

bool contender_write(const void *data, size_t len)
{
	if (reads) {
		check("barrier",
			raft_barrier(&server, must(malloc(sizeof(struct raft_barrier))), passed));
		return true;
	}
	batch[n_batch] = (struct raft_buffer){.base = must(raft_malloc(len)), .len = len};
	memcpy(batch[n_batch].base, data, len);
	memcpy(batch[n_batch++].base, &host, sizeof host);
	return true;
}

void contender_poll(int timeout_ms)
{
	n_applied = 0;
	if (n_batch != 0) {
		check("apply", raft_apply(&server, must(malloc(sizeof(struct raft_apply))), batch,
				       n_batch, release));
		n_batch = 0;
	}
	(void)uv_run(&loop, UV_RUN_NOWAIT);
	if (n_applied == 0 && timeout_ms != 0) {
		(void)uv_timer_start(&timer, wake, (uint64_t)timeout_ms, 0);
		(void)uv_run(&loop, UV_RUN_ONCE);
		(void)uv_timer_stop(&timer);
	}
}
