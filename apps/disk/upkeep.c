/* SPDX-License-Identifier: BSD-3-Clause */
/* The background threads; see upkeep.h. */
#include "apps/disk/upkeep.h"

#include "apps/disk/reclaim.h"

#include <coronet/coronet.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define REPAIR_SUFFIX ".repair"
/*
 * The steps of erasing [blocks]. One that takes over STEP_MS is halved. A fragmented file may
 * follow quick steps, and take milliseconds for each block.
 */
#define FILE_STEP_MIN   16u
#define FILE_STEP_MAX   64u
#define DEVICE_STEP_MIN 256u
#define DEVICE_STEP_MAX 4096u
#define STEP_MS         50u
#define IDLE_MS         100u
/** A message waits so long until this node has applied the sender's index [ms]. */
#define CATCH_UP_MS 500u

static pthread_t reclaimer, repairer;
static atomic_bool keeps_up;
static coronet_group_t repair_group; /**< 0: not joined */
static int demand_fd;
/** Readers take turns, and the one whose turn it is waits for the round's end. */
static pthread_mutex_t turn_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_ticked = PTHREAD_COND_INITIALIZER;

/** A step blocks the writes to its file, so it is short, and as long a pause follows it. */
static void *reclaim_space(void *arg)
{
	const uint64_t least = cn_settings.device != NULL ? DEVICE_STEP_MIN : FILE_STEP_MIN;
	const uint64_t most = cn_settings.device != NULL ? DEVICE_STEP_MAX : FILE_STEP_MAX;

	for (uint64_t step = least; keeps_up;) {
		const uint64_t began_ms = cn_disk_now_ms();
		const uint64_t pause_ms =
			cn_reclaim_step(step) ? cn_disk_now_ms() - began_ms : IDLE_MS;

		step = pause_ms > STEP_MS ? cn_disk_max(step / 2, least)
					  : cn_disk_min(2 * step, most);
		(void)usleep((useconds_t)cn_disk_min(pause_ms, 1000) * 1000 + 1);
	}
	return arg;
}

static void send_to_peers(const void *message, size_t len)
{
	(void)coronet_send(
		repair_group, message, len, CORONET_AGREED); /* or the round is repeated */
}

/** @return true if there was an event */
static bool take_event(void)
{
	struct coronet_event event;
	size_t n = 0;

	if (coronet_poll(repair_group, &event, 1, &n) != CS_OK) {
		(void)coronet_leave(repair_group); /* the daemon has gone */
		repair_group = 0;
		cn_repair_set_peers(0);
	} else if (n != 0 && event.type == CORONET_VIEW) {
		cn_repair_set_peers(event.view->n_members - 1);
	} else if (n != 0 && event.type == CORONET_MESSAGE && !event.own) {
		for (unsigned ms = 0; ms < CATCH_UP_MS && cn_repair_is_early(event.data, event.len);
			ms++) {
			(void)poll(NULL, 0, 1);
		}
		cn_repair_receive(event.data, event.len);
	}
	return n != 0;
}

static void *repair_blocks(void *arg)
{
	char name[CORONET_NAME_MAX + 1];

	(void)snprintf(name, sizeof name, "%.*s" REPAIR_SUFFIX,
		(int)(sizeof name - sizeof REPAIR_SUFFIX), cn_settings.group);
	while (keeps_up) {
		struct pollfd fds[] = {{demand_fd, POLLIN, 0}, {-1, POLLIN, 0}};
		uint64_t due_ms;

		if (repair_group != 0 || coronet_join(name, &repair_group) == CS_OK) {
			(void)coronet_fd(repair_group, &fds[1].fd); /* or else the timeout serves */
			while (take_event()) {
			}
		}
		due_ms = cn_repair_tick(cn_disk_now_ms());
		pthread_cond_broadcast(&has_ticked);
		due_ms -= cn_disk_min(due_ms, cn_disk_now_ms());
		(void)poll(fds, repair_group != 0 ? 2 : 1, (int)cn_disk_min(due_ms, IDLE_MS));
		(void)eventfd_read(demand_fd, &(eventfd_t){0});
	}
	(void)coronet_leave(repair_group);
	return arg;
}

enum cn_repair_outcome cn_upkeep_repair(uint64_t block)
{
	enum cn_repair_outcome outcome;

	pthread_mutex_lock(&turn_lock);
	pthread_mutex_lock(&cn_table_lock);
	cn_repair_demand(block);
	(void)eventfd_write(demand_fd, 1);
	while ((outcome = cn_repair_outcome()) == CN_REPAIR_PENDING) {
		pthread_cond_wait(&has_ticked, &cn_table_lock);
	}
	pthread_mutex_unlock(&cn_table_lock);
	pthread_mutex_unlock(&turn_lock);
	return outcome;
}

bool cn_upkeep_start(uint64_t nonce)
{
	cn_repair_init(nonce, send_to_peers);
	keeps_up = true;
	demand_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	return demand_fd >= 0 && pthread_create(&reclaimer, NULL, reclaim_space, NULL) == 0 &&
	       pthread_create(&repairer, NULL, repair_blocks, NULL) == 0;
}

void cn_upkeep_stop(void)
{
	keeps_up = false;
	pthread_join(reclaimer, NULL);
	pthread_join(repairer, NULL);
}
