/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a durable replica's store costs beside the bare disk, in one run: a lone append, batches of
 * 64 KiB writes, appends beside a snapshot and trimming, and a start.
 *
 * usage: store-cost EMPTY_DIRECTORY [MEGABYTES]     (of log and of snapshot; 100)
 */
#include "ipc-shm/replication/disk_log/disk_thread.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#define SAMPLES_MAX (1u << 20)
#define ROUNDS      10u   /**< in which store and disk take turns, since a disk's speed drifts */
#define PER_ROUND   1000u /**< lone appends */
#define BARE_LEN    (16u << 20)
#define BULK_WRITE  (64u << 10)
#define BULK_WRITES 8u /**< in a batch */

struct samples {
	cn_ns ns[SAMPLES_MAX];
	size_t n;
};

static _Alignas(CN_FS_BLOCK) uint8_t buffer[CN_STORE_BATCH_MAX];
static struct samples bare_times;
static struct samples store_times;
static struct cn_disk_thread *disk;
static struct cn_log_point last;

static void note(struct samples *samples, cn_ns start)
{
	cn_assert(samples->n < SAMPLES_MAX);
	samples->ns[samples->n++] = cn_clock_now() - start;
}

static int compare(const void *a, const void *b)
{
	return (*(const cn_ns *)a > *(const cn_ns *)b) - (*(const cn_ns *)a < *(const cn_ns *)b);
}

static void report(const char *what, struct samples *samples)
{
	const cn_ns *ns = samples->ns;
	const size_t n = samples->n;
	const size_t p50 = n / 2;
	const size_t p99 = n * 99 / 100;

	qsort(samples->ns, n, sizeof *ns, compare);
	printf("%-32s p50 %6.0f us, p99 %6.0f us, longest %6.0f us\n", what, (double)ns[p50] / 1e3,
		(double)ns[p99] / 1e3, (double)ns[n - 1] / 1e3);
	samples->n = 0;
}

static void execute(struct cn_store_request request)
{
	struct pollfd fd = {.fd = cn_disk_thread_fd(disk), .events = POLLIN};

	cn_disk_thread_submit(disk, &request);
	while (cn_disk_thread_take(disk) == NULL) {
		if (cn_disk_thread_arm(disk)) {
			(void)poll(&fd, 1, -1);
		}
	}
	if (request.result != CN_STORE_OK) {
		(void)fprintf(stderr, "store-cost: %s\n", request.text);
		exit(1);
	}
	last = request.last;
}

static void append(uint32_t n, uint32_t len)
{
	for (uint32_t i = 0; i < n; i++) {
		struct cn_entry *entry = (void *)(buffer + i * cn_entry_size(len));

		*entry = (struct cn_entry){
			.index = last.index + 1, .len = len, .kind = CN_ENTRY_WRITE};
		cn_entry_seal(entry, last.chain);
		last = cn_entry_point(entry);
	}
	execute((struct cn_store_request){
		.op = CN_STORE_APPEND, .data = buffer, .len = n * cn_entry_size(len)});
}

static void bare_write(struct cn_fs *fs, int file, size_t len, uint64_t n)
{
	cn_assert(fs->write_synced(fs, file, buffer, len, n * len % BARE_LEN) == 0);
}

static void lone_appends(struct cn_fs *fs, int file)
{
	for (uint32_t i = 0; i < 2 * ROUNDS * PER_ROUND; i++) {
		const cn_ns start = cn_clock_now();

		if (i / PER_ROUND % 2 == 0) {
			bare_write(fs, file, CN_FS_BLOCK, i);
			note(&bare_times, start);
		} else {
			append(1, 128);
			note(&store_times, start);
		}
	}
	report("disk: 4 KiB and a sync", &bare_times);
	report("store: 128 B", &store_times);
}

static void bulk_appends(struct cn_fs *fs, int file, uint64_t len)
{
	const size_t batch = (size_t)BULK_WRITES * BULK_WRITE;
	const uint64_t per_round = len / batch / ROUNDS;
	cn_ns bare_ns = 0;
	cn_ns store_ns = 0;

	for (uint32_t round = 0; round < ROUNDS; round++) {
		cn_ns start = cn_clock_now();

		for (uint64_t i = 0; i < per_round; i++) {
			bare_write(fs, file, batch, i);
		}
		bare_ns += cn_clock_now() - start;
		start = cn_clock_now();
		for (uint64_t i = 0; i < per_round; i++) {
			append(BULK_WRITES, BULK_WRITE);
		}
		store_ns += cn_clock_now() - start;
	}
	printf("%-32s disk %.0f MB/s, store %.0f MB/s: %.2f\n", "8 x 64 KiB and a sync",
		(double)len * 1e3 / (double)bare_ns, (double)len * 1e3 / (double)store_ns,
		(double)bare_ns / (double)store_ns);
}

/** An append that had to queue behind this request. */
static void append_behind(struct cn_store_request request)
{
	const cn_ns start = cn_clock_now();

	execute(request);
	append(1, 128);
	note(&store_times, start);
}

static void snapshot_and_trim(uint64_t len)
{
	static uint64_t chunk[CN_STORE_CHUNK_MAX / 8];

	append_behind(
		(struct cn_store_request){.op = CN_STORE_SNAPSHOT_BEGIN, .snapshot.point = last});
	for (uint64_t done = 0; done < len; done += sizeof chunk) {
		append_behind((struct cn_store_request){
			.op = CN_STORE_SNAPSHOT_WRITE, .data = chunk, .len = sizeof chunk});
	}
	append_behind((struct cn_store_request){.op = CN_STORE_SNAPSHOT_COMMIT});
	report("store: 128 B behind a snapshot", &store_times);
	for (uint32_t i = 0; i < 2 * PER_ROUND; i++) {
		append_behind((struct cn_store_request){.op = CN_STORE_TRIM, .index = last.index});
	}
	report("store: 128 B while it trims", &store_times);
}

static void start(const char *path)
{
	const bool is_first = disk == NULL;
	struct cn_store_found found = {0};
	char text[CN_STORE_TEXT_MAX];
	struct rusage usage;
	cn_ns begun;

	cn_disk_thread_close(disk);
	begun = cn_clock_now();
	if (cn_disk_thread_open(path, &(struct cn_store_options){0}, text, &disk) < 0) {
		(void)fprintf(stderr, "store-cost: %s\n", text);
		exit(1);
	}
	execute((struct cn_store_request){.op = CN_STORE_LOAD, .found = &found});
	(void)getrusage(RUSAGE_SELF, &usage);
	if (is_first && !found.empty) {
		(void)fprintf(stderr, "store-cost: %s holds a replica\n", path);
		exit(1);
	}
	if (!is_first) {
		printf("start with %4.0f MB of snapshot and %4.0f MB of log: %.0f ms, %ld KiB "
		       "resident\n",
			(double)found.snapshot_len / 1e6, (double)found.log_len / 1e6,
			(double)(cn_clock_now() - begun) / 1e6, usage.ru_maxrss);
	}
}

int main(int argc, char **argv)
{
	const uint64_t len = (argc == 3 ? strtoull(argv[2], NULL, 10) : 100) * 1000000;
	struct cn_fs *fs;
	int file;

	if (argc < 2 || argc > 3 || len < 10000000) {
		(void)fputs("usage: store-cost EMPTY_DIRECTORY [MEGABYTES, at least 10]\n", stderr);
		return 2;
	}
	start(argv[1]);
	execute((struct cn_store_request){.op = CN_STORE_STATE});
	cn_assert(cn_fs_posix_open(argv[1], false, &fs) == 0);
	file = fs->open(fs, "bare", CN_FS_WRITE | CN_FS_CREATE | CN_FS_DIRECT);
	memset(buffer, 1, sizeof buffer);
	for (uint64_t i = 0; i < BARE_LEN / sizeof buffer; i++) {
		bare_write(fs, file, sizeof buffer, i);
	}
	lone_appends(fs, file);
	bulk_appends(fs, file, len);
	start(argv[1]);
	snapshot_and_trim(len);
	start(argv[1]);
	fs->close(fs, file);
	cn_fs_posix_close(fs);
	cn_disk_thread_close(disk);
	return 0;
}
