/* SPDX-License-Identifier: BSD-3-Clause */
/* The label of a block device; see device.h. */
#include "apps/disk/device.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define LABEL_MAGIC "CORONETV"
#define SCAN_LEN    (1u << 20)

/** In one sector, so that it cannot tear; little-endian. */
static struct label {
	char magic[8];
	uint64_t id, len;
	uint8_t checkpoint[CN_CHECKPOINT_LEN];
} label;
_Static_assert(offsetof(struct label, checkpoint) == 24, "layout on disk");

static int device_fd;
static int block_len;

static uint64_t device_capacity(void)
{
	const off_t end = lseek(device_fd, 0, SEEK_END);

	cn_disk_require(end >= 0, "find the device's size");
	return (uint64_t)end;
}

void cn_device_require(uint64_t len)
{
	const uint64_t capacity = device_capacity();

	if (capacity < CN_DEVICE_START || len > capacity - CN_DEVICE_START) {
		cn_disk_exit(CN_EXIT_REFUSED,
			"device=%s has %" PRIu64 " bytes, but needs %" PRIu64
			" for the disk and 1 MiB for its label; enlarge it",
			cn_settings.device, capacity, len);
	}
}

uint64_t cn_device_block_len(void)
{
	return (uint64_t)block_len;
}

uint64_t cn_device_len(void)
{
	return le64toh(label.len);
}

static void write_label(void)
{
	cn_disk_write(device_fd, &label, sizeof label, 0, "write the device's label");
	cn_disk_require(fdatasync(device_fd) == 0, "sync the device's label");
}

void cn_device_set_len(uint64_t len)
{
	label.len = htole64(len);
	cn_disk_require(fdatasync(device_fd) == 0, "sync the volume");
	write_label();
}

struct cn_checkpoint cn_device_checkpoint(void)
{
	return cn_record_decode_checkpoint(label.checkpoint);
}

static void require_blank_device(void)
{
	static uint8_t piece[SCAN_LEN];
	ssize_t n;

	for (uint64_t offset = 0; (n = pread(device_fd, piece, SCAN_LEN, (off_t)offset)) != 0;
		offset += (uint64_t)n) {
		cn_disk_require(n > 0, "read the device");
		if (!cn_disk_is_zero(piece, (size_t)n)) {
			cn_disk_exit(CN_EXIT_REFUSED,
				"device=%s has data in MiB %" PRIu64
				", and is not this node's volume; name another, or erase it with "
				"`blkdiscard -z`",
				cn_settings.device, offset / SCAN_LEN);
		}
	}
}

void cn_device_renew_id(int dir_fd)
{
	uint64_t ids[2] = {0, label.id};
	const int id_fd = openat(dir_fd, "device", O_WRONLY | O_CLOEXEC);

	/* The file has both until the label is synced, so that a crash leaves them a pair. */
	cn_disk_require(id_fd >= 0 && getentropy(&ids[0], sizeof ids[0]) == 0 &&
				pwrite(id_fd, ids, sizeof ids, 0) == sizeof ids &&
				fsync(id_fd) == 0,
		"write the file `device`");
	label.id = ids[0];
	write_label();
	cn_disk_require(ftruncate(id_fd, sizeof ids[0]) == 0 && fsync(id_fd) == 0,
		"write the file `device`");
	(void)close(id_fd);
}

int cn_device_open(int dir_fd)
{
	uint64_t ids[2] = {0}; /* the second only after a crash in cn_device_renew_id() */
	struct stat st;
	int id_fd;

	if (faccessat(dir_fd, "volume", F_OK, 0) == 0) {
		cn_disk_exit(CN_EXIT_REFUSED,
			"it has the file `volume`; omit device=, or move that "
			"file away, and the other nodes fill the device");
	}
	device_fd = open(cn_settings.device, O_RDWR | O_EXCL | O_CLOEXEC);
	if (device_fd < 0 || fstat(device_fd, &st) != 0) {
		cn_disk_exit(CN_EXIT_FAILED, "cannot open device=%s: %s", cn_settings.device,
			errno == EBUSY ? "it is mounted, or in use" : strerror(errno));
	}
	if (!S_ISBLK(st.st_mode)) {
		cn_disk_exit(CN_EXIT_REFUSED, "device=%s is no block device", cn_settings.device);
	}
	cn_disk_require(
		ioctl(device_fd, BLKSSZGET, &block_len) == 0, "find the device's block size");
	cn_device_require(cn_settings.size);
	id_fd = openat(dir_fd, "device", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	cn_disk_require(id_fd >= 0, "open the file `device`");
	cn_disk_drop_cache(id_fd, "sync the file `device`");
	cn_disk_drop_cache(device_fd, "sync the volume");
	cn_disk_require(pread(id_fd, ids, sizeof ids, 0) >= 0 &&
				pread(device_fd, &label, sizeof label, 0) == sizeof label,
		"read the device's label");
	if (memcmp(label.magic, LABEL_MAGIC, sizeof label.magic) != 0 ||
		(label.id != ids[0] && (ids[1] == 0 || label.id != ids[1]))) {
		/* Even a blank device may only have got the name of the right one. */
		if (ids[0] != 0) {
			cn_disk_exit(CN_EXIT_REFUSED,
				"device=%s is not this node's volume; check the name, which a "
				"reboot can change. If the device was replaced, erased or put back "
				"from an earlier disk's snapshot, erase it and remove the file "
				"`device`, and the other nodes fill it",
				cn_settings.device);
		}
		require_blank_device();
		memcpy(label.magic, LABEL_MAGIC, sizeof label.magic);
		cn_disk_require(getentropy(&label.id, sizeof label.id) == 0 &&
					pwrite(id_fd, &label.id, sizeof *ids, 0) == sizeof *ids &&
					fsync(id_fd) == 0 && fsync(dir_fd) == 0,
			"write the file `device`");
		cn_device_set_len(0);
	}
	(void)close(id_fd);
	cn_device_require(cn_device_len());
	return device_fd;
}
