/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Preloaded into a daemon: ends it if the thread "coronet-poll" allocates or frees memory while the
 * first byte of the file that CORONET_TEST_NO_MALLOC names is 1. All memory comes from the C
 * library then, whatever the daemon is linked with.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t n, size_t size);
void *__libc_realloc(void *p, size_t size);
void *__libc_memalign(size_t align, size_t size);
void __libc_free(void *p);

static volatile uint8_t *forbidden;

__attribute__((constructor)) static void begin(void)
{
	const char *path = getenv("CORONET_TEST_NO_MALLOC");
	int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	void *p = fd >= 0 ? mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;

	if (p == MAP_FAILED) {
		_exit(99); /* silence would look like success */
	}
	(void)close(fd); /* only read from */
	forbidden = p;
}

static void check(void)
{
	static const char said[] = "no_malloc: the poll thread uses the heap\n";
	char name[16] = "";

	if (forbidden == NULL || *forbidden != 1 || prctl(PR_GET_NAME, name) != 0 ||
		strcmp(name, "coronet-poll") != 0) {
		return;
	}
	(void)!write(2, said, sizeof said - 1); /* then it is not said */
	abort();
}

void *malloc(size_t size)
{
	check();
	return __libc_malloc(size);
}

void *calloc(size_t n, size_t size)
{
	check();
	return __libc_calloc(n, size);
}

void *realloc(void *p, size_t size)
{
	check();
	return __libc_realloc(p, size);
}

void *aligned_alloc(size_t align, size_t size)
{
	check();
	return __libc_memalign(align, size);
}

void *memalign(size_t align, size_t size);
void *memalign(size_t align, size_t size)
{
	return aligned_alloc(align, size);
}

/* Name service modules call it, and jemalloc's would not know the C library's blocks. */
size_t malloc_usable_size(void *p);
size_t malloc_usable_size(void *p)
{
	size_t (*of_libc)(void *);

	*(void **)&of_libc = dlsym(dlopen("libc.so.6", RTLD_NOW | RTLD_NOLOAD), __func__);
	return of_libc(p);
}

int posix_memalign(void **ret, size_t align, size_t size)
{
	void *p = aligned_alloc(align, size);

	if (p == NULL) {
		return ENOMEM;
	}
	*ret = p;
	return 0;
}

void free(void *p)
{
	if (p != NULL) {
		check();
	}
	__libc_free(p);
}
