/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells bulk senders from senders of short messages; see sharing.h. */
#include "dataplane/sync/sharing.h"

#include "rings/base/bits.h"

/** Short messages are bulk from this rate on [bytes a millisecond]. */
#define BULK_RATE 6000u
/** A client stays a bulk sender for this long after it has slowed down. */
#define CLIENT_BULK_FOR CN_MS(500)
/** The ring expects more bulk data for this long, because a long message is seen only once it has
 * ended. */
#define RING_BULK_FOR CN_SEC(10)
/** Each review that finds short messages extends their protection by this time, up to the limit. So
 * a stray message costs a bulk sender little, and a steady sender stays protected through its
 * pauses. */
#define SHORT_FOR     CN_MS(120)
#define SHORT_FOR_MAX CN_MS(500)

enum cn_traffic cn_sharing_review(struct cn_sharing *s, bool has_datagrams, cn_ns now)
{
	const cn_ns elapsed = cn_ns_min(now - s->reviewed_at, RING_BULK_FOR);
	const uint64_t bulk_bytes = elapsed * BULK_RATE / CN_MS(1);
	bool has_short = has_datagrams;

	for (uint32_t i = 0; i < CN_SHARING_CLIENTS; i++) {
		if (s->bytes[i] == 0) {
			continue;
		}
		if (s->bytes[i] >= bulk_bytes) {
			s->last_bulk = i;
			s->bulk_until[i] = now + CLIENT_BULK_FOR;
			s->any_bulk_until = now + RING_BULK_FOR;
		}
		/* A client cannot pass its own long messages. */
		has_short |= now >= s->bulk_until[i] && i != s->last_bulk;
		s->bytes[i] = 0;
	}
	if (has_short) {
		s->short_until =
			cn_ns_min(CN_MAX(s->short_until, now) + SHORT_FOR, now + SHORT_FOR_MAX);
	}
	s->reviewed_at = now;
	if (now >= s->any_bulk_until) {
		return CN_TRAFFIC_LIGHT;
	}
	return now < s->short_until ? CN_TRAFFIC_MIXED : CN_TRAFFIC_BULK;
}
