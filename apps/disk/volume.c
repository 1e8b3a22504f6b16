/* SPDX-License-Identifier: BSD-3-Clause */
/* The volume's file or device; see volume.h. */
#include "apps/disk/volume.h"

#include "apps/disk/deferred.h"
#include "apps/disk/device.h"
#include "apps/disk/privacy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define ZEROS_LEN 65536u
/** Space that writes leave free, for the log's next segments [bytes]. */
#define SPACE_RESERVE (32u << 20)
#define SEGMENT_LEN   (16u << 20)

static int dir_fd, volume_fd;
static int direct_fd = -1; /**< the volume again, for I/O that bypasses the page cache */
/** Held while the name `volume` is changed or checked. */
static pthread_mutex_t name_lock = PTHREAD_MUTEX_INITIALIZER;
static bool is_new; /**< this run has made the volume */
/** The device is probed for this at the start, because FALLOC_FL_ZERO_RANGE does not fail on a
 * device that cannot erase: Linux writes the zeros itself. */
static bool device_cannot_erase;

/** See cn_volume_before_change(). */
static void (*_Atomic save_range)(uint64_t offset, uint64_t len);

static bool is_device(void)
{
	return cn_settings.device != NULL;
}

/** @return where an offset of the volume is in its file or device */
static uint64_t place_of(uint64_t offset)
{
	return is_device() ? CN_DEVICE_START + offset : offset;
}

/**
 * The page cache has to read a page before it can change a part of it. If that page has a bad
 * sector, each replay of the record would end the node. Whole sectors can bypass the cache.
 *
 * @return len; -1 with EIO
 */
static ssize_t write_sectors(const void *data, size_t len, uint64_t offset)
{
	_Alignas(CN_VOLUME_BLOCK_LEN) uint8_t sectors[CN_VOLUME_BLOCK_LEN];
	const ssize_t n =
		pwrite(direct_fd, memcpy(sectors, data, len), len, (off_t)place_of(offset));

	errno = EIO;
	return n;
}

static void write_all(const void *data, size_t len, uint64_t offset)
{
	const uint8_t *bytes = data;

	for (size_t done = 0; done < len;) {
		const size_t in_page =
			cn_disk_part_len(offset + done, offset + len, CN_VOLUME_BLOCK_LEN);
		ssize_t n =
			pwrite(volume_fd, bytes + done, len - done, (off_t)place_of(offset + done));

		if (n < 0 && errno == EIO && in_page < CN_VOLUME_BLOCK_LEN) {
			n = write_sectors(bytes + done, in_page, offset + done);
		}
		cn_disk_require(n > 0, "write the volume");
		done += (size_t)n;
	}
}

/** Reads as pread() does, behind the page cache where the file system allows that. */
static ssize_t read_direct(void *buf, size_t len, uint64_t offset)
{
	const off_t from = (off_t)place_of(offset);
	const ssize_t n = direct_fd >= 0 ? pread(direct_fd, buf, len, from) : -1;

	return direct_fd < 0 || (n < 0 && errno == EINVAL) ? pread(volume_fd, buf, len, from) : n;
}

/**
 * Reads within one block, bypassing the page cache. The cache reads up to megabytes as one unit,
 * and fails the whole unit if one sector is bad. A bad block is logged, unless it was also the last
 * one logged.
 */
static ssize_t read_block(void *buf, size_t len, uint64_t offset)
{
	static _Atomic uint64_t reported = UINT64_MAX;
	_Alignas(CN_VOLUME_BLOCK_LEN) uint8_t block[CN_VOLUME_BLOCK_LEN];
	const size_t skip = offset % sizeof block;
	const ssize_t n = read_direct(block, sizeof block, offset - skip);
	const int error = errno;
	uint64_t bad = offset - skip;

	if (n >= 0) {
		len = (size_t)n > skip ? cn_disk_min(len, (size_t)n - skip) : 0;
		memcpy(buf, block + skip, len);
		return (ssize_t)len;
	}
	if (atomic_exchange(&reported, bad) != bad) {
		while ((bad + 512) % sizeof block != 0 && read_direct(block, 512, bad) == 512) {
			bad += 512;
		}
		nbdkit_error("%s: cannot read the %zu bytes at %" PRIu64
			     " of the disk (sector %" PRIu64
			     " of the %s): %s; this node fills no other until a client writes or "
			     "trims them, or the medium is replaced",
			cn_settings.dir, sizeof block, offset - skip, place_of(bad) / 512,
			is_device() ? "device" : "volume", strerror(error));
	}
	errno = error;
	return -1;
}

/** A read that meets a bad sector first returns what lies before it, so only 0 is the end. */
bool cn_volume_read_stored(void *buf, size_t len, uint64_t offset)
{
	static _Atomic uint64_t logged_minute = UINT64_MAX;
	const uint64_t minute = cn_disk_now_ms() / 60000;
	int cache_error = 0;

	for (size_t done = 0; done < len;) {
		uint8_t *to = (uint8_t *)buf + done;
		const ssize_t n = cache_error != 0 ? read_block(to, len - done, offset + done)
						   : pread(volume_fd, to, len - done,
							     (off_t)place_of(offset + done));

		if (n > 0) {
			done += (size_t)n;
		} else if (n < 0 && cache_error == 0) {
			cache_error = errno;
		} else {
			errno = n < 0 ? errno : 0;
			return false;
		}
	}
	/* Each read near a bad sector may come here. */
	if (cache_error != 0 && atomic_exchange(&logged_minute, minute) != minute) {
		nbdkit_error("%s: a read of the volume has failed once: %s; check the medium",
			cn_settings.dir, strerror(cache_error));
	}
	return true;
}

bool cn_volume_read(void *buf, size_t len, uint64_t offset)
{
	if (!cn_deferred_any()) {
		return cn_volume_read_stored(buf, len, offset);
	}
	for (size_t done = 0, n; done < len; done += n) {
		n = cn_disk_part_len(offset + done, offset + len, CN_DEFERRED_LEN);
		if (cn_deferred_next(offset + done, offset + done + n) == offset + done) {
			memset((uint8_t *)buf + done, 0, n);
		} else if (!cn_volume_read_stored((uint8_t *)buf + done, n, offset + done)) {
			return false;
		}
	}
	return true;
}

/**
 * The name in device= may lead to another device by now, so it is not used again. Where the file
 * system has no direct I/O, cn_volume_read_medium() relies on its eviction.
 */
static void open_direct(void)
{
	char link[32];

	if (direct_fd >= 0) {
		(void)close(direct_fd);
	}
	(void)snprintf(link, sizeof link, "/proc/self/fd/%d", volume_fd);
	direct_fd = openat(dir_fd, is_device() ? link : "volume", O_RDWR | O_DIRECT | O_CLOEXEC);
	cn_disk_require(direct_fd >= 0 || errno == EINVAL,
		is_device() ? "open the device through /proc/self/fd" : "open the volume");
}

/**
 * The kernel writes the range's dirty pages before a direct read, so the result has every write.
 * The eviction is for file systems that refuse direct I/O, or serve it from the cache all the same.
 */
const void *cn_volume_read_medium(uint8_t *space, size_t len, uint64_t offset)
{
	uint8_t *buf = space + -(uintptr_t)space % CN_DIRECT_ALIGN;
	const size_t skip = offset % CN_DIRECT_ALIGN;
	const size_t span = (skip + len + CN_DIRECT_ALIGN - 1) / CN_DIRECT_ALIGN * CN_DIRECT_ALIGN;
	const off_t from = (off_t)place_of(offset - skip);
	ssize_t n;

	(void)posix_fadvise(volume_fd, from, (off_t)span, POSIX_FADV_DONTNEED); /* only advice */
	n = read_direct(buf, span, offset - skip);
	errno = n < 0 ? errno : ENODATA;
	return n >= (ssize_t)(skip + len) ? buf + skip : NULL;
}

/** A device shows no holes. */
uint64_t cn_volume_next_data(uint64_t offset, uint64_t end)
{
	return is_device() ? cn_disk_min(offset, end)
			   : cn_disk_seek(volume_fd, offset, SEEK_DATA, end);
}

uint64_t cn_volume_next_hole(uint64_t offset, uint64_t end)
{
	return is_device() ? end : cn_disk_seek(volume_fd, offset, SEEK_HOLE, end);
}

/** No page is written in two parts: the kernel would read it first, and it may be unreadable. */
static void write_zeros(uint64_t offset, uint64_t end)
{
	static uint8_t zeros[ZEROS_LEN];

	for (size_t n; offset < end; offset += n) {
		n = cn_disk_part_len(offset, end, ZEROS_LEN);
		write_all(zeros, n, offset);
	}
}

/**
 * Moves *offset to the next stretch that the medium does not show to be all zeros.
 *
 * @param ret its bytes, in `space`; NULL, with errno, if it cannot be read
 * @return its length; 0: there is none
 */
static size_t find_nonzero(uint8_t *space, uint64_t *offset, uint64_t end, const uint8_t **ret)
{
	while (*offset < end && (*offset = cn_volume_next_data(*offset, end)) < end) {
		const size_t len = cn_disk_part_len(*offset, end, CN_MEDIUM_READ_MAX);

		*ret = cn_volume_read_medium(space, len, *offset);
		if (*ret == NULL || !cn_disk_is_zero(*ret, len)) {
			return len;
		}
		*offset += len;
	}
	return 0;
}

/** Leaves out what is zero already, so that a thin device or a sparse file does not fill up. */
static void overwrite_nonzero(uint64_t offset, uint64_t end)
{
	uint8_t *space = malloc(CN_MEDIUM_SPACE_LEN);
	const uint8_t *data;

	cn_disk_require(space != NULL, "erase the volume");
	for (size_t len; (len = find_nonzero(space, &offset, end, &data)) != 0; offset += len) {
		for (size_t at = 0, n; at < len; at += n) {
			n = cn_disk_part_len(offset + at, offset + len, ZEROS_LEN);
			if (data == NULL || !cn_disk_is_zero(data + at, n)) {
				write_zeros(offset + at, offset + at + n);
			}
		}
	}
	free(space);
}

/**
 * After a refused fallocate(), the page cache does not show what the medium has. Linux first zeroes
 * the range in the cache, without marking it dirty, and only then finds that the device cannot
 * write zeros. So the fallback asks the medium what is left to overwrite. If it asked the cache, it
 * would write nothing, and the old bytes would return once the page is evicted.
 *
 * @param mode of fallocate(), which leaves zeros
 * @return false if the zeros would have to be written, and `may_write` forbids that
 */
static bool erase(uint64_t offset, uint64_t len, int mode, bool may_write)
{
	const uint64_t unit = is_device() ? cn_device_block_len() : 1;
	const uint64_t from = (offset + unit - 1) / unit * unit;
	const uint64_t to = (offset + len) / unit * unit;

	if (from >= to) {
		write_zeros(offset, offset + len);
		return true;
	}
	if (fallocate(volume_fd, mode | FALLOC_FL_KEEP_SIZE, (off_t)place_of(from),
		    (off_t)(to - from)) != 0) {
		cn_disk_require(errno == EOPNOTSUPP || errno == ENOSYS, "write the volume");
		if (!may_write) {
			return false;
		}
		overwrite_nonzero(from, to);
	}
	write_zeros(offset, from);
	write_zeros(to, offset + len);
	return true;
}

static void punch_hole(uint64_t offset, uint64_t len)
{
	(void)erase(offset, len, FALLOC_FL_PUNCH_HOLE, true);
}

void cn_volume_before_change(void (*save)(uint64_t offset, uint64_t len))
{
	save_range = save;
}

static void announce_change(uint64_t offset, uint64_t len)
{
	void (*const save)(uint64_t, uint64_t) = save_range;

	if (save != NULL && len != 0) {
		save(offset, len);
	}
}

/** A hole reads as zeros before and after an erase, so a backup need not save it. */
static void announce_erase(uint64_t offset, uint64_t end)
{
	for (size_t n; save_range != NULL && (offset = cn_volume_next_data(offset, end)) < end;
		offset += n) {
		n = cn_disk_part_len(offset, end, CN_DEFERRED_LEN);
		announce_change(offset, n);
	}
}

/** Trims a range, or zeroes it and keeps its space. @return as erase() */
static bool clear_range(uint64_t offset, uint64_t len, enum cn_deferred_step how, bool may_write)
{
	int error;

	/* Saving the range for a backup takes as long as writing it. And even a refused fallocate()
	 * waits for the range's writeback, as of an earlier erase. */
	if ((save_range != NULL || device_cannot_erase) && !may_write) {
		return false;
	}
	announce_erase(offset, offset + len);
	if (is_device() && how == CN_DEFERRED_ALLOCATE) {
		return erase(offset, len, FALLOC_FL_ZERO_RANGE, may_write);
	}
	if (!erase(offset, len, FALLOC_FL_PUNCH_HOLE, may_write)) {
		return false;
	}
	error = how == CN_DEFERRED_ALLOCATE && len != 0
			? posix_fallocate(volume_fd, (off_t)offset, (off_t)len)
			: 0;
	if (error != 0) {
		nbdkit_error("%s: cannot reserve %" PRIu64 " bytes, so they stay a hole: %s",
			cn_settings.dir, len, strerror(error));
		punch_hole(offset, len);
	}
	return true;
}

void cn_volume_finish_erases(uint64_t offset, uint64_t len)
{
	const uint64_t end = offset + len;

	for (enum cn_deferred_step how;
		(how = cn_deferred_claim(&offset, end)) != CN_DEFERRED_DONE;) {
		uint64_t to = offset + CN_DEFERRED_LEN;

		/* A hole has nothing to save or to overwrite, but it may have reserved space. So it
		 * is erased in the same call as the step before it. */
		if (how == CN_DEFERRED_TRIM) {
			to = cn_deferred_claim_trims(to, cn_volume_next_data(to, end));
		}
		(void)clear_range(offset, to - offset, how, true);
		cn_deferred_release(offset, to);
		offset = to;
	}
}

static void apply_erase(uint64_t offset, uint64_t end, enum cn_deferred_step how)
{
	const uint64_t from = (offset + CN_DEFERRED_LEN - 1) / CN_DEFERRED_LEN * CN_DEFERRED_LEN;
	const uint64_t to = end / CN_DEFERRED_LEN * CN_DEFERRED_LEN;

	if (clear_range(offset, end - offset, how, from >= to)) {
		/* An earlier trim's steps would free the space that this erase has reserved. */
		cn_deferred_set(from, to, CN_DEFERRED_DONE);
		return;
	}
	(void)clear_range(offset, from - offset, how, true);
	(void)clear_range(to, end - to, how, true);
	cn_deferred_set(from, to, how);
}

void cn_volume_apply(const struct cn_record *record)
{
	static uint64_t least_free;

	/* Deferred zeros hold up the checkpoint, so the log grows until they are written. */
	if (cn_deferred_any() && cn_volume_free_space() < least_free) {
		cn_volume_finish_erases(0, UINT64_MAX);
	}
	if (record->data != NULL || record->len == 0) {
		cn_volume_finish_erases(record->offset, record->len);
		announce_change(record->offset, record->len);
		write_all(record->data, record->len, record->offset);
	} else {
		if (!cn_deferred_any()) {
			/* The log takes a whole segment at once, and must leave the reserve. */
			least_free = cn_volume_free_space() / 2 + (SPACE_RESERVE + SEGMENT_LEN) / 2;
		}
		apply_erase(record->offset, record->offset + record->len,
			record->kind == CN_RECORD_ALLOCATE ? CN_DEFERRED_ALLOCATE
							   : CN_DEFERRED_TRIM);
	}
}

void cn_volume_fill(const struct cn_record *extent)
{
	const uint8_t *data = extent->data;
	size_t from = 0; /* of the data that is still to be written */

	if (data == NULL) {
		return;
	}
	for (size_t at = 0, n; at < extent->len; at += n) {
		n = cn_disk_part_len(
			extent->offset + at, extent->offset + extent->len, CN_VOLUME_BLOCK_LEN);
		if (cn_disk_is_zero(data + at, n)) {
			write_all(data + from, at - from, extent->offset + from);
			from = at + n;
		}
	}
	write_all(data + from, extent->len - from, extent->offset + from);
}

uint64_t cn_volume_free_space(void)
{
	struct statvfs fs;

	return fstatvfs(dir_fd, &fs) != 0 || fs.f_blocks == 0 ? UINT64_MAX
							      : (uint64_t)fs.f_bavail * fs.f_frsize;
}

/** Preallocated ranges look like holes to lseek(), so this goes by the file's blocks. */
static bool may_have_holes(void)
{
	struct stat st;

	return !is_device() && (fstat(volume_fd, &st) != 0 || st.st_blocks < st.st_size / 512);
}

bool cn_volume_is_nearly_full(void)
{
	return cn_volume_free_space() <= SPACE_RESERVE && may_have_holes();
}

/** Only the holes count. A long range that is mostly data would otherwise be refused in vain. */
bool cn_volume_has_space(uint64_t offset, uint64_t len)
{
	const uint64_t free_len = is_device() ? UINT64_MAX : cn_volume_free_space();
	const uint64_t room = free_len - cn_disk_min(free_len, SPACE_RESERVE);
	const uint64_t end = offset + len;
	uint64_t needed = 0;

	if (len <= room || !may_have_holes()) {
		return true;
	}
	while (offset < end && needed <= room) {
		const uint64_t hole = cn_volume_next_hole(offset, end);

		offset = cn_volume_next_data(hole, end);
		needed += offset - hole;
	}
	return needed <= room;
}

void cn_volume_resize(uint64_t size)
{
	cn_deferred_set(size, UINT64_MAX, CN_DEFERRED_DONE);
	cn_volume_finish_erases(size, UINT64_MAX - size); /* a step that runs, or is cut in two */
	if (!is_device()) {
		cn_disk_require(ftruncate(volume_fd, (off_t)size) == 0, "set the volume's size");
		return;
	}
	cn_device_require(size);
	if (size > cn_device_len()) {
		punch_hole(cn_device_len(), size - cn_device_len());
	}
	cn_device_set_len(size);
}

void cn_volume_sync(void)
{
	struct stat opened;
	struct stat named;

	cn_volume_finish_erases(0, UINT64_MAX);
	cn_disk_require(fdatasync(volume_fd) == 0, "sync the volume");
	if (is_device()) {
		return;
	}
	pthread_mutex_lock(&name_lock);
	cn_disk_require(fstat(volume_fd, &opened) == 0, "sync the volume");
	if (fstatat(dir_fd, "volume", &named, 0) == 0 ? named.st_ino != opened.st_ino
						      : errno == ENOENT) {
		/* The checkpoint must not vouch for a file that has taken the volume's place. */
		cn_index_clear();
		cn_disk_exit(CN_EXIT_FAILED, "the volume was deleted or replaced while in use; "
					     "start nbdkit again, and the other nodes fill it");
	}
	pthread_mutex_unlock(&name_lock);
}

void cn_volume_write_label(const struct cn_checkpoint *checkpoint)
{
	if (is_device()) {
		cn_device_write_checkpoint(checkpoint);
	}
}

void cn_volume_sync_label(void)
{
	if (is_device()) {
		cn_device_sync_label();
	}
}

void cn_volume_refuse_image(void)
{
	cn_disk_exit(CN_EXIT_REFUSED,
		"the volume holds data that the other nodes lack. To adopt it as a new disk, run "
		"`coronet replica create %s %s/replica`, start this node, then the others with "
		"empty directories, "
		"and add each with `coronet replica add`. To join an existing disk, move the "
		"volume away",
		cn_settings.group, cn_settings.dir);
}

void cn_volume_refuse_size(uint64_t size)
{
	if (is_new && is_device()) {
		cn_device_set_len(0);
	} else if (is_new) {
		(void)unlinkat(dir_fd, "volume", 0); /* or else the next start says so */
	}
	cn_disk_exit(CN_EXIT_REFUSED,
		"size=%" PRIu64 " is refused, since the disk has %" PRIu64
		" bytes; give all nodes the same size=, or enlarge the disk with grow=true",
		cn_settings.size, size);
}

/** True if the replica's directory has a file whose name begins so. */
static bool replica_has(const char *prefix)
{
	const int fd = openat(dir_fd, "replica", O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	bool found = false;

	if (dir == NULL) {
		cn_disk_require(errno == ENOENT, "open replica/");
		return false;
	}
	for (const struct dirent *entry; !found && (entry = readdir(dir)) != NULL;) {
		found = strncmp(entry->d_name, prefix, strlen(prefix)) == 0;
	}
	(void)closedir(dir);
	return found;
}

bool cn_volume_has_whole_log(void)
{
	return !replica_has("snapshot-");
}

uint64_t cn_volume_data_len(void)
{
	struct stat st;

	if (is_device()) {
		return cn_device_len();
	}
	return fstat(volume_fd, &st) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
}

static int open_in_dir(const char *name)
{
	const int fd = openat(dir_fd, name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	cn_disk_require(fd >= 0, "open the volume");
	return fd;
}

void cn_volume_set_aside(void)
{
	int fd;

	if (is_device()) {
		cn_disk_exit(CN_EXIT_REFUSED,
			"device=%s has data, but no index; if the other nodes have the disk, erase "
			"it with `blkdiscard -z`, remove the file `device`, and they fill it again",
			cn_settings.device);
	}
	pthread_mutex_lock(&name_lock);
	errno = EEXIST;
	cn_disk_require(faccessat(dir_fd, "volume.unknown", F_OK, 0) != 0 &&
				renameat(dir_fd, "volume", dir_fd, "volume.unknown") == 0,
		"rename a volume without an index to volume.unknown");
	nbdkit_error("%s: the volume has no index, and is filled again; delete volume.unknown "
		     "unless you need its old content",
		cn_settings.dir);
	fd = open_in_dir("volume");
	cn_disk_require(dup3(fd, volume_fd, O_CLOEXEC) >= 0 && close(fd) == 0 && fsync(dir_fd) == 0,
		"create the volume");
	open_direct();
	pthread_mutex_unlock(&name_lock);
}

static void check_length(uint64_t len, uint64_t logged_size)
{
	const bool fits = logged_size == 0 ? len == cn_settings.size
					   : len >= logged_size &&
						     (cn_settings.size <= len || cn_settings.grow);

	if (!fits) {
		cn_disk_exit(CN_EXIT_FAILED,
			"the volume has another size, %" PRIu64
			" bytes: correct size=, %sor remove a damaged volume",
			len, logged_size != 0 ? "set grow=true, " : "");
	}
}

/** @return the volume's length */
static uint64_t open_volume(void)
{
	struct stat st;

	if (is_device()) {
		volume_fd = cn_device_open(dir_fd);
		/* The range is unused, between the label and the volume. */
		device_cannot_erase =
			fallocate(volume_fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
				CN_DEVICE_START / 2, CN_DIRECT_ALIGN) != 0;
		return cn_device_len();
	}
	if (fstatat(dir_fd, "device", &st, 0) == 0 && st.st_size != 0) {
		cn_disk_exit(CN_EXIT_REFUSED,
			"its volume is a block device; set device=, or remove the file `device`, "
			"and the other nodes fill a new volume");
	}
	volume_fd = open_in_dir("volume");
	cn_disk_drop_cache(volume_fd, "sync the volume");
	cn_disk_require(fstat(volume_fd, &st) == 0, "open the volume");
	cn_disk_require(lseek(volume_fd, (off_t)cn_settings.size, SEEK_SET) >= 0,
		"have a file of that size=");
	return (uint64_t)st.st_size;
}

/** Resumes from the older of the device's checkpoint and the directory's. */
static enum cn_volume_origin resume_device(struct cn_index *index)
{
	const struct cn_checkpoint labelled = cn_device_checkpoint();
	const uint64_t logged_size = index->checkpoint.state.size;

	if (index->form == CN_INDEX_VERIFIABLE && labelled.index < index->checkpoint.index) {
		/* The disk may have grown since. */
		check_length(
			cn_device_len() > logged_size ? cn_device_len() : logged_size, logged_size);
		nbdkit_error("%s: device=%s is older than `index`: it has write %" PRIu64
			     " of %" PRIu64 ", as if put back from a snapshot; the log or another "
			     "node brings it up to date, and its clients wait",
			cn_settings.dir, cn_settings.device, labelled.index,
			index->checkpoint.index);
		index->checkpoint = labelled;
		return CN_VOLUME_OUTDATED;
	}
	check_length(cn_device_len(), logged_size);
	/* A later label would not be true during the replay, which writes older data again. */
	if (labelled.index != index->checkpoint.index) {
		cn_device_write_checkpoint(&index->checkpoint);
		cn_device_sync_label();
	}
	return CN_VOLUME_CHECKPOINTED;
}

enum cn_volume_origin cn_volume_open(struct cn_index *ret)
{
	static uint8_t space[CN_MEDIUM_SPACE_LEN];
	const uint8_t *data;
	uint64_t offset = 0;
	uint64_t len;

	dir_fd = open(cn_settings.dir, O_DIRECTORY | O_CLOEXEC);
	cn_disk_require(dir_fd >= 0, "open the volume");
	if (flock(dir_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
		cn_disk_exit(CN_EXIT_FAILED, "another process uses it; stop that one first");
	}
	cn_privacy_restrict(dir_fd);
	*ret = cn_index_open(dir_fd);
	len = open_volume();
	open_direct();
	cn_disk_require(fsync(dir_fd) == 0, "open the volume");
	/* Without its log, the node may be filled from another history. */
	if (len != 0 && ret->form != CN_INDEX_EMPTY && is_device() &&
		!replica_has("replica.state")) {
		cn_device_renew_id(dir_fd);
	}
	if (len != 0 && ret->checkpoint.index != 0 && is_device()) {
		return resume_device(ret);
	}
	/* A checkpoint at index 0 is that of an unfinished restore, whose data is worthless. */
	if (len != 0 && (ret->checkpoint.index != 0 || ret->form == CN_INDEX_EMPTY)) {
		check_length(len, ret->checkpoint.state.size);
	}
	if (len != 0 && ret->checkpoint.index != 0) {
		return CN_VOLUME_CHECKPOINTED;
	}
	*ret = (struct cn_index){.form = ret->form};
	if (ret->form == CN_INDEX_EMPTY && find_nonzero(space, &offset, len, &data) != 0) {
		cn_disk_require(data != NULL, "read the volume");
		if (!replica_has("replica.state")) {
			cn_volume_refuse_image();
		}
		if (!cn_volume_has_whole_log()) {
			return CN_VOLUME_UNKNOWN;
		}
		if (!replica_has("segment-")) {
			if (is_device()) {
				cn_device_write_checkpoint(&(struct cn_checkpoint){0});
				cn_device_renew_id(dir_fd);
			}
			cn_volume_sync();
			return CN_VOLUME_IMAGE;
		}
		cn_volume_set_aside(); /* the log begins with an empty disk */
	}
	is_new = len == 0;
	if (ret->form != CN_INDEX_EMPTY) {
		cn_volume_resize(0);
	}
	cn_disk_require(fsync(volume_fd) == 0, "create the volume");
	cn_index_clear();
	cn_disk_require(fsync(dir_fd) == 0, "create the volume");
	cn_volume_resize(cn_settings.size);
	return CN_VOLUME_EMPTY;
}
