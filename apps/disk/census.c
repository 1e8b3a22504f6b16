/* SPDX-License-Identifier: BSD-3-Clause */
/* The announcements of the size; see census.h. */
#include "apps/disk/census.h"

#include "apps/disk/volume.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/** Nodes of 0.9.0 announce their sizes in the group of this name. */
#define CENSUS_SUFFIX ".upgrade"

/** Sent by each ready voter in each view; little-endian. */
struct announcement {
	uint64_t id, size;
};

static coronet_group_t census_group; /**< 0: not joined */

/** What the present view has shown. */
static struct census {
	bool has_announced; /**< this node's size */
	uint32_t n;
	struct announcement voters[CORONET_REPLICAS_MAX];
} census;

static bool join_census(void)
{
	char name[CORONET_NAME_MAX + 1];

	(void)snprintf(name, sizeof name, "%.*s" CENSUS_SUFFIX,
		(int)(sizeof name - sizeof CENSUS_SUFFIX), cn_settings.group);
	census = (struct census){0};
	return coronet_join(name, &census_group) == CS_OK;
}

void cn_census_leave(void)
{
	if (census_group != 0) {
		(void)coronet_leave(census_group);
		census_group = 0;
	}
}

static bool has_majority(uint64_t size, uint32_t n_voters)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < census.n; i++) {
		n += census.voters[i].size == size;
	}
	return 2 * n > n_voters;
}

static void count_announcement(const struct coronet_event *event)
{
	struct announcement voter;
	uint32_t i = 0;

	memcpy(&voter, event->data, sizeof voter);
	voter = (struct announcement){le64toh(voter.id), le64toh(voter.size)};
	while (i < census.n && census.voters[i].id != voter.id) {
		i++;
	}
	if (i == census.n && i < CORONET_REPLICAS_MAX) {
		census.voters[census.n++] = voter;
	}
	if (voter.size != cn_settings.size) {
		nbdkit_error("%s: node %" PRIu32 " has size=%" PRIu64
			     "; give all nodes the same size=",
			cn_settings.dir, event->sender.node, voter.size);
	}
}

bool cn_census_poll(const struct coronet_replica_status *status, int *ret_fd)
{
	const struct announcement own = {htole64(status->id), htole64(cn_settings.size)};
	struct coronet_event event;
	size_t n = 0;
	cs_error_t err;

	*ret_fd = -1;
	if (census_group == 0 && (status->reason == CORONET_REASON_NO_DAEMON || !join_census())) {
		return false;
	}
	(void)coronet_fd(census_group, ret_fd); /* or else the poller's timeout serves */
	while ((err = coronet_poll(census_group, &event, 1, &n)) == CS_OK && n != 0) {
		if (event.type == CORONET_VIEW) {
			census = (struct census){0};
		} else if (event.type == CORONET_MESSAGE && event.len == sizeof own) {
			count_announcement(&event);
		}
	}
	if (err != CS_OK) {
		cn_census_leave(); /* the daemon has gone */
		*ret_fd = -1;
	}
	if (err != CS_OK || status->state != CORONET_REPLICA_READY) {
		return false;
	}
	census.has_announced = census.has_announced || coronet_send(census_group, &own, sizeof own,
							       CORONET_AGREED) == CS_OK;
	for (uint32_t i = 0; i < census.n; i++) {
		const uint64_t size = census.voters[i].size;

		if (size != cn_settings.size && has_majority(size, status->voters)) {
			cn_volume_refuse_size(size);
		}
	}
	return has_majority(cn_settings.size, status->voters);
}
