/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The last packet of a daemon's run; see notice.h.
 */
#include "dataplane/transport/knet/notice.h"

#include "dataplane/transport/knet/replay.h"

uint32_t cn_knet_notice_seal(const struct cn_knet_notice_sender *from, const uint8_t *message,
	uint32_t len, uint8_t *ret)
{
	const struct cn_knet_packet packet = {.type = CN_KNET_DATA,
		.node = from->node,
		.data = {.seq = CN_KNET_UNNUMBERED, .to_all = true, .n_fragments = 1}};
	struct cn_crypto_buf buf = {.data = ret + cn_crypto_head(from->key)};

	buf.len = cn_knet_wire_encode(&packet, buf.data);
	memcpy(buf.data + buf.len, message, len);
	buf.len += len;
	if (from->key != NULL) {
		buf.len = cn_knet_wire_add_trailer(buf.data, buf.len,
			&(struct cn_knet_trailer){.epoch = from->epoch,
				.counter = from->is_probe ? CN_REPLAY_PROBE : CN_REPLAY_LAST,
				.to = UINT32_MAX});
	}
	cn_crypto_seal(from->key, &buf, 1);
	return buf.len;
}
