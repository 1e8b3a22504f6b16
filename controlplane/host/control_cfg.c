/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control loop does for the engine by which the daemon is managed: tells it the links of
 * nodes, opens the log files anew.
 */
#include "controlplane/host/control_internal.h"
#include "controlplane/log/log.h"
#include "controlplane/status/status_collect.h"

#include <string.h>

/** What Corosync takes off a packet for its headers [bytes], and packets unless netmtu says. */
#define HEADERS 90u
#define NETMTU  1500u

static void describe_link(
	const struct cn_control *c, const union cn_conf_sockaddr *a, struct cn_node_link *ret)
{
	const struct cn_conf_totem *t = &c->conf.conf->totem;

	ret->up = cn_status_collect_link_up(&c->report, ret->number);
	ret->family = a->sa.sa_family;
	ret->mtu = (t->netmtu != 0 ? t->netmtu : NETMTU) - HEADERS;
	if (ret->family == AF_INET6) {
		memcpy(ret->addr, &a->in6.sin6_addr, sizeof a->in6.sin6_addr);
	} else {
		memcpy(ret->addr, &a->in.sin_addr, sizeof a->in.sin_addr);
	}
}

static uint32_t manage_links(void *env, uint32_t node, struct cn_node_link *ret, uint32_t cap)
{
	const struct cn_control *c = env;
	const struct cn_conf_node *n = cn_conf_find_node(c->conf.conf, node);
	uint32_t count = 0;

	for (unsigned i = 0; n != NULL && i < CN_CONF_LINKS && count < cap; i++) {
		if (n->ring[i].text != NULL) {
			ret[count] = (struct cn_node_link){.number = (uint8_t)i};
			describe_link(c, &n->ring[i].sa, &ret[count]);
			count++;
		}
	}
	return count;
}

static bool manage_knet_links(void *env, uint32_t node, struct cn_link_to_node *ret, uint32_t cap)
{
	const struct cn_links_report *report = cn_control_links(env);

	if (report == NULL) {
		return false;
	}
	memset(ret, 0, cap * sizeof *ret);
	for (const struct cn_link_status *row = report->row; row < report->row + report->n; row++) {
		if (row->node == node && row->link < cap) {
			ret[row->link] = (struct cn_link_to_node){
				.enabled = true, .connected = row->up, .mtu = row->mtu};
		}
	}
	return true;
}

/** Whatever else is under way, this is the end. */
static void manage_die(void *env, int status)
{
	struct cn_control *c = env;

	c->die_wanted = true;
	c->exit_status = (enum cn_exit_status)status;
}

static int manage_reopen_logs(void *env)
{
	int rc = cn_log_reopen();

	(void)env;
	if (rc == 0) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "Log files reopened.");
	} else {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Cannot reopen a log file: %s. Check its directory and disk, then run "
			"corosync-cfgtool -L.",
			strerrordesc_np(-rc));
	}
	return rc;
}

static void manage_reload_ask(void *env, cn_manage_agreed fn, void *arg)
{
	struct cn_control *c = env;

	cn_precheck_ask(&c->precheck, fn, arg);
}

static void manage_reload(void *env, cn_manage_reloaded fn, void *arg, uint64_t id)
{
	struct cn_control *c = env;

	cn_rekey_reloading(&c->rekey);
	cn_reload_run(&c->reload, fn, arg, id);
}

static void manage_key_phase(void *env, const struct cn_key_phase *phase)
{
	struct cn_control *c = env;

	cn_rekey_heard(&c->rekey, phase);
}

const struct cn_manage *cn_control_manage(struct cn_control *c)
{
	c->manage = (struct cn_manage){.size = sizeof c->manage,
		.env = c,
		.links = manage_links,
		.die = manage_die,
		.reopen_logs = manage_reopen_logs,
		.reload_ask = manage_reload_ask,
		.key_phase = manage_key_phase,
		.reload = manage_reload,
		.knet_links = manage_knet_links};
	return &c->manage;
}
