/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's own keys; see cmap_runtime.h.
 */
#include "controlplane/cmap/cmap_runtime.h"

#include "rings/base/key_name.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY 128u

/* A key that there is no memory for is missing until its next value comes. */

static void put_u32(struct cn_map *m, const char *key, uint32_t v)
{
	(void)cn_map_set_u32(m, key, v);
}

static void put_str(struct cn_map *m, const char *key, const char *v)
{
	(void)cn_map_set_str(m, key, v);
}

/** Where the configuration was read, for those who look into the file. */
static void put_file(struct cn_map *m, const char *file)
{
	char *full = realpath(file, NULL);

	put_str(m, "runtime.coronet.config_file", full == NULL ? file : full);
	free(full);
}

void cn_cmap_runtime_conf(struct cn_map *m, const struct cn_conf *conf)
{
	const struct cn_conf_totem *t = &conf->totem;
	const struct {
		const char *name;
		uint32_t v;
	} values[] = {
		{"token", t->token_ms},
		{"token_retransmit", t->token_retransmit_ms},
		{"token_retransmits_before_loss_const", t->token_retransmits},
		{"token_warning", t->token_warning_percent},
		{"hold", t->hold_ms},
		{"join", t->join_ms},
		{"send_join", t->send_join_ms},
		{"consensus", t->consensus_ms},
		{"merge", t->merge_ms},
		{"downcheck", t->downcheck_ms},
		{"fail_recv_const", t->fail_recv_rotations},
		{"seqno_unchanged_const", t->seqno_unchanged_rotations},
		{"heartbeat_failures_allowed", t->heartbeat_failures_allowed},
		{"max_network_delay", t->max_network_delay_ms},
		{"miss_count_const", t->miss_count},
		{"knet_pmtud_interval", conf->knet.pmtud_interval_s},
		{"knet_mtu", conf->knet.mtu},
		{"knet_compression_threshold", conf->knet.compression_threshold},
		{"block_unlisted_ips", t->block_unlisted_ips},
		{"cancel_token_hold_on_retransmit", t->cancel_token_hold_on_retransmit},
	};
	const char *model = conf->knet.compression_model;

	put_file(m, conf->file);
	for (size_t i = 0; i < CN_ARRAY_LEN(values); i++) {
		put_u32(m, CN_KEY_NAME("runtime.config.totem.%s", values[i].name), values[i].v);
	}
	put_str(m, "runtime.config.totem.knet_compression_model", model == NULL ? "none" : model);
	(void)cn_map_set_num(m, "runtime.config.totem.knet_compression_level", CN_MAP_I32,
		&conf->knet.compression_level);
	for (unsigned n = 0; n < CN_CONF_LINKS; n++) {
		if (!conf->link[n].configured) {
			continue;
		}
		put_u32(m, CN_KEY_NAME("runtime.config.totem.interface.%u.knet_ping_interval", n),
			conf->link[n].knet_ping_interval_ms);
		put_u32(m, CN_KEY_NAME("runtime.config.totem.interface.%u.knet_ping_timeout", n),
			conf->link[n].knet_ping_timeout_ms);
	}
}

void cn_cmap_runtime_limits(struct cn_map *m, uint32_t window_size, uint32_t max_messages)
{
	put_u32(m, "runtime.config.totem.window_size", window_size);
	put_u32(m, "runtime.config.totem.max_messages", max_messages);
}

void cn_cmap_runtime_service(struct cn_map *m, const char *name, uint16_t service)
{
	char key[KEY];
	char value[KEY];

	(void)snprintf(key, sizeof key, "internal_configuration.service.%u.name", service);
	(void)snprintf(value, sizeof value, "corosync_%s", name);
	put_str(m, key, value);
	(void)snprintf(key, sizeof key, "internal_configuration.service.%u.ver", service);
	put_u32(m, key, 0);
	(void)snprintf(key, sizeof key, "runtime.services.%s.service_id", name);
	(void)cn_map_set_num(m, key, CN_MAP_U16, &service);
}

void cn_cmap_runtime_count(
	struct cn_map *m, const char *name, uint32_t function, uint64_t tx, uint64_t rx)
{
	(void)cn_map_set_u64(m, CN_KEY_NAME("runtime.services.%s.%u.tx", name, function), tx);
	(void)cn_map_set_u64(m, CN_KEY_NAME("runtime.services.%s.%u.rx", name, function), rx);
}

/** "r(0) ip(10.77.0.1) ", one for each link that has an address. */
static void describe_addresses(const struct cn_conf *conf, uint32_t node, char *ret, size_t cap)
{
	char text[INET6_ADDRSTRLEN];
	size_t len = 0;

	ret[0] = '\0';
	for (size_t i = 0; i < conf->n_nodes; i++) {
		const struct cn_conf_node *n = &conf->nodes[i];
		for (unsigned r = 0; n->nodeid == node && r < CN_CONF_LINKS && len < cap; r++) {
			if (n->ring[r].text != NULL) {
				len += (size_t)snprintf(ret + len, cap - len, "r(%u) ip(%s) ", r,
					cn_conf_addr_text(&n->ring[r].sa, text, sizeof text));
			}
		}
	}
}

void cn_cmap_runtime_joined(struct cn_map *m, const struct cn_conf *conf, uint32_t node)
{
	char addresses[CN_CONF_LINKS * (INET6_ADDRSTRLEN + 12)];
	char key[KEY];
	uint32_t count;

	(void)snprintf(key, sizeof key, "runtime.members.%u.join_count", node);
	count = cn_map_u32(m, key, 0);
	if (count == 0) {
		describe_addresses(conf, node, addresses, sizeof addresses);
		put_str(m, CN_KEY_NAME("runtime.members.%u.ip", node), addresses);
	}
	put_u32(m, key, count + 1);
	(void)snprintf(key, sizeof key, "runtime.members.%u.status", node);
	put_str(m, key, "joined");
}

void cn_cmap_runtime_left(struct cn_map *m, uint32_t node)
{
	put_str(m, CN_KEY_NAME("runtime.members.%u.status", node), "left");
}
