/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The engine loader. Notes cross in a ring of fixed places, tagged with the engine; memory goes the
 * other way in whole chunks, which are freed at the end.
 */
#include "controlplane/engines/loader.h"

#include "rings/base/assert.h"
#include "rings/ring/spsc.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

/** Bytes of one note. */
#define NOTE_MAX 180u
/** Most notes under way. */
#define NOTES_CAP 32768u
/** Room that delivery waits for: what one message can cause. */
#define NOTES_RESERVE 8192u

struct note {
	uint16_t idx;
	uint16_t len;
	uint8_t data[NOTE_MAX];
};

/** One engine; env of its struct cn_host. */
struct slot {
	struct cn_loader_engine pub;
	struct cn_host host;
	struct cn_loader *loader;
	uint32_t idx;
	bool started;
	uint32_t order; /**< in which it was started */
	size_t unasked; /**< memory that it wants but that could not be requested yet [bytes]; role
			   data */
	void *dl;
	char path[PATH_MAX];
};

struct chunk {
	struct chunk *next;
};

struct cn_loader {
	const struct cn_loader_ops *ops;
	void *env;
	struct cn_spsc *notes;
	bool told; /**< the control thread has been told of notes; written by both, atomically */
	uint64_t n_lost;  /**< calls of note() that had no room; written by role data */
	bool any_unasked; /**< some slot has `unasked`; role data */
	uint64_t n_lost_logged;
	struct chunk *chunks;
	uint32_t n;
	struct slot *slots[CN_SERVICES_MAX]; /**< [n] by service number */
	uint32_t n_idle;
	struct slot *idle[CN_SERVICES_MAX]; /**< [n_idle] that are not configured */
	uint32_t n_started;
	uint64_t n_refused;
	struct cn_quorum quorum;
	bool has_votes;                        /**< the provider's `quorate` */
	uint32_t quorum_members[CN_NODES_MAX]; /**< the view's */
};

/* Host operations. */

/** Tells the control thread of notes, once until it takes them. */
static void tell(struct cn_loader *l)
{
	/* Pairs with the exchange in cn_loader_drain(): no note goes unnoticed. */
	if (!__atomic_exchange_n(&l->told, true, __ATOMIC_ACQ_REL)) {
		l->ops->notes(l->env);
	}
}

static bool host_note(void *env, const void *data, uint32_t len)
{
	struct slot *s = env;
	struct cn_loader *l = s->loader;
	struct note n = {.idx = (uint16_t)s->idx, .len = (uint16_t)len};

	cn_assert(len <= NOTE_MAX);
	memcpy(n.data, data, len);
	if (cn_spsc_enqueue(l->notes, &n, 1) != 1) {
		(void)__atomic_fetch_add(&l->n_lost, 1, __ATOMIC_RELAXED);
		return false;
	}
	tell(l);
	return true;
}

static void host_want(void *env, size_t bytes)
{
	struct slot *s = env;

	if (!s->loader->ops->want(s->loader->env, s->idx, bytes)) {
		s->unasked = bytes;
		s->loader->any_unasked = true;
	}
}

static void host_reply(void *env, uint64_t client, uint32_t error, const void *data, uint32_t len)
{
	struct slot *s = env;

	s->loader->ops->reply(s->loader->env, client, error, data, len);
}

static void host_log(void *env, int priority, const char *text)
{
	struct slot *s = env;

	s->loader->ops->log(s->loader->env, priority, text);
}

static cn_ns host_now(void *env)
{
	const struct cn_loader *l = ((struct slot *)env)->loader;

	return l->ops->now(l->env);
}

static int host_wake_on(void *env, int eventfd)
{
	const struct cn_loader *l = ((struct slot *)env)->loader;

	return l->ops->wake_on(l->env, eventfd);
}

static void host_stop(void *env, int status)
{
	const struct cn_loader *l = ((struct slot *)env)->loader;

	l->ops->stop(l->env, status);
}

static const struct cn_quorum *host_quorum(void *env)
{
	return &((struct slot *)env)->loader->quorum;
}

static bool host_send(void *env, uint16_t function, const void *body, uint32_t len, bool safe)
{
	struct slot *s = env;
	struct cn_loader_msg m = {.service = s->pub.engine->service,
		.function = function,
		.body = body,
		.len = len,
		.safe = safe};

	return s->loader->ops->send(s->loader->env, &m);
}

static bool host_sync_send(void *env, uint16_t function, const void *body, uint32_t len)
{
	struct slot *s = env;
	struct cn_loader_msg m = {
		.service = s->pub.engine->service, .function = function, .body = body, .len = len};

	return s->loader->ops->sync_send(s->loader->env, &m);
}

static void host_sync_done(void *env)
{
	struct slot *s = env;

	s->loader->ops->sync_done(s->loader->env, s->pub.engine->service);
}

static void report_quorum(const struct cn_loader *l)
{
	for (uint32_t i = 0; i < l->n; i++) {
		const struct cn_loader_engine *p = &l->slots[i]->pub;
		if (p->e != NULL && p->engine->control != NULL &&
			p->engine->control->quorum != NULL) {
			p->engine->control->quorum(p->e, &l->quorum);
		}
	}
}

static void host_quorum_set(void *env, const struct cn_quorum *q)
{
	struct cn_loader *l = ((struct slot *)env)->loader;

	cn_assert(q->view.n_members <= CN_NODES_MAX);
	l->has_votes = q->quorate;
	l->quorum.quorate = q->quorate && !l->quorum.suspended;
	l->quorum.view = q->view;
	memmove(l->quorum_members, q->view.members, q->view.n_members * sizeof(uint32_t));
	l->quorum.view.members = l->quorum_members;
	l->quorum.view.n_trans = 0;
	l->quorum.view.trans = NULL;
	report_quorum(l);
}

void cn_loader_suspend_quorum(struct cn_loader *l, bool suspended)
{
	l->quorum.suspended = suspended;
	if (l->has_votes && l->quorum.view.n_members != 0) {
		l->quorum.quorate = !suspended;
		report_quorum(l);
	}
}

bool cn_loader_has_votes(const struct cn_loader *l)
{
	return l->has_votes;
}

void cn_loader_took(struct cn_loader *l, enum cn_verdict v)
{
	l->n_refused += v != CN_OK;
}

uint64_t cn_loader_refused(const struct cn_loader *l)
{
	return l->n_refused;
}

const struct cn_quorum *cn_loader_quorum(const struct cn_loader *l)
{
	return &l->quorum;
}

uint32_t cn_loader_slow_readers(const struct cn_loader *l, struct cn_slow_reader *ret, uint32_t cap)
{
	const struct cn_loader_engine *cpg = cn_loader_find(l, CN_SERVICE_CPG);

	if (cpg == NULL) {
		return 0;
	}
	return cpg->engine->backpressure->slow_readers(cpg->e, ret, cap);
}

void cn_loader_replicas(const struct cn_loader *l, cn_known_replica_fn fn, void *env)
{
	const struct cn_loader_engine *cpg = cn_loader_find(l, CN_SERVICE_CPG);

	if (cpg != NULL) {
		cpg->engine->replicas->each(cpg->e, fn, env);
	}
}

void cn_loader_drain(struct cn_loader *l)
{
	uint64_t lost = __atomic_load_n(&l->n_lost, __ATOMIC_RELAXED);
	struct note n;

	if (lost != l->n_lost_logged) {
		l->n_lost_logged = lost;
		l->ops->log(l->env, LOG_WARNING,
			"engines: the event queue to the control thread is full; delivery is "
			"suspended until it drains");
	}
	(void)__atomic_exchange_n(&l->told, false, __ATOMIC_ACQ_REL);
	while (cn_spsc_dequeue(l->notes, &n, 1) == 1) {
		const struct cn_loader_engine *p = &l->slots[n.idx]->pub;
		if (p->engine->control != NULL && p->engine->control->note != NULL) {
			p->engine->control->note(p->e, n.data, n.len);
		}
	}
}

static CN_NOINLINE void ask_again(struct cn_loader *l)
{
	l->any_unasked = false;
	for (uint32_t i = 0; i < l->n; i++) {
		struct slot *s = l->slots[i];
		if (s->unasked != 0 && l->ops->want(l->env, i, s->unasked)) {
			s->unasked = 0;
		}
		l->any_unasked |= s->unasked != 0;
	}
}

bool cn_loader_has_room(struct cn_loader *l)
{
	if (CN_UNLIKELY(l->any_unasked)) {
		ask_again(l);
	}
	return cn_spsc_has_room(l->notes, NOTES_RESERVE);
}

void *cn_loader_alloc(struct cn_loader *l, uint32_t idx, size_t bytes)
{
	struct chunk *c = calloc(1, sizeof(max_align_t) + bytes);

	cn_assert(idx < l->n);
	_Static_assert(sizeof(max_align_t) >= sizeof(struct chunk), "the chunk's head fits");
	if (c == NULL) {
		return NULL;
	}
	c->next = l->chunks;
	l->chunks = c;
	return (uint8_t *)c + sizeof(max_align_t);
}

/* Loading. */

static bool has_sync(const struct cn_engine *e)
{
	const struct cn_engine_ordered *o = e->ordered;
	bool data = e->plane == CN_PLANE_DATA;

	return o != NULL && o->sync_init != NULL && o->sync_activate != NULL &&
	       o->sync_abort != NULL &&
	       (data ? o->sync_next != NULL && o->sync_sent != NULL : o->sync_process != NULL);
}

/** Checks a module's table. @return NULL: fine; else what is wrong */
static const char *check_engine(const struct cn_loader *l, const struct cn_engine *e)
{
	if (e == NULL) {
		return "exports no cn_engine_v1";
	}
	if (e->abi != CN_ENGINE_ABI || e->size < sizeof *e) {
		return "was built against another version of engine.h: rebuild it";
	}
	if (e->service == CN_SERVICE_CPG && e->hot_ring == NULL) {
		return "has the service number of cpg, which only the daemon's own cpg.so can "
		       "serve";
	}
	if (e->name == NULL || e->init == NULL || e->exit == NULL) {
		return "lacks a name, or an init or exit function";
	}
	if (e->service >= CN_SERVICES_MAX) {
		return "names a service number that does not exist";
	}
	if (e->plane == CN_PLANE_DATA && (e->ordered == NULL || e->ordered->message == NULL)) {
		return "has no handler for its messages";
	}
	if (e->sync && !has_sync(e)) {
		return "takes part in synchronisation without handlers for it";
	}
	if (cn_loader_find(l, e->service) != NULL) {
		return "has the service number of another engine";
	}
	return NULL;
}

/** Opens one module, not started yet. */
static int open_module(struct cn_loader *l, const struct cn_loader_conf *conf, const char *file,
	char *errbuf, size_t errlen)
{
	struct slot *s = calloc(1, sizeof *s);
	const char *wrong;

	if (s == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	(void)snprintf(
		s->path, sizeof s->path, "%s/%s", conf->dir, file); /* a cut path fails to open */
	s->dl = dlopen(s->path, RTLD_NOW | RTLD_LOCAL);
	if (s->dl == NULL) {
		(void)snprintf(errbuf, errlen, "%s",
			dlerror()); // NOLINT(concurrency-mt-unsafe): one thread
		free(s);
		return -ENOEXEC;
	}
	s->pub.engine = dlsym(s->dl, "cn_engine_v1");
	s->pub.path = s->path;
	wrong = l->n == CN_SERVICES_MAX ? "exceeds the maximum number of engines"
					: check_engine(l, s->pub.engine);
	if (wrong != NULL) {
		(void)snprintf(errbuf, errlen, "engine %s %s", s->path, wrong);
		(void)dlclose(s->dl);
		free(s);
		return -EINVAL;
	}
	s->loader = l;
	s->host = (struct cn_host){.size = sizeof s->host,
		.abi = CN_ENGINE_ABI,
		.node = conf->node,
		.env = s,
		.clients = conf->clients,
		.note = host_note,
		.want = host_want,
		.reply = host_reply,
		.log = host_log,
		.now = host_now,
		.keys = conf->keys,
		.stats = conf->stats,
		.quorum = host_quorum,
		.stop = host_stop,
		.send = host_send,
		.sync_send = host_sync_send,
		.sync_done = host_sync_done,
		.quorum_set = host_quorum_set,
		.manage = conf->manage,
		.state_dir = conf->state_dir,
		.wake_on = host_wake_on};
	l->slots[l->n++] = s;
	return 0;
}

static int by_service(const void *a, const void *b)
{
	const struct slot *x = *(struct slot *const *)a;
	const struct slot *y = *(struct slot *const *)b;

	return (int)x->pub.engine->service - (int)y->pub.engine->service;
}

static int open_all(
	struct cn_loader *l, const struct cn_loader_conf *conf, char *errbuf, size_t errlen)
{
	DIR *d = opendir(conf->dir);
	const struct dirent *e;
	int rc = 0;

	if (d == NULL) {
		rc = -errno;
		(void)snprintf(
			errbuf, errlen, "engine directory %s: %s", conf->dir, strerrordesc_np(-rc));
		return rc;
	}
	while (rc == 0 && (e = readdir(d)) != NULL) { // NOLINT(concurrency-mt-unsafe): own stream
		size_t len = strlen(e->d_name);
		if (len > 3 && strcmp(e->d_name + len - 3, ".so") == 0) {
			rc = open_module(l, conf, e->d_name, errbuf, errlen);
		}
	}
	(void)closedir(d);
	if (rc == 0 && l->n == 0) {
		(void)snprintf(errbuf, errlen,
			"engine directory %s contains no engine: check the installation, or -E",
			conf->dir);
		return -ENOENT;
	}
	qsort(l->slots, l->n, sizeof(struct slot *), by_service);
	return rc;
}

static struct slot *by_name(const struct cn_loader *l, const char *name)
{
	for (uint32_t i = 0; i < l->n; i++) {
		if (strcmp(l->slots[i]->pub.engine->name, name) == 0) {
			return l->slots[i];
		}
	}
	return NULL;
}

/** What an engine still waits for. */
enum waits { WAITS_NOT, WAITS_FOR_START, WAITS_IN_VAIN };

/** @param ret_name the first engine that does not run, if it waits */
static enum waits waits(const struct cn_loader *l, const struct slot *s, const char **ret_name)
{
	for (const char *const *n = s->pub.engine->needs; n != NULL && *n != NULL; n++) {
		const struct slot *other = by_name(l, *n);
		if (other == NULL || !other->started) {
			*ret_name = *n;
			return other == NULL ? WAITS_IN_VAIN : WAITS_FOR_START;
		}
	}
	return WAITS_NOT;
}

/** Puts an engine aside that is not configured; its module stays open. */
static void put_aside(struct cn_loader *l, uint32_t i)
{
	l->idle[l->n_idle++] = l->slots[i];
	l->n--;
	memmove(&l->slots[i], &l->slots[i + 1], (l->n - i) * sizeof(struct slot *));
}

static bool is_idle(const struct cn_loader *l, const char *name)
{
	for (uint32_t i = 0; i < l->n_idle; i++) {
		if (strcmp(l->idle[i]->pub.engine->name, name) == 0) {
			return true;
		}
	}
	return false;
}

/** Starts the first engine that can be, or puts it aside. @return 1: one; 0: none; -errno */
static int start_one(struct cn_loader *l, char *errbuf, size_t errlen)
{
	const char *name = "";

	for (uint32_t i = 0; i < l->n; i++) {
		struct slot *s = l->slots[i];
		enum waits w = s->started ? WAITS_FOR_START : waits(l, s, &name);
		int rc;
		if (w == WAITS_IN_VAIN && is_idle(l, name)) {
			put_aside(l, i);
			return 1;
		}
		if (w != WAITS_NOT) {
			continue;
		}
		rc = s->pub.engine->init(&s->host, &s->pub.e);
		if (rc == -ENODEV) {
			put_aside(l, i);
			return 1;
		}
		if (rc != 0) {
			(void)snprintf(errbuf, errlen, "engine %s failed to start: %s", s->path,
				strerrordesc_np(-rc));
			return rc;
		}
		s->started = true;
		s->order = l->n_started++;
		return 1;
	}
	return 0;
}

static int start_all(struct cn_loader *l, char *errbuf, size_t errlen)
{
	int rc;

	while ((rc = start_one(l, errbuf, errlen)) > 0) {
	}
	for (uint32_t i = 0; rc == 0 && i < l->n; i++) {
		struct slot *s = l->slots[i];
		const char *name = "";
		s->idx = i;
		if (!s->started) {
			(void)waits(l, s, &name); /* it does, or it would run */
			(void)snprintf(errbuf, errlen, "engine %s needs engine %s, which %s",
				s->path, name,
				by_name(l, name) == NULL ? "is not installed"
							 : "has unmet or circular dependencies");
			rc = -ENOENT;
		}
	}
	return rc;
}

int cn_loader_open(const struct cn_loader_conf *conf, const struct cn_loader_ops *ops, void *env,
	struct cn_loader **ret, char *errbuf, size_t errlen)
{
	struct cn_loader *l = calloc(1, sizeof *l);
	void *mem = aligned_alloc(CN_CACHE_LINE, cn_spsc_size(NOTES_CAP, sizeof(struct note)));
	int rc = -ENOMEM;

	cn_assert(conf->size == sizeof *conf);
	if (l != NULL && mem != NULL) {
		l->ops = ops;
		l->env = env;
		l->notes = cn_spsc_init(mem, NOTES_CAP, sizeof(struct note));
		l->quorum.quorate = true;
		l->has_votes = true;
		l->quorum.view.members = l->quorum_members;
		rc = open_all(l, conf, errbuf, errlen);
		if (rc == 0) {
			rc = start_all(l, errbuf, errlen);
		}
	} else {
		(void)snprintf(errbuf, errlen, "out of memory");
		free(mem);
	}
	if (rc != 0) {
		cn_loader_close(l);
		return rc;
	}
	*ret = l;
	return 0;
}

int cn_loader_check(const char *dir, char *errbuf, size_t errlen)
{
	struct cn_loader *l = calloc(1, sizeof *l);

	if (l == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	int rc = open_all(l, &(struct cn_loader_conf){.dir = dir}, errbuf, errlen);
	if (rc == -ENOENT && access(dir, F_OK) == 0) {
		rc = -ENODATA;
	}
	for (uint32_t i = 0; rc == 0 && i < l->n; i++) {
		const char *const *name = l->slots[i]->pub.engine->needs;
		while (name != NULL && *name != NULL && by_name(l, *name) != NULL) {
			name++;
		}
		if (name != NULL && *name != NULL) {
			(void)snprintf(errbuf, errlen,
				"engine %s needs engine %s, which is not installed",
				l->slots[i]->path, *name);
			rc = -ENOENT;
		}
	}
	cn_loader_close(l);
	return rc;
}

/** Whether an engine that runs needs this one. */
static bool is_needed(const struct cn_loader *l, const struct slot *s)
{
	for (uint32_t i = 0; i < l->n; i++) {
		const char *const *n = l->slots[i]->pub.engine->needs;
		if (l->slots[i]->pub.e == NULL) {
			continue;
		}
		for (; n != NULL && *n != NULL; n++) {
			if (strcmp(*n, s->pub.engine->name) == 0) {
				return true;
			}
		}
	}
	return false;
}

/**
 * Stops the engine with the highest priority that still runs and that no other needs; of equal ones
 * the one that was started last.
 *
 * @return false: none runs
 */
static bool stop_one(struct cn_loader *l)
{
	struct slot *best = NULL;

	for (uint32_t i = 0; i < l->n; i++) {
		struct slot *s = l->slots[i];
		if (s->pub.e == NULL || is_needed(l, s)) {
			continue;
		}
		if (best == NULL || s->pub.engine->priority > best->pub.engine->priority ||
			(s->pub.engine->priority == best->pub.engine->priority &&
				s->order > best->order)) {
			best = s;
		}
	}
	if (best == NULL) {
		return false;
	}
	best->pub.engine->exit(best->pub.e);
	best->pub.e = NULL;
	return true;
}

void cn_loader_close(struct cn_loader *l)
{
	if (l == NULL) {
		return;
	}
	while (stop_one(l)) {
	}
	for (uint32_t i = 0; i < l->n; i++) {
		(void)dlclose(l->slots[i]->dl);
		free(l->slots[i]);
	}
	for (uint32_t i = 0; i < l->n_idle; i++) {
		(void)dlclose(l->idle[i]->dl);
		free(l->idle[i]);
	}
	while (l->chunks != NULL) {
		struct chunk *c = l->chunks;
		l->chunks = c->next;
		free(c);
	}
	free(l->notes);
	free(l);
}

uint32_t cn_loader_count(const struct cn_loader *l)
{
	return l->n;
}

const struct cn_loader_engine *cn_loader_get(const struct cn_loader *l, uint32_t idx)
{
	cn_assert(idx < l->n);
	return &l->slots[idx]->pub;
}

const struct cn_engine *cn_loader_idle(const struct cn_loader *l, uint32_t n)
{
	return n < l->n_idle ? l->idle[n]->pub.engine : NULL;
}

const struct cn_loader_engine *cn_loader_find(const struct cn_loader *l, uint16_t service)
{
	for (uint32_t i = 0; i < l->n; i++) {
		if (l->slots[i]->pub.engine->service == service) {
			return &l->slots[i]->pub;
		}
	}
	return NULL;
}
