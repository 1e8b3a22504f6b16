/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of recovery.h. A replica is marked exactly if something acknowledged may be gone. A
 * power failure tears the last batch on all replicas at once, so a torn batch must mark nobody.
 *
 * @source Alagappan et al., Protocol-Aware Recovery (FAST 2018); rule MARK of the Promela model
 */
#include "ipc-shm/replication/disk_log/recovery.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

enum {
	WHOLE = 1 << CN_FILES_WHOLE,
	TORN = 1 << CN_FILES_TORN,
	HOLE = 1 << CN_FILES_HOLE,
	BROKEN = 1 << CN_FILES_BROKEN,
	SYNCED = 1 << CN_CACHE_SYNCED,
	UNSYNCED = 1 << CN_CACHE_UNSYNCED,
	REBOOTED = 1 << CN_CACHE_REBOOTED,
};

static const char restarted[] = "the machine has restarted while writes were not synced";
static const char dropped[] = "the file system has lost writes that were not synced";

/* clang-format off */
static const struct cn_recovery_rule rules[] = {
	{WHOLE,         SYNCED | UNSYNCED, CN_RECOVERY_CONTINUE,     CN_MARK_NONE,   NULL},
	{TORN,          SYNCED | UNSYNCED, CN_RECOVERY_NEW_SEGMENT,  CN_MARK_NONE,   NULL},
	{HOLE,          SYNCED,            CN_RECOVERY_AWAIT_REPAIR, CN_MARK_DAMAGE, NULL},
	{HOLE,          UNSYNCED,          CN_RECOVERY_AWAIT_REPAIR, CN_MARK_REBOOT, dropped},
	{BROKEN,        SYNCED | UNSYNCED, CN_RECOVERY_AWAIT_REPAIR, CN_MARK_DAMAGE, NULL},
	{WHOLE,         REBOOTED,          CN_RECOVERY_CONTINUE,     CN_MARK_REBOOT, restarted},
	{TORN,          REBOOTED,          CN_RECOVERY_NEW_SEGMENT,  CN_MARK_REBOOT, restarted},
	{HOLE | BROKEN, REBOOTED,          CN_RECOVERY_AWAIT_REPAIR, CN_MARK_REBOOT, restarted},
};
/* clang-format on */

const struct cn_recovery_rule *cn_recovery_decide(
	enum cn_found_files files, enum cn_found_cache cache)
{
	const struct cn_recovery_rule *match = NULL;

	for (size_t i = 0; i < CN_ARRAY_LEN(rules); i++) {
		if ((rules[i].files >> files & 1) && (rules[i].cache >> cache & 1)) {
			cn_assert(match == NULL);
			match = &rules[i];
		}
	}
	cn_assert(match != NULL);
	return match;
}
