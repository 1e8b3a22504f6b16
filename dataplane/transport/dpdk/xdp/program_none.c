/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * program.h for a build without clang or libbpf.
 */
#include "dataplane/transport/dpdk/xdp/program.h"

#include <errno.h>
#include <stdio.h>

int cn_xdp_program_open(
	struct cn_xdp_program *p, const struct cn_rtnetlink_link *card, char *why, size_t cap)
{
	(void)p;
	(void)card;
	(void)snprintf(why, cap,
		"this build has no XDP program: install clang and libbpf, and build again");
	return -ENOTSUP;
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
