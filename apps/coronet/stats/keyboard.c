/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Waiting for the key that quits; see keyboard.h. No signal handler is needed: signals are blocked
 * while the terminal is modified, a signalfd ends the wait, and unblocking delivers them.
 */
#include "apps/coronet/stats/keyboard.h"

#include "rings/base/bits.h"
#include "rings/base/clock.h"

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

/** Either descriptor may be -1. @return true if `q` was read from key_fd before the timeout */
static bool poll_quit(int key_fd, int signal_fd, cn_ns timeout)
{
	struct pollfd fds[] = {
		{.fd = key_fd, .events = POLLIN}, {.fd = signal_fd, .events = POLLIN}};
	cn_ns deadline = cn_clock_now() + timeout;

	for (cn_ns now = cn_clock_now(); now < deadline; now = cn_clock_now()) {
		struct timespec left = cn_clock_timespec(deadline - now);
		char key;

		if (ppoll(fds, 2, &left, NULL) <= 0 || fds[1].revents != 0) {
			return false;
		}
		if (read(key_fd, &key, 1) != 1) {
			fds[0].fd = -1; /* after a hangup the terminal is always readable */
		} else if (key == 'q' || key == 'Q') {
			return true;
		}
	}
	return false;
}

static bool poll_quit_unbuffered(const struct termios *saved, int signal_fd, cn_ns timeout)
{
	struct termios unbuffered = *saved;
	bool quit;

	unbuffered.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
	unbuffered.c_cc[VMIN] = 1;
	unbuffered.c_cc[VTIME] = 0;
	/* If this fails, `q` still works when Enter follows it. */
	(void)tcsetattr(STDIN_FILENO, TCSANOW, &unbuffered);
	quit = poll_quit(STDIN_FILENO, signal_fd, timeout);
	(void)tcsetattr(STDIN_FILENO, TCSANOW, saved);
	return quit;
}

bool cn_keyboard_wait_quit(cn_ns timeout)
{
	static const int signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP};
	struct termios saved;
	sigset_t blocked;
	sigset_t previous;
	int signal_fd;
	bool quit;

	(void)sigemptyset(&blocked);
	for (size_t i = 0; i < CN_ARRAY_LEN(signals); i++) {
		(void)sigaddset(&blocked, signals[i]);
	}
	if (isatty(STDOUT_FILENO) != 1 || tcgetpgrp(STDIN_FILENO) != getpgrp() ||
		tcgetattr(STDIN_FILENO, &saved) != 0) {
		return poll_quit(-1, -1, timeout);
	}
	signal_fd = signalfd(-1, &blocked, SFD_CLOEXEC);
	if (signal_fd < 0) {
		return poll_quit(-1, -1, timeout);
	}
	(void)pthread_sigmask(SIG_BLOCK, &blocked, &previous);
	quit = poll_quit_unbuffered(&saved, signal_fd, timeout);
	(void)close(signal_fd);
	(void)pthread_sigmask(SIG_SETMASK, &previous, NULL);
	return quit;
}
