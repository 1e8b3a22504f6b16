/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Loads the XDP program, filter.bpf.c, and attaches it to a card. The object is part of the
 * transport's module. A build without clang has program_none.c instead.
 *
 * The program runs in the card's driver or not at all. Generic XDP would be no faster than
 * slow_path.h, would turn the host's GRO off, and cannot tell a batch of datagrams from one.
 */
#ifndef CN_XDP_PROGRAM_H
#define CN_XDP_PROGRAM_H

#include "dataplane/transport/dpdk/xdp/rtnetlink.h"
#include "dataplane/transport/dpdk/xdp/rule.h"

struct bpf_object;

/** Zeroed: there is none. */
struct cn_xdp_program {
	struct bpf_object *object;
	struct cn_xdp_shared *shared; /**< its rule is empty at first */
	uint32_t id;                  /**< as the interface reports it */
	unsigned if_index;            /**< 0: not attached */
	int fd;
	int link_fd; /**< -1: the program would outlast a killed daemon */
};

/**
 * The first half of cn_xdp_program_open(): no card has the program yet.
 *
 * @return 0; -errno
 * @role control, or helper
 */
CN_MUST_CHECK int cn_xdp_program_load(struct cn_xdp_program *p, char *why, size_t cap);

/**
 * Loads and attaches the program.
 *
 * @param p    zeroed; stays so on failure
 * @param card its XDP program, which must be none or a dead daemon's, is replaced
 * @param why  [cap] the cause, on failure, with the driver's words if it has any
 * @return 0; -errno
 * @role control, or helper
 */
CN_MUST_CHECK int cn_xdp_program_open(
	struct cn_xdp_program *p, const struct cn_rtnetlink_link *card, char *why, size_t cap);

/** Redirects a receive queue to an AF_XDP socket. @return 0; -errno. @role control, or helper */
CN_MUST_CHECK int cn_xdp_program_redirect(const struct cn_xdp_program *p, uint32_t queue, int fd);

/** Detaches the program, unless another has replaced it. @role control, or helper */
void cn_xdp_program_close(struct cn_xdp_program *p);

#endif
