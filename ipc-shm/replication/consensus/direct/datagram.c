/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the shape of a peer's datagram. */
#include "ipc-shm/replication/consensus/direct/datagram.h"

#include <string.h>

_Static_assert(CN_DATAGRAM_DATA_HEAD == 32 && CN_DATAGRAM_ACK_HEAD == 128, "wire layout");
_Static_assert(sizeof(struct cn_datagram) == CN_DURABLE_DATAGRAM_MIN, "the longest ACK fits");
_Static_assert(sizeof(struct cn_direct_frame) == 40, "wire layout");

bool cn_datagram_decode(const void *data, size_t len, struct cn_datagram *ret)
{
	struct cn_stream_range *range = &ret->segment.range;

	if (len < CN_DATAGRAM_PROBE_LEN) {
		return false;
	}
	memcpy(ret, data, CN_DATAGRAM_PROBE_LEN);
	if (ret->magic != CN_DURABLE_MAGIC || ret->stream >= CN_N_STREAMS) {
		return false;
	}
	if (ret->kind == CN_DATAGRAM_ACK) {
		const struct cn_stream_holes *holes = &ret->ack.state.holes;

		memcpy(ret, data, CN_MIN(len, sizeof *ret));
		return len >= CN_DATAGRAM_ACK_HEAD && holes->n <= CN_STREAM_HOLES_MAX &&
		       len == CN_DATAGRAM_ACK_HEAD + holes->n * sizeof *holes->at;
	}
	if (ret->kind == CN_DATAGRAM_DATA) {
		range->to = range->from + len - CN_DATAGRAM_DATA_HEAD;
	} else if (ret->kind != CN_DATAGRAM_PROBE) {
		return false;
	}
	return range->from <= range->to && range->to < CN_DURABLE_NUMBER_END &&
	       (range->from | range->to) % 8 == 0;
}
