/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The test hosts of floor and raw-udp: a UDP socket in each of several network namespaces, and the
 * processes that serve them. Every error prints its cause and ends the program with status 1.
 */
#ifndef CN_PERF_HOSTS_H
#define CN_PERF_HOSTS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Most hosts of one run. */
#define CN_HOSTS_MAX 64u

/** Longest wait for a datagram or a wake-up. Nothing is retransmitted, so a loss ends the run. */
#define CN_HOSTS_TIMEOUT_MS 5000

/** One host. */
struct cn_host {
	int fd; /**< blocking UDP socket, bound to addr */
	struct sockaddr_in addr;
	uint32_t rcvbuf; /**< receive buffer, as the kernel accounts it [bytes] */
};

/**
 * Opens the sockets. The caller is left in the last host's network namespace.
 *
 * @param words each NETNS=ADDRESS: the file of a network namespace, and an IPv4 address in it
 * @param n     number of words [2..CN_HOSTS_MAX]
 * @param ret   gets n hosts
 * @role any
 */
void cn_hosts_open(char *const *words, uint32_t n, struct cn_host *ret);

/**
 * Runs a function in a child process, which is killed when the caller ends.
 *
 * @param serve the child's work
 * @param idx   its argument
 * @role any
 */
void cn_hosts_fork(void (*serve)(uint32_t idx), uint32_t idx);

/**
 * Memory that is shared with the children forked later.
 *
 * @param len [bytes]
 * @return zeroed memory, never freed
 * @role any
 */
void *cn_hosts_share(size_t len);

/**
 * Parses a number of the command line.
 *
 * @param name the argument's name in the usage line
 * @param word its text
 * @return the number [0..10^12]
 * @role any
 */
uint64_t cn_hosts_number(const char *name, const char *word);

/**
 * Ends the program unless a system call has succeeded.
 *
 * @param ok   whether it has
 * @param what printed with the text of errno
 * @role any
 */
void cn_hosts_require(bool ok, const char *what);

#endif
