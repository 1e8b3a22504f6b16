/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet doctor`: whether this host suits what a configuration asks of it. Needs no daemon.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/doctor/doctor.h"
#include "apps/coronet/doctor/doctor_demands.h"
#include "apps/coronet/doctor/doctor_frames.h"
#include "apps/coronet/doctor/doctor_links.h"
#include "apps/coronet/doctor/doctor_patience.h"
#include "apps/coronet/doctor/doctor_process.h"
#include "apps/coronet/doctor/doctor_rdma.h"
#include "apps/coronet/doctor/doctor_stall.h"
#include "apps/coronet/doctor/doctor_xdp.h"
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/preflight/preflight.h"
#include "rings/base/descriptor.h"
#include "rings/process/privileges.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/** Asks the kernel, since root in a container lacks the capability too. */
static enum cn_doctor_sockets probe_sockets(void)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int size = BUFSIZ;
	bool may_force = setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) == 0;

	cn_descriptor_close(&fd);
	return may_force ? CN_DOCTOR_SOCKETS_UNCAPPED : CN_DOCTOR_SOCKETS_CAPPED;
}

static void fill_addresses(const struct cn_conf *c, struct cn_doctor_patient *p)
{
	for (const struct cn_conf_node *n = c->nodes; n < c->nodes + c->n_nodes; n++) {
		for (uint32_t link = 0; link < CN_CONF_LINKS; link++) {
			p->n_ipv4_addresses += n->ring[link].sa.sa.sa_family == AF_INET;
			p->n_ipv6_addresses += n->ring[link].sa.sa.sa_family == AF_INET6;
		}
	}
}

static int examine(const struct cn_conf *c)
{
	struct cn_doctor_rdma rdma;
	struct cn_doctor_patient p = {.root = "",
		.sched_rr = c->system.sched_rr,
		.exclusive = c->totem.poll_core_exclusive,
		.token_ms =
			c->detector.token_ms != 0 ? c->detector.patience_ms : c->totem.silence_ms,
		.n_nodes = (uint32_t)c->n_nodes};
	char names[CN_DOCTOR_CORES][40];

	if (c->totem.transport == CN_CONF_RDMA) {
		rdma = cn_doctor_rdma_of(c);
		p.rdma = &rdma;
	}
	cn_doctor_demands(c, &p, names);
	if (c->totem.transport != CN_CONF_DPDK) {
		p.sockets = p.rdma != NULL ? CN_DOCTOR_SOCKETS_NONE : probe_sockets();
		fill_addresses(c, &p);
	}
	cn_doctor_process_probe(&p);
	return cn_doctor_examine(&p, stdout) == 0 ? CN_CMD_OK : CN_CMD_FAILED;
}

void cn_cmd_doctor_say_why(const struct cn_conf_diags *d, int err)
{
	bool said = false;

	for (size_t i = 0; i < d->n; i++) {
		if (d->d[i].error) { /* it names its file */
			(void)fprintf(stderr, "coronet doctor: %s\n", d->d[i].text);
			said = true;
		}
	}
	if (!said) {
		(void)fprintf(stderr, "coronet doctor: %s\n", strerror(-err));
	}
}

/** Prints a FIX line for each address that cannot work. @return true if there is none */
static bool report_addresses(const struct cn_conf_diags *d)
{
	bool ok = true;

	for (size_t i = 0; i < d->n; i++) {
		if (d->d[i].needs_fix) {
			(void)printf("FIX  %s\n", d->d[i].text);
			ok = false;
		}
	}
	return ok;
}

static int run(const char *path, uint32_t nodeid)
{
	struct cn_conf_loaded l = {0};
	int status = CN_CMD_FAILED;
	int err = cn_conf_env_system(&l.env, &l.diags);

	l.env.check = cn_preflight_check;
	if (nodeid != 0) {
		l.env.nodeid = nodeid;
	}
	if (err == 0) {
		err = cn_conf_load(path, &l.env, &l.diags, &l.tree, &l.conf);
	}
	if (err == 0) {
		bool conf_ok = report_addresses(&l.diags);

		(void)cn_privileges_raise_memlock(); /* as the daemon does first of all */
		conf_ok &= cn_doctor_links(&l.conf, stdout) == 0;
		conf_ok &= cn_doctor_xdp(&l.conf, stdout) == 0;
		conf_ok &= cn_doctor_frames(&l.conf, stdout) == 0;
		conf_ok &= cn_doctor_patience(&l.conf, "", stdout) == 0;
		conf_ok &= cn_doctor_stall(&l.conf, "", stdout) == 0;
		status = examine(&l.conf) == CN_CMD_OK && conf_ok ? CN_CMD_OK : CN_CMD_FAILED;
	} else {
		cn_cmd_doctor_say_why(&l.diags, err);
	}
	cn_conf_loaded_fini(&l);
	return status;
}

int cn_cmd_doctor(int argc, char **argv)
{
	uint32_t nodeid = 0;
	const char *path = CN_CONF_FILE;

	if (!cn_args_node_and_file(argc, argv, &nodeid, &path)) {
		return CN_CMD_USAGE;
	}
	return run(path, nodeid);
}
