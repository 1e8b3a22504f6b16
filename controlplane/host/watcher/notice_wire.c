/* SPDX-License-Identifier: BSD-3-Clause */
/* Seals and opens the notice for a watch address; see notice_wire.h. */
#include "controlplane/host/watcher/notice_wire.h"

#include "rings/base/bytes.h"

#include <endian.h>
#include <string.h>

#define MAGIC UINT64_C(0x434e454e44454431)

uint32_t cn_notice_wire_seal(struct cn_crypto_key *key, const struct cn_ended *m, uint8_t *ret)
{
	struct cn_crypto_buf buf = {.data = ret + cn_crypto_head(key), .len = CN_NOTICE_WIRE_LEN};
	struct cn_wr w = cn_wr_init(buf.data, buf.len);

	cn_wr_u64(&w, htobe64(MAGIC));
	cn_wr_u32(&w, htobe32(m->nodeid));
	cn_wr_u64(&w, htobe64(m->incarnation));
	cn_crypto_seal(key, &buf, 1);
	return buf.len;
}

bool cn_notice_wire_open(
	struct cn_crypto_key *key, const void *data, size_t len, struct cn_ended *ret)
{
	uint8_t copy[CN_NOTICE_WIRE_MAX];
	struct cn_crypto_buf buf = {.data = copy, .len = (uint32_t)len};
	struct cn_rd r;

	if (len != cn_crypto_sealed_len(key, CN_NOTICE_WIRE_LEN)) {
		return false;
	}
	memcpy(copy, data, len);
	if (!cn_crypto_open(key, &buf) || buf.len != CN_NOTICE_WIRE_LEN) {
		return false;
	}
	r = cn_rd_init(buf.data, buf.len, false);
	if (be64toh(cn_rd_u64(&r)) != MAGIC) {
		return false;
	}
	*ret = (struct cn_ended){.nodeid = be32toh(cn_rd_u32(&r))};
	ret->incarnation = be64toh(cn_rd_u64(&r));
	return true;
}
