/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the patience comes to; see doctor_patience.h.
 */
#include "apps/coronet/doctor/doctor_patience.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/sbd.h"

uint32_t cn_doctor_patience(const struct cn_conf *c, const char *root, FILE *out)
{
	const struct cn_conf_detector *d = &c->detector;
	const struct cn_doctor_patient host = {.root = root};
	struct cn_doctor x = {.p = &host, .out = out};

	if (c->n_nodes < 2 || d->mode == CN_CONF_CLASSIC) {
		return 0;
	}
	if (d->patience_ms > d->short_patience_ms) {
		cn_doctor_note(&x, true,
			"patience: a silent member stays for %u ms, and a node that is cut off "
			"keeps its quorum as long",
			d->patience_ms);
	} else if (cn_sbd_is_watchdog_only(root)) {
		cn_doctor_say(&x, false, "patience: " CN_SBD_HAZARD);
	}
	return x.n_fix;
}
