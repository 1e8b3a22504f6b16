/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The stall that two failing hosts can cause; see doctor_stall.h.
 */
#include "apps/coronet/doctor/doctor_stall.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/conf.h"

#include <inttypes.h>

/** The watchdog has 60 s. The rest is left for its last update, and for the new ring to form. */
#define STALL_MAX_MS 48000

/**
 * @return the highest token_coefficient with which twice Corosync's patience stays within
 * STALL_MAX_MS; negative if there is none
 */
static int64_t fitting_coefficient(const struct cn_conf *c)
{
	const struct cn_conf_detector *d = &c->detector;
	int64_t n_extra = (int64_t)c->n_nodes - 2;
	int64_t written_token_ms = c->totem.token_ms - n_extra * c->totem.token_coefficient_ms;
	int64_t written_consensus_ms = (int64_t)d->short_patience_ms - d->token_ms;
	int64_t both_ms = STALL_MAX_MS / 2 - (int64_t)d->interval_us / 1000;
	/* Unless the file sets it, the consensus timeout is 1.2 token timeouts. */
	int64_t token_ms =
		written_consensus_ms != 0 ? both_ms - written_consensus_ms : both_ms * 5 / 11;

	return token_ms >= written_token_ms ? (token_ms - written_token_ms) / n_extra : -1;
}

uint32_t cn_doctor_stall(const struct cn_conf *c, const char *root, FILE *out)
{
	const struct cn_doctor_patient host = {.root = root};
	struct cn_doctor x = {.p = &host, .out = out};
	uint64_t stall_ms = 2 * (uint64_t)c->detector.patience_ms;
	char remedy[64] = "lower `token`, and `consensus` if it is set,";
	int64_t coefficient;

	if (c->n_nodes < 3 || c->detector.mode == CN_CONF_CLASSIC || stall_ms <= STALL_MAX_MS) {
		return 0;
	}
	coefficient = fitting_coefficient(c);
	if (coefficient >= 0) {
		(void)snprintf(remedy, sizeof remedy, "write `token_coefficient: %" PRId64 "`",
			coefficient);
	}
	cn_doctor_note(&x, !cn_doctor_exists(&x, "/etc/pve"),
		"patience: two hosts that fail in turn can stop all messages for %" PRIu64
		" s, and each further one for another patience. For a watchdog of 60 s, as "
		"Proxmox VE has, %s in the section totem on all nodes",
		(stall_ms + 999) / 1000, remedy);
	return x.n_fix;
}
