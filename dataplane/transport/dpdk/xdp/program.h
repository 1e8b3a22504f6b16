/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The XDP program, filter.bpf.c, as a file for DPDK's driver, which loads and attaches it. The
 * object is part of the transport's module. A build without clang has program_none.c instead.
 */
#ifndef CN_XDP_PROGRAM_H
#define CN_XDP_PROGRAM_H

#include "dataplane/transport/dpdk/xdp/rule.h"
#include "rings/base/bits.h"

#include <stdbool.h>

/**
 * Writes the object with this rule to an anonymous file.
 *
 * @return the file's descriptor; -ENOTSUP: the build has no XDP program; another -errno
 * @role control
 */
CN_MUST_CHECK int cn_xdp_program_open(const struct cn_xdp_rule *rule);

/** Removes the XDP program of an interface. @return 0; -errno. @role control */
CN_MUST_CHECK int cn_xdp_program_detach(unsigned if_index);

/** While on, libbpf's errors, which say why a card refuses, go to eal_log.h. @role control, or
 * helper */
void cn_xdp_program_capture_log(bool on);

#endif
