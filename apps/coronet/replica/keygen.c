/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica keygen`: a new key for the clients of a service. */
#include "apps/authkey.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/lib/coronet/service/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/** @return 0 or -errno */
static int write_key(int fd)
{
	uint8_t key[CN_SERVICE_KEY_LEN];
	char hex[2 * sizeof key + 1];
	int rc = cn_authkey_generate(sizeof key, key);

	for (size_t i = 0; rc == 0 && i < sizeof key; i++) {
		(void)snprintf(hex + 2 * i, 3, "%02x", key[i]);
	}
	if (rc == 0 && (dprintf(fd, CN_SERVICE_KEY_PREFIX "%s\n", hex) < 0 || fsync(fd) != 0)) {
		rc = -errno;
	}
	return rc;
}

int cn_replica_cmd_keygen(const struct cn_replica_args *args)
{
	const int fd = open(args->target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int rc;

	if (fd < 0) {
		return cn_replica_cmd_fail("%s: %s", args->target,
			errno == EEXIST ? "it exists; name a new file" : strerror(errno));
	}
	rc = write_key(fd);
	(void)close(fd); /* it is synced */
	if (rc < 0) {
		(void)unlink(args->target);
		return cn_replica_cmd_fail("%s: %s", args->target, strerror(-rc));
	}
	(void)printf(
		"%s has a new key. Copy it to the replicas and their clients.\n", args->target);
	return CN_CMD_OK;
}
