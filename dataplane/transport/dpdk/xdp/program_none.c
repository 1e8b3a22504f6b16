/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * program.h for a build without clang or libbpf.
 */
#include "dataplane/transport/dpdk/xdp/program.h"

#include <errno.h>

int cn_xdp_program_open(const struct cn_xdp_rule *rule)
{
	(void)rule;
	return -ENOTSUP;
}

int cn_xdp_program_detach(unsigned if_index)
{
	(void)if_index;
	return -ENOTSUP;
}

void cn_xdp_program_capture_log(bool on)
{
	(void)on;
}
