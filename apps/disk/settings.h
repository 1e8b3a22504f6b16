/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The replicated disk is a plugin for nbdkit. Each node keeps the volume in a file, and any node
 * serves it. A write returns once a majority has it on disk, and no read is stale. docs/disk.md is
 * the manual. This file has the plugin's parameters, the ways in which a node ends, and what all
 * other files use.
 */
#ifndef CN_DISK_SETTINGS_H
#define CN_DISK_SETTINGS_H

#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#endif
#define NBDKIT_API_VERSION 2

#include <limits.h>
#include <nbdkit-plugin.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

/** Constant once nbdkit has passed all parameters. */
extern struct cn_settings {
	const char *dir;
	char replica_dir[PATH_MAX + sizeof "/replica"];
	const char *device; /**< NULL: the volume is a file in `dir` */
	const char *group;
	uint64_t size; /**< [bytes] */
	uint32_t replicas;
	bool exclusive;
	bool cleartext; /**< clients from a network need no TLS */
	bool grow;
} cn_settings;

enum cn_exit_status {
	CN_EXIT_FAILED = 1,
	CN_EXIT_REFUSED = 78, /**< a restart with the same settings would not help */
};

/** nbdkit's .config. @return 0 or -1 @role owner */
int cn_settings_parse(const char *key, const char *value);

/** nbdkit's .config_complete. @return 0 or -1 @role owner */
int cn_settings_check(void);

/** Logs "DIR: ..." and ends this node. The others go on without it. @role any */
__attribute__((noreturn, format(printf, 2, 3))) void cn_disk_exit(
	enum cn_exit_status status, const char *format, ...);

/** Ends this node with "cannot WHAT: " and errno, unless a call has succeeded. @role any */
void cn_disk_require(bool has_succeeded, const char *what);

/**
 * Syncs a file or device and evicts its cached pages, so that reads show what the medium has.
 *
 * A start calls this before it reads what an earlier run has written. That run may have ended at a
 * failed write or sync, after which Linux keeps the new bytes in the cache and no longer writes
 * them. The start would take them for stored, and they would vanish at the next reboot.
 *
 * @param what as for cn_disk_require()
 * @role any
 */
void cn_disk_drop_cache(int fd, const char *what);

/**
 * Keeps space in a file without a name, which cn_disk_write() spends when the file system is full.
 * Even an overwrite or a trim needs some, for the table and the journal.
 *
 * @param free_len how much it may take [bytes]
 * @role any
 */
void cn_disk_keep_spare(uint64_t free_len);

/** Writes all of the bytes, or ends this node. @param what as above @role any */
void cn_disk_write(int fd, const void *data, size_t len, uint64_t offset, const char *what);

/** @return the checksum that the table and `index` store: XXH3 @role any */
uint64_t cn_disk_hash(const void *data, size_t len, uint64_t seed);

/** @return the checksum of digests and witnesses, over little-endian words @role any */
uint64_t cn_disk_hash_words(uint64_t sum, const uint64_t *words, size_t n);

/** @return where lseek() finds SEEK_DATA or SEEK_HOLE, or else `end` @role any */
uint64_t cn_disk_seek(int fd, uint64_t offset, int whence, uint64_t end);

/** @return true if all len bytes are zero @role any */
bool cn_disk_is_zero(const void *data, size_t len);

/** A step of the wall clock, as after a boot, does not move this one. */
static inline uint64_t cn_disk_now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &now); /* cannot fail */
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static inline uint64_t cn_disk_min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t cn_disk_max(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/** The length from `offset` to the next multiple of `unit`, or to `end` if that is nearer. */
static inline uint64_t cn_disk_part_len(uint64_t offset, uint64_t end, uint64_t unit)
{
	return cn_disk_min(end - offset, unit - offset % unit);
}

#endif
