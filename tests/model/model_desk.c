/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The desk against naive queues: clients come, commit requests, take events, fall asleep, die and
 * lie at random, the control half is slow, messages stay half sent for long. Each client's messages
 * go out in its order and none is lost before it dies; each event arrives once, in order; every
 * client that was opened is closed and released exactly once.
 */
#include "ipc-shm/server/desk.h"
#include "tests/model/rnd.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define STEPS 60000u
#define SLOTS 12u

/** The twin of one client. */
struct twin {
	bool used;
	bool liar;
	bool hung_up; /**< GONE has been sent */
	uint32_t generation;
	uint32_t put;   /**< messages committed */
	uint32_t sent;  /**< of these, sent */
	uint64_t given; /**< events */
	uint64_t taken;
	struct cn_fake_client f;
};

static struct twin t[SLOTS];
static struct cn_ipc_page page;
static struct cn_desk *desk;
static struct cn_fake_service svc;
static struct cn_desk_item queue[1024]; /**< events to the control half, not looked at yet */
static uint32_t n_queue;
static uint32_t offered; /**< slot of the message on offer, SLOTS: a farewell or none */
static uint32_t offered_number;
static uint32_t n_opened;
static uint32_t n_released;
static uint32_t n_cut;
static uint32_t n_died_with_records;
static cn_ns now = CN_SEC(1);

static bool event(void *env, const struct cn_desk_item *it)
{
	(void)env;
	if (n_queue == 6) { /* often full */
		return false;
	}
	queue[n_queue++] = *it;
	return true;
}

static void command(enum cn_desk_cmd kind, void *p, uint32_t n_chunks)
{
	struct cn_desk_item it = {.kind = (uint16_t)kind, .n_chunks = n_chunks};

	if (kind == CN_DESK_CMD_CHUNK) {
		it.chunk = p;
	} else {
		it.client = p;
	}
	cn_desk_command(desk, &it);
}

static void hang_up(struct twin *c)
{
	if (!c->hung_up) {
		c->hung_up = true;
		n_died_with_records += c->sent != c->put;
		command(CN_DESK_CMD_GONE, c->f.c, 0);
	}
}

/* The control half looks at its first event. */
static void do_control(void)
{
	struct cn_desk_item it;

	if (n_queue == 0) {
		return;
	}
	it = queue[0];
	memmove(queue, queue + 1, --n_queue * sizeof queue[0]);
	if (it.kind == CN_DESK_EVT_WANT) {
		for (uint32_t i = 0; i < it.n_chunks; i++) {
			command(CN_DESK_CMD_CHUNK, cn_flow_chunk_alloc(), 0);
		}
	} else if (it.kind == CN_DESK_EVT_CHUNK) {
		cn_flow_chunk_free(it.chunk);
	} else {
		struct twin *c = &t[it.client->slot];

		assert_ptr_equal(c->f.c, it.client);
		if (it.kind == CN_DESK_EVT_CUT) {
			assert_true(c->liar);
			n_cut++;
			hang_up(c);
		} else if (it.kind == CN_DESK_EVT_RELEASED) {
			assert_true(c->hung_up);
			assert_true(c->liar || c->sent == c->put);
			cn_desk_doorbell_del(desk, cn_wake_fd(&c->f.c->doorbell));
			cn_fake_client_close(&c->f);
			c->used = false;
			n_released++;
		}
	}
}

static void do_open(struct twin *c, uint32_t slot)
{
	uint32_t generation = c->generation + 1;

	*c = (struct twin){.used = true, .generation = generation};
	cn_fake_client_open(&c->f, (uint64_t)generation << 32 | slot, CN_SERVICE_CPG);
	assert_int_equal(cn_desk_doorbell_add(desk, cn_wake_fd(&c->f.c->doorbell), c->f.c->id), 0);
	command(CN_DESK_CMD_OPEN, c->f.c, 0);
	n_opened++;
}

static void do_put(struct cn_rnd *r, struct twin *c)
{
	static uint32_t body[2000];
	uint32_t kind = cn_rnd_below(r, 8);

	body[0] = (uint32_t)(c - t);
	body[1] = c->put;
	if (kind == 0) {
		(void)cn_fake_client_put(&c->f, CN_FAKE_DONE, body, cn_rnd_below(r, 50));
	} else if (kind == 1) {
		(void)cn_fake_client_put(&c->f, CN_FAKE_SILENT, body, cn_rnd_below(r, 50));
	} else if (cn_fake_client_put(&c->f, kind == 2 ? CN_FAKE_WAIT : CN_FAKE_SEND, body,
			   8 + cn_rnd_below(r, sizeof body - 8))) {
		c->put++;
	}
}

static void do_lie(struct cn_rnd *r, struct twin *c)
{
	struct cn_shared *sh = c->f.c->shared;

	c->liar = true;
	if (cn_rnd_below(r, 2) == 0) {
		__atomic_store_n(&sh->submit.published, cn_rnd_next(r) | 1u, __ATOMIC_RELEASE);
		(void)cn_wake_ring(&c->f.doorbell);
	} else {
		(void)cn_fake_client_put(&c->f, CN_FAKE_BAD, "", 0);
	}
}

/** By its type the client knows an event's place in the order. */
static uint16_t type_of(uint64_t idx)
{
	return (uint16_t)(idx % UINT16_MAX + 1);
}

static void do_give(struct cn_rnd *r)
{
	struct cn_client_api const *api = &cn_desk_api;

	for (uint32_t i = 0; i < SLOTS && cn_desk_ready(desk); i++) {
		struct twin *c = &t[i];
		uint32_t len = cn_rnd_below(r, 30) == 0 ? 300000 : cn_rnd_below(r, 2000);
		void *body;

		if (!c->used || !c->f.c->opened || c->f.c->gone) {
			continue;
		}
		body = api->event_claim(c->f.c, type_of(c->given), len);
		if (body != NULL) {
			memset(body, 1, len);
			api->event_commit(c->f.c);
			c->given++;
		}
	}
}

static void do_take(struct twin *c, uint32_t n)
{
	uint16_t type;
	char junk[16];

	while (n-- != 0 && !c->liar && (type = cn_fake_client_take(&c->f)) != 0) {
		assert_int_equal(type, type_of(c->taken++));
	}
	(void)recv(c->f.peer, junk, sizeof junk, MSG_DONTWAIT); /* the bell is not the subject */
}

static void do_offer(void)
{
	const struct cn_out *out = cn_desk_next(desk);

	offered = SLOTS;
	if (out != NULL && out->head_len == 0) {
		uint32_t body[2];

		memcpy(body, out->body, sizeof body);
		assert_true(body[0] < SLOTS && t[body[0]].used);
		offered = body[0];
		offered_number = body[1];
	}
}

static void do_sent(void)
{
	if (cn_desk_next(desk) == NULL) {
		return;
	}
	do_offer();
	if (offered < SLOTS) {
		assert_int_equal(offered_number, t[offered].sent);
		t[offered].sent++;
	}
	cn_desk_sent(desk);
}

static bool has_rung(void)
{
	struct pollfd p = {.fd = cn_desk_fd(desk), .events = POLLIN};

	return poll(&p, 1, 0) == 1;
}

static void step(struct cn_rnd *r)
{
	uint32_t slot = cn_rnd_below(r, SLOTS);
	struct twin *c = &t[slot];
	bool alive = c->used && !c->hung_up && !c->liar;

	switch (cn_rnd_below(r, 16)) {
	case 0:
		if (!c->used) {
			do_open(c, slot);
		}
		break;
	case 1:
		if (c->used && cn_rnd_below(r, slot % 3 == 0 ? 60 : 8) == 0) {
			hang_up(c);
		}
		break;
	case 2:
		if (alive && cn_rnd_below(r, 20) == 0) {
			do_lie(r, c);
		}
		break;
	case 3:
		do_give(r);
		break;
	case 4:
		svc.wait = cn_rnd_below(r, 3) == 0;
		break;
	case 5:
		now += cn_rnd_below(r, 4) == 0 ? CN_MS(5) : CN_US(50);
		break;
	case 6:
	case 7:
		(void)cn_desk_poll(desk, now);
		break;
	case 8:
		if (cn_desk_arm(desk)) {
			now += CN_MS(1);
		}
		cn_desk_disarm(desk, has_rung());
		break;
	case 9:
		do_control();
		break;
	case 10:
		do_offer();
		break;
	case 11:
		do_sent();
		break;
	case 12: /* a message may be half sent */
		cn_desk_show(desk, cn_rnd_below(r, 3));
		break;
	case 13:
		/* Every third is slow. */
		if (alive && (slot % 3 != 0 || cn_rnd_below(r, 20) == 0)) {
			do_take(c, cn_rnd_below(r, 60));
		}
		break;
	default:
		if (alive) {
			do_put(r, c);
		}
		break;
	}
	cn_desk_check(desk);
}

static void desk__random_operations__as_the_naive_queues(void **state)
{
	struct cn_rnd r = {.x = 19990101};
	struct cn_desk_conf conf = {.size = sizeof conf,
		.n_clients = SLOTS,
		.backlog = 1u << 30,
		.patience = CN_SEC(10),
		.page = &page,
		.event = event};

	(void)state;
	svc = (struct cn_fake_service){.api = &cn_desk_api, .farewells = 1};
	assert_int_equal(cn_desk_open(&conf, &desk), 0);
	assert_int_equal(cn_desk_service(desk, CN_SERVICE_CPG, &cn_fake_service_ops, &svc), 0);
	for (uint32_t i = 0; i < STEPS; i++) {
		step(&r);
	}
	/* Everybody goes home. */
	svc.wait = false;
	for (uint32_t i = 0; i < SLOTS; i++) {
		if (t[i].used) {
			hang_up(&t[i]);
		}
	}
	for (uint32_t i = 0; i < 100000 && n_released < n_opened; i++) {
		(void)cn_desk_poll(desk, now);
		do_sent();
		do_control();
		cn_desk_check(desk);
	}
	assert_int_equal(n_released, n_opened);
	assert_int_equal(svc.n_closed, n_opened);
	assert_int_equal(page.stats.clients, 0);
	assert_int_equal(cn_desk_backlog(desk), 0);
	/* The run has been where it should be. */
	assert_true(n_opened > 100 && n_cut > 5 && n_died_with_records > 20);
	assert_true(page.stats.parks > 100 && page.stats.buffered > 100);
	assert_true(page.stats.dropped > 50 && page.stats.messages > 2000);
	while (n_queue != 0) {
		do_control();
	}
	cn_desk_close(desk);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(desk__random_operations__as_the_naive_queues),
	};

	return cmocka_run_group_tests_name("model of the desk", tests, NULL, NULL);
}
