/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Attacks on the services of the control plane; see hostile.h. What a request does that is right by
 * chance hurts nobody: keys are below names of our own, nodes and devices are such as there are
 * not.
 */
#include "controlplane/engines/map.h"
#include "ipc-shm/proto/cfg.h"
#include "ipc-shm/proto/cmap.h"
#include "ipc-shm/proto/codes.h"
#include "ipc-shm/proto/shared.h"
#include "ipc-shm/proto/votequorum.h"
#include "rings/base/bits.h"
#include "tests/integration/programs/hostile.h"

#include <stdio.h>
#include <string.h>

/** Clients of a crowd. */
#define CROWD 1000u
/** Requests in one round. */
#define REQUESTS 300u
/** Clients of a flood. */
#define FLOOD 10u
/** Types of values of keys: 1 to 11, and one above. */
#define VALUE_TYPES 13u

/** A body under construction. */
struct body {
	uint8_t bytes[20000];
	uint32_t len;
};

static void add(struct body *b, const void *data, size_t len)
{
	memcpy(b->bytes + b->len, data, len);
	b->len += (uint32_t)len;
}

static uint32_t below(uint32_t n)
{
	return (uint32_t)(hostile_rnd() % n);
}

/** A node that there is not: one that is there would be ended, as anybody may who may attach. */
static uint32_t nobody(void)
{
	return (uint32_t)hostile_rnd() | 0x10000u;
}

/* ---- right requests ---- */

/** A key of ours, of the node or of the cluster, or one that the daemon acts upon. */
static int key_name(char *ret, size_t cap)
{
	static const char *const prefixes[] = {"hostile.", "hostile.", "shared.hostile.",
		"totem.token_warning", "totem.hostile.", "logging.hostile.", "uidgid.uid.7777",
		"uidgid.gid.7777", "resources.process.", "resources.system.hostile"};
	const char *prefix = prefixes[below(CN_ARRAY_LEN(prefixes))];

	if (strncmp(prefix, "totem.token", 11) == 0) {
		return snprintf(ret, cap, "%s", prefix);
	}
	return snprintf(ret, cap, "%s%u%s", prefix, below(8),
		strncmp(prefix, "resources.", 10) == 0 ? ".state" : "");
}

/** Now and then the name is one that cannot be. */
static void cmap_body(uint16_t type, struct body *b)
{
	static const uint8_t zeros[CN_REQ_CMAP_VALUE_MAX];
	static const uint8_t sizes[VALUE_TYPES] = {0, 1, 1, 2, 2, 4, 4, 8, 8, 4, 8, 5, 3};
	struct cn_req_cmap_head h = {.id = below(4), .arg = (int32_t)below(32)};
	struct cn_req_cmap_swap swap = {.type = below(VALUE_TYPES)};
	char key[300];

	h.key_len = (uint32_t)key_name(key, sizeof key);
	if (below(16) == 0) {
		h.key_len = below(sizeof key);
		memset(key, below(2) == 0 ? 'k' : (int)below(256), h.key_len);
	}
	h.type = below(VALUE_TYPES);
	h.len = below(8) == 0 ? below(sizeof zeros) : sizes[h.type];
	if (type == CN_REQ_CMAP_SWAP) {
		swap.len = sizes[swap.type];
		h.len = (uint32_t)sizeof swap + swap.len;
	}
	add(b, &h, sizeof h);
	add(b, key, h.key_len);
	if (type == CN_REQ_CMAP_SWAP) {
		add(b, &swap, sizeof swap);
		add(b, zeros, swap.len);
	} else {
		add(b, zeros, h.len);
	}
}

static void quorum_body(uint16_t type, struct body *b)
{
	struct cn_req_quorum_track t = {.flags = 1 + below(7), .nodelist = below(2)};

	if (type == CN_REQ_QUORUM_TRACK) {
		add(b, &t, sizeof t);
	}
}

/** No votes of a node that there is, no device: what they would change concerns the others. */
static void votequorum_body(uint16_t type, struct body *b)
{
	struct cn_req_votequorum_set set = {.node = nobody(), .value = nobody()};
	struct cn_req_votequorum_track track = {.context = hostile_rnd(), .flags = 1 + below(7)};
	struct cn_req_votequorum_device device = {.seq = hostile_rnd(), .nodeid = nobody()};

	if (type == CN_REQ_VOTEQUORUM_TRACK) {
		add(b, &track, sizeof track);
	} else if (type >= CN_REQ_VOTEQUORUM_REGISTER) {
		memset(device.name, 'd', below(sizeof device.name + 1));
		memset(device.other, 'd', below(sizeof device.other + 1));
		add(b, &device, sizeof device);
	} else if (type != CN_REQ_VOTEQUORUM_UNTRACK) {
		add(b, &set, sizeof set);
	}
}

/* ---- and wrong ones ---- */

/** Makes something wrong with a body, or with the length that it is said to have. */
static void spoil(struct body *b)
{
	static const uint32_t lies[] = {0, 1, 255, 256, 0x7fffffff, 0x80000000, UINT32_MAX};
	uint32_t at;

	switch (below(8)) {
	case 0:
		b->len = 0;
		break;
	case 1:
		b->len -= b->len != 0;
		break;
	case 2:
		b->len = below(b->len + 1);
		break;
	case 3:
		b->len += below((uint32_t)sizeof b->bytes - b->len);
		break;
	case 4:
		at = below(6) * 4;
		memcpy(b->bytes + at, &lies[below(CN_ARRAY_LEN(lies))], 4);
		break;
	case 5:
		at = below(b->len + 1);
		b->bytes[at] = (uint8_t)hostile_rnd();
		break;
	default:
		break; /* it is right */
	}
}

/** @return whether the votes of a node of the ring would be set: any client may do that */
static bool is_lawful(uint16_t type, const struct body *b)
{
	struct cn_req_votequorum_set set;

	if (hostile_service != CN_SERVICE_VOTEQUORUM || type != CN_REQ_VOTEQUORUM_SETVOTES ||
		b->len != sizeof set) {
		return false;
	}
	memcpy(&set, b->bytes, sizeof set);
	return set.node < 0x10000u; /* see nobody() */
}

void hostile_requests(void)
{
	static struct body b;
	struct hostile h;
	uint32_t n = 0;

	if (!hostile_attach(&h)) {
		return;
	}
	for (uint32_t i = 0; i < REQUESTS && hostile_now_ns() < hostile_end; i++) {
		uint16_t type = (uint16_t)(below(20) == 0 ? hostile_rnd() : below(12));

		b.len = 0;
		if (hostile_service == CN_SERVICE_CMAP) {
			cmap_body(type, &b);
		} else if (hostile_service == CN_SERVICE_QUORUM) {
			quorum_body(type, &b);
		} else {
			votequorum_body(type, &b);
		}
		if (i % 4 == 3) {
			spoil(&b);
		}
		if (is_lawful(type, &b)) {
			continue;
		}
		n += hostile_put(
			&h, type, (uint16_t)(below(8) == 0 ? hostile_rnd() : 0), b.bytes, b.len);
		if (below(64) == 0) {
			hostile_nap(); /* or all of them wait at once */
		}
	}
	if (below(2) == 0) {
		(void)hostile_settle(&h, n); /* or it dies with requests under way */
	}
	hostile_drop(&h);
}

/* ---- mistakes ---- */

/** One mistake, and what it is answered. */
struct mistake {
	uint16_t service;
	uint16_t type;
	enum cn_cs want;     /**< 0: the daemon hangs up */
	const char *key;     /**< of cmap, with a value of zeros */
	uint32_t value_type; /**< same */
	uint32_t len;        /**< same [bytes] */
	int32_t arg;         /**< same */
	uint32_t n_words;    /**< of the others: the body */
	uint32_t words[2];
};

#define OF(svc, what, error, ...)                                                            \
	{                                                                                    \
		.service = CN_SERVICE_##svc, .type = CN_REQ_##svc##_##what, .want = (error), \
		__VA_ARGS__                                                                  \
	}
#define CMAP(what, error, name, ...) OF(CMAP, what, error, .key = (name), __VA_ARGS__)
#define VALUE(t, n)                  .value_type = (t), .len = (n)
#define WORDS(n, ...)                .n_words = (n), .words = {__VA_ARGS__}
static const struct mistake mistakes[] = {
	CMAP(GET, CN_CS_NOT_EXIST, "wrong.none"),
	CMAP(DELETE, CN_CS_NOT_EXIST, "wrong.none"),
	CMAP(ADJUST, CN_CS_NOT_EXIST, "wrong.none", .arg = 1),
	CMAP(ADJUST, CN_CS_INVALID_PARAM, "quorum.provider", .arg = 1),
	CMAP(SET, CN_CS_NAME_TOO_LONG, "ab", VALUE(CN_MAP_U8, 1)),
	CMAP(SET, CN_CS_NAME_TOO_LONG, "wrong key", VALUE(CN_MAP_U8, 1)),
	CMAP(SET, CN_CS_INVALID_PARAM, "wrong.key", VALUE(CN_MAP_U32, 3)),
	CMAP(SET, CN_CS_INVALID_PARAM, "wrong.key", VALUE(99, 1)),
	CMAP(SET, CN_CS_INVALID_PARAM, "wrong.key", VALUE(CN_MAP_BIN, CN_REQ_CMAP_VALUE_MAX + 1)),
	CMAP(SET, CN_CS_INVALID_PARAM, "shared.key", VALUE(CN_MAP_NONE, 1)),
	CMAP(SET, CN_CS_ACCESS, "nodelist.local_node_pos", VALUE(CN_MAP_U32, 4)),
	CMAP(DELETE, CN_CS_ACCESS, "totem.version"),
	CMAP(TRACK, CN_CS_INVALID_PARAM, "wrong.key", .arg = 64),
	CMAP(UNTRACK, CN_CS_BAD_HANDLE, ""),
	CMAP(MAP, CN_CS_NOT_EXIST, "", .arg = 7),
	CMAP(SWAP, 0, "wrong.key", VALUE(CN_MAP_U8, 1)),
	OF(QUORUM, TRACK, 0, WORDS(1, 0)),
	OF(QUORUM, GETQUORATE, 0, WORDS(1, 0)),
	OF(VOTEQUORUM, GETINFO, CN_CS_NOT_EXIST, WORDS(2, 70000)),
	OF(VOTEQUORUM, SETVOTES, CN_CS_NAME_NOT_FOUND, WORDS(2, 70000, 1)),
	OF(VOTEQUORUM, SETEXPECTED, CN_CS_INVALID_PARAM, WORDS(2, 0, UINT32_MAX)),
	OF(VOTEQUORUM, UNTRACK, CN_CS_NOT_EXIST, WORDS(0, 0)),
	OF(VOTEQUORUM, REGISTER, 0, WORDS(2, 0)),
	OF(CFG, KILL, CN_CS_NOT_EXIST, WORDS(2, 70000, 0)),
	OF(CFG, KILL, 0, WORDS(2, 70000, 1)),
	OF(CFG, ADDRESSES, CN_CS_NOT_EXIST, WORDS(1, 70000)),
	OF(CFG, LOCAL, 0, WORDS(1, 0)),
};
#undef WORDS
#undef VALUE
#undef CMAP
#undef OF

static void make_mistake(const struct mistake *m, struct body *b)
{
	static const uint8_t zeros[CN_REQ_CMAP_VALUE_MAX + 1];
	struct cn_req_cmap_head head = {.arg = m->arg, .type = m->value_type, .len = m->len};

	b->len = 0;
	if (m->key == NULL) {
		add(b, m->words, m->n_words * sizeof m->words[0]);
		return;
	}
	head.key_len = (uint32_t)strlen(m->key);
	add(b, &head, sizeof head);
	add(b, m->key, head.key_len);
	add(b, zeros, m->len);
}

void hostile_mistakes(void)
{
	static struct body b;

	for (uint32_t i = 0; i < CN_ARRAY_LEN(mistakes); i++) {
		const struct mistake *m = &mistakes[i];
		struct hostile h;
		uint32_t error = 0;

		hostile_service = m->service;
		hostile_must_not(!hostile_attach(&h), "no place for who makes mistakes");
		make_mistake(m, &b);
		(void)hostile_put(&h, m->type, 0, b.bytes, b.len); /* the ring is empty */
		if (hostile_settle(&h, 1)) {
			error = h.shared->reply[CN_SHARED_DATA].error;
		}
		if (error != m->want) {
			hostile_fail("mistake %u: %u is answered, not %u", i, error, m->want);
		}
		hostile_drop(&h);
	}
}

/* ---- much ---- */

void hostile_flood(void)
{
	static struct hostile flood[FLOOD];
	static struct body ask;
	static struct body set[2];
	struct cn_req_cmap_head head = {.type = CN_MAP_U32, .len = 4};
	static const char key[] = "totem.token_warning";
	uint32_t n = 0;

	ask.len = 0;
	add(&ask, &(struct cn_req_cmap_head){0}, sizeof head); /* all keys from the first on */
	head.key_len = sizeof key - 1;
	for (uint32_t i = 0; i < 2; i++) {
		uint32_t value = 80 + i;
		set[i].len = 0;
		add(&set[i], &head, sizeof head);
		add(&set[i], key, head.key_len);
		add(&set[i], &value, sizeof value);
	}
	while (n < FLOOD && hostile_attach(&flood[n])) {
		n++;
	}
	for (uint32_t i = 0; hostile_now_ns() < hostile_end; i++) {
		bool sets = i / n % 2 == 0;
		const struct body *b = sets ? &set[i / n / 2 % 2] : &ask;
		if (!hostile_put(&flood[i % n], sets ? CN_REQ_CMAP_SET : CN_REQ_CMAP_NEXT, 0,
			    b->bytes, b->len)) {
			hostile_nap();
		}
	}
	while (n != 0) {
		hostile_drop(&flood[--n]);
	}
}

/* ---- cfg ---- */

void hostile_manage(void)
{
	struct {
		struct cn_req_cfg_kill head;
		uint8_t more[600];
	} body;
	struct hostile h;

	if (!hostile_attach(&h)) {
		return;
	}
	for (unsigned i = 0; i < 200; i++) {
		uint16_t type = (uint16_t)(i % 10 == 0 ? hostile_rnd() : hostile_rnd() % 13);
		uint32_t len = (uint32_t)(i % 2 == 0 ? hostile_rnd() % 3 * 4
						     : hostile_rnd() % sizeof body);

		body.head.nodeid = nobody();
		body.head.len = (uint32_t)(i % 3 == 0 ? hostile_rnd() : len - sizeof body.head);
		memset(body.more, (int)hostile_rnd(), sizeof body.more);
		if (type != CN_REQ_CFG_SHUTDOWN && type != CN_REQ_CFG_RELOAD) {
			hostile_put(&h, type, (uint16_t)hostile_rnd(), &body, len);
		}
	}
	hostile_nap();
	hostile_drop(&h);
}

void hostile_manage_half(void)
{
	struct cn_req_cfg_shutdown req = {.flags = CN_CFG_SHUTDOWN_REQUEST};
	struct hostile tracker;
	struct hostile asker;

	if (!hostile_attach(&tracker)) {
		return;
	}
	hostile_put(&tracker, CN_REQ_CFG_TRACK, 0, NULL, 0);
	hostile_must_not(!hostile_await_answers(&tracker, 1), "no answer to who wants to track");
	for (unsigned i = 0; i < 4 && hostile_now_ns() < hostile_end; i++) {
		if (!hostile_attach(&asker)) {
			break;
		}
		hostile_put(&asker, CN_REQ_CFG_SHUTDOWN, 0, &req, sizeof req);
		hostile_nap();
		hostile_drop(&asker); /* nobody wants it any more; who tracks has not agreed */
		hostile_nap();
	}
	if (hostile_attach(&asker)) {
		hostile_put(&asker, CN_REQ_CFG_RELOAD, 0, NULL, 0);
		hostile_nap();
		hostile_drop(&asker);
	}
	/* The last shutdown is forgotten by now, so that this is no agreement to it. */
	hostile_must_not(!hostile_attach(&asker), "no place for one more");
	hostile_put(&asker, CN_REQ_CFG_LOCAL, 0, NULL, 0);
	hostile_must_not(!hostile_await_answers(&asker, 1), "no answer to a simple question");
	hostile_drop(&asker);
	hostile_drop(&tracker);
}

/* ---- many ---- */

void hostile_crowd(void)
{
	static const uint16_t services[] = {CN_SERVICE_CPG, CN_SERVICE_CMAP, CN_SERVICE_CFG,
		CN_SERVICE_QUORUM, CN_SERVICE_VOTEQUORUM};
	static struct hostile crowd[CROWD];

	for (uint32_t i = 0; i < CROWD; i++) {
		hostile_service = services[i % CN_ARRAY_LEN(services)];
		if (!hostile_attach(&crowd[i])) {
			hostile_fail("turned away beside %u others", i);
		}
		if (i % 3 == 0) {
			/* Right for some of them, and the end of the others. */
			hostile_put(&crowd[i], 4, 0, NULL, 0);
		}
	}
	for (uint32_t i = 0; i < CROWD; i++) {
		hostile_drop(&crowd[i]);
	}
}
