/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Compares sysctls with what the node list needs; see doctor_large.h.
 */
#include "apps/coronet/doctor/doctor_large.h"

#include "dataplane/transport/socket.h"

#include <stdlib.h>
#include <string.h>

/** Compares a sysctl with its least value. One that this namespace does not show gets no line. */
static void at_least(struct cn_doctor *x, const char *subject, const char *name, uint32_t needed)
{
	char path[CN_DOCTOR_PATH];
	char line[CN_DOCTOR_LINE];

	(void)snprintf(path, sizeof path, "%s", name);
	for (char *dot = strchr(path, '.'); dot != NULL; dot = strchr(dot, '.')) {
		*dot = '/';
	}
	if (!cn_doctor_read(x, line, "/proc/sys/%s", path)) {
		return;
	}
	if (strtoull(line, NULL, 10) >= needed) {
		cn_doctor_say(x, true, "%s: %s is %s", subject, name, line);
	} else {
		cn_doctor_say(x, false,
			"%s: %s is %s, too little for %u nodes, so packets can be dropped: "
			"`sysctl %s=%u`",
			subject, name, line, x->p->n_nodes, name, needed);
	}
}

/** The table is shared with all other traffic of the host, which gets as much room again. */
static void neighbour_table(struct cn_doctor *x, const char *family, uint32_t n_addresses)
{
	char name[CN_DOCTOR_PATH];

	if (n_addresses == 0) {
		return;
	}
	(void)snprintf(name, sizeof name, "net.%s.neigh.default.gc_thresh2", family);
	at_least(x, "neighbour table", name, 2 * n_addresses);
	(void)snprintf(name, sizeof name, "net.%s.neigh.default.gc_thresh3", family);
	at_least(x, "neighbour table", name, 4 * n_addresses);
}

void cn_doctor_large(struct cn_doctor *x)
{
	const struct cn_doctor_patient *p = x->p;

	if (p->n_nodes <= CN_DOCTOR_SMALL_CLUSTER) {
		return;
	}
	neighbour_table(x, "ipv4", p->n_ipv4_addresses);
	neighbour_table(x, "ipv6", p->n_ipv6_addresses);
	if (p->sockets == CN_DOCTOR_SOCKETS_UNCAPPED) {
		cn_doctor_say(x, true, "socket buffers: this user may exceed the kernel's limits");
	} else if (p->sockets == CN_DOCTOR_SOCKETS_CAPPED) {
		at_least(x, "socket buffers", "net.core.rmem_max", CN_SOCKET_BUF_DEFAULT);
		at_least(x, "socket buffers", "net.core.wmem_max",
			CN_SOCKET_BUF_DEFAULT + p->n_nodes * CN_SOCKET_NEIGHBOUR_QUEUE);
	}
}
