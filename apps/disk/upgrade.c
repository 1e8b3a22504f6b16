/* SPDX-License-Identifier: BSD-3-Clause */
/* The announcements before the upgrade; see upgrade.h. */
#include "apps/disk/upgrade.h"

#include "apps/disk/volume.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define UPGRADE_SUFFIX ".upgrade"
/** Clients wait so long for a member that does not announce itself [s]. */
#define ANNOUNCEMENT_TIMEOUT_S 5

/** Sent by each ready voter in each view; little-endian. */
struct announcement {
	uint64_t id, size;
};

static coronet_group_t upgrade_group; /**< 0: not joined */
static bool is_agreed;                /**< all voters were in one view, most with this size */

/** What the present view has shown. */
static struct census {
	uint32_t n_members;
	time_t announced_at; /**< by this node; 0: not yet */
	bool has_own;        /**< that announcement is delivered */
	bool is_majority;    /**< most voters have announced this node's size */
	uint32_t n;
	struct announcement voters[CORONET_REPLICAS_MAX];
} census;

static time_t seconds_now(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now); /* cannot fail */
	return now.tv_sec + 1;
}

cs_error_t cn_upgrade_join(void)
{
	char name[CORONET_NAME_MAX + 1];

	(void)snprintf(name, sizeof name, "%.*s" UPGRADE_SUFFIX,
		(int)(sizeof name - sizeof UPGRADE_SUFFIX), cn_settings.group);
	census = (struct census){0};
	return coronet_join(name, &upgrade_group);
}

void cn_upgrade_leave(void)
{
	if (upgrade_group != 0) {
		(void)coronet_leave(upgrade_group);
		upgrade_group = 0;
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

static void count_announcement(const struct coronet_event *event, uint32_t n_voters)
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
	census.has_own |= event->own;
	census.is_majority = has_majority(cn_settings.size, n_voters);
	/* Decided here, since a node with another size leaves at once. */
	is_agreed |=
		census.has_own && census.n == n_voters && has_majority(cn_settings.size, n_voters);
}

bool cn_upgrade_has_majority(void)
{
	return census.is_majority;
}

static enum cn_upgrade judge_census(uint32_t n_voters)
{
	bool has_smaller = false;

	if (!census.has_own) {
		return CN_UPGRADE_PENDING;
	}
	if (has_majority(cn_settings.size, n_voters) && census.n == n_voters) {
		return CN_UPGRADE_DUE; /* the voter that was missing has been removed */
	}
	for (uint32_t i = 0; i < census.n; i++) {
		const uint64_t size = census.voters[i].size;

		if (size != cn_settings.size && has_majority(size, n_voters)) {
			cn_volume_refuse_size(size);
		}
		has_smaller |= size < cn_settings.size;
	}
	if (has_smaller && !has_majority(cn_settings.size, n_voters)) {
		return CN_UPGRADE_PENDING;
	}
	return census.n_members >= n_voters &&
			       seconds_now() - census.announced_at < ANNOUNCEMENT_TIMEOUT_S
		       ? CN_UPGRADE_PENDING
		       : CN_UPGRADE_BLOCKED;
}

enum cn_upgrade cn_upgrade_poll(const struct coronet_replica_status *status, int *ret_fd)
{
	const struct announcement own = {htole64(status->id), htole64(cn_settings.size)};
	struct coronet_event event;
	size_t n = 0;
	cs_error_t err;

	*ret_fd = -1;
	if (!cn_settings.upgrade) {
		return CN_UPGRADE_BLOCKED;
	}
	if (upgrade_group == 0 &&
		(status->reason == CORONET_REASON_NO_DAEMON || cn_upgrade_join() != CS_OK)) {
		return CN_UPGRADE_PENDING;
	}
	(void)coronet_fd(upgrade_group, ret_fd); /* or else the poller's timeout serves */
	while ((err = coronet_poll(upgrade_group, &event, 1, &n)) == CS_OK && n != 0) {
		if (event.type == CORONET_VIEW) {
			census = (struct census){.n_members = event.view->n_members};
		} else if (event.type == CORONET_MESSAGE && event.len == sizeof own) {
			count_announcement(&event, status->voters);
		}
	}
	if (err != CS_OK) {
		cn_upgrade_leave(); /* the daemon has gone */
		*ret_fd = -1;
	}
	if (err != CS_OK || status->state != CORONET_REPLICA_READY) {
		return CN_UPGRADE_PENDING;
	}
	if (census.announced_at == 0 &&
		coronet_send(upgrade_group, &own, sizeof own, CORONET_AGREED) == CS_OK) {
		census.announced_at = seconds_now();
	}
	return is_agreed ? CN_UPGRADE_DUE : judge_census(status->voters);
}
