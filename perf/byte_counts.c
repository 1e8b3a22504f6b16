/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Counts the bytes that a process gives to the C library's copy functions and to xxHash's XXH3.
 *
 *     LD_PRELOAD=perf/libbyte-counts.so BYTE_COUNTS=FILE program
 *
 * FILE then holds two 64-bit numbers, copied and hashed, and is current while the program runs:
 * `od -An -tu8 FILE`. A process that inherits the variables adds to the same file.
 * A replica calls xxHash's library only without AVX2, so add GLIBC_TUNABLES=glibc.cpu.hwcaps=-AVX2.
 * compare/byte_counts.py does all this for a section.
 *
 * Copies that are no calls are not seen: those that the compiler expands, DPDK's rte_memcpy(), a
 * cipher's output, and the kernel's. Counting takes time, so time a process without it.
 */
#undef _FORTIFY_SOURCE /* its inline functions have the names that are defined here */

#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

struct counts {
	_Atomic uint64_t copied, hashed; /**< [bytes] */
};

/** For the constructors that run before this library's. */
static struct counts early;
static struct counts *counts = &early;

__attribute__((constructor)) static void map_file(void)
{
	const char *path = getenv("BYTE_COUNTS"); // NOLINT(concurrency-mt-unsafe): no thread yet
	const int fd = path != NULL ? open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;
	void *file = fd >= 0 && ftruncate(fd, sizeof *counts) == 0
			     ? mmap(NULL, sizeof *counts, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)
			     : MAP_FAILED;

	if (file == MAP_FAILED) {
		(void)fputs(
			"byte counts: BYTE_COUNTS must name a file that can be written\n", stderr);
		_exit(1);
	}
	(void)close(fd);
	counts = file;
}

/** Defines a function that adds its parameter `len` to a counter, and calls the real one. */
#define COUNTED(counter, type, name, parameters, ...)                                     \
	__attribute__((visibility("default"))) type name parameters;                      \
	type name parameters                                                              \
	{                                                                                 \
		static __typeof__(name) *_Atomic real;                                    \
                                                                                          \
		if (real == NULL) {                                                       \
			real = __extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name); \
		}                                                                         \
		atomic_fetch_add_explicit(&counts->counter, len, memory_order_relaxed);   \
		return real(__VA_ARGS__);                                                 \
	}

#define COPY(name)                                                                             \
	COUNTED(copied, void *, name, (void *to, const void *from, size_t len), to, from, len) \
	COUNTED(copied, void *, __##name##_chk,                                                \
		(void *to, const void *from, size_t len, size_t cap), to, from, len, cap)

COPY(memcpy)
COPY(memmove)
COPY(mempcpy)
COUNTED(hashed, uint64_t, XXH3_64bits, (const void *data, size_t len), data, len)
COUNTED(hashed, uint64_t, XXH3_64bits_withSeed, (const void *data, size_t len, uint64_t seed), data,
	len, seed)
