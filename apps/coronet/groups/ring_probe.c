/* SPDX-License-Identifier: BSD-3-Clause */
/* The probe of the ring; see ring_probe.h. It uses libcpg, which every release's daemon serves. */
#include "apps/coronet/groups/ring_probe.h"

#include "rings/base/clock.h"

#include <corosync/cpg.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

/** The first message may find the token at this node. The next one needs a whole rotation. */
#define PROBES  2u
#define POLL_MS 10

static unsigned n_delivered;

static void count_delivery(cpg_handle_t handle, const struct cpg_name *group, uint32_t node,
	uint32_t pid, void *data, size_t len)
{
	(void)handle, (void)group, (void)node, (void)pid, (void)data, (void)len;
	n_delivered++;
}

static cs_error_t exchange(cpg_handle_t handle, const struct cpg_name *group, cn_ns deadline)
{
	unsigned n_sent = 0;
	const struct iovec message = {.iov_base = &n_sent, .iov_len = sizeof n_sent};
	bool has_joined = false;

	for (n_delivered = 0; n_delivered < PROBES; (void)poll(NULL, 0, POLL_MS)) {
		cs_error_t err;

		if (cn_clock_now() >= deadline) {
			return CS_ERR_TIMEOUT;
		}
		if (!has_joined) {
			err = cpg_join(handle, group);
			has_joined = err == CS_OK;
		} else if (n_sent == n_delivered) {
			err = cpg_mcast_joined(handle, CPG_TYPE_SAFE, &message, 1);
			n_sent += err == CS_OK;
		} else {
			err = cpg_dispatch(handle, CS_DISPATCH_ALL);
		}
		if (err != CS_OK && err != CS_ERR_TRY_AGAIN) {
			return err;
		}
	}
	return CS_OK;
}

cs_error_t cn_ring_probe(cn_ns timeout)
{
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = count_delivery};
	const cn_ns now = cn_clock_now();
	struct cpg_name group = {0};
	cpg_handle_t handle;
	cs_error_t err = cpg_initialize(&handle, &callbacks);

	if (err != CS_OK) {
		return err;
	}
	group.length = (uint32_t)snprintf(
		group.value, sizeof group.value, "coronet.probe.%d.%x", getpid(), (unsigned)now);
	err = exchange(handle, &group, now + timeout);
	(void)cpg_finalize(handle); /* the probe's result is already known */
	return err;
}
