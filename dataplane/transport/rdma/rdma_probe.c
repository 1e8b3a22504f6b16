/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The packet of rdma_probe.h. It begins as a HOLD CANCEL of no ring, which the ordering core
 * ignores. Then follow the purpose, a byte that is 1 after a probe of the group, and the number,
 * big-endian.
 */
#include "dataplane/transport/rdma/rdma_probe.h"

#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/vital.h"
#include "rings/base/bytes.h"

#define TOTEM_VERSION 3u
#define BODY_AT       28u

void cn_rdma_probe_write(uint32_t from, struct cn_rdma_probe probe, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, BODY_AT);

	memset(dst, 0, BODY_AT);
	cn_wr_u16(&w, CN_VITAL_MAGIC);
	cn_wr_u8(&w, TOTEM_VERSION);
	cn_wr_u8(&w, CN_WIRE_HOLD_CANCEL);
	cn_wr_u8(&w, CN_PACKET_LINK_PROBE);
	cn_wr_u32(&w, from);
	dst[BODY_AT] = probe.purpose;
	dst[BODY_AT + 1] = probe.is_after_group;
	dst[BODY_AT + 2] = (uint8_t)(probe.number >> 8);
	dst[BODY_AT + 3] = (uint8_t)probe.number;
}

bool cn_rdma_probe_send(struct cn_transport *t, struct cn_rdma_peer *p, struct cn_rdma_probe probe)
{
	uint8_t bytes[CN_RDMA_PROBE_LEN];
	struct cn_frame f = {.data = bytes,
		.len = sizeof bytes,
		.total = sizeof bytes,
		.home = CN_PLANE_CONTROL};

	cn_rdma_probe_write(t->conf.me, probe, bytes);
	return cn_rdma_tx_probe(t, p, &f);
}

bool cn_rdma_probe_read(struct cn_crypto_buf buf, struct cn_rdma_probe *ret)
{
	if (buf.len < CN_RDMA_PROBE_LEN || cn_packet_classify(buf.data, buf.len) != CN_CLASS_PATH ||
		buf.data[CN_PACKET_KIND_AT] != CN_PACKET_LINK_PROBE) {
		return false;
	}
	*ret = (struct cn_rdma_probe){.purpose = buf.data[BODY_AT],
		.is_after_group = buf.data[BODY_AT + 1] == 1,
		.number = (uint16_t)(buf.data[BODY_AT + 2] << 8 | buf.data[BODY_AT + 3]),
		.len = buf.len};
	return true;
}
