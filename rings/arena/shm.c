/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Shared memory objects; see shm.h. Called when a client attaches, on both sides. Cold. Does not
 * touch the memory that it maps.
 */
#include "rings/arena/shm.h"

#include "rings/base/assert.h"
#include "rings/base/descriptor.h"
#include "rings/process/numa.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define SEALS_SIZE (F_SEAL_SHRINK | F_SEAL_GROW)
#define SEALS_LAST (F_SEAL_FUTURE_WRITE | F_SEAL_SEAL)

static int make(const char *name, size_t used, size_t page, struct cn_shm *ret);
static int map_at(void *at, const struct cn_shm *s, bool writable);

int cn_shm_create(const char *name, size_t size, enum cn_hugepages_want want, struct cn_shm *ret)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	struct cn_hugepages_info huge = {0};

	ret->fd = -1;
	if (size == 0) {
		return -EINVAL;
	}
	if (want != CN_HUGEPAGES_NO) {
		cn_hugepages_info(&huge);
	}
	if (huge.size != 0 && size % huge.size == 0 && huge.n_free >= size / huge.size &&
		make(name, size, huge.size, ret) == 0) {
		ret->kind = CN_HUGEPAGES_MEMFD;
		return 0;
	}
	if (want == CN_HUGEPAGES_YES) {
		return -ENOTSUP;
	}
	return make(name, size, page, ret);
}

int cn_shm_adopt(int fd, size_t used, struct cn_shm *ret)
{
	size_t size = CN_ALIGN_UP(used, (size_t)sysconf(_SC_PAGESIZE)); /* as cn_shm_create() */
	int seals = fcntl(fd, F_GET_SEALS);
	struct stat st;
	struct statfs fs;

	ret->fd = -1;
	if (seals < 0 || fstat(fd, &st) != 0 || fstatfs(fd, &fs) != 0) {
		return -errno;
	}
	if ((seals & SEALS_SIZE) != SEALS_SIZE || !S_ISREG(st.st_mode) || st.st_size < 0 ||
		(uint64_t)st.st_size != size || fs.f_bsize <= 0 || size % (size_t)fs.f_bsize != 0 ||
		size == 0) {
		return -EINVAL;
	}
	*ret = (struct cn_shm){
		.fd = fd,
		.size = size,
		.used = used,
		.page = (size_t)fs.f_bsize,
		.kind = fs.f_type == HUGETLBFS_MAGIC ? CN_HUGEPAGES_MEMFD : CN_HUGEPAGES_PLAIN,
	};
	return 0;
}

void cn_shm_close(struct cn_shm *s)
{
	cn_descriptor_close(&s->fd);
}

int cn_shm_seal(const struct cn_shm *s)
{
	int seals = fcntl(s->fd, F_GET_SEALS);

	if (seals < 0) {
		return -errno;
	}
	if ((seals & SEALS_LAST) != SEALS_LAST && fcntl(s->fd, F_ADD_SEALS, SEALS_LAST) != 0) {
		return -errno;
	}
	/* Hugepages punched out before the seal went back to the host; a fault that finds none left
	 * would kill us. Plain pages can always be had, or the kernel's out-of-memory rules apply.
	 */
	if (s->kind != CN_HUGEPAGES_PLAIN && fallocate(s->fd, 0, 0, (off_t)s->size) != 0) {
		return -errno;
	}
	return 0;
}

int cn_shm_map(const struct cn_shm *s, bool writable, struct cn_shm_map *ret)
{
	int prot = writable ? PROT_READ | PROT_WRITE : PROT_READ;
	void *base = mmap(NULL, s->size, prot, MAP_SHARED, s->fd, 0);

	*ret = (struct cn_shm_map){0};
	if (base == MAP_FAILED) {
		return -errno;
	}
	ret->base = base;
	ret->size = s->size;
	return 0;
}

int cn_shm_map_twice(const struct cn_shm *s, bool writable, struct cn_shm_map *ret)
{
	size_t span = 2 * s->size;
	size_t skip;
	uint8_t *area;
	int err;

	*ret = (struct cn_shm_map){0};
	if (s->used != s->size) {
		return -EINVAL;
	}
	/* Address space only, with one page more so that the start can be aligned to hugepages. */
	area = mmap(NULL, span + s->page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE,
		-1, 0);
	if (area == MAP_FAILED) {
		return -errno;
	}
	skip = (size_t)(CN_ALIGN_UP((uintptr_t)area, s->page) - (uintptr_t)area);
	err = map_at(area + skip, s, writable);
	if (err == 0) {
		err = map_at(area + skip + s->size, s, writable);
	}
	if (err != 0) {
		(void)munmap(area, span + s->page); /* our own reservation */
		return err;
	}
	if (skip != 0) {
		(void)munmap(area, skip); /* what alignment left over, on either side */
	}
	(void)munmap(area + skip + span, s->page - skip);
	ret->base = area + skip;
	ret->size = span;
	return 0;
}

void cn_shm_unmap(struct cn_shm_map *m)
{
	if (m->base != NULL) {
		(void)munmap(m->base, m->size); /* our own mapping */
		*m = (struct cn_shm_map){0};
	}
}

/* Makes the file. Hugepages are taken at once, so that no later fault can miss them. */
static int make(const char *name, size_t used, size_t page, struct cn_shm *ret)
{
	size_t size = CN_ALIGN_UP(used, page);
	bool huge = page != (size_t)sysconf(_SC_PAGESIZE);
	unsigned flags = MFD_CLOEXEC | MFD_ALLOW_SEALING | (huge ? MFD_HUGETLB : 0);
	int fd = memfd_create(name, flags);
	int err = 0;

	if (fd < 0) {
		return -errno;
	}
	if (ftruncate(fd, (off_t)size) != 0 || (huge && fallocate(fd, 0, 0, (off_t)size) != 0) ||
		fcntl(fd, F_ADD_SEALS, SEALS_SIZE) != 0) {
		err = -errno;
		(void)close(fd); /* memory only, nothing to flush */
		return err;
	}
	if (!huge) {
		cn_numa_share_preference(fd, size);
	}
	*ret = (struct cn_shm){
		.fd = fd, .size = size, .used = used, .page = page, .kind = CN_HUGEPAGES_PLAIN};
	return 0;
}

/* Maps the object over a part of our reservation. */
static int map_at(void *at, const struct cn_shm *s, bool writable)
{
	int prot = writable ? PROT_READ | PROT_WRITE : PROT_READ;

	return mmap(at, s->size, prot, MAP_SHARED | MAP_FIXED, s->fd, 0) == MAP_FAILED ? -errno : 0;
}
