/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From the arguments of `coronet init` to the text of a corosync.conf. The text is the same for all
 * nodes. Without a profile it leaves every timeout at its default.
 */
#include "apps/coronet/setup/init_conf.h"

#include "dataplane/transport/dpdk/device_name.h"

#include "rings/base/bits.h"

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* No value made of these can end a line or a section of the file. */
#define NAME_CHARS    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
#define ADDRESS_CHARS NAME_CHARS ":%"
#define DEVICE_CHARS  NAME_CHARS ":,=/[]"
/** Longest name, address or device [bytes], as for a host name. */
#define WORD_MAX 253u
/** The highest value of totem.poll_core. */
#define CPU_MAX 4095u
/** The range of dpdk.port.mtu, and the longest IP packet [bytes]. */
#define MTU_MIN      1280u
#define MTU_MAX_DPDK 9000u
#define MTU_MAX      65535u
/** The IP and UDP headers [bytes]. */
#define HEADERS_IPV4 28u
#define HEADERS_IPV6 48u

static const struct cn_init_transport transports[] = {
	{"knet", CN_CONF_LINKS, true},
	{"udpu", 1, false},
	{"udp", 1, false},
	{"dpdk", CN_CONF_PORTS, true},
	{"rdma", CN_CONF_PORTS, true},
};

bool cn_init_conf_refuse(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	fputs("coronet init: ", stderr);
	vfprintf(stderr, format, args); // NOLINT(clang-analyzer-valist.Uninitialized): just started
	fputc('\n', stderr);
	va_end(args);
	return false;
}

bool cn_init_conf_set_transport(struct cn_init_conf *c, const char *name)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(transports); i++) {
		if (strcmp(name, transports[i].name) == 0) {
			c->transport = &transports[i];
			return true;
		}
	}
	return cn_init_conf_refuse(
		"--transport \"%s\": choose knet, udpu, udp, dpdk or rdma", name);
}

bool cn_init_conf_set_profile(struct cn_init_conf *c, const char *name)
{
	c->profile = strcmp(name, "latency") == 0 ? CN_INIT_LATENCY : CN_INIT_DEFAULT;
	return c->profile != CN_INIT_DEFAULT || strcmp(name, "default") == 0 ||
	       cn_init_conf_refuse("--profile \"%s\": choose default or latency", name);
}

bool cn_init_conf_is_impatient(const struct cn_init_conf *c)
{
	return c->patience == NULL ? c->profile == CN_INIT_LATENCY
				   : strcmp(c->patience, "short") == 0;
}

bool cn_init_conf_uses(const struct cn_init_conf *c, const char *transport)
{
	return strcmp(c->transport->name, transport) == 0;
}

bool cn_init_conf_encrypts(const struct cn_init_conf *c)
{
	return c->wants_encryption;
}

bool cn_init_conf_uses_gcm(const struct cn_init_conf *c)
{
	return cn_init_conf_encrypts(c) && c->profile == CN_INIT_LATENCY;
}

static bool check_word(const char *what, const char *word, const char *allowed)
{
	size_t len = strlen(word);
	size_t n_good = strspn(word, allowed);

	if (len == 0 || len > WORD_MAX) {
		return cn_init_conf_refuse(
			"%s \"%s\" must have 1 to %u characters", what, word, WORD_MAX);
	}
	if (n_good != len) {
		return cn_init_conf_refuse("%s \"%s\" may have only letters, digits and %s", what,
			word, strchr(allowed, '.'));
	}
	return true;
}

static bool is_ipv6(const char *address)
{
	return strchr(address, ':') != NULL;
}

static bool is_host_name(const char *address)
{
	return !is_ipv6(address) && address[strspn(address, "0123456789.")] != '\0';
}

/** A resolver would take 10.0.1 for 10.0.0.1. */
static bool check_address(const char *address)
{
	char plain[WORD_MAX + 1];
	struct in6_addr parsed;

	if (!check_word("address", address, ADDRESS_CHARS)) {
		return false;
	}
	snprintf(plain, sizeof plain, "%.*s", (int)strcspn(address, "%"), address);
	if (is_host_name(address) ||
		inet_pton(is_ipv6(address) ? AF_INET6 : AF_INET, plain, &parsed) == 1) {
		return true;
	}
	return cn_init_conf_refuse(
		"\"%s\" is neither a host name nor an IP address without a port", address);
}

bool cn_init_conf_add_node(struct cn_init_conf *c, char *text)
{
	struct cn_init_node *node;

	if (c->n_nodes == CN_NODES_MAX) {
		return cn_init_conf_refuse("a cluster has at most %u nodes", CN_NODES_MAX);
	}
	node = &c->node[c->n_nodes++];
	*node = (struct cn_init_node){
		.name = strchr(text, '=') != NULL ? strsep(&text, "=") : NULL};
	while (text != NULL) {
		if (node->n_links == CN_CONF_LINKS) {
			return cn_init_conf_refuse(
				"node %u has more than %u addresses", c->n_nodes, CN_CONF_LINKS);
		}
		node->address[node->n_links] = strsep(&text, ",");
		if (!check_address(node->address[node->n_links++])) {
			return false;
		}
	}
	if (node->name == NULL && is_host_name(node->address[0])) {
		node->name = node->address[0];
	}
	if (node->name == NULL) {
		return true;
	}
	for (const struct cn_init_node *other = c->node; other < node; other++) {
		if (other->name != NULL && strcmp(other->name, node->name) == 0) {
			return cn_init_conf_refuse("node name %s is given twice", node->name);
		}
	}
	return check_word("node name", node->name, NAME_CHARS);
}

bool cn_init_conf_takes_card(const struct cn_init_conf *c)
{
	bool takes = false;

	for (unsigned i = 0; i < c->n_devices; i++) {
		takes = takes || !cn_device_name_is_interface(c->device[i]);
	}
	return takes && cn_init_conf_uses(c, "dpdk");
}

static bool check_links(const struct cn_init_conf *c)
{
	unsigned n_links = c->node[0].n_links;

	for (unsigned i = 0; i < c->n_nodes; i++) {
		if (c->node[i].n_links != n_links) {
			return cn_init_conf_refuse(
				"each node needs one address per link, but node 1 "
				"has %u and node %u has %u",
				n_links, i + 1, c->node[i].n_links);
		}
		/* A DPDK port's address is unknown to the kernel, so only the name tells a node. */
		if (c->node[i].name == NULL && (n_links > 1 || cn_init_conf_takes_card(c))) {
			return cn_init_conf_refuse("with several links or DPDK each node needs its "
						   "host name: write NAME=%s",
				c->node[i].address[0]);
		}
	}
	if (n_links > c->transport->max_links) {
		return cn_init_conf_refuse(
			"the nodes have %u addresses each, but transport %s takes "
			"at most %u; knet takes %u",
			n_links, c->transport->name, c->transport->max_links, CN_CONF_LINKS);
	}
	return true;
}

static bool check_devices(const struct cn_init_conf *c)
{
	if (cn_init_conf_uses(c, "dpdk")) {
		if (c->n_devices != c->node[0].n_links) {
			return cn_init_conf_refuse(
				"transport dpdk needs one --device per link, such "
				"as --device eth0 or 0000:3b:00.0; %u needed, %u given",
				c->node[0].n_links, c->n_devices);
		}
	} else if (c->n_devices != 0) {
		return cn_init_conf_refuse("--device is only for transport dpdk");
	}
	for (unsigned i = 0; i < c->n_devices; i++) {
		if (!check_word("device", c->device[i], DEVICE_CHARS)) {
			return false;
		}
	}
	return true;
}

static bool is_number(const char *text, unsigned long min, unsigned long max)
{
	const unsigned long value = strtoul(text, NULL, 10);

	return text[0] != '\0' && text[strspn(text, "0123456789")] == '\0' && value >= min &&
	       value <= max;
}

static bool check_mtu(const struct cn_init_conf *c)
{
	const unsigned max = cn_init_conf_uses(c, "dpdk") ? MTU_MAX_DPDK : MTU_MAX;

	if (c->mtu != NULL && cn_init_conf_uses(c, "rdma")) {
		return cn_init_conf_refuse(
			"--mtu is not for transport rdma, which follows its ports");
	}
	return c->mtu == NULL || is_number(c->mtu, MTU_MIN, max) ||
	       cn_init_conf_refuse("--mtu \"%s\": give the network's MTU in bytes, %u to %u",
		       c->mtu, MTU_MIN, max);
}

static bool check_poll_core(const struct cn_init_conf *c)
{
	const char *cpu = c->poll_core;

	if (cpu == NULL) {
		return true;
	}
	if (!is_number(cpu, 0, CPU_MAX)) {
		return cn_init_conf_refuse(
			"--poll-core \"%s\": give a CPU's number, 0 to %u", cpu, CPU_MAX);
	}
	return c->profile == CN_INIT_LATENCY ||
	       cn_init_conf_refuse("--poll-core is only for --profile latency");
}

static bool check_patience(const struct cn_init_conf *c)
{
	return c->patience == NULL || strcmp(c->patience, "auto") == 0 ||
	       strcmp(c->patience, "short") == 0 || strcmp(c->patience, "corosync") == 0 ||
	       cn_init_conf_refuse(
		       "--patience \"%s\": choose auto, short or corosync", c->patience);
}

static bool check_encryption(const struct cn_init_conf *c)
{
	return !c->wants_encryption || c->transport->can_encrypt ||
	       cn_init_conf_refuse("transport %s cannot encrypt: choose --transport knet, or add "
				   "--no-encryption",
		       c->transport->name);
}

bool cn_init_conf_check(const struct cn_init_conf *c)
{
	size_t len = strlen(c->key_file);

	if (strpbrk(c->key_file, "\n\r\t{}") != NULL || c->key_file[len - 1] == ' ') {
		return cn_init_conf_refuse(
			"a configuration cannot name the key file \"%s\": choose "
			"a path without braces, line breaks or a final space",
			c->key_file);
	}
	return check_word("cluster name", c->cluster_name, NAME_CHARS) && check_links(c) &&
	       check_devices(c) && check_mtu(c) && check_poll_core(c) && check_patience(c) &&
	       check_encryption(c);
}

/** Without the key, a daemon has the patience that sbd and dlm need. */
static void print_patience(const struct cn_init_conf *c, FILE *out)
{
	if (cn_init_conf_is_impatient(c)) {
		fputs("\t# A silent host is dropped after `token`. With watchdog-only sbd, write\n"
		      "\t# corosync, or a resource can run twice. dlm and GFS2 need it too.\n"
		      "\tpatience: short\n",
			out);
	} else if (c->patience != NULL) {
		fprintf(out, "\tpatience: %s\n", c->patience);
	}
}

static void print_latency(const struct cn_init_conf *c, FILE *out)
{
	fputs("\t# A host that is silent for this many ms is left out, even if it only stalls.\n"
	      "\ttoken: 100\n"
	      "\t# A lost token is sent again after this many ms, however many nodes there are.\n"
	      "\ttoken_retransmit: 30\n",
		out);
	if (c->poll_core != NULL) {
		fprintf(out,
			"\t# The poll thread never sleeps, so keep other programs off its CPU.\n"
			"\tidle: spin\n\tpoll_core: %s\n\tpoll_core_exclusive: yes\n",
			c->poll_core);
	} else {
		fputs("\t# Messages up to this many us apart find the poll thread awake.\n"
		      "\tbusy_poll: 2000\n",
			out);
	}
}

/** A host name may stand for an IPv6 address. */
static void print_netmtu(const struct cn_init_conf *c, FILE *out)
{
	unsigned headers = HEADERS_IPV4;

	for (unsigned link = 0; link < c->node[0].n_links; link++) {
		if (is_ipv6(c->node[0].address[link]) || is_host_name(c->node[0].address[link])) {
			headers = HEADERS_IPV6;
		}
	}
	fprintf(out, "\t# An MTU of %s, less the IP and UDP headers.\n\tnetmtu: %lu\n", c->mtu,
		strtoul(c->mtu, NULL, 10) - headers);
}

static void print_totem(const struct cn_init_conf *c, FILE *out)
{
	fprintf(out, "totem {\n\tversion: 2\n\tcluster_name: %s\n\ttransport: %s\n",
		c->cluster_name, c->transport->name);
	if (cn_init_conf_uses(c, "udp") && is_ipv6(c->node[0].address[0])) {
		fputs("\tip_version: ipv6\n", out);
	}
	if (c->mtu != NULL) {
		print_netmtu(c, out);
	}
	if (cn_init_conf_encrypts(c)) {
		fprintf(out, "\tcrypto_cipher: aes256\n\tcrypto_hash: sha256\n\tkeyfile: %s\n",
			c->key_file);
	}
	print_patience(c, out);
	if (c->profile == CN_INIT_LATENCY) {
		print_latency(c, out);
	}
	fputs("}\n", out);
	if (cn_init_conf_uses_gcm(c)) {
		fputs("\ncoronet {\n\t# AES-GCM: turn it off where hosts are restored from memory "
		      "snapshots.\n"
		      "\tcrypto_gcm: yes\n}\n",
			out);
	}
}

static void print_dpdk(const struct cn_init_conf *c, FILE *out)
{
	fprintf(out, "\ndpdk {\n\tform: %s\n", cn_init_conf_encrypts(c) ? "knet" : "udpu");
	for (unsigned i = 0; i < c->n_devices; i++) {
		bool shares_cpu = i != 0 && c->poll_core != NULL; /* that CPU is the first port's */

		fprintf(out, "\tport {\n\t\tlinknumber: %u\n\t\tdevice: %s\n%s", i, c->device[i],
			shares_cpu ? "\t\tidle: block\n" : "");
		if (c->mtu != NULL) {
			fprintf(out, "\t\tmtu: %lu\n", strtoul(c->mtu, NULL, 10));
		}
		fputs("\t}\n", out);
	}
	fputs("}\n", out);
}

static void print_nodelist(const struct cn_init_conf *c, FILE *out)
{
	fputs("\nnodelist {\n", out);
	for (unsigned i = 0; i < c->n_nodes; i++) {
		const struct cn_init_node *node = &c->node[i];

		fprintf(out, "\tnode {\n\t\tnodeid: %u\n", i + 1);
		if (node->name != NULL) {
			fprintf(out, "\t\tname: %s\n", node->name);
		}
		for (unsigned link = 0; link < node->n_links; link++) {
			fprintf(out, "\t\tring%u_addr: %s\n", link, node->address[link]);
		}
		fputs("\t}\n", out);
	}
	fputs("}\n", out);
}

void cn_init_conf_print(const struct cn_init_conf *c, FILE *out)
{
	fputs("# Written by `coronet init`, for all nodes. coronet.conf(5) explains the keys.\n",
		out);
	print_totem(c, out);
	if (cn_init_conf_uses(c, "dpdk")) {
		print_dpdk(c, out);
	}
	print_nodelist(c, out);
	fputs("\nquorum {\n\tprovider: corosync_votequorum\n", out);
	if (c->n_nodes == 2) {
		fputs("\t# Either node goes on alone, so a partition needs fencing.\n\ttwo_node: "
		      "1\n",
			out);
	}
	fputs("}\n\nlogging {\n\tto_syslog: yes\n}\n", out);
}
