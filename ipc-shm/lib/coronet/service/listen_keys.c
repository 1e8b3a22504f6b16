/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a replica's key files; see listen_keys.h. */
#include "ipc-shm/lib/coronet/service/listen_keys.h"

#include "ipc-shm/replication/service/times.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/** Symbolic links stay, since replacing one is a way to replace the file. @return false: memory */
static bool make_absolute(const char *path, char **ret)
{
	char *directory = path != NULL && path[0] != '/' ? getcwd(NULL, 0) : NULL;

	if (directory == NULL) {
		*ret = path != NULL ? strdup(path) : NULL;
	} else if (asprintf(ret, "%s/%s", directory, path) < 0) {
		*ret = NULL;
	}
	free(directory);
	return path == NULL || *ret != NULL;
}

static bool is_file(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static cs_error_t read_both(struct cn_listen_keys *k, struct cn_tls_keys *ret)
{
	if (!cn_service_keys_read(k->path, &ret->full, k->fault, sizeof k->fault) ||
		(k->read_path != NULL && !cn_service_keys_read(k->read_path, &ret->read_only,
						 k->fault, sizeof k->fault))) {
		return CS_ERR_ACCESS;
	}
	for (unsigned i = 0; i < ret->full.n; i++) {
		if (cn_service_keys_find(&ret->read_only, ret->full.at[i].identity) != NULL) {
			(void)snprintf(k->fault, sizeof k->fault,
				"`key_file` and `read_key_file` hold the same key.");
			return CS_ERR_INVALID_PARAM;
		}
	}
	k->fault[0] = '\0';
	return CS_OK;
}

static cs_error_t read_files(struct cn_listen_keys *k)
{
	struct cn_tls_keys keys = {0};
	const cs_error_t err = read_both(k, &keys);

	if (err == CS_OK) {
		k->keys = keys;
	}
	explicit_bzero(&keys, sizeof keys);
	return err;
}

cs_error_t cn_listen_keys_open(
	const struct coronet_replica_config *config, struct cn_listen_keys *ret)
{
	*ret = (struct cn_listen_keys){0};
	if (!make_absolute(config->key_file, &ret->path) ||
		!make_absolute(config->read_key_file, &ret->read_path)) {
		(void)snprintf(ret->fault, sizeof ret->fault, "There is no memory.");
		return CS_ERR_NO_MEMORY;
	}
	if (ret->path == NULL) {
		return CS_OK;
	}
	ret->is_forbidden = !cn_tls_is_allowed(ret->prohibition, sizeof ret->prohibition);
	ret->follows_files =
		is_file(ret->path) && (ret->read_path == NULL || is_file(ret->read_path));
	return read_files(ret);
}

void cn_listen_keys_refresh(struct cn_listen_keys *k, cn_ns now)
{
	if (k->follows_files && now >= k->read_at) {
		k->read_at = now + CN_SERVER_KEYS_INTERVAL;
		(void)read_files(k); /* `fault` tells */
	}
}

void cn_listen_keys_close(struct cn_listen_keys *k)
{
	free(k->path);
	free(k->read_path);
	explicit_bzero(k, sizeof *k);
}
