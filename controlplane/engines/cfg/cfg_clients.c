/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Requests of clients and their answers; see cfg_clients.h. Two are answered later: a shutdown once
 * those who track have answered or their time is over, a reload once its message has come back.
 *
 * @source the rules of a shutdown are those of Corosync 3.1.7 exec/cfg.c
 */
#include "controlplane/engines/cfg/cfg_clients.h"

#include "controlplane/engines/cfg/cfg_wire.h"
#include "ipc-shm/proto/cfg.h"
#include "rings/base/assert.h"
#include "rings/base/ids.h"
#include "rings/base/key_name.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** What libknet's link of a node to itself reports [bytes]. */
#define LOOPBACK_MTU 65535u

/** What a client thinks of the shutdown that waits for answers. */
enum opinion { OPINION_NOT_ASKED, OPINION_DUE, OPINION_YES, OPINION_NO };

struct cn_cfg_client {
	struct cn_list all;
	struct cn_cfg_clients *owner;
	struct cn_client *c;
	bool tracks;
	enum opinion opinion;
	bool wants_reload;  /**< and the members have not been asked yet */
	uint64_t reload_id; /**< of its reload that is on the ring; 0: none */
};

_Static_assert(CN_CFG_WIRE_REASON == CN_REQ_CFG_REASON_MAX + 1u, "a reason fits");

/* Answers. */

static void answer(const struct cn_cfg_client *k, enum cn_cs error)
{
	k->owner->host->clients->reply(k->c, error, NULL, 0);
}

static void answer_with(const struct cn_cfg_client *k, const void *data, uint32_t len)
{
	k->owner->host->clients->reply(k->c, CN_CS_OK, data, len);
}

static enum cn_cs error_of(int rc)
{
	switch (-rc) {
	case 0:
		return CN_CS_OK;
	case EINVAL:
		return CN_CS_INVALID_PARAM;
	case ENOMEM:
		return CN_CS_NO_MEMORY;
	case EAGAIN:
		return CN_CS_TRY_AGAIN;
	case ENOTSUP:
		return CN_CS_NOT_SUPPORTED;
	default:
		return CN_CS_FAILED_OPERATION;
	}
}

/** Links of a node. @return how many */
static uint32_t links_of(
	const struct cn_cfg_clients *s, uint32_t node, struct cn_node_link ret[CN_REP_CFG_LINKS])
{
	const struct cn_manage *m = s->host->manage;

	return m->links(m->env, node, ret, CN_REP_CFG_LINKS);
}

/** Sends a message for a client. @return what it is answered */
static enum cn_cs send_out(struct cn_cfg_clients *s, uint16_t fn, const void *body, uint32_t len)
{
	return s->host->send(s->host->env, fn, body, len, true) ? CN_CS_OK : CN_CS_TRY_AGAIN;
}

/* State. */

static void address_text(const struct cn_node_link *l, char *ret)
{
	if (inet_ntop(l->family, l->addr, ret, CN_REP_CFG_TEXT) == NULL) {
		ret[0] = '\0'; /* a family that is none */
	}
}

/** @return false: the transport is not knet */
static bool knet_links_of(
	const struct cn_cfg_clients *s, uint32_t node, struct cn_link_to_node ret[CN_REP_CFG_LINKS])
{
	const struct cn_manage *m = s->host->manage;

	return m->knet_links(m->env, node, ret, CN_REP_CFG_LINKS);
}

/** "OK"; with knet a character for each node that fits: n for this one, else enabled + 2 * up. */
static void link_state_text(const struct cn_cfg_clients *s, uint8_t link, char ret[CN_REP_CFG_TEXT])
{
	struct cn_link_to_node knet[CN_REP_CFG_LINKS];
	size_t len = 0;

	for (uint32_t pos = 0; pos < CN_REP_CFG_TEXT - 1; pos++) {
		uint32_t node =
			cn_map_u32(s->host->keys, CN_KEY_NAME("nodelist.node.%u.nodeid", pos), 0);

		if (node != 0 && knet_links_of(s, node, knet)) {
			ret[len++] =
				"0123n"[node == s->host->node
						? 4
						: knet[link].enabled + 2 * knet[link].connected];
		}
	}
	(void)snprintf(ret + len, CN_REP_CFG_TEXT - len, "%s", len == 0 ? "OK" : "");
}

static void ask_rings(const struct cn_cfg_client *k)
{
	struct cn_node_link links[CN_REP_CFG_LINKS];
	struct cn_rep_cfg_rings rep = {.n = links_of(k->owner, k->owner->host->node, links)};
	char text[CN_REP_CFG_TEXT];

	for (uint32_t i = 0; i < rep.n; i++) {
		address_text(&links[i], text);
		(void)snprintf(rep.name[i], sizeof rep.name[i], "%u %.*s", links[i].number,
			(int)sizeof rep.name[i] - 12, text);
		link_state_text(k->owner, links[i].number, rep.state[i]);
	}
	answer_with(k, &rep, sizeof rep);
}

/** Writes a node's addresses as the sources or destinations of the links. @return how many */
static uint32_t copy_addresses(
	const struct cn_cfg_clients *s, uint32_t node, bool is_source, struct cn_rep_cfg_node *rep)
{
	struct cn_node_link links[CN_REP_CFG_LINKS];
	uint32_t n = links_of(s, node, links);

	for (uint32_t i = 0; i < n; i++) {
		struct cn_rep_cfg_link *l = &rep->link[links[i].number];

		address_text(&links[i], is_source ? l->src : l->dst);
	}
	return n;
}

/** With knet a node is reachable by its links, member or not, and reaches itself by a link 0. */
static void ask_knet_node(
	const struct cn_cfg_client *k, uint32_t node, struct cn_link_to_node knet[CN_REP_CFG_LINKS])
{
	uint32_t me = k->owner->host->node;
	struct cn_rep_cfg_node rep = {.nodeid = node};

	if (copy_addresses(k->owner, node, false, &rep) == 0) {
		answer(k, CN_CS_FAILED_OPERATION);
		return;
	}
	(void)copy_addresses(k->owner, me, true, &rep);
	if (node == me) {
		knet[0] = (struct cn_link_to_node){
			.enabled = true, .connected = true, .mtu = LOOPBACK_MTU};
	}
	for (uint32_t i = 0; i < CN_REP_CFG_LINKS; i++) {
		rep.link[i].enabled = knet[i].enabled;
		rep.link[i].connected = knet[i].connected;
		rep.link[i].mtu = knet[i].mtu;
		rep.reachable |= knet[i].connected;
	}
	answer_with(k, &rep, sizeof rep);
}

static void ask_node(const struct cn_cfg_client *k, uint32_t node)
{
	bool member = cn_ids_has(k->owner->members, k->owner->n_members, node);
	struct cn_rep_cfg_node rep = {.nodeid = node, .reachable = member};
	struct cn_node_link links[CN_REP_CFG_LINKS];
	struct cn_link_to_node knet[CN_REP_CFG_LINKS];
	uint32_t n = links_of(k->owner, node, links);

	if (knet_links_of(k->owner, node, knet)) {
		ask_knet_node(k, node, knet);
		return;
	}
	for (uint32_t i = 0; i < n; i++) {
		struct cn_rep_cfg_link *l;
		if (links[i].number >= CN_REP_CFG_LINKS) {
			continue;
		}
		l = &rep.link[links[i].number];
		l->enabled = links[i].up;
		l->connected = member;
		l->mtu = links[i].mtu;
		address_text(&links[i], l->src);
	}
	answer_with(k, &rep, sizeof rep);
}

static void ask_addresses(const struct cn_cfg_client *k, uint32_t node)
{
	struct cn_node_link links[CN_REP_CFG_LINKS];
	struct cn_rep_cfg_addresses rep = {0};

	rep.n = links_of(k->owner, node == 0 ? k->owner->host->node : node, links);
	for (uint32_t i = 0; i < rep.n; i++) {
		rep.list[i].family = links[i].family;
		memcpy(rep.list[i].addr, links[i].addr, sizeof rep.list[i].addr);
	}
	if (rep.n == 0) {
		answer(k, CN_CS_NOT_EXIST);
	} else {
		answer_with(k, &rep, sizeof rep);
	}
}

static void ask_local(const struct cn_cfg_client *k)
{
	struct cn_rep_cfg_local rep = {.nodeid = k->owner->host->node};

	answer_with(k, &rep, sizeof rep);
}

static enum cn_cs ask_kill(const struct cn_cfg_client *k, uint32_t node, const char *reason)
{
	struct cn_cfg_wire_kill m = {.node = node};
	uint8_t body[CN_CFG_WIRE_KILL_LEN];

	if (!cn_ids_has(k->owner->members, k->owner->n_members, node)) {
		return CN_CS_NOT_EXIST;
	}
	(void)snprintf(m.reason, sizeof m.reason, "%s", reason);
	cn_cfg_wire_kill_encode(&m, body);
	return send_out(k->owner, CN_CFG_WIRE_KILL, body, sizeof body);
}

/* Shutdown. */

static void tell_shutdown(const struct cn_cfg_client *k)
{
	const struct cn_client_api *api = k->owner->host->clients;
	struct cn_event_cfg_shutdown s = {.flags = k->owner->flags, .round = k->owner->round};
	void *at = api->event_claim(k->c, CN_EVENT_CFG_SHUTDOWN, sizeof s);

	if (at != NULL) { /* else the client is being cut off */
		memcpy(at, &s, sizeof s);
		api->event_commit(k->c);
	}
}

static void ask_opinion(struct cn_cfg_client *k)
{
	k->opinion = OPINION_DUE;
	k->owner->n_expected++;
	tell_shutdown(k);
}

static enum cn_cs leave(struct cn_cfg_clients *s)
{
	return send_out(s, CN_CFG_WIRE_SHUTDOWN, NULL, 0);
}

/** Decides, once all have answered. */
static void count_opinions(struct cn_cfg_clients *s)
{
	const struct cn_cfg_client *asker = s->asker;

	if (asker == NULL || s->n_yes + s->n_no < s->n_expected) {
		return;
	}
	s->asker = NULL;
	s->shutdown_at = CN_NEVER;
	answer(asker, s->n_yes >= s->n_expected || s->flags == CN_CFG_SHUTDOWN_REGARDLESS
			      ? leave(s)
			      : CN_CS_BUSY);
}

void cn_cfg_clients_on_time(void *svc, cn_ns now)
{
	struct cn_cfg_clients *s = svc;

	if (now < s->shutdown_at) {
		return;
	}
	s->n_no = s->n_expected;
	count_opinions(s);
}

static void begin_shutdown(struct cn_cfg_client *k, uint32_t flags)
{
	struct cn_cfg_clients *s = k->owner;

	if (flags == CN_CFG_SHUTDOWN_IMMEDIATE) {
		answer(k, leave(s));
		return;
	}
	if (s->asker != NULL) {
		answer(k, CN_CS_EXIST);
		return;
	}
	s->asker = k;
	s->round++;
	s->flags = flags;
	s->n_yes = 0;
	s->n_no = 0;
	s->n_expected = 0;
	CN_LIST_FOREACH (struct cn_cfg_client, other, &s->all, all) {
		other->opinion = OPINION_NOT_ASKED;
		if (other->tracks && other != k) {
			ask_opinion(other);
		}
	}
	s->shutdown_at = s->host->now(s->host->env) +
			 CN_MS((cn_ns)cn_map_u32(
				 s->host->keys, "cfg.shutdown_timeout", CN_CFG_CLIENTS_TIMEOUT_MS));
	count_opinions(s);
}

/** Each who was asked has one answer, to this question: another one's "no" is not outvoted. */
static void take_opinion(struct cn_cfg_client *k, const struct cn_req_cfg_reply *r)
{
	struct cn_cfg_clients *s = k->owner;
	bool yes = r->yes != 0;

	answer(k, CN_CS_OK);
	if (s->asker == NULL || k->opinion != OPINION_DUE || r->round != s->round) {
		return;
	}
	s->n_yes += yes;
	s->n_no += !yes;
	k->opinion = yes ? OPINION_YES : OPINION_NO;
	count_opinions(s);
}

static void track(struct cn_cfg_client *k)
{
	struct cn_cfg_clients *s = k->owner;

	if (k->tracks) {
		return;
	}
	k->tracks = true;
	if (s->asker != NULL) { /* it is asked as well */
		ask_opinion(k);
	}
}

/** Whoever does not track any more agrees to everything. */
static void untrack(struct cn_cfg_client *k)
{
	struct cn_cfg_clients *s = k->owner;

	if (!k->tracks) {
		return;
	}
	k->tracks = false;
	if (s->asker == NULL || k->opinion == OPINION_NOT_ASKED) {
		return;
	}
	s->n_yes -= k->opinion == OPINION_YES;
	s->n_no -= k->opinion == OPINION_NO;
	s->n_yes++;
	k->opinion = OPINION_NOT_ASKED;
	count_opinions(s);
}

/* Reload. */

static void ask_next_reload(struct cn_cfg_clients *s);

/** The members have been asked: the message goes out, or the client learns why not. */
static void agreed(void *arg, int rc)
{
	struct cn_cfg_clients *s = arg;
	struct cn_cfg_client *k = s->reload;
	struct cn_cfg_wire_reload m = {.node = s->host->node, .conn = s->next_id};
	uint8_t body[CN_CFG_WIRE_RELOAD_LEN];
	enum cn_cs error = error_of(rc);

	s->agreeing = false;
	s->reload = NULL;
	if (rc == 0) {
		cn_cfg_wire_reload_encode(&m, body);
		error = send_out(s, CN_CFG_WIRE_RELOAD, body, sizeof body);
	}
	if (k != NULL && error == CN_CS_OK) {
		k->reload_id = s->next_id;
	} else if (k != NULL) {
		answer(k, error);
	}
	s->next_id++;
	ask_next_reload(s);
}

/** One at a time: the files may have changed since the members were asked for another client. */
static void ask_next_reload(struct cn_cfg_clients *s)
{
	const struct cn_manage *m = s->host->manage;
	struct cn_list *l = s->all.next;

	while (!s->agreeing && l != &s->all) {
		struct cn_cfg_client *k = CN_CONTAINER_OF(l, struct cn_cfg_client, all);
		l = l->next;
		if (k->wants_reload) {
			k->wants_reload = false;
			s->agreeing = true;
			s->reload = k;
			m->reload_ask(m->env, agreed, s);
		}
	}
}

void cn_cfg_clients_reloaded(void *svc, uint64_t id, int rc)
{
	struct cn_cfg_clients *s = svc;

	CN_LIST_FOREACH (struct cn_cfg_client, k, &s->all, all) {
		if (id != 0 && k->reload_id == id) {
			k->reload_id = 0;
			answer(k, error_of(rc));
			return;
		}
	}
}

/* Requests. */

static enum cn_take take_kill(struct cn_cfg_client *k, const struct cn_request *r)
{
	struct cn_req_cfg_kill head;
	char reason[CN_CFG_WIRE_REASON];

	if (r->len < sizeof head) {
		return CN_TAKE_BAD;
	}
	memcpy(&head, r->body, sizeof head);
	if (head.len > CN_REQ_CFG_REASON_MAX || head.len != r->len - sizeof head) {
		return CN_TAKE_BAD;
	}
	memcpy(reason, r->body + sizeof head, head.len);
	reason[head.len] = '\0';
	answer(k, ask_kill(k, head.nodeid, reason));
	return CN_TAKE_DONE;
}

/** Requests with a number. */
static enum cn_take take_number(struct cn_cfg_client *k, const struct cn_request *r)
{
	uint32_t v;

	if (r->len != sizeof v) {
		return CN_TAKE_BAD;
	}
	memcpy(&v, r->body, sizeof v);
	switch (r->type) {
	case CN_REQ_CFG_NODE:
		ask_node(k, v);
		break;
	case CN_REQ_CFG_ADDRESSES:
		ask_addresses(k, v);
		break;
	default:
		cn_assert(r->type == CN_REQ_CFG_SHUTDOWN);
		begin_shutdown(k, v);
		break;
	}
	return CN_TAKE_DONE;
}

static enum cn_take take_reply(struct cn_cfg_client *k, const struct cn_request *r)
{
	struct cn_req_cfg_reply reply;

	if (r->len != sizeof reply) {
		return CN_TAKE_BAD;
	}
	memcpy(&reply, r->body, sizeof reply);
	take_opinion(k, &reply);
	return CN_TAKE_DONE;
}

/** Requests with nothing. */
static enum cn_take take_plain(struct cn_cfg_client *k, const struct cn_request *r)
{
	const struct cn_manage *m = k->owner->host->manage;

	if (r->len != 0) {
		return CN_TAKE_BAD;
	}
	switch (r->type) {
	case CN_REQ_CFG_RINGS:
		ask_rings(k);
		break;
	case CN_REQ_CFG_TRACK:
		track(k);
		answer(k, CN_CS_OK);
		break;
	case CN_REQ_CFG_UNTRACK:
		untrack(k);
		answer(k, CN_CS_OK);
		break;
	case CN_REQ_CFG_LOCAL:
		ask_local(k);
		break;
	case CN_REQ_CFG_RELOAD:
		k->wants_reload = true;
		ask_next_reload(k->owner);
		break;
	case CN_REQ_CFG_REOPEN_LOGS:
		answer(k, error_of(m->reopen_logs(m->env)));
		break;
	default:
		return CN_TAKE_BAD;
	}
	return CN_TAKE_DONE;
}

enum cn_take cn_cfg_clients_request(void *svc, struct cn_client *c, const struct cn_request *r)
{
	struct cn_cfg_clients *s = svc;
	struct cn_cfg_client *k = s->host->clients->get(c);

	switch (r->type) {
	case CN_REQ_CFG_KILL:
		return take_kill(k, r);
	case CN_REQ_CFG_NODE:
	case CN_REQ_CFG_ADDRESSES:
	case CN_REQ_CFG_SHUTDOWN:
		return take_number(k, r);
	case CN_REQ_CFG_REPLY:
		return take_reply(k, r);
	default:
		return take_plain(k, r);
	}
}

/* Life. */

int cn_cfg_clients_opened(void *svc, struct cn_client *c)
{
	struct cn_cfg_clients *s = svc;
	struct cn_cfg_client *k = calloc(1, sizeof *k);

	if (k == NULL) {
		return -ENOMEM;
	}
	k->owner = s;
	k->c = c;
	cn_list_add_tail(&s->all, &k->all);
	s->host->clients->set(c, k);
	s->n++;
	return 0;
}

void cn_cfg_clients_closed(void *svc, struct cn_client *c)
{
	struct cn_cfg_clients *s = svc;
	struct cn_cfg_client *k = s->host->clients->get(c);

	if (s->asker == k) { /* nobody wants it any more */
		s->asker = NULL;
		s->shutdown_at = CN_NEVER;
	}
	if (s->reload == k) {
		s->reload = NULL;
	}
	untrack(k);
	cn_list_del(&k->all);
	s->n--;
	free(k);
}

void cn_cfg_clients_init(struct cn_cfg_clients *s, const struct cn_host *host)
{
	memset(s, 0, sizeof *s);
	s->host = host;
	s->next_id = 1;
	s->shutdown_at = CN_NEVER;
	cn_list_init(&s->all);
}

void cn_cfg_clients_fini(struct cn_cfg_clients *s)
{
	CN_LIST_FOREACH_SAFE (struct cn_cfg_client, k, &s->all, all) {
		free(k);
	}
	cn_list_init(&s->all);
}
