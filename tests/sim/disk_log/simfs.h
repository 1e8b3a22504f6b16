/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A simulated directory for ipc-shm/replication/disk_log, determined by its seed. Like a real one
 * it has a page cache and a disk. A kill leaves the cache. A power failure keeps any subset of the
 * unsynced sectors, lengths and changes of names. A failed sync drops pages that the cache may
 * still show.
 */
#ifndef CN_SIMFS_H
#define CN_SIMFS_H

#include "ipc-shm/replication/disk_log/fs.h"

struct cn_simfs;

/** An empty directory. Running out of memory is an assertion. */
struct cn_simfs *cn_simfs_open(uint64_t seed);

/** Takes NULL. */
void cn_simfs_close(struct cn_simfs *sim);

/** Changes what later crashes and damage choose. */
void cn_simfs_reseed(struct cn_simfs *sim, uint64_t seed);

/** For cn_store_open(); valid until cn_simfs_close(). */
struct cn_fs *cn_simfs_fs(struct cn_simfs *sim);

/**
 * The process stops within its next n + 1 calls that change something; a write may be cut short.
 * All later calls fail without an effect. Disregard the request during which that happens, close
 * the store, and call cn_simfs_kill() or cn_simfs_power_fail().
 */
void cn_simfs_crash_after(struct cn_simfs *sim, uint64_t n);

/** True once that has happened. */
bool cn_simfs_has_crashed(const struct cn_simfs *sim);

/** The process is gone, and another may start. The store must be closed. */
void cn_simfs_kill(struct cn_simfs *sim);

/** The same, but the page cache is lost and the boot id changes. */
void cn_simfs_power_fail(struct cn_simfs *sim);

/** The page cache is lost without a reboot: the file system has failed, and is mounted again. */
void cn_simfs_lose_cache(struct cn_simfs *sim);

/** A new, empty disk. The store must be closed. */
void cn_simfs_replace(struct cn_simfs *sim);

/** All files together can be so long [bytes]; 0, as at first: it has no limit, and tells none. */
void cn_simfs_set_capacity(struct cn_simfs *sim, uint64_t len);

/** The same limit for a user, which the free space does not show. */
void cn_simfs_set_quota(struct cn_simfs *sim, uint64_t len);

/** Files shrink by this factor, so the free space shows only such a part of what still fits. */
void cn_simfs_set_compression(struct cn_simfs *sim, uint32_t factor);

/** While it is full, files are neither created nor made longer. */
void cn_simfs_set_full(struct cn_simfs *sim, bool full);

/** A full copy-on-write disk: every write fails with ENOSPC, after any part of it was made. */
void cn_simfs_refuse_overwrites(struct cn_simfs *sim, bool refuse);

/** The process has no free descriptor: opening and listing fail with EMFILE. */
void cn_simfs_refuse_opens(struct cn_simfs *sim, bool refuse);

/** n more syncs succeed, and the next one fails. */
void cn_simfs_fail_sync(struct cn_simfs *sim, uint64_t n);

/*
 * Damage, at any time, to a random place in a random file whose name begins with `prefix` ("" for
 * any but the watermark file). False if there is no such file.
 */
bool cn_simfs_flip_bit(struct cn_simfs *sim, const char *prefix);
bool cn_simfs_truncate_file(struct cn_simfs *sim, const char *prefix);
bool cn_simfs_delete_file(struct cn_simfs *sim, const char *prefix);

/** Deletes every file, at any time. */
void cn_simfs_delete_all(struct cn_simfs *sim);

/** Copies all files, for cn_simfs_restore_file(). */
void cn_simfs_back_up(struct cn_simfs *sim);

/*
 * Damage that leaves valid checksums: sectors become zeros, or a file is replaced by its copy from
 * the last backup. Only the watermark file shows such damage, and a power failure can take that
 * file's last seconds. That double fault is a stated limit, so these return false after such a
 * loss, and later power failures spare the watermark file.
 */
bool cn_simfs_zero_range(struct cn_simfs *sim, const char *prefix);
bool cn_simfs_restore_file(struct cn_simfs *sim, const char *prefix);

/** Gives each file with this prefix a second name outside the directory, as `cp -al` does. */
void cn_simfs_link_files(struct cn_simfs *sim, const char *prefix);

/** True if such a file was cut, or its header overwritten. */
bool cn_simfs_has_harmed_link(const struct cn_simfs *sim);

/** How often a trimmed segment has become a new one. */
uint64_t cn_simfs_reuses(const struct cn_simfs *sim);

/** The length of all files [bytes]. */
uint64_t cn_simfs_used(const struct cn_simfs *sim);

/** How many calls have changed something, or tried to. */
uint64_t cn_simfs_changes(const struct cn_simfs *sim);

#endif
