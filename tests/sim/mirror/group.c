/* SPDX-License-Identifier: BSD-3-Clause */
/* The model of a group, and the clients that follow it; see group.h. */
#include "tests/sim/mirror/group.h"

#include "apps/coronet/replica/replica.h"
#include "tests/sim/rng.h"

#include <string.h>

#define ENTRIES_MAX 8192u
#define DATA_LEN    1000u
#define N_CHUNKS    3u

struct logged {
	struct cn_entry entry;
	uint8_t data[DATA_LEN];
	const struct logged *previous;
};

static struct logged entries[ENTRIES_MAX]; /**< of all histories */

/** The steps of cn_group_outdate_snapshot(). */
enum outdating { NOT_OUTDATING, AWAITS_SNAPSHOT, SENDS_SNAPSHOT, HAS_FORKED };

static struct group {
	struct cn_rng rng;
	size_t n_entries;
	const struct logged *head;
	uint64_t id, epoch, oldest;
	unsigned n_losses, n_polls_left;
	enum cn_group_mood mood;
	enum outdating outdating;
	uint64_t fork; /**< the last index that the outdated snapshot shares with the new epoch */
	bool tells_of_fork;
	struct client {
		struct cn_service_client protocol;
		bool is_open;
		unsigned n_chunks;
		unsigned n_losses; /**< when its snapshot began */
	} clients[2];
} group;

static void add_entry(void)
{
	struct logged *added = &entries[group.n_entries++];
	const struct cn_entry *last = &group.head->entry;

	cn_assert(group.n_entries <= ENTRIES_MAX);
	added->entry = (struct cn_entry){.epoch = group.epoch,
		.index = last->index + 1,
		.len = DATA_LEN,
		.kind = CN_ENTRY_WRITE};
	cn_entry_seal(&added->entry, last->chain);
	added->previous = group.head;
	group.head = added;
}

void cn_group_write(uint64_t n)
{
	for (; n != 0; n--) {
		add_entry();
	}
}

void cn_group_elect(void)
{
	group.epoch++;
	add_entry();
}

void cn_group_begin(uint64_t seed)
{
	group = (struct group){.rng = cn_rng_init(seed, 0x6209),
		.n_entries = 1,
		.head = entries,
		.id = 1,
		.oldest = 1};
	cn_group_elect();
	cn_group_write(3);
}

void cn_group_serve(enum cn_group_mood mood, unsigned n_polls)
{
	group.mood = mood;
	group.n_polls_left = n_polls;
}

void cn_group_trim(uint64_t n)
{
	const uint64_t last = group.head->entry.index;

	group.oldest = CN_MAX(group.oldest, last + 1 - CN_MIN(n, last));
}

void cn_group_lose(uint64_t n)
{
	for (; n != 0 && group.head->entry.index >= group.oldest; n--) {
		group.head = group.head->previous;
	}
	group.n_losses++;
	cn_group_elect();
}

void cn_group_outdate_snapshot(bool is_told)
{
	group.tells_of_fork = is_told;
	group.outdating = AWAITS_SNAPSHOT;
}

void cn_group_recover(void)
{
	group.id++;
	cn_group_elect();
}

struct cn_log_point cn_group_head(void)
{
	return cn_entry_point(&group.head->entry);
}

uint64_t cn_group_id(void)
{
	return group.id;
}

unsigned cn_group_n_losses(void)
{
	return group.n_losses;
}

static const struct logged *back_to(const struct logged *from, uint64_t index)
{
	while (from->entry.index > index) {
		from = from->previous;
	}
	return from;
}

bool cn_group_leads_to(const struct cn_log_point *point, const struct cn_log_point *last)
{
	for (size_t i = 0; i < group.n_entries; i++) {
		if (entries[i].entry.chain == last->chain) {
			return back_to(&entries[i], point->index)->entry.chain == point->chain;
		}
	}
	return false;
}

/* The clients. */

CN_FAKE(cn_replica_cmd_connect);
CN_FAKE(coronet_client_fd);
CN_FAKE(coronet_client_poll);
CN_FAKE(coronet_client_explain);
CN_FAKE(coronet_disconnect);

cs_error_t fake_cn_replica_cmd_connect(
	const struct cn_replica_args *args, struct cn_replica_remote *ret)
{
	struct client *c = &group.clients[group.clients[0].is_open];

	(void)args;
	cn_assert(!c->is_open);
	*c = (struct client){.is_open = true,
		.protocol = {
			.n_addresses = 1, .welcome = {.group = {group.id}, .name = CN_GROUP_NAME}}};
	*ret = (struct cn_replica_remote){.client = (void *)c, .protocol = &c->protocol};
	return CS_OK;
}

cs_error_t fake_coronet_client_fd(coronet_client_t client, int *ret)
{
	(void)client;
	*ret = -1;
	return CS_OK;
}

const char *fake_coronet_client_explain(coronet_client_t client)
{
	(void)client;
	return "The model has ended this client.";
}

cs_error_t fake_coronet_disconnect(coronet_client_t client, bool keep_session)
{
	(void)keep_session;
	((struct client *)(void *)client)->is_open = false;
	return CS_OK;
}

static bool one_in(uint64_t n)
{
	return cn_rng_below(&group.rng, n) == 0;
}

static void act(void)
{
	const bool is_stormy = group.mood == CN_GROUP_STORMY;

	if (group.mood != CN_GROUP_IDLE && one_in(4)) {
		add_entry();
	} else if (is_stormy && one_in(30)) {
		cn_group_elect();
	} else if (is_stormy && one_in(30)) {
		cn_group_trim(cn_rng_below(&group.rng, 4));
	} else if (is_stormy && one_in(60)) {
		cn_group_lose(cn_rng_range(&group.rng, 1, 4));
	}
}

static void give_snapshot(struct client *c, struct coronet_client_event *ret)
{
	static struct cn_snapshot_info info;
	static uint64_t chunk[CN_GROUP_CHUNK_LEN / sizeof(uint64_t)];
	struct cn_service_follower *o = &c->protocol.follower;

	if (o->mode == CN_FOLLOWER_SNAPSHOT || c->n_losses != group.n_losses ||
		(group.mood == CN_GROUP_STORMY && one_in(10))) {
		info.point = o->last = cn_group_head();
		o->mode = CN_FOLLOWER_CHUNKS;
		c->n_chunks = 0;
		c->n_losses = group.n_losses;
		*ret = (struct coronet_client_event){
			.type = CN_CLIENT_SNAPSHOT, .data = &info, .len = sizeof info};
		return;
	}
	chunk[0] = o->target = group.head->entry.index;
	o->mode = c->n_chunks++ < N_CHUNKS ? CN_FOLLOWER_CHUNKS : CN_FOLLOWER_ENTRIES;
	*ret = (struct coronet_client_event){.type = CN_CLIENT_CHUNK,
		.index = o->target,
		.data = chunk,
		.len = o->mode == CN_FOLLOWER_CHUNKS ? sizeof chunk : 0};
}

/** Advances cn_group_outdate_snapshot(). @return whether this client gets nothing now */
static bool is_delayed(const struct client *c)
{
	const struct client *fresh = &group.clients[1];
	const uint64_t logged = group.clients[0].protocol.follower.last.index;

	if (group.outdating == AWAITS_SNAPSHOT && c == fresh) {
		group.outdating = SENDS_SNAPSHOT;
		group.fork = group.head->entry.index;
		cn_group_write(5);
	} else if (group.outdating == SENDS_SNAPSHOT && fresh->n_chunks > N_CHUNKS) {
		group.outdating = HAS_FORKED;
		cn_group_lose(5);
		cn_group_write(2);
	} else if (group.outdating == HAS_FORKED && logged == group.fork + 1) {
		cn_group_trim(0);
	}
	return c == fresh ? group.outdating == HAS_FORKED && !group.tells_of_fork
			  : group.outdating == SENDS_SNAPSHOT && logged == group.fork;
}

cs_error_t fake_coronet_client_poll(coronet_client_t client, int timeout_ms,
	struct coronet_client_event *events, size_t cap, size_t *ret_n)
{
	struct client *c = (void *)client;
	struct cn_service_follower *o = &c->protocol.follower;
	const struct cn_entry *next;

	(void)timeout_ms;
	(void)cap;
	*ret_n = 0;
	if (group.n_polls_left == 0) {
		return CS_ERR_LIBRARY;
	}
	group.n_polls_left--;
	act();
	o->target = o->target != 0 ? o->target : group.head->entry.index;
	if (is_delayed(c) || one_in(3)) {
		return CS_OK; /* the network is slow */
	}
	if (o->mode != CN_FOLLOWER_ENTRIES) {
		give_snapshot(c, events);
		*ret_n = 1;
		return CS_OK;
	}
	if (o->last.index >= group.head->entry.index) {
		return o->last.index == group.head->entry.index ? CS_OK : CS_ERR_FAILED_OPERATION;
	}
	if (o->last.index + 1 < group.oldest) {
		return CS_ERR_NO_SECTIONS;
	}
	next = &back_to(group.head, o->last.index + 1)->entry;
	if (!cn_entry_follows(next, &o->last)) {
		return CS_ERR_FAILED_OPERATION;
	}
	o->last = cn_entry_point(next);
	*events = (struct coronet_client_event){
		.type = CN_CLIENT_ENTRY, .data = next, .len = cn_entry_size(next->len)};
	*ret_n = 1;
	return CS_OK;
}
