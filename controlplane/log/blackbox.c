/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writing a file in libqb's format. Its form is a ring of 32-bit words: a header for the reader's
 * version, one for the ring, then chunks. Ours never wraps: it is as long as what is in it, in
 * whole pages.
 *
 * A chunk: length, mark; then line, tags, priority, length of a function's name and the name, time,
 * length of the text and the text. The recorder's number stands for the line, its name for the
 * function.
 */
#include "controlplane/log/blackbox.h"

#include "controlplane/membership/membership.h"
#include "controlplane/storage/durable_file.h"
#include "rings/base/assert.h"
#include "rings/base/bytes.h"
#include "rings/base/clock.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#define FILE_VERSION 2u
#define RING_VERSION 1u
#define CHUNK_MARK   0xA1A1A1A1u
/** The reader maps the ring, so that it must be whole pages [bytes]. */
#define RING_UNIT 65536u
/** Longest text of a record, and longest chunk [bytes]. */
#define TEXT_MAX  160u
#define CHUNK_MAX 256u
/** How long a request, and a crash, wait for the disk [s]. */
#define DUMP_SECONDS  1u
#define CRASH_SECONDS 10u

struct source {
	struct cn_blackbox_source pub;
	struct cn_record *records; /**< [pub.cap] copied for one file */
	uint32_t n;
};

struct cn_blackbox {
	char path[PATH_MAX];
	char dir[PATH_MAX];
	const char *corosync_dir; /**< where Corosync's corosync-blackbox looks; NULL: in `dir` */
	uint32_t n;
	struct source source[CN_BLACKBOX_SOURCES];
	bool dumping; /**< the thread has been started and not joined */
	pthread_t thread;
	int dump_rc; /**< the thread's until it is joined */
};

/** Signals that end a process that has gone wrong, and what was done at them before. */
static const int crash_signals[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
static struct sigaction before[CN_ARRAY_LEN(crash_signals)];
/** The blackbox that a crash writes: signals are the process's, so there is one. */
static struct cn_blackbox *at_crash;

/* One record. */

static void text_of(const struct cn_record *r, char *text)
{
	if (r->kind == CN_REC_STATE) {
		(void)snprintf(text, TEXT_MAX, "STATE %s: %s (%llu)",
			cn_memb_state_name((enum cn_memb_state)r->a),
			cn_memb_cause_name((enum cn_memb_cause)r->b), (unsigned long long)r->v);
	} else {
		(void)cn_recorder_print(r, text, TEXT_MAX); /* a longer one is cut */
	}
}

/** One chunk in whole words. @return bytes */
static uint32_t make_chunk(
	const struct source *s, const struct cn_record *r, int64_t to_real, uint8_t *chunk)
{
	int64_t real = (int64_t)r->at + to_real;
	const struct timespec ts = cn_clock_timespec((cn_ns)real);
	uint32_t name_len = (uint32_t)strlen(s->pub.name) + 1;
	struct cn_wr head = cn_wr_init(chunk, 2 * sizeof(uint32_t));
	struct cn_wr w = cn_wr_init(head.end, CHUNK_MAX - 2 * sizeof(uint32_t));
	uint32_t text_len;
	char text[TEXT_MAX];

	memset(chunk, 0, CHUNK_MAX);
	text_of(r, text);
	text_len = (uint32_t)strlen(text) + 1;
	cn_wr_u32(&w, r->count);
	cn_wr_u32(&w, 0);
	cn_wr_u8(&w, LOG_INFO);
	cn_wr_u32(&w, name_len);
	cn_wr_copy(&w, s->pub.name, name_len);
	cn_wr_copy(&w, &ts, sizeof ts);
	cn_wr_u32(&w, text_len);
	cn_wr_copy(&w, text, text_len);
	cn_wr_u32(&head, (uint32_t)(w.p - head.end));
	cn_wr_u32(&head, CHUNK_MARK);
	return CN_ALIGN_UP((uint32_t)(w.p - chunk), (uint32_t)sizeof(uint32_t));
}

/* The file. */

/** The source whose next record is the oldest; NULL: there is none. `at`: what has been taken. */
static struct source *oldest(struct cn_blackbox *b, const uint32_t *at)
{
	struct source *best = NULL;
	uint64_t best_at = UINT64_MAX;

	for (uint32_t i = 0; i < b->n; i++) {
		struct source *s = &b->source[i];
		if (at[i] < s->n && s->records[at[i]].at < best_at) {
			best = s;
			best_at = s->records[at[i]].at;
		}
	}
	return best;
}

/** All chunks, to a file or only counted. @param ret_bytes how long they are. @return 0; -errno */
static int each_chunk(struct cn_blackbox *b, int fd, int64_t to_real, uint32_t *ret_bytes)
{
	uint32_t at[CN_BLACKBOX_SOURCES] = {0};
	uint8_t chunk[CHUNK_MAX];
	struct source *s;
	uint32_t bytes = 0;
	int rc = 0;

	while (rc == 0 && (s = oldest(b, at)) != NULL) {
		uint32_t i = (uint32_t)(s - b->source);
		uint32_t n = make_chunk(s, &s->records[at[i]++], to_real, chunk);
		bytes += n;
		rc = fd >= 0 ? cn_durable_file_write_all(fd, chunk, n) : 0;
	}
	*ret_bytes = bytes;
	return rc;
}

static int write_head(int fd, uint32_t used, uint32_t size)
{
	const uint32_t words = size / sizeof(uint32_t);
	const uint32_t end = used / sizeof(uint32_t);
	const uint32_t head[] = {/* for the reader */ 0, 0xCCBBCCBBu, 0xBBCCBBCCu, FILE_VERSION, 0,
		/* of the ring: size, where to write, where to read, version, their sum */
		words, end, 0, RING_VERSION, words + end + RING_VERSION};

	return cn_durable_file_write_all(fd, head, sizeof head);
}

/** Nanoseconds from the recorders' clock to the calendar's. */
static int64_t clock_offset(void)
{
	return (int64_t)(cn_clock_read(CLOCK_REALTIME) - cn_clock_now());
}

/** Has the link "fdata" in `dir` point to `target`. What is there and no link stays. A failure is
 * ignored, since the dump is whole without the link. */
static void set_link(const char *dir, const char *target)
{
	const int fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat st;

	if (fd < 0) {
		return;
	}
	if (fstatat(fd, "fdata", &st, AT_SYMLINK_NOFOLLOW) != 0 || S_ISLNK(st.st_mode)) {
		(void)unlinkat(fd, "fdata-new", 0); /* a crash may have left it */
		if (symlinkat(target, fd, "fdata-new") == 0 &&
			renameat(fd, "fdata-new", fd, "fdata") != 0) {
			(void)unlinkat(fd, "fdata-new", 0);
		}
	}
	(void)close(fd);
}

static void copy_records(struct cn_blackbox *b)
{
	for (uint32_t i = 0; i < b->n; i++) {
		struct source *s = &b->source[i];
		s->n = cn_recorder_read(s->pub.recorder, s->records, s->pub.cap);
	}
}

static int fill_file(int fd, void *arg)
{
	static const uint8_t zeros[1024];
	struct cn_blackbox *b = arg;
	int64_t to_real = clock_offset();
	uint32_t used;
	int rc = each_chunk(b, -1, to_real, &used);
	/* A ring that is full to the last word would look empty. */
	uint32_t size = CN_ALIGN_UP(used + (uint32_t)sizeof(uint32_t), RING_UNIT);

	if (rc == 0) {
		rc = write_head(fd, used, size);
	}
	if (rc == 0) {
		rc = each_chunk(b, fd, to_real, &used);
	}
	while (rc == 0 && used < size) {
		uint32_t n = CN_MIN(size - used, (uint32_t)sizeof zeros);
		rc = cn_durable_file_write_all(fd, zeros, n);
		used += n;
	}
	return rc;
}

static int write_copied(struct cn_blackbox *b)
{
	int rc = cn_durable_file_replace_with(b->path, fill_file, b);

	if (rc == 0) {
		set_link(b->dir, strrchr(b->path, '/') + 1);
	}
	if (rc == 0 && b->corosync_dir != NULL) {
		set_link(b->corosync_dir, b->path);
	}
	return rc;
}

int cn_blackbox_write(struct cn_blackbox *b)
{
	copy_records(b);
	return write_copied(b);
}

static void *dump_main(void *arg)
{
	struct cn_blackbox *b = arg;

	b->dump_rc = write_copied(b);
	return NULL;
}

/** @return the thread's result; -EAGAIN: there is none, or it has not ended in time */
static int join_dump(struct cn_blackbox *b, unsigned seconds)
{
	if (!b->dumping || !cn_durable_file_join(b->thread, seconds)) {
		return -EAGAIN;
	}
	b->dumping = false;
	return b->dump_rc;
}

int cn_blackbox_dump(struct cn_blackbox *b)
{
	int rc;

	if (join_dump(b, 0) == -EAGAIN && b->dumping) {
		return -ETIMEDOUT;
	}
	copy_records(b);
	rc = cn_thread_start(&b->thread, NULL, dump_main, b);
	if (rc != 0) {
		return rc;
	}
	b->dumping = true;
	rc = join_dump(b, DUMP_SECONDS);
	return b->dumping ? -ETIMEDOUT : rc;
}

int cn_blackbox_late_result(struct cn_blackbox *b)
{
	return join_dump(b, 0);
}

/* Life. */

int cn_blackbox_open(const char *dir, const char *corosync_dir, uint32_t node,
	const struct cn_blackbox_source *sources, uint32_t n, struct cn_blackbox **ret)
{
	struct cn_blackbox *b = calloc(1, sizeof *b);
	int rc = 0;

	cn_assert(n <= CN_BLACKBOX_SOURCES);
	if (b == NULL) {
		return -ENOMEM;
	}
	if (snprintf(b->path, sizeof b->path, "%s/blackbox-%u", dir, node) >= (int)sizeof b->path) {
		rc = -ENAMETOOLONG;
	}
	(void)snprintf(b->dir, sizeof b->dir, "%s", dir); /* shorter than that */
	b->corosync_dir = corosync_dir;
	for (uint32_t i = 0; rc == 0 && i < n; i++) {
		cn_assert(strlen(sources[i].name) < 16); /* a chunk has room for it */
		b->source[i].pub = sources[i];
		b->source[i].records = calloc(sources[i].cap, sizeof(struct cn_record));
		b->n++;
		rc = b->source[i].records == NULL ? -ENOMEM : 0;
	}
	if (rc != 0) {
		cn_blackbox_close(b);
		return rc;
	}
	*ret = b;
	return 0;
}

void cn_blackbox_close(struct cn_blackbox *b)
{
	if (b == NULL) {
		return;
	}
	if (at_crash == b) {
		at_crash = NULL; /* the signals' handler finds nothing to write */
	}
	if (join_dump(b, DUMP_SECONDS) == -EAGAIN && b->dumping) {
		return; /* the thread still uses it */
	}
	for (uint32_t i = 0; i < b->n; i++) {
		free(b->source[i].records);
	}
	free(b);
}

/** What was done at the signal before goes on, once this returns. */
static void crashed(int signo)
{
	struct cn_blackbox *b = at_crash;

	at_crash = NULL; /* a crash in here must not come back */
	for (size_t i = 0; i < CN_ARRAY_LEN(crash_signals); i++) {
		(void)sigaction(crash_signals[i], &before[i], NULL); /* cannot fail with these */
	}
	if (b != NULL) {
		(void)alarm(CRASH_SECONDS); /* ends the process if the disk hangs */
		int rc = cn_blackbox_write(b);
		(void)rc; /* there is nobody left to tell */
	}
	(void)raise(signo); /* blocked until the return */
}

void cn_blackbox_on_crash(struct cn_blackbox *b)
{
	const struct sigaction sa = {.sa_handler = crashed};

	at_crash = b;
	for (size_t i = 0; i < CN_ARRAY_LEN(crash_signals); i++) {
		(void)sigaction(crash_signals[i], &sa, &before[i]); /* cannot fail with these */
	}
}

const char *cn_blackbox_path(const struct cn_blackbox *b)
{
	return b->path;
}
