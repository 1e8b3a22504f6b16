/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sections at the end of a replica's report (replica_report.h). Each is a type (1 byte), a
 * length (2 bytes, little-endian) and a body. A reader skips the types that it does not know and
 * the end of a body that is longer than it expects. A body is sent without its trailing zero bytes,
 * and not at all if it has no others, so zero must mean "nothing to report". Pure.
 *
 * To add a section, give it a type and a member below, and a row in the table of report_sections.c.
 * The daemon and its status page need no change: cn_replica_query_sections() has the new member.
 * To add a field to a released section, append it to the body.
 */
#ifndef CN_REPORT_SECTIONS_H
#define CN_REPORT_SECTIONS_H

#include "rings/base/time.h"

#include <stddef.h>
#include <stdint.h>

/** Longest body of one section, and longest encoding of all sections together [bytes]. */
#define CN_REPORT_SECTION_MAX  768u
#define CN_REPORT_SECTIONS_MAX 2048u

/** The numbers travel. */
enum cn_report_section_type {
	CN_SECTION_TIMES = 1,
};

/** The last bucket has no upper bound. */
#define CN_TIME_BUCKETS 20u

/** Durations since the replica's start. */
struct cn_time_histogram {
	cn_ns sum;
	uint64_t count[CN_TIME_BUCKETS]; /**< not cumulative */
};

enum cn_replica_time { CN_TIME_COMMIT, CN_TIME_SYNC, CN_TIME_APPLY, CN_TIME_N };

/** All zero from a replica of release 0.4.0 or older. */
struct cn_report_sections {
	struct cn_time_histogram times[CN_TIME_N];
};

/**
 * @param dst [CN_REPORT_SECTIONS_MAX]
 * @return bytes written
 * @role any
 */
size_t cn_report_sections_encode(const struct cn_report_sections *s, uint8_t *dst);

/**
 * Accepts any bytes. A section that is cut off reads as zero: a daemon keeps only as much of a
 * report as its own release can produce.
 *
 * @param ret its counts are within their arrays, and its text is printable ASCII. Its enums are
 * unchecked, since a later release may know more values.
 * @role any
 */
void cn_report_sections_decode(const uint8_t *data, size_t len, struct cn_report_sections *ret);

#endif
