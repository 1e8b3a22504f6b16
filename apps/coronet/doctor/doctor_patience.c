/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the patience comes to; see doctor_patience.h.
 */
#include "apps/coronet/doctor/doctor_patience.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/conf.h"

void cn_doctor_patience(const struct cn_conf *c, FILE *out)
{
	const struct cn_conf_detector *d = &c->detector;
	struct cn_doctor x = {.out = out};

	if (c->n_nodes >= 2 && d->patience_ms > d->short_patience_ms) {
		cn_doctor_say(&x, true,
			"patience: %sa silent member stays for %u ms, and a node that is cut off "
			"keeps its quorum as long",
			d->patience == CN_CONF_PATIENCE_AUTO ? "under the name corosync " : "",
			d->patience_ms);
	}
}
