/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks the kernel itself, since a seccomp filter, a security module or a user namespace forbids BPF
 * to root too; see permission.h.
 */
#include "dataplane/transport/dpdk/xdp/permission.h"

#include <errno.h>
#include <linux/bpf.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int cn_xdp_permission_probe(void)
{
	/* Like the real program it compares pointers to its stack, for which it needs CAP_PERFMON.
	 */
	static const struct bpf_insn pass[] = {
		{.code = BPF_JMP | BPF_JGT | BPF_X, .dst_reg = BPF_REG_10, .src_reg = BPF_REG_10},
		{.code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_0, .imm = XDP_PASS},
		{.code = BPF_JMP | BPF_EXIT}};
	union bpf_attr attr;
	int fd;

	if (!CN_XDP_PROGRAM_IS_BUILT) {
		return -ENOTSUP;
	}
	memset(&attr, 0, sizeof attr); /* the kernel wants zeros in the whole union */
	attr.prog_type = BPF_PROG_TYPE_XDP;
	attr.insn_cnt = sizeof pass / sizeof *pass;
	attr.insns = (uintptr_t)pass;
	attr.license = (uintptr_t) "BSD-3-Clause";
	fd = (int)syscall(SYS_bpf, BPF_PROG_LOAD, &attr, sizeof attr);
	if (fd < 0) {
		return -errno;
	}
	(void)close(fd);
	return 0;
}

void cn_xdp_permission_explain(int rc, char *why, size_t cap)
{
	if (!CN_XDP_PROGRAM_IS_BUILT) {
		(void)snprintf(why, cap,
			"this build has no XDP program: install clang and libbpf, and build again");
		return;
	}
	(void)snprintf(why, cap, "the XDP program cannot be loaded (%s): %s", strerrordesc_np(-rc),
		rc == -EPERM || rc == -EACCES ? "it needs CAP_BPF, CAP_PERFMON and CAP_NET_ADMIN "
						"on the host, and no filter against bpf()"
					      : "it needs Linux 5.9 with CONFIG_BPF_SYSCALL, and "
						"no filter against bpf()");
}
