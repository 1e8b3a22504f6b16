/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The extra information of quorum devices; see vq_extra.h.
 */
#include "controlplane/engines/votequorum/vq_extra.h"

#include "controlplane/engines/host_log.h"

#include <stdlib.h>
#include <string.h>
#include <syslog.h>

static struct cn_vq_extra *copy_of(const struct cn_vq_wire_extra *w);
static void replace(struct cn_vq *e, uint32_t node, struct cn_vq_extra *with);

struct cn_vq_extra *cn_vq_extra_find(const struct cn_vq *e, uint32_t node)
{
	CN_LIST_FOREACH (struct cn_vq_extra, x, &e->extras, link) {
		if (x->node == node) {
			return x;
		}
	}
	return NULL;
}

enum cn_cs cn_vq_extra_set(struct cn_vq *e, const void *data, uint32_t len)
{
	const struct cn_vq_wire_extra w = {.node = e->host->node, .len = len, .data = data};
	struct cn_vq_extra *x = copy_of(&w);
	uint8_t body[CN_VQ_WIRE_EXTRA_BODY_MAX];
	uint32_t body_len = cn_vq_wire_extra_encode(&w, body);

	if (x == NULL && len != 0) {
		return CN_CS_NO_MEMORY;
	}
	if (!e->host->send(e->host->env, CN_VQ_WIRE_EXTRA_INFO, body, body_len, false)) {
		free(x);
		return CN_CS_TRY_AGAIN;
	}
	replace(e, w.node, x);
	cn_vq_announce(e, CN_VQ_DUE_SELF); /* the flag may have changed */
	return CN_CS_OK;
}

enum cn_verdict cn_vq_extra_receive(struct cn_vq *e, const struct cn_svc_msg *m)
{
	struct cn_vq_wire_extra w;
	enum cn_verdict v = cn_vq_wire_extra_decode(m->data, m->len, m->swapped, &w);

	if (v != CN_OK) {
		return v;
	}
	/* Only known nodes have a copy, and only of their own bytes: that bounds the memory. */
	if (w.node != m->node || cn_vote_node(&e->vote, w.node) == NULL) {
		return CN_DROP_BODY;
	}
	/* This node's copy is the one that was set last, which may be newer than the message. */
	if (w.node != e->host->node) {
		struct cn_vq_extra *x = copy_of(&w);

		if (x == NULL && w.len != 0) {
			cn_host_log(e->host, LOG_ERR,
				"A quorum device's extra information is dropped for lack of "
				"memory; its node sends it again at the next membership change.");
		}
		replace(e, w.node, x);
	}
	if (!e->syncing || w.len == 0) { /* the end of a synchronisation reports all copies */
		cn_vq_notify_extra(e, &w);
	}
	return CN_OK;
}

void cn_vq_extra_remove(struct cn_vq *e, uint32_t node)
{
	if (node != e->host->node && cn_vq_extra_find(e, node) != NULL) {
		replace(e, node, NULL);
		cn_vq_notify_extra(e, &(struct cn_vq_wire_extra){.node = node});
	}
}

void cn_vq_extra_sync(struct cn_vq *e)
{
	const struct cn_vq_extra *x = cn_vq_extra_find(e, e->host->node);
	uint8_t body[CN_VQ_WIRE_EXTRA_BODY_MAX];

	if (x != NULL) {
		const struct cn_vq_wire_extra w = {.node = x->node, .len = x->len, .data = x->data};
		uint32_t len = cn_vq_wire_extra_encode(&w, body);

		/* The queue is empty but for this engine's few messages. */
		(void)e->host->sync_send(e->host->env, CN_VQ_WIRE_EXTRA_INFO, body, len);
	}
}

void cn_vq_extra_fini(struct cn_vq *e)
{
	CN_LIST_FOREACH_SAFE (struct cn_vq_extra, x, &e->extras, link) {
		free(x);
	}
	cn_list_init(&e->extras);
}

/* @return NULL: it is empty, or there is no memory */
static struct cn_vq_extra *copy_of(const struct cn_vq_wire_extra *w)
{
	struct cn_vq_extra *x = w->len == 0 ? NULL : malloc(sizeof *x + w->len);

	if (x != NULL) {
		x->node = w->node;
		x->len = w->len;
		memcpy(x->data, w->data, w->len);
	}
	return x;
}

/* Also frees the copies of nodes that the vote table has forgotten. `with` may be NULL. */
static void replace(struct cn_vq *e, uint32_t node, struct cn_vq_extra *with)
{
	CN_LIST_FOREACH_SAFE (struct cn_vq_extra, x, &e->extras, link) {
		if (x->node == node || cn_vote_node(&e->vote, x->node) == NULL) {
			cn_list_del(&x->link);
			free(x);
		}
	}
	if (with != NULL) {
		cn_list_add_tail(&e->extras, &with->link);
	}
}
