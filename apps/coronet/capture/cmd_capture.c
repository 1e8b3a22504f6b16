/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet dpdk capture`: asks the daemon for a capture, and reports how it has ended. All its text
 * goes to the standard error, since the standard output may be the capture.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/capture/capture_file.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/stats/pages.h"
#include "dataplane/transport/capture_wire.h"
#include "ipc-shm/proto/attach.h"
#include "rings/base/stats_page.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#define PREFIX "coronet dpdk capture: "
/** A daemon that takes longer to answer hangs [s]. */
#define ANSWER_S 10
/** Longest duration: 30 days [s]. */
#define DURATION_MAX 2592000

/* The command line. */

static bool read_duration(uint32_t *ret_ms)
{
	char *end;
	double s = strtod(optarg, &end);

	if (*end != '\0' || !(s >= 0.001 && s <= DURATION_MAX)) {
		(void)fprintf(stderr, PREFIX "--duration takes 0.001 to %u seconds, not \"%s\"\n",
			DURATION_MAX, optarg);
		return false;
	}
	*ret_ms = (uint32_t)(s * 1000 + 0.5);
	return true;
}

static bool read_option(int option, struct cn_capture_request *r, const char **path)
{
	uint64_t v = 0;
	bool is_valid;

	switch (option) {
	case 'w':
		*path = optarg;
		return true;
	case 'p':
		is_valid = cn_args_number("--port", optarg, 0, UINT16_MAX, &v);
		r->port = (uint32_t)v;
		return is_valid;
	case 's':
		/* 0 keeps whole packets, as in tcpdump. */
		is_valid = strcmp(optarg, "0") == 0 ||
			   cn_args_number("--snaplen", optarg, CN_CAPTURE_SNAP_MIN, 262144, &v);
		r->snap_len = (uint32_t)v;
		return is_valid;
	case 'c':
		return cn_args_number("--count", optarg, 1, INT64_MAX, &r->count);
	case 'd':
		return read_duration(&r->duration_ms);
	default:
		return false;
	}
}

static bool parse_options(int argc, char **argv, struct cn_capture_request *r, const char **path)
{
	static const struct option options[] = {{"port", required_argument, NULL, 'p'},
		{"count", required_argument, NULL, 'c'}, {"duration", required_argument, NULL, 'd'},
		{"snaplen", required_argument, NULL, 's'}, {0}};
	int option;

	while ((option = cn_args_option(argc, argv, "w:c:s:", options)) != -1) {
		if (!read_option(option, r, path)) {
			return false;
		}
	}
	if (!cn_args_end_at(argc, argv, optind)) {
		return false;
	}
	if (*path == NULL) {
		(void)cn_args_refuse("-w FILE is missing");
	}
	return *path != NULL;
}

/* The daemon. */

/** Says why nobody listens on the capture socket, and what to use instead. */
static void explain_absence(void)
{
	const struct cn_stats_page *page;
	struct cn_pages pages;
	char why[256];

	if (cn_pages_open(&pages, why, sizeof why) != 0) {
		(void)fprintf(stderr, PREFIX "%s\n", why);
		return;
	}
	page = cn_pages_find(&pages, CN_STATUS_PAGE_COUNTERS, sizeof *page);
	if (page != NULL && cn_stats_page_find(page, "dpdk.0.link_up") != NULL) {
		(void)fputs(PREFIX
			"the daemon offers no captures, and its log says why. Capture on "
			"a mirror port of the switch\n",
			stderr);
	} else {
		(void)fputs(PREFIX
			"the daemon's transport is not dpdk. With knet, udp and udpu use `tcpdump "
			"-i INTERFACE -w FILE udp portrange 5404-5412`; with rdma, a mirror port "
			"of the switch\n",
			stderr);
	}
	cn_pages_close(&pages);
}

static void explain(int error, const struct cn_capture_request *r)
{
	if (error == ENOENT || error == ECONNREFUSED) {
		explain_absence();
	} else if (error == EACCES) {
		(void)fputs(PREFIX "only root and the daemon's user may capture\n", stderr);
	} else if (error == EBUSY) {
		(void)fputs(PREFIX
			"another capture is running; the daemon's log names its process\n",
			stderr);
	} else if (error == ENODEV) {
		(void)fprintf(stderr, PREFIX "the daemon has no port %u\n", r->port);
	} else if (error == EAGAIN) {
		(void)fputs(PREFIX "the daemon does not answer. Check whether it is stopped, or "
				   "whether an embedded node's application polls\n",
			stderr);
	} else if (error == ENOMEM) {
		(void)fputs(PREFIX "the daemon has no memory for a capture. Check its limits on "
				   "memory and locked memory, and dpdk.memory\n",
			stderr);
	} else {
		(void)fprintf(
			stderr, PREFIX "the daemon cannot capture: %s\n", strerrordesc_np(error));
	}
}

/** @return 0: the stream follows on the socket; an errno */
static int request(int fd, const struct cn_capture_request *r)
{
	const struct timeval patience = {.tv_sec = ANSWER_S};
	struct pollfd socket = {.fd = fd, .events = POLLIN};
	struct cn_capture_answer answer;
	struct cn_attach_addr addr;
	int error = -cn_attach_addr_of(cn_attach_dir(), CN_CAPTURE_SOCKET, &addr);

	if (error != 0) {
		return error;
	}
	if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) != 0 ||
		connect(fd, (const struct sockaddr *)&addr.un, addr.len) != 0) {
		error = errno;
	}
	cn_attach_close(&addr.dirfd, 1);
	if (error != 0) {
		return error;
	}
	/* A daemon that refuses may have hung up already: its answer can be read all the same. */
	(void)send(fd, r, sizeof *r, MSG_NOSIGNAL);
	if (poll(&socket, 1, ANSWER_S * 1000) != 1) {
		return EAGAIN;
	}
	if (recv(fd, &answer, sizeof answer, 0) != sizeof answer) {
		return ECONNRESET;
	}
	return answer.magic == CN_CAPTURE_MAGIC ? (int)answer.error : EPROTO;
}

/* The capture. */

static int report(const char *path, const struct cn_capture_result *r)
{
	/* A reader such as `tshark -c 10` closes the pipe when it has enough. */
	bool has_failed = r->write_error != 0 && r->write_error != EPIPE;

	(void)fprintf(stderr, "%" PRIu64 " packets captured, %s%" PRIu64 " dropped\n", r->captured,
		r->is_complete ? "" : "at least ", r->dropped);
	if (has_failed) {
		(void)fprintf(stderr, PREFIX "cannot write %s: %s\n", path,
			r->write_error == ETIMEDOUT ? "its reader has stalled"
						    : strerrordesc_np(r->write_error));
	} else if (!r->is_complete) {
		(void)fputs(PREFIX "the daemon has ended or stalled before the capture was "
				   "complete, so its last packets are missing\n",
			stderr);
	}
	return has_failed || !r->is_complete ? CN_CMD_FAILED : CN_CMD_OK;
}

/** The file is opened only now, so that a refusal leaves an earlier capture in it. */
static int capture(int socket, const char *path)
{
	bool is_stdout = strcmp(path, "-") == 0;
	int out = is_stdout ? STDOUT_FILENO
			    : open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	struct cn_capture_result result;

	if (out < 0) {
		(void)fprintf(stderr, PREFIX "cannot open %s: %s\n", path, strerrordesc_np(errno));
		return CN_CMD_FAILED;
	}
	cn_capture_file_copy(socket, out, &result);
	if (!is_stdout && close(out) != 0 && result.write_error == 0) {
		result.write_error = errno;
	}
	return report(is_stdout ? "the standard output" : path, &result);
}

int cn_cmd_capture(int argc, char **argv)
{
	struct cn_capture_request r = {.magic = CN_CAPTURE_MAGIC, .port = CN_CAPTURE_ALL_PORTS};
	const char *path = NULL;
	int status = CN_CMD_FAILED;
	int error;
	int fd;

	if (!parse_options(argc, argv, &r, &path)) {
		return CN_CMD_USAGE;
	}
	if (strcmp(path, "-") == 0 && isatty(STDOUT_FILENO)) {
		(void)fputs(PREFIX "the standard output is a terminal: name a file, or pipe the "
				   "capture into `tshark -r -`\n",
			stderr);
		return CN_CMD_FAILED;
	}
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	error = fd >= 0 ? request(fd, &r) : errno;
	if (error == 0) {
		status = capture(fd, path);
	} else {
		explain(error, &r);
	}
	cn_attach_close(&fd, 1);
	return status;
}
