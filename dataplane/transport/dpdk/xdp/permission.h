/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether this process could load the XDP program, and the words for why not. It needs neither
 * libbpf nor the program, so `coronet doctor` can ask.
 */
#ifndef CN_XDP_PERMISSION_H
#define CN_XDP_PERMISSION_H

#include <stddef.h>

/**
 * Loads a program that passes everything, and closes it.
 *
 * @return 0; -ENOTSUP: this build has no XDP program; the kernel's -errno
 * @role any
 */
int cn_xdp_permission_probe(void);

/** Writes cause and remedy of such a -errno to why[cap]. @role any */
void cn_xdp_permission_explain(int rc, char *why, size_t cap);

#endif
