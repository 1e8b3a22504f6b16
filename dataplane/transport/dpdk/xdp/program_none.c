/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * program.h for a build without clang or libbpf.
 */
#include "dataplane/transport/dpdk/xdp/program.h"

#include "dataplane/transport/dpdk/xdp/permission.h"

#include <errno.h>

int cn_xdp_program_load(struct cn_xdp_program *p, char *why, size_t cap)
{
	(void)p;
	cn_xdp_permission_explain(-ENOTSUP, why, cap);
	return -ENOTSUP;
}

int cn_xdp_program_open(
	struct cn_xdp_program *p, const struct cn_rtnetlink_link *card, char *why, size_t cap)
{
	(void)card;
	return cn_xdp_program_load(p, why, cap);
}

int cn_xdp_program_redirect(const struct cn_xdp_program *p, uint32_t queue, int fd)
{
	(void)p;
	(void)queue;
	(void)fd;
	return -ENOTSUP;
}

void cn_xdp_program_close(struct cn_xdp_program *p)
{
	(void)p;
}
