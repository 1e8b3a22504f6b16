/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet init`: writes the configuration and the key of a new cluster, and says what to do next.
 * Neither file gets its name before both are written and the daemon's parser has accepted the
 * configuration. init_conf.c makes the text.
 */
#include "apps/authkey.h"
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/setup/init_conf.h"
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/preflight/preflight.h"
#include "controlplane/storage/staged_file.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONF_MODE      0644
#define DIRECTORY_MODE 0755
/** UDP port of link 0; each further link has the next. */
#define FIRST_PORT 5405u

struct init {
	struct cn_init_conf conf;
	char conf_file[PATH_MAX]; /**< absolute, as key_file is */
	char key_file[PATH_MAX];
	bool force;
};

static bool make_absolute(const char *path, char ret[PATH_MAX])
{
	char cwd[PATH_MAX] = "";

	if (path[0] != '/' && getcwd(cwd, sizeof cwd) == NULL) {
		return cn_init_conf_refuse("the current directory: %s", strerror(errno));
	}
	if (snprintf(ret, PATH_MAX, "%s%s%s", cwd, path[0] != '/' ? "/" : "", path) >= PATH_MAX) {
		return cn_init_conf_refuse("%s: %s", path, strerror(ENAMETOOLONG));
	}
	return true;
}

/** key: NULL puts it beside the configuration. */
static bool set_paths(struct init *in, const char *conf, const char *key)
{
	char beside[PATH_MAX + sizeof "authkey"];

	if (!make_absolute(conf, in->conf_file)) {
		return false;
	}
	snprintf(beside, sizeof beside, "%.*s/authkey",
		(int)(strrchr(in->conf_file, '/') - in->conf_file), in->conf_file);
	in->conf.key_file = in->key_file;
	return make_absolute(key != NULL ? key : beside, in->key_file);
}

static bool add_nodes(struct cn_init_conf *c, int n, char **nodes)
{
	bool ok = n != 0 ||
		  cn_init_conf_refuse("name the nodes, as in: coronet init a=10.0.0.1 b=10.0.0.2");

	for (int i = 0; ok && i < n; i++) {
		ok = cn_init_conf_add_node(c, nodes[i]);
	}
	return ok;
}

static bool read_arguments(struct init *in, int argc, char **argv)
{
	static const struct option longs[] = {{"name", required_argument, NULL, 'n'},
		{"transport", required_argument, NULL, 't'},
		{"device", required_argument, NULL, 'd'}, {"no-encryption", no_argument, NULL, 'e'},
		{"config", required_argument, NULL, 'c'}, {"key", required_argument, NULL, 'k'},
		{"force", no_argument, NULL, 'f'}, {"profile", required_argument, NULL, 'p'},
		{"poll-core", required_argument, NULL, 'P'}, {"mtu", required_argument, NULL, 'm'},
		{"patience", required_argument, NULL, 'a'}, {0}};
	struct cn_init_conf *c = &in->conf;
	const char *transport = "knet";
	const char *profile = "default";
	const char *conf = CN_CONF_FILE;
	const char *key = NULL;
	int opt;

	c->cluster_name = "coronet";
	c->wants_encryption = true;
	while ((opt = cn_args_option(argc, argv, "", longs)) != -1) {
		switch (opt) {
		case 'n':
			c->cluster_name = optarg;
			break;
		case 't':
			transport = optarg;
			break;
		case 'd':
			if (c->n_devices++ < CN_CONF_PORTS) {
				c->device[c->n_devices - 1] = optarg;
			}
			break;
		case 'p':
			profile = optarg;
			break;
		case 'a':
			c->patience = optarg;
			break;
		case 'P':
			c->poll_core = optarg;
			break;
		case 'm':
			c->mtu = optarg;
			break;
		case 'e':
			c->wants_encryption = false;
			break;
		case 'c':
			conf = optarg;
			break;
		case 'k':
			key = optarg;
			break;
		case 'f':
			in->force = true;
			break;
		default:
			return false;
		}
	}
	return add_nodes(c, argc - optind, argv + optind) &&
	       cn_init_conf_set_transport(c, transport) && cn_init_conf_set_profile(c, profile) &&
	       set_paths(in, conf, key) && cn_init_conf_check(c);
}

static bool may_write(const struct init *in, const char *path)
{
	struct stat st;

	return in->force || lstat(path, &st) != 0 ||
	       cn_init_conf_refuse("%s exists, so nothing was written. --force replaces the "
				   "configuration and the key",
		       path);
}

static bool cannot_write(const char *path, int rc)
{
	return cn_init_conf_refuse("cannot write %s: %s%s", path, cn_staged_file_error(rc),
		rc == -EACCES ? ". Run as root, or choose another place with --config" : "");
}

/** Writes a file under its temporary name. A missing directory, like /etc/corosync, is made. */
static bool stage(
	struct cn_staged_file *f, const char *path, mode_t mode, const void *data, size_t len)
{
	char copy[PATH_MAX];
	int rc = cn_staged_file_open(f, path, mode);

	if (rc == -ENOENT) {
		snprintf(copy, sizeof copy, "%s", path);
		rc = mkdir(dirname(copy), DIRECTORY_MODE) == 0 ? cn_staged_file_open(f, path, mode)
							       : -errno;
	}
	if (rc == 0) {
		rc = cn_staged_file_write(f, data, len);
	}
	return rc == 0 || cannot_write(path, rc);
}

static bool stage_key(const struct init *in, struct cn_staged_file *f)
{
	uint8_t key[CN_AUTHKEY_LEN];
	bool ok = cn_authkey_generate(sizeof key, key) == 0
			  ? stage(f, in->key_file, CN_AUTHKEY_MODE, key, sizeof key)
			  : cn_init_conf_refuse("OpenSSL has no random numbers for the key");

	explicit_bzero(key, sizeof key);
	return ok;
}

static bool stage_conf(const struct init *in, struct cn_staged_file *f)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);
	bool ok;

	if (out == NULL) {
		return cannot_write(in->conf_file, -errno);
	}
	cn_init_conf_print(&in->conf, out);
	ok = fclose(out) == 0 ? stage(f, in->conf_file, CONF_MODE, text, len)
			      : cannot_write(in->conf_file, -ENOMEM);
	free(text);
	return ok;
}

/**
 * Prints findings without their place: the file has a temporary name, and may never appear.
 *
 * @return whether one is grave: an error, or an address with which a node would be unreachable
 */
static bool print_findings(const struct cn_conf_diags *d, const char *file)
{
	bool any_grave = d->n_errors != 0;

	for (size_t i = 0; i < d->n; i++) {
		const char *text = d->d[i].text;
		bool is_grave = d->d[i].error || d->d[i].needs_fix;

		if (strncmp(text, file, strlen(file)) == 0) {
			text += strlen(file);
			text += strspn(text, ":0123456789");
			text += strspn(text, " ");
		}
		fprintf(stderr, "coronet init: %s%s\n", is_grave ? "" : "warning: ", text);
		any_grave |= is_grave;
	}
	return any_grave;
}

/** Reads the file as the daemon would; on a host that is none of the nodes, as node 1. */
static bool is_accepted(const char *file)
{
	struct cn_conf_loaded l = {0};
	int rc = cn_conf_env_system(&l.env, &l.diags);

	l.env.nodeid = 0;
	l.env.runs_as = 1;
	l.env.check = cn_preflight_quorum;
	if (rc == 0) {
		rc = cn_conf_load(file, &l.env, &l.diags, &l.tree, &l.conf);
	}
	if (print_findings(&l.diags, file)) {
		rc = -EINVAL;
	}
	if (rc != 0) {
		cn_init_conf_refuse("nothing was written: %s",
			rc == -EINVAL ? "no cluster would form with these nodes" : strerror(-rc));
	}
	cn_conf_loaded_fini(&l);
	return rc == 0;
}

/** Only the resolved names tell: the arguments may reach one file by different paths. */
static bool are_distinct(const struct cn_staged_file *conf, const struct cn_staged_file *key)
{
	return strcmp(conf->path, key->path) != 0 ||
	       cn_init_conf_refuse("%s cannot be both configuration and key", key->path);
}

static bool commit(const struct init *in, struct cn_staged_file *f, const char *what)
{
	int rc = cn_staged_file_commit(f, in->force);

	if (rc != 0) {
		return cannot_write(f->path, rc);
	}
	printf("Wrote %s %s\n", what, f->path);
	return true;
}

static bool write_files(const struct init *in)
{
	struct cn_staged_file conf = {0};
	struct cn_staged_file key = {0};
	bool ok = may_write(in, in->conf_file) && may_write(in, in->key_file) &&
		  stage_conf(in, &conf) && is_accepted(conf.temporary) && stage_key(in, &key) &&
		  are_distinct(&conf, &key) && commit(in, &key, "the key") &&
		  commit(in, &conf, "the configuration");

	cn_staged_file_close(&conf);
	cn_staged_file_close(&key);
	return ok;
}

static void print_summary(const struct cn_init_conf *c)
{
	unsigned n_links = c->node[0].n_links;

	printf("Cluster %s: %u node%s, transport %s, %u link%s, %s.\n", c->cluster_name, c->n_nodes,
		c->n_nodes == 1 ? "" : "s", c->transport->name, n_links, n_links == 1 ? "" : "s",
		cn_init_conf_encrypts(c) ? "encrypted (aes256, sha256)" : "not encrypted");
	if (!cn_init_conf_encrypts(c)) {
		puts("The key is unused: any host that reaches the nodes can forge their "
		     "messages.");
	}
	if (cn_init_conf_uses_gcm(c)) {
		puts("Data is encrypted with AES-GCM. Where hosts are restored from memory "
		     "snapshots,\n"
		     "remove `crypto_gcm`.");
	}
	if (cn_init_conf_is_impatient(c)) {
		puts("The patience is short. Do not use that with watchdog-only sbd, dlm or GFS2.");
	}
	if (c->profile == CN_INIT_LATENCY && cn_init_conf_is_impatient(c)) {
		puts("A host that is silent or stalls for 100 ms is left out of the ring; `coronet "
		     "doctor`\nlooks for what could stall it.");
	}
	if (c->n_nodes == 2) {
		puts("Both nodes must be up once; then either goes on alone, so set up fencing.");
	}
}

static void print_network_step(const struct cn_init_conf *c)
{
	unsigned n_links = c->node[0].n_links;

	if (cn_init_conf_takes_card(c)) {
		puts("  - On each node, correct `device` if its card is another, and add\n"
		     "    `address: ADDRESS/BITS` to the port unless the network is a /24 or /64.\n"
		     "    Its host name must be its name in the node list.\n"
		     "  - Give each node a `watch_addr` that its kernel has, so that the others\n"
		     "    learn at once if its daemon dies.");
	} else if (cn_init_conf_uses(c, "dpdk")) {
		puts("  - On each node, correct `device` if another interface has its address. "
		     "The\n"
		     "    host keeps the interface, but its firewall does not see the ring.");
	} else if (cn_init_conf_uses(c, "rdma") && n_links > 1) {
		printf("  - Make sure that each node's addresses are those of two RDMA ports, and\n"
		       "    open UDP ports %u and %u there for the report of a daemon's end.\n",
			FIRST_PORT, FIRST_PORT + 1);
	} else if (cn_init_conf_uses(c, "rdma")) {
		printf("  - Make sure that each node's address is that of its RDMA port, and open\n"
		       "    UDP port %u there for the report of a daemon's end.\n",
			FIRST_PORT);
	} else if (n_links > 1) {
		printf("  - Open UDP ports %u to %u between the nodes.\n", FIRST_PORT,
			FIRST_PORT + n_links - 1);
	} else {
		printf("  - Open UDP port %u between the nodes%s.\n", FIRST_PORT,
			cn_init_conf_uses(c, "udp") ? ", and let the switches pass multicast" : "");
	}
}

static void print_next_steps(const struct init *in)
{
	bool is_default = strcmp(in->conf_file, CN_CONF_FILE) == 0;

	puts("\nNext:");
	if (in->conf.n_nodes > 1) {
		printf("  - Copy both files to every other node. Do not run init there: it would\n"
		       "    make another key.\n"
		       "        scp -p %s NODE:%s\n"
		       "        scp -p %s NODE:%s\n",
			in->conf_file, in->conf_file, in->key_file, in->key_file);
		print_network_step(&in->conf);
	}
	puts("  - On each node, check the host and start the daemon:");
	if (is_default) {
		puts("        coronet doctor\n"
		     "        systemctl stop corosync      # only if Corosync runs\n"
		     "        coronet enable\n"
		     "        systemctl enable --now coronetd");
	} else {
		printf("        coronet doctor %s\n        coronetd -c %s\n", in->conf_file,
			in->conf_file);
	}
	puts("  - `coronet status` shows the ring, and `coronet diagnose` what is wrong with it.");
}

int cn_cmd_init(int argc, char **argv)
{
	struct init in = {0};

	if (!read_arguments(&in, argc, argv)) {
		return CN_CMD_USAGE;
	}
	if (!write_files(&in)) {
		return CN_CMD_FAILED;
	}
	print_summary(&in.conf);
	print_next_steps(&in);
	return CN_CMD_OK;
}
