/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * delay-line TAP MICROSECONDS: each frame that is sent to the tap device is received from it so
 * much later. It stands in for netem, which not every kernel has. Prints a line when it is ready.
 */
#include "perf/compare/hosts.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

/** Further frames wait in the device's queue. */
#define FRAMES_MAX 8192u
/** Frames are moved in batches this far apart, since a wake-up for each would limit the rate. */
#define TICK_US 100u

static struct frame {
	cn_ns due;
	size_t len;
	uint8_t data[2048];
} frames[FRAMES_MAX];
static uint64_t n_read, n_written;

static void read_waiting(int fd, cn_ns due)
{
	for (; n_read - n_written < FRAMES_MAX; n_read++) {
		struct frame *f = &frames[n_read % FRAMES_MAX];
		ssize_t len = read(fd, f->data, sizeof f->data);

		if (len < 0) {
			cn_hosts_require(errno == EAGAIN, "read");
			return;
		}
		f->len = (size_t)len;
		f->due = due;
	}
}

static void write_due(int fd, cn_ns now)
{
	for (; n_written < n_read && frames[n_written % FRAMES_MAX].due <= now; n_written++) {
		const struct frame *f = &frames[n_written % FRAMES_MAX];

		cn_hosts_require(write(fd, f->data, f->len) >= 0, "write");
	}
}

int main(int argc, char **argv)
{
	if (argc != 3) {
		(void)fputs("usage: delay-line TAP MICROSECONDS\n", stderr);
		return 2;
	}
	cn_ns delay = CN_US(cn_hosts_number("MICROSECONDS", argv[2]));
	struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
	int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);

	(void)snprintf(request.ifr_name, sizeof request.ifr_name, "%s", argv[1]);
	cn_hosts_require(fd >= 0 && ioctl(fd, TUNSETIFF, &request) == 0, "/dev/net/tun");
	(void)puts("ready");
	(void)fflush(stdout);
	for (;;) {
		if (n_written == n_read) {
			(void)poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1);
		} else {
			(void)usleep(TICK_US);
		}
		read_waiting(fd, cn_clock_now() + delay);
		write_due(fd, cn_clock_now());
	}
}
