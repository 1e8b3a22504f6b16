/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A pipe gives its key or certificate once, but a mirror connects again for each snapshot. So it
 * copies such files into memory, and gives its clients the copies.
 */
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/lib/coronet/service/key_file.h"
#include "ipc-shm/lib/coronet/service/watched_files.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

static bool copy_keys(const char *path, int to)
{
	struct cn_service_keys keys = {0};
	char why[1024];
	bool ok = cn_service_keys_read(path, CN_KEY_FIRST_READING, &keys, why, sizeof why);

	if (!ok) {
		(void)cn_replica_cmd_fail("%s", why);
		return false;
	}
	for (unsigned k = 0; ok && k < keys.n; k++) {
		ok = dprintf(to, "\n" CN_SERVICE_KEY_PREFIX) > 0;
		for (size_t i = 0; ok && i < CN_SERVICE_KEY_LEN; i++) {
			ok = dprintf(to, "%02x", keys.at[k].secret[i]) > 0;
		}
	}
	explicit_bzero(&keys, sizeof keys);
	if (!ok) {
		(void)cn_replica_cmd_fail("%s: cannot keep a copy: %s", path, strerror(errno));
	}
	return ok;
}

static bool copy_text(const char *path, int to)
{
	struct cn_watched_files files;
	struct cn_file_text file = {0};
	bool ok = cn_watched_files_open(&path, 1, &files) &&
		  cn_watched_files_read(&files, 0, "file", &file);

	if (!ok) {
		(void)cn_replica_cmd_fail("%s", files.fault);
	} else if (write(to, file.text, file.len) != (ssize_t)file.len) {
		(void)cn_replica_cmd_fail("%s: cannot keep a copy: %s", path, strerror(errno));
		ok = false;
	}
	cn_file_text_free(&file);
	cn_watched_files_close(&files);
	return ok;
}

bool cn_replica_cmd_keep_pipes(struct cn_replica_args *args)
{
	const char **const paths[] = {
		&args->key_file, &args->cert_file, &args->private_key_file, &args->ca_file};
	static char copies[CN_ARRAY_LEN(paths)][32];

	for (size_t i = 0; i < CN_ARRAY_LEN(paths); i++) {
		const char *path = *paths[i];
		struct stat st;
		int fd;

		if (path == NULL || stat(path, &st) != 0 || !S_ISFIFO(st.st_mode)) {
			continue;
		}
		/* The copy has the pipe's permissions, which the client judges. */
		fd = memfd_create("key", MFD_CLOEXEC);
		if (fd < 0 || fchmod(fd, (st.st_mode & ACCESSPERMS) | S_IRUSR) != 0) {
			(void)cn_replica_cmd_fail(
				"%s: cannot keep a copy: %s", path, strerror(errno));
		} else if ((paths[i] == &args->key_file ? copy_keys : copy_text)(path, fd)) {
			(void)snprintf(copies[i], sizeof copies[i], "/proc/self/fd/%d", fd);
			*paths[i] = copies[i];
			continue;
		}
		cn_descriptor_close(&fd);
		return false;
	}
	return true;
}
