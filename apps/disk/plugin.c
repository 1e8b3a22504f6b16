/* SPDX-License-Identifier: BSD-3-Clause */
/* The callbacks that nbdkit knows the replicated disk by. */
#include "apps/disk/condition.h"
#include "apps/disk/connection.h"
#include "apps/disk/server.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define THREAD_MODEL NBDKIT_THREAD_MODEL_PARALLEL

/** Clients of this export cannot write, and take the disk from nobody. */
#define READ_ONLY_EXPORT "readonly"
/** Likewise, and each reads the disk as it was when it connected. */
#define SNAPSHOT_EXPORT "snapshot"

static int to_nbdkit(int rc)
{
	if (rc < 0) {
		nbdkit_set_error(-rc);
	}
	return rc < 0 ? -1 : 0;
}

/** Without -U, nbdkit listens on every interface, and takes clients without a login. */
static bool is_trusted_peer(void)
{
	struct sockaddr_storage peer;
	socklen_t len = sizeof peer;

	if (cn_settings.cleartext || nbdkit_is_tls() == 1 ||
		(nbdkit_peer_name((struct sockaddr *)&peer, &len) == 0 &&
			peer.ss_family == AF_UNIX)) {
		return true;
	}
	nbdkit_error("a client from the network is refused, since it does not use TLS; give nbdkit "
		     "-U SOCKET or --tls=require --tls-psk=FILE, or write cleartext=true");
	return false;
}

/** A mistyped name must not open the live disk: a backup of that would not be consistent. */
static bool is_export(const char *name)
{
	if (name[0] == '\0' || strcmp(name, READ_ONLY_EXPORT) == 0 ||
		strcmp(name, SNAPSHOT_EXPORT) == 0) {
		return true;
	}
	nbdkit_error("a client is refused, since there is no export `%.64s`; give no name for the "
		     "disk itself, or `" READ_ONLY_EXPORT "` or `" SNAPSHOT_EXPORT "`",
		name);
	return false;
}

static void *disk_open(int readonly)
{
	const char *name = nbdkit_export_name();
	struct cn_connection *client;

	if (name == NULL || !is_trusted_peer() || !is_export(name)) {
		return NULL;
	}
	client = calloc(1, sizeof *client);
	if (client == NULL) {
		nbdkit_error("no memory for a client");
		return NULL;
	}
	client->is_frozen = strcmp(name, SNAPSHOT_EXPORT) == 0;
	client->is_read_only = readonly || client->is_frozen || strcmp(name, READ_ONLY_EXPORT) == 0;
	if (cn_connection_open(client) != 0) {
		free(client);
		return NULL;
	}
	return client;
}

static void disk_close(void *handle)
{
	cn_connection_close(handle);
	free(handle);
}

static const char *disk_export_description(void *handle)
{
	const char *text;

	(void)handle;
	pthread_mutex_lock(&cn_nbd_server.lock);
	text = nbdkit_strdup_intern(cn_condition_text());
	pthread_mutex_unlock(&cn_nbd_server.lock);
	return text;
}

static int64_t disk_get_size(void *handle)
{
	return (int64_t)((const struct cn_connection *)handle)->size;
}

static int disk_can_write(void *handle)
{
	return !((const struct cn_connection *)handle)->is_read_only;
}

/** A second connection would take an exclusive disk from the first, or freeze it anew. */
static int disk_can_multi_conn(void *handle)
{
	const struct cn_connection *client = handle;

	return !client->is_frozen && (!cn_settings.exclusive || client->is_read_only);
}

static int disk_can_fua(void *handle)
{
	(void)handle;
	return NBDKIT_FUA_NATIVE;
}

static int disk_pread(void *handle, void *buf, uint32_t count, uint64_t offset, uint32_t flags)
{
	(void)flags;
	return to_nbdkit(cn_connection_read(handle, buf, count, offset));
}

static int disk_extents(void *handle, uint32_t count, uint64_t offset, uint32_t flags,
	struct nbdkit_extents *extents)
{
	return to_nbdkit(
		cn_connection_map(handle, count, offset, flags & NBDKIT_FLAG_REQ_ONE, extents));
}

static int disk_pwrite(
	void *handle, const void *buf, uint32_t count, uint64_t offset, uint32_t flags)
{
	const struct cn_record range = {
		.kind = CN_RECORD_WRITE, .offset = offset, .len = count, .data = buf};

	(void)flags;
	return to_nbdkit(cn_connection_write(handle, range));
}

static int disk_trim(void *handle, uint32_t count, uint64_t offset, uint32_t flags)
{
	return disk_pwrite(handle, NULL, count, offset, flags);
}

static int disk_zero(void *handle, uint32_t count, uint64_t offset, uint32_t flags)
{
	const struct cn_record range = {
		.kind = flags & NBDKIT_FLAG_MAY_TRIM ? CN_RECORD_WRITE : CN_RECORD_ALLOCATE,
		.offset = offset,
		.len = count};

	return to_nbdkit(cn_connection_write(handle, range));
}

/** Every write that has returned is on the disks of a majority already. */
static int disk_flush(void *handle, uint32_t flags)
{
	(void)handle;
	(void)flags;
	return 0;
}

static struct nbdkit_plugin plugin = {.name = "coronet",
	.description = "a disk that Coronet replicates",
	.config_help =
		"dir=DIR         (required) this node's volume and log; it must exist\n"
		"size=SIZE       (required) of the disk, such as 10G; the same on all nodes\n"
		"device=PATH     a block device for the volume, in the place of a file in dir\n"
		"group=NAME      tells the disks of a cluster apart (disk)\n"
		"replicas=N      with how many nodes the disk begins (3)\n"
		"exclusive=false several connections may write at once, and none is barred\n"
		"cleartext=true  clients from a network need no TLS, and so no key\n"
		"grow=true       a larger size= enlarges the disk on all nodes",
	.config = cn_settings_parse,
	.config_complete = cn_settings_check,
	.get_ready = cn_nbd_server_prepare,
	.after_fork = cn_nbd_server_start,
	.cleanup = cn_nbd_server_stop,
	.open = disk_open,
	.close = disk_close,
	.export_description = disk_export_description,
	.get_size = disk_get_size,
	.can_write = disk_can_write,
	.can_fua = disk_can_fua,
	.can_multi_conn = disk_can_multi_conn,
	.pread = disk_pread,
	.extents = disk_extents,
	.pwrite = disk_pwrite,
	.zero = disk_zero,
	.trim = disk_trim,
	.flush = disk_flush};

struct nbdkit_plugin *plugin_init(void);
NBDKIT_REGISTER_PLUGIN(plugin)
