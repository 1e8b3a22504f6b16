/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What would make a node faster: polling, pinning, AES-GCM, hugepages, jumbo frames and the short
 * patience. Each has a price, so the lack of one is no fault of the host.
 */
#ifndef CN_DOCTOR_SPEED_H
#define CN_DOCTOR_SPEED_H

#include "apps/coronet/doctor/doctor_frames.h"
#include "apps/coronet/doctor/doctor_host.h"

/** The number of kinds of advice. */
#define CN_DOCTOR_ADVICE_KINDS 6u

/** What has been seen of the node, beside its configuration. */
struct cn_doctor_speed_host {
	const char *root; /**< where proc, sys and usr are: "" on a host */
	uint32_t n_cpus;
	bool has_normal_pages; /**< the running daemon has packet buffers on them */
	struct cn_doctor_mtus mtus;
};

/** One optimisation that the node lacks. The texts have no full stop. */
struct cn_doctor_advice {
	const char *kind; /**< machine-readable name of the advice */
	const char *seen;
	char setting[CN_DOCTOR_LINE];
	const char *price;
};

/** @return the number of things that are missing, which are in `ret`. @role any */
CN_MUST_CHECK uint32_t cn_doctor_speed(const struct cn_conf *c,
	const struct cn_doctor_speed_host *host,
	struct cn_doctor_advice ret[CN_DOCTOR_ADVICE_KINDS]);

#endif
