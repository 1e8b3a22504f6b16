/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An application with an embedded node, which takes the place of coronetd in test_embedded.py and
 * has its command line; -W names a watcher. It is a member of the groups "left" and "right", sleeps
 * in epoll without a timeout, prints its views and log lines, and answers each message of another
 * member by a copy. With -P it polls instead of sleeping.
 *
 * SIGUSR1 stops polling and resumes it, SIGUSR2 closes the node and opens it again, SIGTERM closes
 * it. Exit status 0: closed; 3: the node has stopped by itself; 1: anything else.
 */
#include <coronet/coronet.h>

#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define N_GROUPS 2u
/** The first byte of an answer, which is not answered. */
#define ANSWER '!'

static const char *const names[N_GROUPS] = {"left", "right"};
static struct coronet_node_options options = {.size = sizeof options};
static struct coronet_node *node;
static coronet_group_t groups[N_GROUPS];
static int epfd;
static bool polls;

static _Noreturn void end(int status)
{
	for (unsigned i = 0; i < N_GROUPS; i++) {
		(void)coronet_leave(groups[i]); /* it may not have joined */
	}
	(void)coronet_node_close(node);
	exit(status); /* NOLINT(concurrency-mt-unsafe): the node's threads have ended */
}

static void check(cs_error_t err, const char *call)
{
	if (err != CS_OK) {
		printf("%s: error %d\n", call, err);
		end(err == CS_ERR_LIBRARY ? 3 : 1);
	}
}

static void print_line(void *context, int priority, const char *subsystem, const char *text)
{
	(void)context;
	printf("%d [%s] %s\n", priority, subsystem, text);
}

static void watch(int fd, uint32_t tag)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.u32 = tag};

	check(epoll_ctl(epfd, EPOLL_CTL_ADD, fd, &ev) == 0 ? CS_OK : CS_ERR_INIT, "epoll_ctl");
}

static void take(unsigned idx, const struct coronet_event *e)
{
	if (e->type == CORONET_VIEW) {
		printf("view of %s:", names[idx]);
		for (uint32_t i = 0; i < e->view->n_members; i++) {
			printf(" %u", e->view->members[i].node);
		}
		printf(", %s\n", e->view->quorate ? "quorate" : "not quorate");
	} else if (e->type == CORONET_MESSAGE && e->own) {
		printf("own answer in %s is %s\n", names[idx],
			e->confirmed ? "confirmed" : "not confirmed");
	} else if (e->type == CORONET_MESSAGE && e->len != 0 && *(const char *)e->data != ANSWER) {
		check(coronet_send(groups[idx], &(char){ANSWER}, 1, CORONET_SAFE), "coronet_send");
	}
}

static void drain(unsigned idx)
{
	struct coronet_event events[16];
	size_t n;

	do {
		check(coronet_poll(groups[idx], events, 16, &n), "coronet_poll");
		for (size_t i = 0; i < n; i++) {
			take(idx, &events[i]);
		}
	} while (n != 0);
}

static void open_node(void)
{
	char why[512];

	if (coronet_node_open(&options, &node, why, sizeof why) != CS_OK) {
		printf("cannot open the node: %s\n", why);
		end(1);
	}
	for (unsigned i = 0; i < N_GROUPS; i++) {
		cs_error_t err;
		int fd;
		while ((err = coronet_node_join(node, names[i], &groups[i])) == CS_ERR_TRY_AGAIN) {
			/* the call has waited */
		}
		check(err, "coronet_node_join");
		check(coronet_fd(groups[i], &fd), "coronet_fd");
		watch(fd, i);
		drain(i);
	}
}

static int next_signal(int fd)
{
	struct signalfd_siginfo si = {0};

	check(read(fd, &si, sizeof si) == sizeof si ? CS_OK : CS_ERR_INIT, "read");
	return (int)si.ssi_signo;
}

static void take_signal(int fd)
{
	int signo = next_signal(fd);

	if (signo == SIGUSR1) {
		signo = next_signal(fd); /* the pause */
	}
	if (signo == SIGTERM) {
		end(0);
	}
	if (signo == SIGUSR2) {
		for (unsigned i = 0; i < N_GROUPS; i++) {
			check(coronet_leave(groups[i]), "coronet_leave");
		}
		check(coronet_node_close(node), "coronet_node_close");
		open_node();
	}
}

static void read_options(int argc, char **argv)
{
	int c;

	/* NOLINTBEGIN(concurrency-mt-unsafe): there is one thread yet */
	options.runtime_dir = getenv("CORONET_RUNTIME_DIR");
	options.log = print_line;
	while ((c = getopt(argc, argv, "fc:n:E:W:P")) != -1) {
		if (c == 'c') {
			options.config_file = optarg;
		} else if (c == 'n') {
			options.node_id = (uint32_t)strtoul(optarg, NULL, 10);
		} else if (c == 'E') {
			options.engine_dir = optarg;
		} else if (c == 'W') {
			options.watcher = true;
			options.watcher_program = optarg;
		} else if (c == 'P') {
			polls = true;
		}
	}
	/* NOLINTEND(concurrency-mt-unsafe) */
}

int main(int argc, char **argv)
{
	sigset_t set;
	int signal_fd;

	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	read_options(argc, argv);
	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGTERM);
	(void)sigaddset(&set, SIGUSR1);
	(void)sigaddset(&set, SIGUSR2);
	(void)pthread_sigmask(SIG_BLOCK, &set, NULL);
	signal_fd = signalfd(-1, &set, 0);
	epfd = epoll_create1(0);
	watch(signal_fd, N_GROUPS);
	open_node();
	for (;;) {
		struct epoll_event ev;
		if (polls) {
			drain(0);
			(void)sched_yield();
		}
		if (epoll_wait(epfd, &ev, 1, polls ? 0 : -1) != 1) {
			continue; /* idle, or stopped and continued */
		}
		if (ev.data.u32 == N_GROUPS) {
			take_signal(signal_fd);
		} else {
			drain(ev.data.u32);
		}
	}
}
