/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The XDP program's object, and the calls of libbpf; see program.h.
 */
#include "dataplane/transport/dpdk/xdp/program.h"

#include "dataplane/transport/dpdk/eal_log.h"
#include "rings/base/assert.h"

#include <bpf/libbpf.h>
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* Written by embed.py. */
extern const unsigned char cn_xdp_object[];
extern const size_t cn_xdp_object_len;

int cn_xdp_program_open(const struct cn_xdp_rule *rule)
{
	const unsigned char *mark =
		memmem(cn_xdp_object, cn_xdp_object_len, CN_XDP_RULE_MARK, sizeof CN_XDP_RULE_MARK);
	int fd = memfd_create("coronet-xdp", MFD_CLOEXEC);

	cn_assert(mark != NULL);
	if (fd < 0) {
		return -errno;
	}
	if (write(fd, cn_xdp_object, cn_xdp_object_len) != (ssize_t)cn_xdp_object_len ||
		pwrite(fd, rule, sizeof *rule, mark - cn_xdp_object) != sizeof *rule) {
		(void)close(fd);
		return -ENOMEM;
	}
	return fd;
}

int cn_xdp_program_detach(unsigned if_index)
{
	return bpf_xdp_detach((int)if_index, 0, NULL);
}

static __attribute__((format(printf, 2, 0))) int capture(
	enum libbpf_print_level level, const char *fmt, va_list ap)
{
	char line[CN_EAL_LOG_MAX / 2];

	if (level == LIBBPF_WARN) {
		(void)vsnprintf(line, sizeof line, fmt, ap);
		cn_eal_log_add("%.*s", (int)strcspn(line, "\n"), line);
	}
	return 0;
}

void cn_xdp_program_capture_log(bool on)
{
	static libbpf_print_fn_t before; /* the application of an embedded node may use libbpf */

	before = libbpf_set_print(on ? capture : before);
}
