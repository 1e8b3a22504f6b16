/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replicated limit order book with price-time matching. Gateways such as gateway.py call any
 * replica, and a trader hears of an order only when no crash can undo it.
 *
 *     cc order_book.c console.c -o order_book $(pkg-config --cflags --libs libcoronet)
 *     order_book REPLICAS --dir DIR --listen :7100 --key FILE      on each of REPLICAS nodes
 *
 * Requests: buy|sell PRICE QUANTITY [LIFETIME_MS], cancel PRICE ID
 * Replies:  accepted|filled|cancelled|expired ID QUANTITY@PRICE, rejected: WHY
 * Results:  trade QUANTITY@PRICE, for all subscribers
 * Query:    book [LOWEST HIGHEST]
 *
 * A session's orders end with it. The console (console.h) takes the same lines, without lifetimes.
 * Its orders and the snapshots are in host byte order, so all nodes must have the same.
 */
#include "console.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PRICES 10000u /* a price is 1 to PRICES - 1 ticks */

enum side { BUY, SELL, CANCEL, OWNER };
static const char *const verbs[] = {[BUY] = "buy", [SELL] = "sell", [CANCEL] = "cancel"};

struct order {
	uint64_t id; /**< the index of the write that placed it; in a CANCEL, the order meant */
	uint64_t quantity;
	uint32_t price, side;
};

struct resting {
	struct order order;
	uint64_t session; /**< 0 for the console */
};

/** The replicated state. One sorted array is enough for some thousands of orders. */
static struct {
	struct resting *at; /**< [n] by price and then by id, so all buyers come first */
	size_t n, n_buyers;
	uint64_t volume; /**< traded so far */
} book;

static coronet_group_t group;

/* Matching. */

/** Where an order is in the book, or belongs. */
static size_t position(uint64_t price, uint64_t id)
{
	size_t low = 0;

	for (size_t high = book.n; low < high;) {
		size_t middle = (low + high) / 2;
		const struct order *o = &book.at[middle].order;
		bool is_before = o->price < price || (o->price == price && o->id < id);

		low = is_before ? middle + 1 : low;
		high = is_before ? high : middle;
	}
	return low;
}

static void rest(struct resting r)
{
	size_t i = position(r.order.price, r.order.id);

	book.at = console_must(realloc(book.at, ((book.n | 1023) + 1) * sizeof r));
	memmove(&book.at[i + 1], &book.at[i], (book.n++ - i) * sizeof r);
	book.at[i] = r;
	book.n_buyers += r.order.side == BUY;
}

static void report(const struct resting *r, const char *event, uint64_t quantity, uint32_t price)
{
	char text[80];

	if (r->session != 0) {
		(void)snprintf(text, sizeof text, "%s %" PRIu64 " %" PRIu64 "@%" PRIu32, event,
			r->order.id, quantity, price);
		(void)coronet_replica_reply(group, r->session, text, strlen(text));
	}
}

static void publish_trade(uint64_t quantity, uint32_t price)
{
	char text[80];

	(void)snprintf(text, sizeof text, "trade %" PRIu64 "@%" PRIu32, quantity, price);
	(void)coronet_replica_publish(group, text, strlen(text)); /* fails without --listen */
}

/** Takes up to `most` off a resting order, and tells its owner. Returns how much it took. */
static uint64_t take(size_t i, uint64_t most, const char *event)
{
	struct resting *r = &book.at[i];
	uint64_t taken = most < r->order.quantity ? most : r->order.quantity;

	report(r, event, taken, r->order.price);
	r->order.quantity -= taken;
	if (r->order.quantity == 0) {
		book.n_buyers -= r->order.side == BUY;
		memmove(r, r + 1, (--book.n - i) * sizeof *r);
	}
	return taken;
}

/** Trades against the other side, best price first, and rests what is left. Returns the fill. */
static uint64_t match(struct resting r)
{
	bool buys = r.order.side == BUY;
	uint64_t wanted = r.order.quantity;

	report(&r, "accepted", wanted, r.order.price);
	while (r.order.quantity != 0 && book.n_buyers != (buys ? book.n : 0)) {
		uint32_t best = book.at[buys ? book.n_buyers : book.n_buyers - 1].order.price;

		if (buys ? best > r.order.price : best < r.order.price) {
			break;
		}
		uint64_t traded = take(position(best, 0), r.order.quantity, "filled");
		report(&r, "filled", traded, best);
		publish_trade(traded, best);
		r.order.quantity -= traded;
		book.volume += traded;
	}
	if (r.order.quantity != 0) {
		rest(r);
	}
	return wanted - r.order.quantity;
}

/** Returns the quantity that was still open. Session 0 may withdraw anybody's order. */
static uint64_t withdraw(uint64_t price, uint64_t id, uint64_t session, const char *event)
{
	size_t i = position(price, id);
	bool found = i < position(price, id + 1) && (session == 0 || book.at[i].session == session);

	return found ? take(i, UINT64_MAX, event) : 0;
}

/* The service. */

static bool is_valid(const struct order *o)
{
	return o->price != 0 && o->price < PRICES && o->side <= CANCEL;
}

static bool parse(const char *line, struct order *o, uint64_t *lifetime_ms)
{
	for (uint32_t side = BUY; side <= CANCEL; side++) {
		uint64_t arg[3] = {0};
		if (console_parse(line, verbs[side], arg, 2, INT64_MAX) ||
			(side != CANCEL && console_parse(line, verbs[side], arg, 3, UINT32_MAX))) {
			*o = (struct order){arg[1], arg[1], (uint32_t)arg[0], side};
			*lifetime_ms = arg[2];
			return arg[0] != 0 && arg[0] < PRICES;
		}
	}
	return false;
}

/** Returns the reply that rejects the request, or NULL. A timer's tag is its order's position. */
static const char *serve(const struct coronet_write *write)
{
	struct order o;
	uint64_t ms;

	if (!parse(console_line(write->data, write->len), &o, &ms)) {
		return "rejected: no such request, or a bad argument";
	}
	if (o.side == CANCEL) {
		uint64_t open = withdraw(o.price, o.id, write->session, "cancelled");
		return open != 0 ? NULL : "rejected: you have no such order";
	}
	o.id = write->index;
	uint64_t end_ns = write->time_ns + ms * 1000000;
	if (ms != 0 && coronet_replica_wake_at(group, end_ns, o.id * PRICES + o.price) != CS_OK) {
		return "rejected: too many orders have a lifetime";
	}
	(void)match((struct resting){o, write->session});
	return NULL;
}

static void apply(void *context, const struct coronet_write *write)
{
	(void)context;
	if (write->kind == CORONET_WRITE_REQUEST) {
		const char *text = serve(write);
		if (text != NULL) {
			(void)coronet_replica_reply(group, write->session, text, strlen(text));
		}
	} else if (write->kind == CORONET_WRITE_TIMER) {
		(void)withdraw(write->tag % PRICES, write->tag / PRICES, 0, "expired");
	} else if (write->kind == CORONET_WRITE_SESSION_END) {
		for (size_t i = book.n; i-- > 0;) {
			if (book.at[i].session == write->session) {
				(void)take(i, UINT64_MAX, "cancelled");
			}
		}
	} else if (write->len == sizeof(struct order) && is_valid(write->data)) {
		struct order o = *(const struct order *)write->data;
		o.id = o.side == CANCEL ? o.id : write->index;
		console_result(write->number, o.id,
			o.side == CANCEL ? withdraw(o.price, o.id, 0, "cancelled")
					 : match((struct resting){o, 0}));
	}
}

/** Returns false if the line is no query. */
static bool print_book(const char *line, FILE *out)
{
	uint64_t range[2] = {0, PRICES};

	if (strcmp(line, "book") != 0 && !console_parse(line, "book", range, 2, PRICES)) {
		return false;
	}
	(void)fprintf(out, "volume=%" PRIu64, book.volume);
	for (size_t i = position(range[0], 0); i < position(range[1] + 1, 0); i++) {
		const struct order *o = &book.at[i].order;
		(void)fprintf(out, " %" PRIu64 ":%s:%" PRIu64 "@%" PRIu32, o->id, verbs[o->side],
			o->quantity, o->price);
	}
	return fputc('\n', out) != EOF;
}

/** Refuses an answer that is too long: ask for fewer prices. */
static long query(void *context, const void *data, size_t len, void *answer)
{
	FILE *out = console_must(fmemopen(answer, CORONET_REQUEST_MAX, "w"));
	long n = print_book(console_line(data, len), out) && !ferror(out) ? ftell(out) : -1;

	(void)context;
	return fclose(out) == 0 && n < CORONET_REQUEST_MAX ? n : -1;
}

/* Snapshots: the volume as an order without a price, then each order and its OWNER, if any. */

static FILE *snapshot;

static bool snapshot_begin(void *context)
{
	(void)context;
	snapshot = console_must(fmemopen(NULL, 2 * (1 + book.n) * sizeof(struct order), "w+"));
	(void)fwrite(&(struct order){.quantity = book.volume}, sizeof(struct order), 1, snapshot);
	for (size_t i = 0; i < book.n; i++) {
		struct order pair[] = {book.at[i].order, {book.at[i].session, 0, PRICES, OWNER}};
		(void)fwrite(pair, sizeof *pair, book.at[i].session != 0 ? 2 : 1, snapshot);
	}
	return fseek(snapshot, 0, SEEK_SET) == 0;
}

static long snapshot_read(void *context, void *buf)
{
	(void)context;
	return (long)fread(buf, 1, 2048 * sizeof(struct order), snapshot);
}

static void snapshot_end(void *context)
{
	(void)context;
	(void)fclose(snapshot);
}

static void restore_begin(void *context)
{
	(void)context;
	book.n = book.n_buyers = 0;
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	(void)context;
	for (const struct order *o = data; len >= sizeof *o; len -= sizeof *o, o++) {
		if (o->price == 0) {
			book.volume = o->quantity;
		} else if (o->side == OWNER && book.n != 0) {
			book.at[book.n - 1].session = o->id;
		} else if (is_valid(o) && o->side != CANCEL) {
			rest((struct resting){*o, 0});
		} else {
			return false;
		}
	}
	return len == 0;
}

static uint64_t mix(uint64_t sum, uint64_t value)
{
	sum = (sum + value) * 0x9E3779B97F4A7C15u;
	return sum ^ sum >> 32;
}

static bool digest(void *context, uint64_t part, uint64_t *sum, uint64_t *next)
{
	(void)context;
	(void)part;
	*sum = mix(0, book.volume);
	for (size_t i = 0; i < book.n; i++) {
		const struct order *o = &book.at[i].order;
		*sum = mix(mix(*sum, o->id), o->quantity);
		*sum = mix(mix(*sum, o->price), 2 * book.at[i].session + o->side);
	}
	*next = 0;
	return true;
}

/* The console. */

static cs_error_t command(const char *line, uint64_t *number)
{
	struct order o;
	uint64_t lifetime_ms;

	if (parse(line, &o, &lifetime_ms) && lifetime_ms == 0) {
		return coronet_replica_write(group, &o, sizeof o, number);
	}
	return print_book(line, stdout) ? CS_OK : CS_ERR_NOT_SUPPORTED;
}

/** An order at 980 to 1,020. While the book is deep, orders take any of these prices. */
static cs_error_t make_up(uint64_t *number)
{
	uint32_t dice = (uint32_t)random();
	struct order o = {.side = dice % 2, .quantity = 1 + dice / 2 % 100};

	o.price = book.n < 1000 ? 980 + dice / 200 % 41 : o.side == BUY ? 1020 : 980;
	return coronet_replica_write(group, &o, sizeof o, number);
}

int main(int argc, char **argv)
{
	static const struct console_service service = {.command = command, .make_up = make_up};
	struct coronet_replica_config config = {.size = sizeof config,
		.apply = apply,
		.query = query,
		.snapshot_begin = snapshot_begin,
		.snapshot_read = snapshot_read,
		.snapshot_end = snapshot_end,
		.restore_begin = restore_begin,
		.restore_chunk = restore_chunk,
		.digest = digest,
		.publishes = true};

	if (argc < 2 || !console_options(argv[1], argv + 2, &config)) {
		(void)fputs("usage: order_book REPLICAS [OPTION...]\n" CONSOLE_ALL_OPTIONS, stderr);
		return 2;
	}
	return console_run("order_book", &group, &config, &service);
}
