/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The dpdk part of the apply step.
 */
#include "controlplane/config/apply/conf_dpdk.h"

#include "controlplane/config/parse/eal_parse.h"
#include "dataplane/transport/dpdk/device_name.h"
#include "rings/base/integer.h"
#include "rings/base/key_name.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Network of a port whose address has no prefix length [bits]. */
#define PREFIX4 24u
#define PREFIX6 64u

#define PORT_KEY(port, name) CN_KEY_NAME("dpdk.port.%u.%s", port, name)

static bool parse_addr(const char *text, union cn_conf_sockaddr *ret)
{
	memset(ret, 0, sizeof *ret);
	if (inet_pton(AF_INET, text, &ret->in.sin_addr) == 1) {
		ret->sa.sa_family = AF_INET;
		return true;
	}
	memset(ret, 0, sizeof *ret);
	if (inet_pton(AF_INET6, text, &ret->in6.sin6_addr) == 1) {
		ret->sa.sa_family = AF_INET6;
		return true;
	}
	return false;
}

/** "ADDRESS" or "ADDRESS/BITS". */
static bool parse_network(const char *text, struct cn_conf_port *p)
{
	char copy[INET6_ADDRSTRLEN + 4];
	const char *slash = strchr(text, '/');
	size_t len = slash != NULL ? (size_t)(slash - text) : strlen(text);
	uint64_t bits = 0;
	unsigned max;

	if (len >= sizeof copy) {
		return false;
	}
	memcpy(copy, text, len);
	copy[len] = '\0';
	if (!parse_addr(copy, &p->addr)) {
		return false;
	}
	max = p->addr.sa.sa_family == AF_INET ? 32 : 128;
	if (slash != NULL && !cn_integer_parse(slash + 1, 1, max, &bits)) {
		return false;
	}
	p->prefix_len = (uint8_t)bits;
	return true;
}

/** What only the start can find wrong is blamed on a line, too. */
static uint32_t line_of(const struct cn_conf_job *j, const char *key)
{
	const struct cn_conf_item *item = cn_conf_tree_get(j->t, key);

	return item != NULL ? item->line : 0;
}

static void read_addresses(struct cn_conf_job *j, unsigned i)
{
	struct cn_conf_port *p = &j->c->dpdk.port[i];

	p->device_line = line_of(j, PORT_KEY(i, "device"));
	if (p->address != NULL && !parse_network(p->address, p)) {
		memset(&p->addr, 0, sizeof p->addr);
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "address"),
			"address is \"%s\": expected an IPv4 or IPv6 address with a prefix length, "
			"such as 10.77.0.1/24",
			p->address);
	}
	if (p->gateway != NULL && !parse_addr(p->gateway, &p->gw)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "gateway"),
			"gateway is \"%s\": expected an IPv4 or IPv6 address", p->gateway);
	}
	if (!cn_conf_job_written(j, PORT_KEY(i, "idle"))) {
		p->idle = j->c->totem.idle;
	}
	if (!cn_conf_job_written(j, PORT_KEY(i, "poll_core")) && i == 0) {
		p->poll_core = j->c->totem.poll_core;
	}
}

/** --socket-mem takes the place of dpdk.memory, also in the checks of the host's hugepages. */
static void take_socket_memory(struct cn_conf_job *j)
{
	const struct cn_schema_row *row = cn_schema_find("dpdk.memory");
	struct cn_conf_dpdk *d = &j->c->dpdk;

	if (d->eal->memory_mib < row->min || d->eal->memory_mib > row->max) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "dpdk.eal_args",
			"eal_args: --socket-mem adds up to %u MiB: expected %u to %u",
			d->eal->memory_mib, (unsigned)row->min, (unsigned)row->max);
		return;
	}
	if (d->memory_line != 0 && d->memory_mib != d->eal->memory_mib) {
		cn_conf_job_warn(j, "dpdk.memory",
			"memory has no effect beside the %u MiB of --socket-mem in eal_args: "
			"remove it",
			d->eal->memory_mib);
	}
	d->memory_mib = d->eal->memory_mib;
}

static int read_eal_args(struct cn_conf_job *j)
{
	struct cn_conf_dpdk *d = &j->c->dpdk;
	char why[256];

	if (d->eal_args == NULL || j->c->totem.transport != CN_CONF_DPDK) {
		return 0;
	}
	d->eal = calloc(1, sizeof *d->eal);
	if (d->eal == NULL) {
		return -ENOMEM;
	}
	if (cn_eal_parse(d->eal_args, why, sizeof why, d->eal) != 0) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "dpdk.eal_args", "eal_args: %s", why);
		return 0;
	}
	d->eal->line = line_of(j, "dpdk.eal_args");
	for (uint32_t i = 0; i < d->eal->n && d->hugepages == CN_CONF_HUGEPAGES_NO; i++) {
		if (d->eal->arg[i].needs_hugepages) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "dpdk.eal_args",
				"eal_args: %s needs hugepages, but dpdk.hugepages is no",
				d->eal->arg[i].text);
		}
	}
	if (d->eal->memory_mib != 0) {
		take_socket_memory(j);
	}
	return 0;
}

int cn_conf_dpdk_apply(struct cn_conf_job *j)
{
	static const char prefix[] = "dpdk.port.";
	size_t first;
	size_t n = cn_conf_job_range(j, prefix, &first);

	for (size_t i = first; i < first + n; i++) {
		const struct cn_conf_item *item = j->t->sorted[i];
		const struct cn_schema_row *row = cn_schema_find(item->path);
		uint32_t number;
		int err;
		if (row == NULL || row->owner != CN_SCHEMA_OF_PORT) {
			continue;
		}
		number = cn_schema_index(row, item->path, 0);
		if (number >= CN_CONF_PORTS) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, item->path,
				"port %u: at most %u ports are supported, numbered from 0", number,
				CN_CONF_PORTS);
			continue;
		}
		j->c->dpdk.port[number].configured = true;
		err = cn_conf_job_store(row, item, &j->c->dpdk.port[number]);
		if (err != 0) {
			return err;
		}
	}
	j->c->dpdk.hugepages_line = line_of(j, "dpdk.hugepages");
	j->c->dpdk.memory_line = line_of(j, "dpdk.memory");
	for (unsigned i = 0; i < CN_CONF_PORTS; i++) {
		read_addresses(j, i);
	}
	return read_eal_args(j);
}

bool cn_conf_dpdk_is_local(const struct cn_conf *c, const union cn_conf_sockaddr *a)
{
	for (unsigned i = 0; i < CN_CONF_PORTS && c->totem.transport == CN_CONF_DPDK; i++) {
		if (c->dpdk.port[i].addr.sa.sa_family != 0 &&
			cn_conf_addr_equal(&c->dpdk.port[i].addr, a)) {
			return true;
		}
	}
	return false;
}

/** The address: as written, and then the node list's; or the node list's alone. */
static void settle_address(struct cn_conf_job *j, unsigned i)
{
	struct cn_conf_port *p = &j->c->dpdk.port[i];
	const struct cn_conf_addr *node = &j->c->nodes[j->c->local].ring[i];

	if (p->addr.sa.sa_family == 0) {
		p->addr = node->sa;
	} else if (!cn_conf_addr_equal(&p->addr, &node->sa)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "address"),
			"address is \"%s\" and the node list says ring%u_addr \"%s\" for this "
			"host: both must be the same",
			p->address, i, node->text != NULL ? node->text : "-");
		return;
	}
	/* An AF_XDP port takes the kernel's prefix length when it starts. */
	if (p->prefix_len == 0 && (p->device == NULL || !cn_device_name_is_xdp(p->device))) {
		p->prefix_len = p->addr.sa.sa_family == AF_INET ? PREFIX4 : PREFIX6;
		cn_conf_job_warn(j, PORT_KEY(i, p->address != NULL ? "address" : "device"),
			"the address of port %u has no prefix length: assuming /%u", i,
			p->prefix_len);
	}
	if (p->gw.sa.sa_family != 0 && p->gw.sa.sa_family != p->addr.sa.sa_family) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "gateway"),
			"gateway is \"%s\" and the port's address is of another family: both must "
			"be IPv4, or both IPv6",
			p->gateway);
	}
	cn_conf_addr_set_port(&p->addr, j->c->link[i].port);
}

static void check_port(struct cn_conf_job *j, unsigned i)
{
	const struct cn_conf_port *p = &j->c->dpdk.port[i];

	if (p->configured && p->device == NULL) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "address"),
			"port %u has no device: write a PCI address as 0000:3b:00.0, an interface "
			"as eth0, or a virtual "
			"device as net_af_packet0,iface=eth0",
			i);
	}
	if (p->control_priority != 0 && p->vlan == 0) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "control_priority"),
			"port %u has a control_priority but no vlan: the priority is part of the "
			"VLAN tag",
			i);
	}
	if (p->configured && !p->autoneg && p->speed_mbps == 0) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "autoneg"),
			"port %u has autoneg: no but no speed: write the speed to force, in Mbit/s",
			i);
	}
	if (p->configured && !j->c->link[i].has_addresses) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "device"),
			"port %u has no nodes: each node of the node list needs a ring%u_addr", i,
			i);
		return;
	}
	if (p->configured) {
		settle_address(j, i);
	}
	for (unsigned k = 0; k < i && p->device != NULL; k++) {
		const char *other = j->c->dpdk.port[k].device;
		if (other != NULL && strcmp(other, p->device) == 0) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, PORT_KEY(i, "device"),
				"port %u has the device of port %u: each port needs its own", i, k);
		}
	}
}

static void warn_of_token_setting(struct cn_conf_job *j, const char *key)
{
	cn_conf_job_warn(j, key,
		"%s has no effect with form knet, whose tokens look like its data: remove it",
		strrchr(key, '.') + 1);
}

/** Turns off what treats the token differently. */
static void drop_token_settings(struct cn_conf_job *j)
{
	if (j->c->dpdk.control_dscp >= 0) {
		warn_of_token_setting(j, "dpdk.control_dscp");
		j->c->dpdk.control_dscp = -1;
	}
	for (unsigned i = 0; i < CN_CONF_PORTS; i++) {
		struct cn_conf_port *p = &j->c->dpdk.port[i];

		if (p->control_priority != 0) {
			warn_of_token_setting(j, PORT_KEY(i, "control_priority"));
			p->control_priority = 0;
		}
		if (p->queues > 1) {
			warn_of_token_setting(j, PORT_KEY(i, "queues"));
			p->queues = 1;
		}
	}
}

void cn_conf_dpdk_finish(struct cn_conf_job *j)
{
	if (j->c->totem.transport != CN_CONF_DPDK || j->c->n_nodes == 0) {
		return;
	}
	if (j->c->totem.link_mode == CN_CONF_RR && !cn_conf_is_knet(j->c)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.link_mode",
			"link_mode is \"rr\": with transport dpdk passive and active are allowed");
	}
	if (cn_conf_is_knet(j->c)) {
		drop_token_settings(j);
	}
	for (unsigned i = 0; i < CN_CONF_PORTS; i++) {
		check_port(j, i);
	}
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		bool port = i < CN_CONF_PORTS && j->c->dpdk.port[i].configured;
		if (!port && (i == 0 || j->c->link[i].has_addresses)) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.transport",
				"link %u has no port: transport dpdk needs a dpdk { port { "
				"linknumber: %u } } section with a device",
				i, i);
		}
	}
}
