/* SPDX-License-Identifier: BSD-3-Clause */
/* The plugin's parameters; see settings.h. */
#include "apps/disk/settings.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

/* A full journal, and the table's pages for 4 GiB [bytes]. */
#define SPARE_LEN   (16u << 20)
#define SPARE_PIECE (64u << 10)

struct cn_settings cn_settings = {.group = "disk", .replicas = 3, .exclusive = true};
static pthread_mutex_t spare_lock = PTHREAD_MUTEX_INITIALIZER;
static int spare_fd = -1;
static uint64_t spare_len;

static int parse_flag(const char *value, bool *ret)
{
	const int flag = nbdkit_parse_bool(value);

	*ret = flag == 1;
	return flag < 0 ? -1 : 0;
}

int cn_settings_parse(const char *key, const char *value)
{
	if (strcmp(key, "dir") == 0) {
		cn_settings.dir = nbdkit_absolute_path(value);
		return cn_settings.dir != NULL ? 0 : -1;
	}
	if (strcmp(key, "device") == 0) {
		cn_settings.device = nbdkit_absolute_path(value);
		return cn_settings.device != NULL ? 0 : -1;
	}
	if (strcmp(key, "size") == 0) {
		const int64_t size = nbdkit_parse_size(value);

		cn_settings.size = (uint64_t)size;
		return size >= 0 ? 0 : -1;
	}
	if (strcmp(key, "group") == 0) {
		cn_settings.group = value;
		return 0;
	}
	if (strcmp(key, "replicas") == 0) {
		return nbdkit_parse_uint32_t(key, value, &cn_settings.replicas);
	}
	if (strcmp(key, "exclusive") == 0) {
		return parse_flag(value, &cn_settings.exclusive);
	}
	if (strcmp(key, "cleartext") == 0) {
		return parse_flag(value, &cn_settings.cleartext);
	}
	if (strcmp(key, "grow") == 0) {
		return parse_flag(value, &cn_settings.grow);
	}
	if (strcmp(key, "upgrade") == 0) {
		nbdkit_error("upgrade= is no parameter, since every disk has a fence; remove it on "
			     "all nodes");
		return -1;
	}
	nbdkit_error("unknown parameter %s; see --help", key);
	return -1;
}

int cn_settings_check(void)
{
	if (cn_settings.dir == NULL || cn_settings.size == 0) {
		nbdkit_error("dir= and size= are required");
		return -1;
	}
	(void)snprintf(cn_settings.replica_dir, sizeof cn_settings.replica_dir, "%s/replica",
		cn_settings.dir);
	return 0;
}

void cn_disk_exit(enum cn_exit_status status, const char *format, ...)
{
	char text[1024];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	nbdkit_error("%s: %s", cn_settings.dir, text);
	_exit((int)status);
}

void cn_disk_require(bool has_succeeded, const char *what)
{
	if (!has_succeeded) {
		cn_disk_exit(CN_EXIT_FAILED, "cannot %s: %s", what, strerror(errno));
	}
}

void cn_disk_drop_cache(int fd, const char *what)
{
	cn_disk_require(fdatasync(fd) == 0, what);
	errno = posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	cn_disk_require(errno == 0 || errno == ENOSYS, what);
}

void cn_disk_keep_spare(uint64_t free_len)
{
	pthread_mutex_lock(&spare_lock);
	if (spare_fd < 0) {
		spare_fd = open(cn_settings.dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	}
	if (spare_len < SPARE_LEN && free_len >= SPARE_LEN - spare_len &&
		fallocate(spare_fd, 0, 0, SPARE_LEN) == 0) {
		spare_len = SPARE_LEN;
	}
	pthread_mutex_unlock(&spare_lock);
}

/** Another program may take whatever is freed, so that is only a piece. */
static bool spend_spare(void)
{
	bool is_spent;

	pthread_mutex_lock(&spare_lock);
	is_spent = spare_len != 0 && ftruncate(spare_fd, (off_t)(spare_len -= SPARE_PIECE)) == 0;
	pthread_mutex_unlock(&spare_lock);
	return is_spent;
}

void cn_disk_write(int fd, const void *data, size_t len, uint64_t offset, const char *what)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = pwrite(
			fd, (const uint8_t *)data + done, len - done, (off_t)(offset + done));

		cn_disk_require(n > 0 || (errno == ENOSPC && spend_spare()), what);
		done += n > 0 ? (size_t)n : 0;
	}
}

uint64_t cn_disk_hash(const void *data, size_t len, uint64_t seed)
{
	return XXH3_64bits_withSeed(data, len, seed);
}

uint64_t cn_disk_hash_words(uint64_t sum, const uint64_t *words, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		sum = (sum + le64toh(words[i])) * 0x9E3779B97F4A7C15u;
		sum ^= sum >> 29;
		sum *= 0xBF58476D1CE4E5B9u;
		sum ^= sum >> 32;
	}
	return sum;
}

uint64_t cn_disk_seek(int fd, uint64_t offset, int whence, uint64_t end)
{
	const off_t found = lseek(fd, (off_t)offset, whence);

	cn_disk_require(found >= 0 || errno == ENXIO, "find the volume's holes");
	return found >= 0 ? cn_disk_min((uint64_t)found, end) : end;
}

bool cn_disk_is_zero(const void *data, size_t len)
{
	const uint8_t *bytes = data;

	return len == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, len - 1) == 0);
}
