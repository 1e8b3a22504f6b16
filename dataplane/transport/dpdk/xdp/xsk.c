/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the driver's sockets through /proc; see xsk.h.
 */
#include "dataplane/transport/dpdk/xdp/xsk.h"

#include "dataplane/transport/dpdk/xdp/program.h"
#include "dataplane/transport/socket.h"

#include <dirent.h>
#include <fcntl.h>
#include <rte_ethdev.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/** Most AF_XDP sockets of a process among which a new one is found. */
#define SOCKETS_MAX 256u

/** @return 0: the descriptor is no AF_XDP socket */
static ino_t inode_of(int fd)
{
	int domain = AF_UNSPEC;
	struct stat st;

	(void)getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &(socklen_t){sizeof domain});
	return domain == AF_XDP && fstat(fd, &st) == 0 ? st.st_ino : 0;
}

/** @param ret [SOCKETS_MAX] the AF_XDP sockets of the process, in ascending order */
static void list_sockets(int *ret)
{
	struct dirent **entries = NULL;
	int n_entries = scandir("/proc/self/fd", &entries, NULL, NULL);
	uint32_t n = 0;

	for (int i = 0; i < n_entries; i++) {
		int fd = (int)strtol(entries[i]->d_name, NULL, 10);

		if (n < SOCKETS_MAX && inode_of(fd) != 0) {
			ret[n++] = fd;
		}
		free(entries[i]);
	}
	free(entries);
}

int cn_xsk_setup(
	uint16_t id, uint16_t queue, uint16_t n_desc, struct rte_mempool *pool, struct cn_xsk *ret)
{
	int before[SOCKETS_MAX] = {0};
	int after[SOCKETS_MAX] = {0};
	int rc;

	list_sockets(before);
	cn_xdp_program_capture_log(true);
	rc = rte_eth_rx_queue_setup(id, queue, n_desc, 0, NULL, pool);
	cn_xdp_program_capture_log(false);
	list_sockets(after);
	for (uint32_t i = 0; i < SOCKETS_MAX && after[i] != 0 && ret->inode == 0; i++) {
		if (after[i] != before[i]) {
			*ret = (struct cn_xsk){.fd = after[i], .inode = inode_of(after[i])};
			(void)fcntl(ret->fd, F_SETFD, FD_CLOEXEC); /* or a child keeps the queue */
			/* The driver spins while this buffer is full. */
			(void)cn_socket_send_buffer(ret->fd, CN_SOCKET_BUF_DEFAULT, 0);
		}
	}
	return rc;
}

static void unmap_rings(ino_t inode)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	char line[PATH_MAX];
	char name[48];

	if (maps == NULL) {
		return;
	}
	(void)snprintf(name, sizeof name, " socket:[%ju]\n", (uintmax_t)inode);
	while (fgets(line, sizeof line, maps) != NULL) {
		void *from;
		void *to;

		if (strstr(line, name) != NULL && sscanf(line, "%p-%p", &from, &to) == 2) {
			(void)munmap(from, (uintptr_t)to - (uintptr_t)from);
		}
	}
	(void)fclose(maps);
}

void cn_xsk_release(const struct cn_xsk *s)
{
	if (s->inode != 0 && inode_of(s->fd) == s->inode) {
		unmap_rings(s->inode);
		(void)close(s->fd);
	}
}
