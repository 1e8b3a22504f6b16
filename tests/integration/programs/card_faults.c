/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Preloaded into a daemon: makes DPDK's real drivers report faults that their virtual or emulated
 * cards never have. The faults are files in the directory that CORONET_TEST_CARD_FAULTS names, and
 * each ends in DPDK's name of a device:
 *
 *     down.NAME   the link is down for as long as the file exists
 *     link.NAME   the driver raises a link event, and the file is removed
 *     flap.NAME   the link goes down and comes up at once, and the file is removed
 *     miss.NAME   the link is up, but a bond takes it for down and gets no further event; the file
 *                 is removed
 *     reset.NAME  the driver requests a reset, and the file is removed
 *     stuck.NAME  resets fail for as long as the file exists
 */
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <rte_ethdev.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/** Longest delay until an event is raised [us]. */
#define CHECK_US 10000

/* DPDK exports these to its drivers, whose header is not installed. */
struct rte_eth_dev *rte_eth_dev_allocated(const char *name);
int rte_eth_dev_callback_process(struct rte_eth_dev *dev, enum rte_eth_event_type event, void *arg);

/** What a link query answers within the event that this thread raises. */
static __thread enum answer { TRUTH, DOWN, FAILURE } answer;
static const char *dir;

static bool has_fault(const char *fault, uint16_t id)
{
	char name[RTE_ETH_NAME_MAX_LEN];
	char path[512];

	if (rte_eth_dev_get_name_by_port(id, name) != 0) {
		return false;
	}
	(void)snprintf(path, sizeof path, "%s/%s.%s", dir, fault, name);
	return access(path, F_OK) == 0;
}

int rte_eth_link_get_nowait(uint16_t port_id, struct rte_eth_link *link)
{
	int rc = ((__typeof__(rte_eth_link_get_nowait) *)dlsym(RTLD_NEXT, __func__))(port_id, link);

	if (answer == DOWN || has_fault("down", port_id)) {
		link->link_status = RTE_ETH_LINK_DOWN;
	}
	return answer == FAILURE ? -EIO : rc;
}

int rte_eth_dev_reset(uint16_t port_id)
{
	if (has_fault("stuck", port_id)) {
		(void)rte_eth_dev_stop(port_id); /* as the real call does first */
		return -EAGAIN;
	}
	return ((__typeof__(rte_eth_dev_reset) *)dlsym(RTLD_NEXT, __func__))(port_id);
}

static void raise_if(DIR *d, const char *file, const char *prefix, enum rte_eth_event_type event,
	enum answer first)
{
	struct rte_eth_dev *dev =
		strstr(file, prefix) == file ? rte_eth_dev_allocated(file + strlen(prefix)) : NULL;

	if (dev != NULL && unlinkat(dirfd(d), file, 0) == 0) {
		answer = first;
		(void)rte_eth_dev_callback_process(dev, event, NULL); /* the callbacks' result */
		answer = TRUTH;
		if (first == DOWN) {
			(void)rte_eth_dev_callback_process(dev, event, NULL);
		}
	}
}

static void *run(void *unused)
{
	for (DIR *d; usleep(CHECK_US) == 0 && (d = opendir(dir)) != NULL; (void)closedir(d)) {
		/* NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is this thread's */
		for (const struct dirent *e; (e = readdir(d)) != NULL;) {
			raise_if(d, e->d_name, "link.", RTE_ETH_EVENT_INTR_LSC, TRUTH);
			raise_if(d, e->d_name, "flap.", RTE_ETH_EVENT_INTR_LSC, DOWN);
			raise_if(d, e->d_name, "miss.", RTE_ETH_EVENT_INTR_LSC, FAILURE);
			raise_if(d, e->d_name, "reset.", RTE_ETH_EVENT_INTR_RESET, TRUTH);
		}
	}
	return unused;
}

__attribute__((constructor)) static void start(void)
{
	pthread_t thread;
	sigset_t all;
	sigset_t old;

	dir = secure_getenv("CORONET_TEST_CARD_FAULTS");
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	if (dir == NULL || pthread_create(&thread, NULL, run, NULL) != 0) {
		abort();
	}
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
}
