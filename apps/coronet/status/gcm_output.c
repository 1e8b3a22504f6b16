/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * AES-GCM in the text and the JSON of `coronet status`; see gcm_output.h.
 */
#include "apps/coronet/status/gcm_output.h"

#include "apps/coronet/status/json.h"
#include "apps/coronet/status/status_text.h"

static const struct {
	const char *key, *text;
} states[CN_STATUS_GCM_N] = {
	[CN_STATUS_GCM_ACTIVE] = {"active", "in effect"},
	[CN_STATUS_GCM_PENDING] = {"pending", "no answer yet"},
	[CN_STATUS_GCM_DECLINED] = {"declined", "not set there"},
	[CN_STATUS_GCM_COROSYNC] = {"corosync", "not possible with Corosync"},
	[CN_STATUS_GCM_NO_CIPHER] = {"no_cipher", "not possible without a crypto_cipher"},
};

void cn_gcm_output_nodes(
	const struct cn_status *s, enum cn_status_gcm state, struct cn_status_ids *ret)
{
	ret->n = 0;
	for (uint32_t i = 0; i < s->n_nodes; i++) {
		if (s->gcm[i] == state) {
			ret->id[ret->n++] = s->node[i].id;
		}
	}
}

void cn_gcm_output_print(const struct cn_status *s, FILE *out)
{
	struct cn_status_ids nodes;

	for (uint32_t state = CN_STATUS_GCM_ACTIVE; state < CN_STATUS_GCM_N; state++) {
		cn_gcm_output_nodes(s, state, &nodes);
		if (nodes.n != 0) {
			(void)fprintf(out, "AES-GCM: %s: %s\n", cn_status_text_nodes(&nodes).text,
				states[state].text);
		}
	}
}

json_t *cn_gcm_output_json(const struct cn_status *s)
{
	json_t *doc = json_pack("{s:b}", "wanted", s->wants_gcm != 0);
	struct cn_status_ids nodes;

	for (uint32_t state = CN_STATUS_GCM_ACTIVE; state < CN_STATUS_GCM_N; state++) {
		cn_gcm_output_nodes(s, state, &nodes);
		json_object_set_new(doc, states[state].key, cn_json_ids(nodes.id, nodes.n));
	}
	return doc;
}
