/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replicated limit order book with price-time matching. Any replica takes orders, all match them
 * in the same order, and a trader hears of an order only when no crash can undo it.
 *
 *     cc order_book.c console.c -o order_book $(pkg-config --cflags --libs libcoronet)
 *     order_book REPLICAS --dir DIR      on each of REPLICAS nodes
 *
 * Commands, besides those of console.h:
 *
 *     buy PRICE QUANTITY, sell PRICE QUANTITY, cancel PRICE ID, book
 *
 * Orders travel in host byte order, so all nodes must have the same.
 */
#include "console.h"

#include <coronet/coronet.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define PRICES 10000u /* a price is 1 to PRICES - 1 ticks */
/** Far more orders than are ever applied and not done: 512 KiB, at 40 bytes each. */
#define RESULTS 65536u

enum side { BUY, SELL, CANCEL };

struct order {
	uint64_t id; /**< the index of the write that placed it; in a CANCEL, the order meant */
	uint64_t quantity;
	uint32_t price;
	uint32_t side;
};

struct resting {
	struct order order;
	STAILQ_ENTRY(resting) link;
};

/** The orders at one price, oldest first. */
STAILQ_HEAD(level, resting);

/** The replicated state. Buyers and sellers never rest at the same price, so they share levels. */
static struct {
	struct level levels[PRICES];
	uint32_t best[2]; /**< by side; no order has a better price */
	size_t n_orders;
	uint64_t volume; /**< traded so far */
} book;

static coronet_group_t group;
/** By write number: what apply() did with our orders, until done() lets us tell. */
static struct {
	uint64_t id, quantity;
} results[RESULTS];

/* Matching. */

static bool is_valid(const struct order *o)
{
	return o->price != 0 && o->price < PRICES && o->side <= CANCEL;
}

static bool is_better(uint32_t side, uint32_t price, uint32_t than)
{
	return side == BUY ? price > than : price < than;
}

static void rest(const struct order *o)
{
	struct resting *r = console_must(malloc(sizeof *r));

	r->order = *o;
	STAILQ_INSERT_TAIL(&book.levels[o->price], r, link);
	book.n_orders++;
	if (is_better(o->side, o->price, book.best[o->side])) {
		book.best[o->side] = o->price;
	}
}

static void take_out(struct level *level, struct resting *r)
{
	STAILQ_REMOVE(level, r, resting, link);
	book.n_orders--;
	free(r);
}

/** Trades against the other side, best price first, and rests what is left. Returns the fill. */
static uint64_t match(struct order o)
{
	uint32_t other = o.side == BUY ? SELL : BUY;
	uint64_t wanted = o.quantity;

	while (o.quantity != 0 && !is_better(other, o.price, book.best[other])) {
		struct level *level = &book.levels[book.best[other]];
		struct resting *r = STAILQ_FIRST(level);

		if (r == NULL || r->order.side != other) {
			book.best[other] =
				other == SELL ? book.best[other] + 1 : book.best[other] - 1;
			continue;
		}
		uint64_t traded = o.quantity < r->order.quantity ? o.quantity : r->order.quantity;
		o.quantity -= traded;
		r->order.quantity -= traded;
		book.volume += traded;
		if (r->order.quantity == 0) {
			take_out(level, r);
		}
	}
	if (o.quantity != 0) {
		rest(&o);
	}
	return wanted - o.quantity;
}

/** Returns the quantity that was still open. */
static uint64_t cancel(const struct order *o)
{
	struct resting *r;

	STAILQ_FOREACH (r, &book.levels[o->price], link) {
		if (r->order.id == o->id) {
			uint64_t open = r->order.quantity;
			take_out(&book.levels[o->price], r);
			return open;
		}
	}
	return 0;
}

/* Replication. */

static void apply(void *context, const struct coronet_write *write)
{
	struct order o;
	uint64_t quantity;

	(void)context;
	if (write->len != sizeof o || !is_valid(write->data)) {
		return; /* every replica skips it alike */
	}
	memcpy(&o, write->data, sizeof o);
	o.id = o.side == CANCEL ? o.id : write->index;
	quantity = o.side == CANCEL ? cancel(&o) : match(o);
	if (write->number != 0) {
		results[write->number % RESULTS].id = o.id;
		results[write->number % RESULTS].quantity = quantity;
	}
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	if (!console_done(number, result)) {
		return;
	}
	if (result == CS_OK) {
		printf("done %" PRIu64 " id=%" PRIu64 " quantity=%" PRIu64 "\n", number,
			results[number % RESULTS].id, results[number % RESULTS].quantity);
	} else {
		printf("unknown %" PRIu64 "\n", number);
	}
}

/** A book is small, so a snapshot is a copy. Its first entry has no price, and the volume. */
static struct {
	struct order *orders;
	size_t n, n_read;
} snapshot;

static bool snapshot_begin(void *context)
{
	const struct resting *r;

	(void)context;
	snapshot.orders = malloc((1 + book.n_orders) * sizeof(struct order));
	if (snapshot.orders == NULL) {
		return false;
	}
	snapshot.orders[0] = (struct order){.quantity = book.volume};
	snapshot.n = 1;
	snapshot.n_read = 0;
	for (uint32_t price = 1; price < PRICES; price++) {
		STAILQ_FOREACH (r, &book.levels[price], link) {
			snapshot.orders[snapshot.n++] = r->order;
		}
	}
	return true;
}

static long snapshot_read(void *context, void *buf)
{
	size_t n = CORONET_CHUNK_MAX / sizeof(struct order);

	(void)context;
	n = n < snapshot.n - snapshot.n_read ? n : snapshot.n - snapshot.n_read;
	memcpy(buf, snapshot.orders + snapshot.n_read, n * sizeof(struct order));
	snapshot.n_read += n;
	return (long)(n * sizeof(struct order));
}

static void snapshot_end(void *context)
{
	(void)context;
	free(snapshot.orders);
}

static void clear_book(void *context)
{
	(void)context;
	for (uint32_t price = 0; price < PRICES; price++) {
		struct level *level = &book.levels[price];

		while (!STAILQ_EMPTY(level)) {
			take_out(level, STAILQ_FIRST(level));
		}
		STAILQ_INIT(level);
	}
	book.best[BUY] = 0;
	book.best[SELL] = PRICES;
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	const struct order *orders = data;

	(void)context;
	for (size_t i = 0; i < len / sizeof *orders; i++) {
		if (orders[i].price == 0) {
			book.volume = orders[i].quantity;
		} else if (is_valid(&orders[i]) && orders[i].side != CANCEL) {
			rest(&orders[i]);
		} else {
			return false;
		}
	}
	return len % sizeof *orders == 0;
}

static uint64_t mix(uint64_t sum, uint64_t value)
{
	sum = (sum + value) * 0x9E3779B97F4A7C15u;
	return sum ^ sum >> 32;
}

/** A book is one part. `best` is left out: it is only a bound, which a restore may tighten. */
static bool digest(void *context, uint64_t part, uint64_t *sum, uint64_t *next)
{
	const struct resting *r;

	(void)context;
	(void)part;
	*sum = mix(0, book.volume);
	for (uint32_t price = 1; price < PRICES; price++) {
		STAILQ_FOREACH (r, &book.levels[price], link) {
			*sum = mix(mix(*sum, r->order.id), r->order.quantity);
			*sum = mix(mix(*sum, price), r->order.side);
		}
	}
	*next = 0;
	return true;
}

/* The front end. */

static void print_book(void)
{
	const struct resting *r;

	printf("volume=%" PRIu64, book.volume);
	for (uint32_t price = 1; price < PRICES; price++) {
		STAILQ_FOREACH (r, &book.levels[price], link) {
			printf(" %" PRIu64 ":%s:%" PRIu64 "@%" PRIu32, r->order.id,
				r->order.side == BUY ? "buy" : "sell", r->order.quantity, price);
		}
	}
	putchar('\n');
}

static cs_error_t command(const char *line, uint64_t *number)
{
	static const char *const words[] = {[BUY] = "buy", [SELL] = "sell", [CANCEL] = "cancel"};
	uint64_t arg[2];

	if (strcmp(line, "book") == 0) {
		print_book();
		return CS_OK;
	}
	for (uint32_t side = BUY; side <= CANCEL; side++) {
		if (console_parse(line, words[side], arg, 2, INT64_MAX) && arg[0] != 0 &&
			arg[0] < PRICES) {
			struct order o = {arg[1], arg[1], (uint32_t)arg[0], side};
			return coronet_replica_write(group, &o, sizeof o, number);
		}
	}
	return CS_ERR_NOT_SUPPORTED;
}

/** An order at 980 to 1,020. While the book is deep, orders take any of these prices. */
static cs_error_t make_up(uint64_t *number)
{
	uint32_t dice = (uint32_t)random();
	struct order o = {.side = dice % 2, .quantity = 1 + dice / 2 % 100};

	o.price = book.n_orders < 20000 ? 980 + dice / 200 % 41 : o.side == BUY ? 1020 : 980;
	return coronet_replica_write(group, &o, sizeof o, number);
}

int main(int argc, char **argv)
{
	static const struct console_service service = {.command = command, .make_up = make_up};
	struct coronet_replica_config config = {.size = sizeof config,
		.rejoin = true,
		.apply = apply,
		.done = done,
		.snapshot_begin = snapshot_begin,
		.snapshot_read = snapshot_read,
		.snapshot_end = snapshot_end,
		.restore_begin = clear_book,
		.restore_chunk = restore_chunk,
		.digest = digest};
	uint64_t replicas;
	cs_error_t rc;

	if (argc < 2 || !console_options(argv + 2, &config) ||
		!console_parse(argv[1], "", &replicas, 1, CORONET_REPLICAS_MAX) || replicas == 0) {
		(void)fputs("usage: order_book REPLICAS [OPTION...]\n" CONSOLE_OPTIONS, stderr);
		return 2;
	}
	config.replicas = (uint32_t)replicas;
	clear_book(NULL);

	rc = coronet_join("order_book", &group);
	if (rc == CS_OK) {
		rc = coronet_replicate(group, &config);
	}
	while (rc == CS_OK && console_serve(group, &service)) {
		rc = coronet_replica_poll(group, 2, NULL);
	}
	return console_end("order_book", group, rc);
}
