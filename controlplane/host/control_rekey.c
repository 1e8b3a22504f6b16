/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connects the control loop to the key change (rekey/): reads keys, and carries requests to the
 * poll thread and announcements to the members.
 */
#include "controlplane/host/control_internal.h"

#include "dataplane/sync/exec_wire.h"
#include "rings/base/bytes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* The cfg service's message about a key change, and its first phase; see cfg_wire.h. */
#define CFG_FN_CRYPTO   4u
#define PHASE_INSTALLED 1u

static void request(void *env, struct cn_keyring_request *req)
{
	struct cn_control *c = env;
	bool sent = cn_channel_command(c->planes.channel,
		&(struct cn_channel_item){.kind = CN_CMD_KEYRING, .keyring = req});

	cn_assert(sent); /* the channel keeps room for it */
}

static bool announce(void *env, uint64_t key_id)
{
	uint8_t body[16];
	struct cn_wr w = cn_wr_init(body, sizeof(body));

	cn_wr_u32(&w, PHASE_INSTALLED);
	cn_wr_zero(&w, 4);
	cn_wr_u64(&w, key_id);
	return cn_control_engines_ops.send(env, &(struct cn_loader_msg){.service = CN_EXEC_CFG,
							.function = CFG_FN_CRYPTO,
							.body = body,
							.len = sizeof(body)});
}

static void switched(void *env)
{
	struct cn_control *c = env;

	cn_watcher_reconf(&c->watcher, c->conf.conf);
}

static const struct cn_rekey_ops ops = {
	.request = request, .announce = announce, .switched = switched};

int cn_control_rekey_load(void *env, const struct cn_conf *conf, const struct cn_conf_tree *tree,
	char *errbuf, size_t errlen)
{
	struct cn_control *c = env;
	const struct cn_conf_key_reading reading = {c->rekey.ring == NULL, c->key_from_pipe};
	struct cn_conf_key *key;
	int rc = cn_conf_key_read(conf, tree, &reading, errbuf, errlen, &key);

	if (rc != 0) {
		return rc;
	}
	if (c->rekey.ring == NULL) {
		c->rekey.ops = &ops;
		c->rekey.env = c;
		c->rekey.me = conf->nodes[conf->local].nodeid;
		rc = cn_rekey_init(&c->rekey, key);
	} else {
		rc = cn_rekey_offer(&c->rekey, key);
	}
	if (reading.is_start && key->pipe != 0) {
		c->key_from_pipe = key;
	} else {
		cn_conf_key_free(key);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "crypto_cipher %s with crypto_hash %s: %s",
			conf->totem.crypto_cipher, conf->totem.crypto_hash,
			rc == -ENOTSUP ? "OpenSSL refuses; check the providers in openssl.cnf"
				       : strerrordesc_np(-rc));
		return rc;
	}
	/* Now, since the rest of a reload may wait for the disk. */
	cn_rekey_poll(&c->rekey, c->members, c->n_members, c->now);
	return 0;
}

void cn_control_rekey_status(struct cn_control *c)
{
	static const uint8_t shown[CN_GCM_STATE_N] = {
		[CN_GCM_OFF] = CN_STATUS_GCM_PENDING, /* the transport has not followed yet */
		[CN_GCM_PENDING] = CN_STATUS_GCM_PENDING,
		[CN_GCM_DECLINED] = CN_STATUS_GCM_DECLINED,
		[CN_GCM_FOREIGN] = CN_STATUS_GCM_COROSYNC,
		[CN_GCM_ACTIVE] = CN_STATUS_GCM_ACTIVE};
	bool has_cipher = strcmp(c->conf.conf->totem.crypto_cipher, "none") != 0;
	struct cn_status *s = &c->collected;

	s->wants_gcm = cn_gcm_is_wanted(c->rekey.sessions);
	for (uint32_t i = 0; i < s->n_nodes; i++) {
		if (!s->wants_gcm || s->node[i].id == s->node_id) {
			s->gcm[i] = CN_STATUS_GCM_OFF;
		} else if (!has_cipher) {
			s->gcm[i] = CN_STATUS_GCM_NO_CIPHER;
		} else {
			s->gcm[i] = shown[cn_gcm_published(c->rekey.sessions, s->node[i].id)];
		}
	}
}
