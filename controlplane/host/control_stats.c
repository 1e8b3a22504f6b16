/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Collects the values of the map of statistics from the pages of both planes and the clients'
 * server. What Corosync has too has its name and type there; the rest is stats.<name in the page>,
 * u64.
 */
#include "controlplane/host/control_internal.h"
#include "controlplane/status/link_stats.h"
#include "dataplane/core/recorder.h"
#include "rings/base/clock.h"
#include "rings/base/integer.h"
#include "rings/base/key_name.h"
#include "rings/base/printable.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEY 128u
/** Shortest time between two looks at the clients. */
#define CLIENTS_INTERVAL CN_MS(20)
/** Time of a rotation, which has another name and unit in the map. */
#define ROTATION "srp.rotation_ns"
/** What waits to be sent, which also has another name there. */
#define BACKLOG "ring.backlog"
/** Prefix of counters of what was received and not used, except for duplicates. */
#define DROPPED "srp.rx_drop_"
#define DOUBLE  "srp.rx_drop_dup"
/** Nor are packets of another ring a fault: a node that is kept out sends them for as long. */
#define FOREIGN "srp.rx_drop_ring"
/** Most pauses of this node that are listed. @source Corosync 3.1.7 cmap_keys(7) */
#define MISSES 10u
/** More GATHERs or sends in a row than these without success mean that something blocks them.
 * @source Corosync 3.1.7 exec/main.c */
#define GATHERS_MAX 3u
#define SENDS_MAX   30u

/** Statistics of Corosync that count something. Ours have the same name in one page or in both. */
static const struct {
	const char *name;
	enum cn_map_type type;
} srp[] = {
	{"orf_token_tx", CN_MAP_U64},
	{"orf_token_rx", CN_MAP_U64},
	{"memb_merge_detect_tx", CN_MAP_U64},
	{"memb_merge_detect_rx", CN_MAP_U64},
	{"memb_join_tx", CN_MAP_U64},
	{"memb_join_rx", CN_MAP_U64},
	{"mcast_tx", CN_MAP_U64},
	{"mcast_retx", CN_MAP_U64},
	{"mcast_rx", CN_MAP_U64},
	{"memb_commit_token_tx", CN_MAP_U64},
	{"memb_commit_token_rx", CN_MAP_U64},
	{"token_hold_cancel_tx", CN_MAP_U64},
	{"token_hold_cancel_rx", CN_MAP_U64},
	{"operational_entered", CN_MAP_U64},
	{"operational_token_lost", CN_MAP_U64},
	{"gather_entered", CN_MAP_U64},
	{"gather_token_lost", CN_MAP_U64},
	{"commit_entered", CN_MAP_U64},
	{"commit_token_lost", CN_MAP_U64},
	{"recovery_entered", CN_MAP_U64},
	{"recovery_token_lost", CN_MAP_U64},
	{"consensus_timeouts", CN_MAP_U64},
	{"continuous_gather", CN_MAP_U32},
};
#define N_SRP CN_ARRAY_LEN(srp)

/** Values of one page when they were cleared. */
struct base {
	uint64_t v[CN_STATS_PAGE_CAP];
};

/** A client that has keys. */
struct known {
	uint64_t id;
	uint32_t pid;
	uint16_t service;
	bool seen;
	struct cn_server_client base; /**< its figures when they were cleared */
};

/** A time at which this node did not run. */
struct miss {
	uint64_t at; /**< [ms since the epoch] */
	float ms;    /**< for so long */
};

struct cn_control_stats {
	struct base base[2]; /**< of the data plane's and of membership's page */
	uint64_t tokens;     /**< received at the last look */
	cn_ns token_at;      /**< when they had last changed */
	uint64_t sends;      /**< that succeeded, when that was looked at */
	uint64_t failures;   /**< of sends, when they had changed */
	uint64_t pauses;     /**< of the poll thread, when that was looked at */
	cn_ns paused_at;     /**< the last that is in the list */
	uint32_t n_misses;
	struct miss misses[MISSES]; /**< [n_misses] the newest first */
	uint64_t n_closed;          /**< clients gone when that was cleared */
	uint64_t n_ever;            /**< clients that have had keys */
	struct cn_link_stats links;
	cn_ns clients_at;
	uint32_t n_known;
	uint32_t cap_known;
	struct known **known; /**< [cap_known] by the slot in their names; NULL: nobody */
};

/* Counters. */

static const struct cn_stats_page *page_of(const struct cn_control *c, unsigned which)
{
	return which == 0 ? c->planes.stats.map.base : c->counters.map.base;
}

/** Its place among Corosync's; N_SRP: Corosync has none. */
static size_t srp_of(const char *name)
{
	const char *dot = strchr(name, '.');
	bool ours = strncmp(name, "srp.", 4) == 0 || strncmp(name, "memb.", 5) == 0;
	size_t i;

	for (i = ours ? 0 : N_SRP; i < N_SRP && strcmp(srp[i].name, dot + 1) != 0; i++) {
	}
	return i;
}

static void set_figure(struct cn_map *m, const char *key, enum cn_map_type type, uint64_t v)
{
	/* No memory: the key is missing until it is read again. */
	(void)cn_map_set_num(m, key, type, cn_integer_low_bytes(&v, cn_map_width(type)));
}

/** Sets ours as they are found, and sums up Corosync's. */
static void take_page(
	const struct cn_control *c, unsigned which, struct cn_map *m, uint64_t sums[N_SRP])
{
	const struct cn_stats_page *p = page_of(c, which);

	for (uint32_t i = 0; p != NULL && i < p->n; i++) {
		const struct cn_stat *s = &p->stat[i];
		size_t at = srp_of(s->name);
		/* Relaxed: the values are independent. */
		uint64_t v = __atomic_load_n(&s->value, __ATOMIC_RELAXED) -
			     c->computed->base[which].v[i];
		if (at < N_SRP) {
			sums[at] += v;
			continue;
		}
		set_figure(m, CN_KEY_NAME("stats.%s", s->name), CN_MAP_U64, v);
	}
}

/** A value of the data plane, or the sum of those with a prefix. */
static uint64_t figure(const struct cn_control *c, const char *name, bool prefix)
{
	const struct cn_stats_page *p = page_of(c, 0);
	size_t len = strlen(name) + !prefix;
	uint64_t sum = 0;

	for (uint32_t i = 0; i < p->n; i++) {
		if (strncmp(p->stat[i].name, name, len) == 0) {
			sum += __atomic_load_n(&p->stat[i].value, __ATOMIC_RELAXED) -
			       c->computed->base[0].v[i];
		}
	}
	return sum;
}

/** @return sends that have failed since the last that did not */
static uint64_t failed_sends(struct cn_control *c)
{
	struct cn_control_stats *s = c->computed;
	uint64_t sends = figure(c, "transport.tx_frames", false);
	uint64_t failures = figure(c, "transport.tx_errors", false);

	if (sends != s->sends || failures < s->failures) {
		s->sends = sends;
		s->failures = failures;
	}
	return failures - s->failures;
}

/** Sets what is not one of our counters. Values that our core does not have stay 0. */
static void set_measures(struct cn_control *c, struct cn_map *m, uint64_t tokens, uint64_t gathers)
{
	struct cn_control_stats *s = c->computed;
	uint64_t failures = failed_sends(c);
	uint8_t blocked = gathers > GATHERS_MAX || failures > SENDS_MAX;

	if (tokens != s->tokens || s->token_at == 0) {
		s->tokens = tokens;
		s->token_at = c->now;
	}
	set_figure(m, "stats.srp.mtt_rx_token", CN_MAP_U32, figure(c, ROTATION, false) / 1000000u);
	set_figure(m, "stats.srp.time_since_token_last_received", CN_MAP_U64,
		(c->now - s->token_at) / 1000000u);
	set_figure(m, "stats.srp.avg_token_workload", CN_MAP_U32, 0);
	set_figure(m, "stats.srp.avg_backlog_calc", CN_MAP_U32, figure(c, BACKLOG, false));
	set_figure(m, "stats.srp.continuous_sendmsg_failures", CN_MAP_U32, failures);
	set_figure(m, "stats.srp.rx_msg_dropped", CN_MAP_U64,
		figure(c, DROPPED, true) - figure(c, DOUBLE, false) - figure(c, FOREIGN, false));
	(void)cn_map_set_num(
		m, "stats.srp.firewall_enabled_or_nic_failure", CN_MAP_U8, &blocked); /* as above */
	set_figure(m, "stats.pg.msg_queue_avail", CN_MAP_U32, 0);
	set_figure(m, "stats.pg.msg_reserved", CN_MAP_U32, 0);
}

/* Times at which this node did not run. */

static void add_miss(struct cn_control_stats *s, const struct cn_record *r, cn_ns now)
{
	uint64_t real_ms = cn_clock_read(CLOCK_REALTIME) / CN_MS(1);

	s->n_misses = CN_MIN(s->n_misses + 1, MISSES);
	memmove(&s->misses[1], &s->misses[0], (s->n_misses - 1) * sizeof s->misses[0]);
	s->misses[0] = (struct miss){
		.at = real_ms - (now - CN_MIN(r->at, now)) / 1000000, .ms = (float)r->v / 1e6f};
	s->paused_at = r->at;
}

/** The poll thread counts them, and leaves a record of each. */
static void look_for_misses(struct cn_control *c)
{
	struct cn_control_stats *s = c->computed;
	uint64_t pauses = figure(c, "core.pauses", false);
	struct cn_record *r;
	uint32_t n;

	if (pauses == s->pauses) {
		return;
	}
	r = malloc(CN_PLANES_RECORDS * sizeof *r);
	if (r == NULL) {
		return; /* until the next look */
	}
	s->pauses = pauses;
	n = cn_recorder_read(c->planes.recorder_data, r, CN_PLANES_RECORDS);
	for (uint32_t i = 0; i < n; i++) {
		if (r[i].kind == CN_REC_PAUSE && r[i].at > s->paused_at) {
			add_miss(s, &r[i], c->now);
		}
	}
	free(r);
}

static void take_misses(struct cn_control *c, struct cn_map *m)
{
	const struct cn_control_stats *s = c->computed;
	char key[KEY];

	look_for_misses(c);
	for (uint32_t i = 0; i < MISSES; i++) {
		(void)snprintf(key, sizeof key, "stats.schedmiss.%u.timestamp", i);
		if (i < s->n_misses) {
			set_figure(m, key, CN_MAP_U64, s->misses[i].at);
		} else if (m->ops->del(m, key) != 0) {
			break; /* there are no more */
		}
		(void)snprintf(key, sizeof key, "stats.schedmiss.%u.delay", i);
		if (i < s->n_misses) {
			(void)cn_map_set_num(m, key, CN_MAP_FLOAT, &s->misses[i].ms); /* as above */
		} else {
			(void)m->ops->del(m, key); /* it may be missing, see above */
		}
	}
}

/* Clients. */

/** Name of a process, as the kernel has it; "?" once it is gone. */
static void name_of(uint32_t pid, char *ret, size_t cap)
{
	char path[64];
	ssize_t n = 0;
	int fd;

	(void)snprintf(path, sizeof path, "/proc/%u/comm", pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0) {
		n = read(fd, ret, cap - 1);
		(void)close(fd); /* was only read */
	}
	(void)snprintf(ret + CN_MAX(n, 0), cap - (size_t)CN_MAX(n, 0), "%s", n > 0 ? "" : "?");
	ret[strcspn(ret, "\n")] = '\0';
	cn_printable_filter(ret, strlen(ret)); /* a client chooses its name */
}

#define CLIENT_KEY(k, name)                                                      \
	CN_KEY_NAME("stats.ipcs.service%u.%u.0x%llx.%s", (k)->service, (k)->pid, \
		(unsigned long long)(k)->id, name)

/** What is counted of a client. */
enum metric {
	ZERO, /**< invalid requests end a client, and reading or writing a ring never fails */
	IS_QUEUEING,
	QUEUED,
	OVERLOAD,
	ANSWERS,
	EVENTS,
	IS_HELD,
	HOLDS
};

/** The values of a client, with the end of their names. */
static const struct {
	const char *name;
	enum cn_map_type type;
	enum metric metric;
} client_keys[] = {
	{"procname", CN_MAP_STR, ZERO},
	{"queueing", CN_MAP_I32, IS_QUEUEING},
	{"queued", CN_MAP_U32, QUEUED},
	{"invalid_request", CN_MAP_U64, ZERO},
	{"overload", CN_MAP_U64, OVERLOAD},
	{"sent", CN_MAP_U32, EVENTS},
	{"requests", CN_MAP_U64, ANSWERS},
	{"responses", CN_MAP_U64, ANSWERS},
	{"dispatched", CN_MAP_U64, EVENTS},
	{"send_retries", CN_MAP_U64, ZERO},
	{"recv_retries", CN_MAP_U64, ZERO},
	{"flow_control", CN_MAP_U32, IS_HELD},
	{"flow_control_count", CN_MAP_U64, HOLDS},
};

/** State of a walk over all clients. */
struct walk {
	struct cn_control_stats *s;
	struct cn_map *m;
};

static struct known *find_known(struct cn_control_stats *s, uint64_t id)
{
	uint32_t slot = (uint32_t)id;
	struct known *k = slot < s->cap_known ? s->known[slot] : NULL;

	return k != NULL && k->id == id ? k : NULL;
}

/** Deletes a client's keys. */
static void drop_known(struct walk *w, struct known **at)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(client_keys); i++) {
		/* It may be missing, see set_figure(). */
		(void)w->m->ops->del(w->m, CLIENT_KEY(*at, client_keys[i].name));
	}
	free(*at);
	*at = NULL;
	w->s->n_known--;
}

/** @return the place of a client; NULL: no memory */
static struct known **place_of(struct cn_control_stats *s, uint32_t slot)
{
	uint32_t cap = CN_MAX(slot + 16, 2 * s->cap_known);
	struct known **all;

	if (slot >= s->cap_known) {
		all = realloc(s->known, cap * sizeof *all);
		if (all == NULL) {
			return NULL;
		}
		memset(all + s->cap_known, 0, (cap - s->cap_known) * sizeof *all);
		s->known = all;
		s->cap_known = cap;
	}
	return &s->known[slot];
}

/** Adds a client's keys. @return NULL: no memory, it is missing until the next look */
static struct known *add_known(struct walk *w, const struct cn_server_client *c)
{
	struct known **at = place_of(w->s, (uint32_t)c->id);
	struct known *k = at != NULL ? malloc(sizeof *k) : NULL;
	char name[32];

	if (k == NULL) {
		return NULL;
	}
	if (*at != NULL) {
		drop_known(w, at); /* it has gone, and this one has its slot */
	}
	*at = k;
	*k = (struct known){.id = c->id, .pid = c->pid, .service = c->service};
	w->s->n_known++;
	w->s->n_ever++;
	for (size_t i = 1; i < CN_ARRAY_LEN(client_keys); i++) {
		set_figure(w->m, CLIENT_KEY(k, client_keys[i].name), client_keys[i].type, 0);
	}
	name_of(c->pid, name, sizeof name);
	/* Last: whoever tracks it finds the others. */
	(void)cn_map_set_str(w->m, CLIENT_KEY(k, "procname"), name);
	return k;
}

static void take_client(void *env, const struct cn_server_client *c)
{
	struct walk *w = env;
	struct known *k = find_known(w->s, c->id);

	if (k == NULL) {
		k = add_known(w, c);
	}
	if (k == NULL) {
		return;
	}
	/* Counters start at what they were when they were cleared. */
	const uint64_t values[] = {[IS_QUEUEING] = c->waiting != 0,
		[QUEUED] = c->waiting,
		[OVERLOAD] = c->refused - k->base.refused,
		[ANSWERS] = c->replies - k->base.replies,
		[EVENTS] = c->events - k->base.events,
		[IS_HELD] = c->held,
		[HOLDS] = c->holds - k->base.holds};

	k->seen = true;
	for (size_t i = 1; i < CN_ARRAY_LEN(client_keys); i++) {
		set_figure(w->m, CLIENT_KEY(k, client_keys[i].name), client_keys[i].type,
			values[client_keys[i].metric]);
	}
}

/** Adds the keys of a client that reads them, however new it is. */
static void take_newcomer(void *env, const struct cn_server_client *c)
{
	struct walk *w = env;

	if (find_known(w->s, c->id) == NULL) {
		take_client(w, c);
	}
}

static void clear_client(void *env, const struct cn_server_client *c)
{
	struct known *k = find_known(env, c->id);

	if (k != NULL) {
		k->base = *c;
	}
}

static void take_clients(const struct cn_control *c, struct cn_map *m)
{
	struct cn_control_stats *s = c->computed;
	struct walk w = {.s = s, .m = m};

	for (uint32_t i = 0; i < s->cap_known; i++) {
		if (s->known[i] != NULL) {
			s->known[i]->seen = false;
		}
	}
	cn_server_each(c->server, take_client, &w);
	for (uint32_t i = 0; i < s->cap_known; i++) {
		if (s->known[i] != NULL && !s->known[i]->seen) {
			drop_known(&w, &s->known[i]);
		}
	}
	set_figure(m, "stats.ipcs.global.active", CN_MAP_U64, s->n_known);
	set_figure(m, "stats.ipcs.global.closed", CN_MAP_U64, s->n_ever - s->n_known - s->n_closed);
}

/* The map's questions. */

static void refresh(void *env, struct cn_map *m)
{
	struct cn_control *c = env;
	const struct cn_links_report *links;
	uint64_t sums[N_SRP] = {0};
	uint64_t tokens = 0;
	uint64_t gathers = 0;

	if (c->planes.stats.map.base == NULL || c->counters.map.base == NULL || c->server == NULL) {
		return; /* not yet, or not any more */
	}
	take_page(c, 0, m, sums);
	take_page(c, 1, m, sums);
	for (size_t i = 0; i < N_SRP; i++) {
		set_figure(m, CN_KEY_NAME("stats.srp.%s", srp[i].name), srp[i].type, sums[i]);
		if (strcmp(srp[i].name, "orf_token_rx") == 0) {
			tokens = sums[i];
		} else if (strcmp(srp[i].name, "continuous_gather") == 0) {
			gathers = sums[i];
		}
	}
	set_measures(c, m, tokens, gathers);
	take_misses(c, m);
	links = cn_control_links(c);
	if (links != NULL && cn_cmap_stats_is_observed(c->stats)) { /* some thirty keys a link */
		cn_link_stats_publish(&c->computed->links, links, c->planes.totem.me, m);
	}
	if (c->now >= c->computed->clients_at) {
		take_clients(c, m);
		c->computed->clients_at = c->now + CLIENTS_INTERVAL;
	} else {
		cn_server_each(c->server, take_newcomer, &(struct walk){.s = c->computed, .m = m});
	}
}

static int clear(void *env, const char *what)
{
	struct cn_control *c = env;
	struct cn_control_stats *s = c->computed;
	bool all = strcmp(what, "all") == 0;
	bool ipc = all || strcmp(what, "ipc") == 0;
	bool totem = all || strcmp(what, "totem") == 0;
	bool misses = all || strcmp(what, "schedmiss") == 0;
	bool knet = all || strcmp(what, "knet") == 0;
	const struct cn_links_report *links = knet ? cn_control_links(c) : NULL;

	for (unsigned which = 0; totem && which < 2; which++) {
		const struct cn_stats_page *p = page_of(c, which);
		for (uint32_t i = 0; i < p->n; i++) {
			if (p->stat[i].gauge == 0) {
				s->base[which].v[i] =
					__atomic_load_n(&p->stat[i].value, __ATOMIC_RELAXED);
			}
		}
	}
	if (ipc) {
		cn_server_each(c->server, clear_client, s);
		s->n_closed = s->n_ever - s->n_known;
		s->clients_at = 0;
	}
	if (misses) {
		s->n_misses = 0;
		s->paused_at = c->now; /* also those that were not looked at yet */
	}
	if (links != NULL) {
		cn_link_stats_clear(&s->links, links);
	}
	s->pauses = UINT64_MAX; /* is looked at again */
	return totem || ipc || misses || knet ? 0 : -ENOENT;
}

static cn_ns clock_now(void *env)
{
	return ((const struct cn_control *)env)->now;
}

const struct cn_cmap_stats_ops cn_control_stats_ops = {
	.refresh = refresh, .clear = clear, .now = clock_now};

int cn_control_stats_open(struct cn_control *c)
{
	c->computed = calloc(1, sizeof *c->computed);
	return c->computed == NULL ? -ENOMEM
				   : cn_cmap_stats_open(&cn_control_stats_ops, c, &c->stats);
}

void cn_control_stats_close(struct cn_control *c)
{
	struct cn_control_stats *s = c->computed;

	cn_cmap_stats_close(c->stats);
	for (uint32_t i = 0; s != NULL && i < s->cap_known; i++) {
		free(s->known[i]);
	}
	if (s != NULL) {
		cn_link_stats_fini(&s->links);
		free(s->known);
	}
	free(s);
	c->stats = NULL;
	c->computed = NULL;
}
