/* SPDX-License-Identifier: BSD-3-Clause */
/* The volume's file or device; see volume.h. */
#include "apps/disk/volume.h"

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

/** The largest block of any device, to which a direct read is aligned [bytes]. */
#define DIRECT_ALIGN 65536u
/** Space that writes leave free, for the log's next segments [bytes]. */
#define SPACE_RESERVE (32u << 20)

_Atomic uint64_t cn_volume_size;
static int dir_fd, volume_fd;
static int direct_fd = -1; /**< the volume again, for I/O that bypasses the page cache */
/** Held while the name `volume` is changed or checked. */
static pthread_mutex_t name_lock = PTHREAD_MUTEX_INITIALIZER;
static bool is_new; /**< this run has made the volume */

static bool is_device(void)
{
	return cn_settings.device != NULL;
}

/** @return where an offset of the volume is in its file or device */
static uint64_t place_of(uint64_t offset)
{
	return is_device() ? CN_DEVICE_START + offset : offset;
}

/** @return how many bytes of these blocks lie within the disk */
static size_t len_within(uint64_t block, uint64_t n)
{
	const uint64_t size = cn_volume_size;

	return cn_disk_min(n * CN_BLOCK_LEN, size - cn_disk_min(size, block * CN_BLOCK_LEN));
}

void cn_volume_write(const void *data, uint64_t block, size_t n)
{
	cn_disk_write(volume_fd, data, len_within(block, n), place_of(block * CN_BLOCK_LEN),
		"write the volume");
}

/**
 * The kernel writes the range's dirty pages before a direct read, so the result has every write.
 * The eviction is for file systems that refuse direct I/O, or serve it from the cache all the same.
 *
 * @return as pread()
 */
static ssize_t read_medium(void *buf, size_t len, uint64_t offset, bool evicts)
{
	const size_t unit = cn_volume_erase_unit() * CN_BLOCK_LEN;
	const size_t skip = offset % unit;
	const size_t span = (skip + len + unit - 1) / unit * unit;
	const off_t from = (off_t)place_of(offset - skip);
	void *space = NULL;
	ssize_t n;
	int error;

	cn_disk_require(
		(errno = posix_memalign(&space, DIRECT_ALIGN, span)) == 0, "read the volume");
	if (evicts || direct_fd < 0) {
		(void)posix_fadvise(volume_fd, from, (off_t)span, POSIX_FADV_DONTNEED); /* advice */
	}
	n = direct_fd >= 0 ? pread(direct_fd, space, span, from) : -1;
	n = direct_fd < 0 || (n < 0 && errno == EINVAL) ? pread(volume_fd, space, span, from) : n;
	error = errno;
	if (n >= 0) {
		n = (ssize_t)cn_disk_min(len, cn_disk_max((size_t)n, skip) - skip);
		memcpy(buf, (uint8_t *)space + skip, (size_t)n);
	}
	free(space);
	errno = error;
	return n;
}

/** A read that meets a bad sector first returns what lies before it, so only 0 is the end. */
bool cn_volume_read(void *buf, uint64_t block, size_t n, enum cn_source source)
{
	static _Atomic uint64_t reported = CN_NO_BLOCK;
	const uint64_t offset = block * CN_BLOCK_LEN;
	const size_t len = len_within(block, n);
	size_t done = 0;
	ssize_t more = 1;

	for (; more > 0 && done<len; done += more> 0 ? (size_t)more : 0) {
		uint8_t *to = (uint8_t *)buf + done;

		more = source != CN_FROM_CACHE
			       ? read_medium(
					 to, len - done, offset + done, source == CN_FROM_MEDIUM)
			       : pread(volume_fd, to, len - done, (off_t)place_of(offset + done));
	}
	if (more < 0 && source == CN_FROM_MEDIUM && n == 1 &&
		atomic_exchange(&reported, block) != block) {
		nbdkit_error("%s: cannot read the %u bytes at %" PRIu64
			     " of the disk (from sector %" PRIu64
			     " of the %s): %s; check the medium",
			cn_settings.dir, CN_BLOCK_LEN, offset, place_of(offset) / 512,
			is_device() ? "device" : "volume", strerror(errno));
	}
	memset((uint8_t *)buf + done, 0, n * CN_BLOCK_LEN - done);
	return more >= 0;
}

/**
 * The name in device= may lead to another device by now, so it is not used again. Where the file
 * system has no direct I/O, read_medium() relies on its eviction.
 */
static void open_direct(void)
{
	char link[32];

	if (direct_fd >= 0) {
		(void)close(direct_fd);
	}
	(void)snprintf(link, sizeof link, "/proc/self/fd/%d", volume_fd);
	direct_fd = openat(dir_fd, is_device() ? link : "volume", O_RDONLY | O_DIRECT | O_CLOEXEC);
	cn_disk_require(direct_fd >= 0 || errno == EINVAL,
		is_device() ? "open the device through /proc/self/fd" : "open the volume");
}

/** A device shows no holes. */
uint64_t cn_volume_next_data(uint64_t block)
{
	const uint64_t end = cn_volume_n_blocks() * CN_BLOCK_LEN;

	return is_device() ? block
			   : cn_disk_seek(volume_fd, block * CN_BLOCK_LEN, SEEK_DATA, end) /
				     CN_BLOCK_LEN;
}

uint64_t cn_volume_next_hole(uint64_t block)
{
	return cn_blocks_up_to(is_device() ? cn_volume_size
					   : cn_disk_seek(volume_fd, block * CN_BLOCK_LEN,
						     SEEK_HOLE, cn_volume_size));
}

/** @return true if the medium shows anything but zeros */
static bool has_nonzero(void)
{
	static uint8_t data[CN_READ_BLOCKS_MAX * CN_BLOCK_LEN];

	for (uint64_t block = 0; (block = cn_volume_next_data(block)) < cn_volume_n_blocks();
		block += CN_READ_BLOCKS_MAX) {
		cn_disk_require(cn_volume_read(data, block, CN_READ_BLOCKS_MAX, CN_FROM_MEDIUM),
			"read the volume");
		if (!cn_disk_is_zero(data, sizeof data)) {
			return true;
		}
	}
	return false;
}

uint64_t cn_volume_erase_unit(void)
{
	return is_device() ? cn_blocks_up_to(cn_device_block_len()) : 1;
}

/**
 * FALLOC_FL_ZERO_RANGE does not fail on a device that cannot erase: Linux writes the zeros itself.
 * So it follows only a hole that was punched.
 */
bool cn_volume_erase(uint64_t block, uint64_t end, bool reserves)
{
	static bool has_failed;
	const bool had_failed = has_failed;
	const int mode = FALLOC_FL_KEEP_SIZE | (is_device() ? FALLOC_FL_ZERO_RANGE : 0);
	const off_t from = (off_t)place_of(block * CN_BLOCK_LEN);
	const off_t len = (off_t)(is_device() ? len_within(block, end - block)
					      : (end - block) * CN_BLOCK_LEN);
	/* Asked first, since a range may always keep the space that it has. */
	const bool has_space =
		reserves && cn_volume_has_space(block * CN_BLOCK_LEN, (uint64_t)len, 0);

	if (fallocate(volume_fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, from, len) != 0) {
		return false;
	}
	errno = ENOSPC;
	has_failed = reserves && (!has_space || fallocate(volume_fd, mode, from, len) != 0);
	if (has_failed && !had_failed) {
		nbdkit_error("%s: cannot reserve the space from byte %" PRIu64
			     " of the disk on, so it stays a hole: %s",
			cn_settings.dir, block * CN_BLOCK_LEN, strerror(errno));
	}
	return true;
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

static uint64_t room_of(uint64_t free_len)
{
	return free_len - cn_disk_min(free_len, SPACE_RESERVE);
}

uint64_t cn_volume_room(void)
{
	return room_of(cn_volume_free_space());
}

/** Only the holes count. A long range that is mostly data would otherwise be refused in vain. */
bool cn_volume_has_space(uint64_t offset, uint64_t len, uint64_t freed)
{
	const uint64_t room = is_device() ? UINT64_MAX : room_of(cn_volume_free_space() + freed);
	const uint64_t end = offset + len;
	uint64_t needed = 0;

	if (len <= room || !may_have_holes()) {
		return true;
	}
	while (offset < end && needed <= room) {
		const uint64_t hole = cn_disk_seek(volume_fd, offset, SEEK_HOLE, end);

		offset = cn_disk_seek(volume_fd, hole, SEEK_DATA, end);
		needed += offset - hole;
	}
	return needed <= room;
}

void cn_volume_resize(uint64_t size)
{
	cn_volume_size = size;
	if (!is_device()) {
		cn_disk_require(ftruncate(volume_fd, (off_t)size) == 0, "set the volume's size");
		return;
	}
	cn_device_require(size);
	cn_device_set_len(size);
}

void cn_volume_sync(void)
{
	struct stat opened;
	struct stat named;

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

int cn_volume_try_beside(const char *name)
{
	return openat(dir_fd, name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
}

int cn_volume_open_beside(const char *name)
{
	const int fd = cn_volume_try_beside(name);
	char what[32];

	(void)snprintf(what, sizeof what, "open the %s", name);
	cn_disk_require(fd >= 0 && fsync(dir_fd) == 0, what);
	(void)snprintf(what, sizeof what, "sync the %s", name);
	cn_disk_drop_cache(fd, what);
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
	fd = cn_volume_open_beside("volume");
	cn_disk_require(dup3(fd, volume_fd, O_CLOEXEC) >= 0 && close(fd) == 0, "create the volume");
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
		return cn_device_len();
	}
	if (fstatat(dir_fd, "device", &st, 0) == 0 && st.st_size != 0) {
		cn_disk_exit(CN_EXIT_REFUSED,
			"its volume is a block device; set device=, or remove the file `device`, "
			"and the other nodes fill a new volume");
	}
	volume_fd = cn_volume_open_beside("volume");
	cn_disk_require(fstat(volume_fd, &st) == 0, "open the volume");
	cn_disk_require(lseek(volume_fd, (off_t)cn_settings.size, SEEK_SET) >= 0,
		"have a file of that size=");
	return (uint64_t)st.st_size;
}

/** A device that is shorter than its checkpoint says is a snapshot from before the disk grew. */
static enum cn_volume_origin resume(struct cn_index *index, uint64_t len)
{
	const uint64_t logged_size = index->checkpoint.state.size;

	check_length(is_device() ? cn_disk_max(len, logged_size) : len, logged_size);
	cn_volume_size = logged_size ?: len;
	if (len < logged_size) {
		cn_volume_resize(logged_size);
	}
	if (is_device() && index->form == CN_INDEX_WITNESSED) {
		index->is_outdated = cn_device_checkpoint().index < index->checkpoint.index;
	}
	return CN_VOLUME_CHECKPOINTED;
}

enum cn_volume_origin cn_volume_open(struct cn_index *ret)
{
	uint64_t len;

	dir_fd = open(cn_settings.dir, O_DIRECTORY | O_CLOEXEC);
	cn_disk_require(dir_fd >= 0, "open the volume");
	if (flock(dir_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
		cn_disk_exit(CN_EXIT_FAILED, "another process uses it; stop that one first");
	}
	cn_privacy_restrict(dir_fd);
	*ret = cn_index_open(cn_volume_open_beside("index"));
	cn_volume_size = len = open_volume();
	open_direct();
	/* Without its log, the node may be filled from another history. */
	if (len != 0 && ret->form != CN_INDEX_EMPTY && is_device() &&
		!replica_has("replica.state")) {
		cn_device_renew_id(dir_fd);
	}
	if (len != 0 && ret->checkpoint.index != 0) {
		return resume(ret, len);
	}
	if (len != 0 && ret->form == CN_INDEX_EMPTY) {
		check_length(len, 0);
	}
	if (ret->form == CN_INDEX_EMPTY && has_nonzero()) {
		if (!replica_has("replica.state")) {
			cn_volume_refuse_image();
		}
		if (!cn_volume_has_whole_log()) {
			return CN_VOLUME_UNKNOWN;
		}
		if (!replica_has("segment-")) {
			if (is_device()) {
				cn_device_renew_id(dir_fd);
			}
			cn_volume_sync();
			return CN_VOLUME_IMAGE;
		}
		cn_volume_set_aside(); /* the log begins with an empty disk */
	}
	is_new = len == 0;
	/* A checkpoint at index 0 is that of an unfinished restore. Its data stays for the gaps of
	 * the next snapshot. So does the checkpoint, or the data would pass for an image. */
	if (is_device() ? ret->checkpoint.index != 0 : is_new || ret->form == CN_INDEX_EMPTY) {
		cn_volume_resize(0);
		cn_disk_require(fsync(volume_fd) == 0, "create the volume");
		cn_index_clear();
		ret->form = CN_INDEX_EMPTY;
	}
	*ret = (struct cn_index){.form = ret->form};
	cn_volume_resize(cn_disk_max(len, cn_settings.size)); /* the disk may have grown */
	return CN_VOLUME_EMPTY;
}
