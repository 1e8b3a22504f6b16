/* SPDX-License-Identifier: BSD-3-Clause */
/* Reading the own log behind the checkpoint; see lookahead.h. */
#include "apps/disk/lookahead.h"

#include "apps/disk/volume.h"

#include <coronet/coronet.h>

struct lookahead {
	struct cn_checkpoint at;
	uint64_t limit;                 /**< later records count for nothing */
	struct cn_witnesses *confirmed; /**< cleared by the records whose bytes the volume has */
	struct cn_witnesses touched;    /**< cleared by all records, as a replay would do it */
};

static void look_at_write(void *context, const struct coronet_write *write)
{
	struct lookahead *look = context;
	struct cn_record record;

	if (write->index > look->limit) {
		return;
	}
	look->at.index = write->index;
	if (cn_record_decode(write->data, write->len, &record) &&
		cn_record_judge(&look->at.state, &record, write->index) == CN_RECORD_ACCEPTED &&
		record.kind <= CN_RECORD_ALLOCATE) {
		cn_witness_confirm(look->confirmed, &record, cn_volume_read);
		cn_witness_record_write(&look->touched, &record);
	}
}

static void ignore_restore(void *context)
{
	(void)context;
}

/** A log that does not reach back to the checkpoint proves nothing, so its replay has to fail. */
static bool reject_chunk(void *context, const void *data, size_t len)
{
	(void)context;
	(void)data;
	(void)len;
	return false;
}

uint64_t cn_lookahead_judge(const struct cn_index *found, struct cn_witnesses *witnesses)
{
	struct lookahead look = {.at = found->checkpoint,
		.limit = found->replay_end != 0 ? found->replay_end : UINT64_MAX,
		.confirmed = witnesses,
		.touched = *witnesses};
	const struct coronet_replica_config config = {.size = sizeof config,
		.context = &look,
		.directory = cn_settings.replica_dir,
		.state_index = found->checkpoint.index,
		.apply = look_at_write,
		.restore_begin = ignore_restore,
		.restore_chunk = reject_chunk};

	/* The replica reports what is wrong with its directory when it starts. */
	if (coronet_replica_replay(&config, 0, NULL, 0) != CS_OK) {
		return 0;
	}
	return cn_witness_has_suspect(&look.touched) ? look.at.index : 0;
}
