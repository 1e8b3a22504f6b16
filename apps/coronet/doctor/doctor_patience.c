/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the patience comes to; see doctor_patience.h.
 */
#include "apps/coronet/doctor/doctor_patience.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/conf.h"

#include <string.h>

#define UNITS "/etc/systemd/system"

static bool names_disk(const struct cn_doctor *x, const char *file)
{
	char value[CN_DOCTOR_LINE];

	return cn_doctor_read_field(x, file, "SBD_DEVICE=", value) &&
	       value[strspn(value, "\"' \t")] == '/';
}

/** With a disk, a fence is a message that sbd obeys. Without one, the others only wait. */
static bool has_watchdog_only_sbd(const struct cn_doctor *x)
{
	return (cn_doctor_exists(x, UNITS "/corosync.service.requires/sbd.service") ||
		       cn_doctor_exists(x, UNITS "/pacemaker.service.requires/sbd.service")) &&
	       !names_disk(x, "/etc/default/sbd") && !names_disk(x, "/etc/sysconfig/sbd");
}

uint32_t cn_doctor_patience(const struct cn_conf *c, const char *root, FILE *out)
{
	const struct cn_conf_detector *d = &c->detector;
	const struct cn_doctor_patient host = {.root = root};
	struct cn_doctor x = {.p = &host, .out = out};

	if (c->n_nodes < 2 || d->mode == CN_CONF_CLASSIC) {
		return 0;
	}
	if (d->patience_ms > d->short_patience_ms) {
		cn_doctor_say(&x, true,
			"patience: %sa silent member stays for %u ms, and a node that is cut off "
			"keeps its quorum as long",
			d->patience == CN_CONF_PATIENCE_AUTO ? "under the name corosync " : "",
			d->patience_ms);
	} else if (has_watchdog_only_sbd(&x)) {
		cn_doctor_say(&x, false,
			"patience: it is short, and sbd has no disk. If a crashed daemon restarts "
			"before sbd reboots its host, resources run on two nodes at once. Write "
			"`patience: corosync` into the section totem on all nodes");
	}
	return x.n_fix;
}
