/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a durable replica remembers of its group's past, also when the log of that time is trimmed.
 * consensus/past.c has the rules. Pure.
 */
#ifndef CN_REPORT_PAST_H
#define CN_REPORT_PAST_H

#include <stdint.h>

#define CN_PAST_EPOCHS 4u

/** The first entry of an epoch, which is committed. The index 0: none. */
struct cn_first_entry {
	uint64_t epoch, index, time_ns;
};

struct cn_past_report {
	/** A replica that has differed may have given a snapshot up to this index; 0: none has. */
	uint64_t differed_at;
	/** Epochs that have begun without some voter, with the latest last. */
	struct cn_first_entry epochs[CN_PAST_EPOCHS];
};

#endif
