/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks at the host's RDMA ports; see doctor_rdma.h.
 */
#include "apps/coronet/doctor/doctor_rdma.h"

#include "apps/coronet/doctor/doctor_arp.h"
#include "controlplane/config/resolve/conf_interface.h"
#include "dataplane/transport/transport.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <net/ethernet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RDMA_DIR  "/sys/class/infiniband"
#define VERBS_DIR "/sys/class/infiniband_verbs"
#define DEV_DIR   "/dev/infiniband"
#define PORT_DIR  RDMA_DIR "/%s/ports/%u"
/** The largest MTU of an RDMA port [bytes]. */
#define MTU_MAX 4096u
/** Amazon's PCI vendor id. */
#define VENDOR_EFA "0x1d0f"
/** Bytes of a device's name, as in the kernel. */
#define NAME_BYTES 64u
#define PORTS_MAX  8u
/** Entries of a port's tables that are searched. */
#define TABLE_MAX 1024u

struct port {
	unsigned link;
	char device[NAME_BYTES];
	unsigned number;
};

struct cn_doctor_rdma cn_doctor_rdma_of(const struct cn_conf *c)
{
	struct cn_doctor_rdma r = {.conf = &c->rdma};

	for (unsigned i = 0; i < CN_CONF_PORTS && c->link[i].has_addresses; i++) {
		r.link[i].address = c->link[i].bind;
		memcpy(r.link[i].interface, cn_conf_interface_of(&c->link[i].bind).name,
			IF_NAMESIZE);
	}
	if (cn_registry_load("rdma", r.no_module, sizeof r.no_module) != NULL) {
		r.no_module[0] = '\0';
	}
	return r;
}

static unsigned count_links(const struct cn_doctor *x)
{
	return x->p->rdma->link[1].address.sa.sa_family != AF_UNSPEC ? 2 : 1;
}

/** @return what a finding about a port begins with */
static const char *subject(const struct cn_doctor *x, const struct port *p)
{
	static const char *const links[CN_CONF_PORTS] = {"RDMA: link 0", "RDMA: link 1"};

	return count_links(x) == 1 ? "RDMA" : links[p->link];
}

/** Calls `is` for the names in a folder. @param ret [NAME_BYTES]. @return false: it takes none */
static bool find_name(const struct cn_doctor *x, const char *folder, char *ret,
	bool (*is)(const struct cn_doctor *x, const char *name, void *env), void *env)
{
	char path[CN_DOCTOR_PATH];
	bool found = false;
	struct dirent *e;
	DIR *d;

	(void)snprintf(path, sizeof path, "%s%s", x->p->root, folder);
	d = opendir(path);
	while (!found && d != NULL && (e = readdir(d)) != NULL) {
		(void)snprintf(ret, NAME_BYTES, "%.63s", e->d_name);
		found = ret[0] != '.' && (is == NULL || is(x, ret, env));
	}
	if (d != NULL) {
		(void)closedir(d);
	}
	return found;
}

/* The port that has the address. */

/** @return false: the table ends before this index. An unused entry reads as zeros */
static bool read_gid(const struct cn_doctor *x, const struct port *p, unsigned i, uint8_t ret[16])
{
	char line[CN_DOCTOR_LINE];
	char path[CN_DOCTOR_PATH];

	(void)snprintf(path, sizeof path, PORT_DIR "/gids/%u", p->device, p->number, i);
	if (!cn_doctor_read(x, line, "%s", path) || inet_pton(AF_INET6, line, ret) != 1) {
		memset(ret, 0, 16);
	}
	return cn_doctor_exists(x, path);
}

/** @return bytes of the hardware address of the node's interface */
static size_t read_hardware(const struct cn_doctor *x, const struct port *p, uint8_t ret[20])
{
	char line[CN_DOCTOR_LINE];
	char *at = line;
	size_t n = 0;

	(void)cn_doctor_read(
		x, line, "/sys/class/net/%s/address", x->p->rdma->link[p->link].interface);
	while (n < 20 && *at != '\0') {
		ret[n++] = (uint8_t)strtoul(at, &at, 16);
		at += *at == ':';
	}
	return n;
}

static bool is_iwarp(const struct cn_doctor *x, const char *device)
{
	char type[CN_DOCTOR_LINE];

	return cn_doctor_read(x, type, RDMA_DIR "/%s/node_type", device) &&
	       strstr(type, "RNIC") != NULL;
}

/** RoCE makes a GID of each address. The others' first GID has a part of the hardware address. */
static bool has_address(const struct cn_doctor *x, const struct port *p)
{
	const union cn_conf_sockaddr *a = &x->p->rdma->link[p->link].address;
	uint8_t wanted[16] = {[10] = 0xff, [11] = 0xff};
	uint8_t hardware[20];
	size_t len = read_hardware(x, p, hardware);
	uint8_t gid[16];

	if (len == sizeof hardware) { /* IPoIB */
		return read_gid(x, p, 0, gid) && memcmp(gid + 8, hardware + 12, 8) == 0;
	}
	if (is_iwarp(x, p->device)) {
		return len == 6 && read_gid(x, p, 0, gid) && memcmp(gid, hardware, len) == 0;
	}
	if (a->sa.sa_family == AF_INET) {
		memcpy(wanted + 12, &a->in.sin_addr, 4);
	} else {
		memcpy(wanted, &a->in6.sin6_addr, 16);
	}
	for (unsigned i = 0; i < TABLE_MAX && read_gid(x, p, i, gid); i++) {
		if (memcmp(gid, wanted, sizeof gid) == 0) {
			return true;
		}
	}
	return false;
}

/** @param env a struct port that has this name; its number is set */
static bool device_has_address(const struct cn_doctor *x, const char *name, void *env)
{
	struct port *p = env;

	(void)name;
	for (p->number = 1; p->number <= PORTS_MAX; p->number++) {
		if (has_address(x, p)) {
			return true;
		}
	}
	return false;
}

static bool is_efa(const struct cn_doctor *x, const char *name, void *env)
{
	char vendor[CN_DOCTOR_LINE];

	(void)env;
	return cn_doctor_read(x, vendor, RDMA_DIR "/%s/device/vendor", name) &&
	       strcmp(vendor, VENDOR_EFA) == 0;
}

static void say_no_port(struct cn_doctor *x, const struct port *p)
{
	char address[INET6_ADDRSTRLEN];
	char name[NAME_BYTES];

	if (!find_name(x, RDMA_DIR, name, NULL, NULL)) {
		cn_doctor_say(x, false,
			"%s: no device: load its driver; `rdma link` lists the devices",
			subject(x, p));
	} else if (find_name(x, RDMA_DIR, name, is_efa, NULL)) {
		cn_doctor_say(x, false,
			"RDMA: %s is an Elastic Fabric Adapter, which has no reliable connections: "
			"choose another transport",
			name);
	} else {
		cn_doctor_say(x, false,
			"%s: no RDMA device has this node's address %s: put it on the network "
			"interface of an RDMA port, which `rdma link` names",
			subject(x, p),
			cn_conf_addr_text(
				&x->p->rdma->link[p->link].address, address, sizeof address));
	}
}

/* What is asked of that port. */

static bool has_pkey(const struct cn_doctor *x, const struct port *p, int32_t pkey)
{
	char line[CN_DOCTOR_LINE];

	for (unsigned i = 0; i < TABLE_MAX &&
			     cn_doctor_read(x, line, PORT_DIR "/pkeys/%u", p->device, p->number, i);
		i++) {
		if (strtol(line, NULL, 16) == pkey) {
			return true;
		}
	}
	return false;
}

/** The keys that are about link 0 alone. */
static void check_settings(struct cn_doctor *x, const struct port *p)
{
	const struct cn_conf_rdma *c = x->p->rdma->conf;
	uint8_t gid[16];

	if (c->device != NULL && strcmp(c->device, p->device) != 0) {
		cn_doctor_say(x, false,
			"RDMA: rdma.device is %s, but this node's address is on %s: name that one, "
			"or move the address",
			c->device, p->device);
	} else if (c->port != 0 && c->port != p->number) {
		cn_doctor_say(x, false,
			"RDMA: rdma.port is %u, but this node's address is on port %u of %s",
			c->port, p->number, p->device);
	}
	if (c->gid_index >= 0 && (!read_gid(x, p, (unsigned)c->gid_index, gid) ||
					 memcmp(gid + 8, (uint8_t[8]){0}, 8) == 0)) {
		cn_doctor_say(x, false,
			"RDMA: port %u of %s has no GID at rdma.gid_index %d: leave that key out",
			p->number, p->device, c->gid_index);
	}
}

static void check_partition(struct cn_doctor *x, const struct port *p)
{
	const struct cn_conf_rdma *c = x->p->rdma->conf;

	if (c->pkey >= 0 && !has_pkey(x, p, c->pkey)) {
		cn_doctor_say(x, false,
			"%s: port %u of %s has no partition key 0x%04x: the subnet manager "
			"assigns them",
			subject(x, p), p->number, p->device, (unsigned)c->pkey);
	}
}

static void check_state(struct cn_doctor *x, const struct port *p)
{
	char state[CN_DOCTOR_LINE];

	if (cn_doctor_read(x, state, PORT_DIR "/state", p->device, p->number) &&
		strstr(state, "ACTIVE") == NULL) {
		cn_doctor_say(x, false, "%s: port %u of %s is not active (%s): %s", subject(x, p),
			p->number, p->device, state,
			strstr(state, "INIT") != NULL ? "its fabric needs a subnet manager"
						      : "check its cable and switch port");
	} else {
		cn_doctor_say(x, true, "%s: port %u of %s has this node's address", subject(x, p),
			p->number, p->device);
	}
}

/** Names a device's provider, and what the family needs of the host. */
static void check_family(struct cn_doctor *x, const char *name)
{
	static const struct {
		const char *vendor;
		const char *text;
	} families[] = {
		{"0x15b3", "mlx5, or mlx4"},
		{"0x8086", "irdma"},
		{"0x14e4", "bnxt_re"},
	};
	char vendor[CN_DOCTOR_LINE];

	(void)cn_doctor_read(x, vendor, RDMA_DIR "/%s/device/vendor", name);
	for (size_t i = 0; i < CN_ARRAY_LEN(families); i++) {
		if (strcmp(vendor, families[i].vendor) == 0) {
			cn_doctor_say(
				x, true, "RDMA: %s is of the family %s", name, families[i].text);
		}
	}
	if (is_iwarp(x, name)) {
		cn_doctor_say(x, false,
			"RDMA: %s runs iWARP, which has no datagrams: switch it to RoCE v2, on "
			"Intel cards with `devlink dev param set pci/ADDRESS name enable_roce "
			"value true cmode runtime`",
			name);
	}
}

/* The host. */

/** Whether a device file below DEV_DIR can be opened by this user. */
static void may_open(struct cn_doctor *x, const char *name)
{
	char path[2 * CN_DOCTOR_PATH];

	(void)snprintf(path, sizeof path, "%s" DEV_DIR "/%s", x->p->root, name);
	if (access(path, R_OK | W_OK) == 0) {
		cn_doctor_say(x, true, "RDMA: " DEV_DIR "/%s can be opened", name);
	} else {
		cn_doctor_say(x, false,
			"RDMA: " DEV_DIR "/%s: %s: the daemon needs read and write permission "
			"there",
			name, strerrordesc_np(errno));
	}
}

/** @param env the device's name */
static bool serves_device(const struct cn_doctor *x, const char *name, void *env)
{
	char device[CN_DOCTOR_LINE];

	return cn_doctor_read(x, device, VERBS_DIR "/%s/ibdev", name) && strcmp(device, env) == 0;
}

static void check_verbs(struct cn_doctor *x, struct port *p)
{
	char name[NAME_BYTES];

	if (find_name(x, VERBS_DIR, name, serves_device, p->device)) {
		may_open(x, name);
	} else {
		cn_doctor_say(x, false, "RDMA: programs cannot reach %s: `modprobe ib_uverbs`",
			p->device);
	}
	if (!find_name(x, "/etc/libibverbs.d", name, NULL, NULL) &&
		!find_name(x, "/usr/local/etc/libibverbs.d", name, NULL, NULL)) {
		cn_doctor_say(x, false,
			"RDMA: libibverbs has no drivers: install the package ibverbs-providers");
	}
}

/** Only on Ethernet does the interface's MTU limit the port's. */
static bool has_small_mtu(const struct cn_doctor *x, unsigned link)
{
	char line[CN_DOCTOR_LINE];
	uint8_t hardware[20];

	return read_hardware(x, &(struct port){.link = link}, hardware) == ETH_ALEN &&
	       cn_doctor_read(x, line, "/sys/class/net/%s/mtu", x->p->rdma->link[link].interface) &&
	       strtoul(line, NULL, 10) < MTU_MAX;
}

/** What the daemon locks with the default settings, and some more. Buffers fit the larger MTU.
 * With two links they are registered with both ports, and count twice. */
static unsigned locked_mib(const struct cn_doctor *x)
{
	if (count_links(x) == 1) {
		return has_small_mtu(x, 0) ? 48 : 80;
	}
	return has_small_mtu(x, 0) && has_small_mtu(x, 1) ? 112 : 192;
}

static void locked_memory(struct cn_doctor *x)
{
	uint64_t bytes = x->p->process.lockable;
	unsigned needed_mib = locked_mib(x);

	if (bytes >> 20 >= needed_mib) {
		cn_doctor_say(x, true, "RDMA: this process may lock enough memory");
	} else {
		cn_doctor_say(x, false,
			"RDMA: this process may lock only %" PRIu64
			" KiB of memory, and needs about %u MiB: "
			"LimitMEMLOCK=infinity in its unit, `ulimit -l unlimited`, or CAP_IPC_LOCK",
			bytes >> 10, needed_mib);
	}
}

/** Finds the port of p's link, and checks it. @return false: there is none */
static bool check_port(struct cn_doctor *x, struct port *p)
{
	if (!find_name(x, RDMA_DIR, p->device, device_has_address, p)) {
		say_no_port(x, p);
		return false;
	}
	check_state(x, p);
	if (p->link == 0) {
		check_settings(x, p);
	}
	check_partition(x, p);
	cn_doctor_arp(x, subject(x, p), &x->p->rdma->link[p->link]);
	check_family(x, p->device);
	check_verbs(x, p);
	return true;
}

static void check_redundancy(struct cn_doctor *x, const struct port *a, const struct port *b)
{
	if (strcmp(a->device, b->device) == 0 && a->number == b->number) {
		cn_doctor_say(x, false,
			"RDMA: both links are on port %u of %s, and fail together: put ring1_addr "
			"on another port",
			a->number, a->device);
	}
}

void cn_doctor_rdma(struct cn_doctor *x)
{
	struct port first = {.link = 0};
	struct port second = {.link = 1};
	bool has_first;

	if (x->p->rdma->no_module[0] != '\0') {
		cn_doctor_say(x, false, "RDMA: %s", x->p->rdma->no_module);
	}
	if (!cn_doctor_exists(x, DEV_DIR "/rdma_cm")) {
		cn_doctor_say(x, false, "RDMA: no connection manager: `modprobe rdma_ucm`");
	} else {
		may_open(x, "rdma_cm");
	}
	has_first = check_port(x, &first);
	if (count_links(x) == 2 && check_port(x, &second) && has_first) {
		check_redundancy(x, &first, &second);
	}
	locked_memory(x);
}
