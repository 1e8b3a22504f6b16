/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Memory and addresses of a configuration. Called by the apply step, which fills it, and by who
 * owns one at last.
 */
#include "controlplane/config/conf.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void log_fini(struct cn_conf_log *l)
{
	free(l->subsys);
	free(l->logfile);
}

void cn_conf_fini(struct cn_conf *c)
{
	if (c == NULL) {
		return;
	}
	free(c->file);
	free(c->state_dir);
	free(c->former_state_dirs[0]);
	free(c->former_state_dirs[1]);
	free(c->totem.cluster_name);
	free(c->totem.crypto_cipher);
	free(c->totem.crypto_hash);
	free(c->totem.crypto_model);
	free(c->totem.keyfile);
	free(c->knet.compression_model);
	for (size_t i = 0; i < CN_CONF_LINKS; i++) {
		free(c->link[i].knet_transport);
		free(c->link[i].mcastaddr);
	}
	for (size_t i = 0; i < CN_CONF_PORTS; i++) {
		free(c->dpdk.port[i].device);
		free(c->dpdk.port[i].address);
		free(c->dpdk.port[i].gateway);
	}
	free(c->dpdk.eal_args);
	free(c->dpdk.eal);
	free(c->rdma.device);
	for (size_t i = 0; i < c->n_nodes; i++) {
		free(c->nodes[i].name);
		free(c->nodes[i].watch.text);
		for (size_t k = 0; k < CN_CONF_LINKS; k++) {
			free(c->nodes[i].ring[k].text);
		}
	}
	free(c->nodes);
	log_fini(&c->logging.all);
	for (size_t i = 0; i < c->logging.n_subsys; i++) {
		log_fini(&c->logging.subsys[i]);
	}
	free(c->system.helper_cpus);
	free(c->system.priority);
	free(c->system.state_dir);
	free(c->uids);
	free(c->gids);
	memset(c, 0, sizeof *c);
}

int cn_conf_string(char **dst, const char *text)
{
	char *copy = NULL;

	if (text != NULL) {
		size_t len = strlen(text) + 1;
		copy = malloc(len);
		if (copy == NULL) {
			return -ENOMEM;
		}
		memcpy(copy, text, len);
	}
	free(*dst);
	*dst = copy;
	return 0;
}

bool cn_conf_is_knet(const struct cn_conf *c)
{
	return c->totem.transport == CN_CONF_KNET ||
	       (c->totem.transport == CN_CONF_DPDK && c->dpdk.form == CN_CONF_FORM_KNET);
}

unsigned cn_conf_first_link(const struct cn_conf *c)
{
	for (unsigned i = 0; i < CN_CONF_LINKS && c->totem.transport == CN_CONF_KNET; i++) {
		if (c->link[i].has_addresses) {
			return i;
		}
	}
	return 0;
}

const struct cn_conf_node *cn_conf_find_node(const struct cn_conf *c, uint32_t nodeid)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		if (c->nodes[i].nodeid == nodeid) {
			return &c->nodes[i];
		}
	}
	return NULL;
}

const char *cn_conf_addr_text(const union cn_conf_sockaddr *a, char *ret, size_t cap)
{
	const char *text = NULL;

	if (a->sa.sa_family == AF_INET) {
		text = inet_ntop(AF_INET, &a->in.sin_addr, ret, (socklen_t)cap);
	} else if (a->sa.sa_family == AF_INET6) {
		text = inet_ntop(AF_INET6, &a->in6.sin6_addr, ret, (socklen_t)cap);
	}
	if (text == NULL) {
		(void)snprintf(ret, cap, "-");
	}
	return ret;
}

void cn_conf_addr_set_port(union cn_conf_sockaddr *a, uint16_t port)
{
	if (a->sa.sa_family == AF_INET) {
		a->in.sin_port = htons(port);
	} else if (a->sa.sa_family == AF_INET6) {
		a->in6.sin6_port = htons(port);
	}
}

bool cn_conf_addr_equal(const union cn_conf_sockaddr *a, const union cn_conf_sockaddr *b)
{
	if (a->sa.sa_family != b->sa.sa_family) {
		return false;
	}
	if (a->sa.sa_family == AF_INET) {
		return a->in.sin_addr.s_addr == b->in.sin_addr.s_addr;
	}
	if (a->sa.sa_family == AF_INET6) {
		return memcmp(&a->in6.sin6_addr, &b->in6.sin6_addr, sizeof a->in6.sin6_addr) == 0;
	}
	return true;
}

const char *cn_conf_zone(const struct cn_conf *c, uint32_t link)
{
	const char *text = c->nodes[c->local].ring[link].text;
	const char *zone = text != NULL ? strchr(text, '%') : NULL;

	return zone != NULL ? zone + 1 : "";
}
