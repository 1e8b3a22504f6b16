/* SPDX-License-Identifier: BSD-3-Clause */
/* A handle over queues in static memory, for tests of the library alone; see group_bed.h. */
#include "tests/unit/ipc-shm/group_bed.h"

#include <string.h>

static struct cn_spsc_var_ctl submit_ctl;
static struct cn_spsc_var_ctl deliver_ctl;
static uint64_t submit_data[GROUP_BED_BYTES / sizeof(uint64_t)];
static uint64_t deliver_data[GROUP_BED_BYTES / sizeof(uint64_t)];
static struct cn_spsc_var_prod deliver;

static cs_error_t is_alive(void *env)
{
	(void)env;
	return CS_OK;
}

static void close_link(void *env, bool forked)
{
	(void)env;
	(void)forked;
}

coronet_group_t group_bed_open(void)
{
	static const struct cn_group_link_ops ops = {
		.progress = is_alive, .idle = is_alive, .close = close_link};
	struct cn_group_link link = {.self = {.node = 1, .pid = 1}, .ops = &ops};
	coronet_group_t group = 0;

	memset(&submit_ctl, 0, sizeof submit_ctl);
	memset(&deliver_ctl, 0, sizeof deliver_ctl);
	cn_spsc_var_prod_init(&link.submit, &submit_ctl, submit_data, GROUP_BED_BYTES);
	cn_spsc_var_prod_init(&deliver, &deliver_ctl, deliver_data, GROUP_BED_BYTES);
	cn_spsc_var_cons_init(&link.deliver, &deliver_ctl, deliver_data, GROUP_BED_BYTES);
	return cn_group_open(&link, &group) == CS_OK ? group : 0;
}

bool group_bed_put(uint16_t type, const void *head, size_t head_len, const void *body, size_t len)
{
	uint32_t total = (uint32_t)(head_len + len);
	uint8_t *dst;

	if (deliver.head + CN_SPSC_VAR_BYTES(total) > GROUP_BED_BYTES ||
		cn_spsc_var_claim(&deliver, total, &dst) != 0) {
		return false;
	}
	memcpy(dst, head, head_len);
	memcpy(dst + head_len, body, len);
	cn_spsc_var_commit(&deliver, total, type, 0);
	(void)cn_spsc_var_publish(&deliver);
	return true;
}
