/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The advice on leases and patience; see doctor_patience.h.
 */
#include "apps/coronet/doctor/doctor_patience.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/conf.h"

void cn_doctor_patience(const struct cn_conf *c, FILE *out)
{
	const struct cn_conf_detector *d = &c->detector;
	struct cn_doctor x = {.out = out};
	uint32_t interval_ms = d->interval_us / 1000;
	uint64_t long_lease_ms = (uint64_t)c->totem.silence_ms + c->totem.consensus_ms;

	if (c->n_nodes < 2 || d->patience_ms <= d->lease_ms + interval_ms) {
		return;
	}
	cn_doctor_say(&x, true,
		"patience: %sa silent member stays for %u ms, but an outage of %u ms suspends "
		"quorum",
		d->patience == CN_CONF_PATIENCE_AUTO ? "under the name corosync " : "",
		d->patience_ms, d->lease_ms);
	cn_doctor_say(&x, true,
		"patience: `token_coefficient: %u` and `consensus: %u` would keep quorum as long "
		"as Corosync does; with sbd, then add %llu ms to stonith-watchdog-timeout",
		c->totem.token_coefficient_ms, c->totem.consensus_ms,
		(unsigned long long)(long_lease_ms - d->lease_ms));
}
