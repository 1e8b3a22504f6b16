/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sockets and processes of the test hosts. A socket stays in the namespace in which it was made, so
 * the children need not enter one.
 */
#include "perf/compare/hosts.h"

#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define PORT       5499
#define RCVBUF     (32 << 20)
#define NUMBER_MAX 1000000000000ull

static void host_open(char *word, struct cn_host *ret)
{
	struct cn_host h = {.addr = {.sin_family = AF_INET, .sin_port = htons(PORT)}};
	char *equals = strrchr(word, '=');
	int size = RCVBUF;
	socklen_t len = sizeof size;

	if (equals == NULL || inet_pton(AF_INET, equals + 1, &h.addr.sin_addr) != 1) {
		errx(1, "'%s' is not NETNS=ADDRESS", word);
	}
	*equals = '\0';
	int netns = open(word, O_RDONLY | O_CLOEXEC);
	cn_hosts_require(netns >= 0 && setns(netns, CLONE_NEWNET) == 0, word);
	close(netns);
	h.fd = socket(AF_INET, SOCK_DGRAM, 0);
	if (h.fd < 0 || bind(h.fd, (const struct sockaddr *)&h.addr, sizeof h.addr) != 0) {
		err(1, "%s", equals + 1);
	}
	/* A user namespace may not exceed net.core.rmem_max. */
	cn_hosts_require(setsockopt(h.fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, len) == 0 ||
				 setsockopt(h.fd, SOL_SOCKET, SO_RCVBUF, &size, len) == 0,
		"SO_RCVBUF");
	cn_hosts_require(getsockopt(h.fd, SOL_SOCKET, SO_RCVBUF, &size, &len) == 0, "SO_RCVBUF");
	h.rcvbuf = (uint32_t)size;
	*ret = h;
}

void cn_hosts_open(char *const *words, uint32_t n, struct cn_host *ret)
{
	if (n < 2 || n > CN_HOSTS_MAX) {
		errx(1, "2 to %u hosts are possible, not %u", CN_HOSTS_MAX, n);
	}
	for (uint32_t i = 0; i < n; i++) {
		host_open(words[i], &ret[i]);
	}
}

void cn_hosts_fork(void (*serve)(uint32_t idx), uint32_t idx)
{
	pid_t parent = getpid();
	pid_t child = fork();

	cn_hosts_require(child >= 0, "fork");
	if (child != 0) {
		return;
	}
	cn_hosts_require(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0, "PR_SET_PDEATHSIG");
	if (getppid() == parent) {
		serve(idx);
	}
	_exit(0);
}

void *cn_hosts_share(size_t len)
{
	void *p = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	cn_hosts_require(p != MAP_FAILED, "mmap");
	return p;
}

uint64_t cn_hosts_number(const char *name, const char *word)
{
	char *end = NULL;
	unsigned long long n = strtoull(word, &end, 10);

	if (word[0] < '0' || word[0] > '9' || *end != '\0' || n > NUMBER_MAX) {
		errx(1, "%s: '%s' is not a whole number from 0 to %llu", name, word, NUMBER_MAX);
	}
	return n;
}

void cn_hosts_require(bool ok, const char *what)
{
	if (!ok) {
		err(1, "%s", what);
	}
}
