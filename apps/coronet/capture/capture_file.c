/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From the capture socket to the file; see capture_file.h.
 */
#include "apps/coronet/capture/capture_file.h"

#include "dataplane/transport/capture_wire.h"
#include "dataplane/transport/dpdk/dpdk_conf.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/** Longest stall of the reader or the daemon once the capture is to end [s]. */
#define PATIENCE_S 3u
/** A block has at least its type, and its length at both ends [bytes]. */
#define BLOCK_MIN 12u

struct head {
	uint32_t type;
	uint32_t len;
};

/* These are volatile because the signal handlers use them. */
static volatile sig_atomic_t daemon_socket;
static volatile sig_atomic_t is_ending;
static volatile sig_atomic_t has_stalled;

static void request_end(int signal)
{
	int saved = errno;

	(void)signal;
	if (!is_ending) {
		is_ending = 1;
		(void)shutdown(daemon_socket, SHUT_WR); /* the daemon may be gone */
		(void)alarm(PATIENCE_S);
	}
	errno = saved;
}

/** The alarm repeats, in case that it came just before the call that it has to interrupt. */
static void on_alarm(int signal)
{
	(void)signal;
	has_stalled = 1;
	(void)alarm(1);
}

static void note_progress(void)
{
	if (is_ending) {
		(void)alarm(PATIENCE_S);
		has_stalled = 0;
	}
}

/** Without SA_RESTART, so that a signal interrupts a read or a write. */
static void take_signals(int socket)
{
	struct sigaction hangup;

	daemon_socket = socket;
	(void)sigaction(SIGINT, &(struct sigaction){.sa_handler = request_end}, NULL);
	(void)sigaction(SIGTERM, &(struct sigaction){.sa_handler = request_end}, NULL);
	/* Under nohup the capture outlasts its terminal. */
	if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) {
		(void)sigaction(SIGHUP, &(struct sigaction){.sa_handler = request_end}, NULL);
	}
	(void)sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL);
	(void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
	(void)sigaction(SIGXFSZ, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
}

/** @return true if bytes[len] begins with a whole block */
static bool read_head(const uint8_t *bytes, size_t len, struct head *ret)
{
	if (len < BLOCK_MIN) {
		return false;
	}
	memcpy(ret, bytes, sizeof *ret);
	return ret->len >= BLOCK_MIN && ret->len <= len;
}

/** Notes the statistics among the whole blocks of bytes[len]. @return length of those blocks */
static size_t scan(const uint8_t *bytes, size_t len, uint64_t *dropped, bool *is_complete)
{
	struct cn_capture_statistics s;
	struct head h;
	size_t at = 0;

	for (; read_head(bytes + at, len - at, &h); at += h.len) {
		if (h.type == CN_CAPTURE_STATISTICS && h.len == sizeof s) {
			memcpy(&s, bytes + at, sizeof s);
			*is_complete =
				memcmp(s.comment, CN_CAPTURE_LAST, strlen(CN_CAPTURE_LAST)) == 0;
			dropped[s.interface % CN_DPDK_PORTS] = s.dropped;
		}
	}
	return at;
}

/** Writes the whole blocks bytes[len], and counts the packets that have reached the file. */
static void write_blocks(int out, const uint8_t *bytes, size_t len, struct cn_capture_result *r)
{
	size_t written = 0;
	size_t whole = 0;
	struct head h;
	off_t end;

	while (written < len && r->write_error == 0) {
		ssize_t n = write(out, bytes + written, len - written);

		if (n < 0 && errno != EINTR) {
			r->write_error = errno;
		} else if (n <= 0 && has_stalled) {
			r->write_error = ETIMEDOUT;
		}
		if (n > 0) {
			written += (size_t)n;
			note_progress();
		}
	}
	for (; read_head(bytes + whole, written - whole, &h); whole += h.len) {
		r->captured += h.type == CN_CAPTURE_PACKET;
	}
	end = whole != written ? lseek(out, 0, SEEK_CUR) : -1; /* a pipe has no position */
	if (end >= 0) {
		int rc = ftruncate(out, end - (off_t)(written - whole));
		(void)rc; /* the error of the write is reported */
	}
}

void cn_capture_file_copy(int socket, int out, struct cn_capture_result *ret)
{
	static uint8_t bytes[512u << 10];
	uint64_t dropped[CN_DPDK_PORTS] = {0};
	size_t len = 0;

	*ret = (struct cn_capture_result){0};
	take_signals(socket);
	while (len < sizeof bytes) {
		ssize_t n = read(socket, bytes + len, sizeof bytes - len);
		size_t whole;

		if (n < 0 && errno == EINTR && !has_stalled) {
			continue;
		}
		if (n <= 0) {
			ret->is_complete = ret->is_complete && n == 0 && len == 0;
			break;
		}
		note_progress();
		len += (size_t)n;
		whole = scan(bytes, len, dropped, &ret->is_complete);
		/* After an error the stream is still read, for the statistics at its end. */
		write_blocks(out, bytes, whole, ret);
		if (ret->write_error != 0) {
			request_end(0);
			note_progress();
		}
		len -= whole;
		memmove(bytes, bytes + whole, len);
	}
	(void)alarm(0);
	for (uint32_t i = 0; i < CN_DPDK_PORTS; i++) {
		ret->dropped += dropped[i];
	}
}
