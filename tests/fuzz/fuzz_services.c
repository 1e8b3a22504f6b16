/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the small codecs of the control plane's services (cfg, cmap, the question before a
 * reload). The first byte says of which byte order (bit 0); the rest is a message with its
 * executive header. What is read in our byte order is the same once it is written and read again.
 */
#include "controlplane/engines/cfg/cfg_wire.h"
#include "controlplane/engines/cmap/cmap_wire.h"
#include "controlplane/host/reload/precheck_proto.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#define HEADER 16u

static uint8_t out[HEADER + CN_AGREE_BODY_MAX];

static void try_kill(const uint8_t *msg, size_t len, bool foreign)
{
	struct cn_cfg_wire_kill m;
	struct cn_cfg_wire_kill again;

	if (cn_cfg_wire_kill_decode(msg, len, foreign, &m) != CN_OK) {
		return;
	}
	cn_cfg_wire_kill_encode(&m, out + HEADER);
	cn_assert(cn_cfg_wire_kill_decode(out, HEADER + CN_CFG_WIRE_KILL_LEN, false, &again) ==
		  CN_OK);
	cn_assert(again.node == m.node && strcmp(again.reason, m.reason) == 0);
}

static void try_reload(const uint8_t *msg, size_t len, bool foreign)
{
	struct cn_cfg_wire_reload m;
	struct cn_cfg_wire_reload again;

	if (cn_cfg_wire_reload_decode(msg, len, foreign, &m) != CN_OK) {
		return;
	}
	cn_cfg_wire_reload_encode(&m, out + HEADER);
	cn_assert(cn_cfg_wire_reload_decode(out, HEADER + CN_CFG_WIRE_RELOAD_LEN, false, &again) ==
		  CN_OK);
	cn_assert(again.node == m.node && again.conn == m.conn);
}

static void try_key_phase(const uint8_t *msg, size_t len, bool foreign)
{
	struct cn_key_phase m;

	if (cn_cfg_wire_crypto_decode(msg, len, foreign, &m) == CN_OK) {
		cn_assert(m.has_key_id == (len >= HEADER + 16) && (m.has_key_id || m.key_id == 0));
	}
}

static void try_agree(const uint8_t *msg, size_t len, bool foreign)
{
	struct cn_agree_msg m;
	struct cn_agree_msg again;

	if (cn_agree_decode(msg, len, foreign, &m) != CN_OK) {
		return;
	}
	cn_assert(cn_agree_decode(out, HEADER + cn_agree_encode(&m, out + HEADER), false, &again) ==
		  CN_OK);
	cn_assert(again.kind == m.kind && again.node == m.node && again.round == m.round &&
		  again.refused == m.refused && again.n_removed == m.n_removed &&
		  strcmp(again.text, m.text) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cn_cmap_wire_version version;
	uint8_t *msg;
	size_t len;

	if (size == 0) {
		return 0;
	}
	len = size - 1;
	msg = malloc(len != 0 ? len : 1); /* a read past its end is found */
	if (msg == NULL) {
		return 0;
	}
	memcpy(msg, data + 1, len);
	try_kill(msg, len, (data[0] & 1) != 0);
	try_reload(msg, len, (data[0] & 1) != 0);
	try_key_phase(msg, len, (data[0] & 1) != 0);
	try_agree(msg, len, (data[0] & 1) != 0);
	(void)!cn_cmap_wire_decode(msg, len, (data[0] & 1) != 0, &version);
	free(msg);
	return 0;
}
