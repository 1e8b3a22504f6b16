/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The wd engine: watches resources, which are keys below `resources.process.` (programs of libsam)
 * and `resources.system.` (the mon engine), and tickles a watchdog device as long as all is well. A
 * resource fails when its state says so, or when it is silent for one and a half of its periods
 * while its state is running; what then happens is its `recovery`.
 */
#include "controlplane/engines/engine.h"
#include "controlplane/engines/host_log.h"
#include "controlplane/engines/wd/wd_action.h"
#include "controlplane/engines/wd/wd_device.h"
#include "rings/base/list.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#define PROCESS "resources.process."
#define SYSTEM  "resources.system."
#define DEVICE  "resources.watchdog_device"
#define TIMEOUT "resources.watchdog_timeout"
/** Timeout of the device [s]: at first, and the bounds. */
#define SECONDS     6u
#define SECONDS_MIN 2u
#define SECONDS_MAX 120u
/** Period of a resource that has none [ms]. */
#define PERIOD 6000u
/** A longer one counts as this [ms]: a day. */
#define PERIOD_MAX 86400000u
/** Resources at most: each change of a key looks through them. */
#define RESOURCES_MAX 1024u

struct resource {
	struct cn_list of;
	bool watched; /**< it runs */
	bool failed;
	bool warned;                   /**< that it has no recovery */
	bool is_excused;               /**< it was silent at the last check, which was late */
	cn_ns period;                  /**< while it is watched; CN_NEVER: it may be silent */
	cn_ns at;                      /**< of the next look; CN_NEVER */
	char path[CN_MAP_KEY_MAX + 1]; /**< of its keys, with the dot at the end */
};

struct wd {
	const struct cn_host *host;
	uint64_t trackers[2];
	struct cn_list resources;
	uint32_t n;
	struct cn_wd_device device;
	uint32_t seconds; /**< that the device is to wait */
	cn_ns period;     /**< of tickles */
	cn_ns at;         /**< of the next, the first of which opens the device; CN_NEVER */
	bool well;
	bool logged_deaf;
	bool logged_full;
};

/* The device. */

static void tickle(struct wd *w)
{
	int rc;

	if (!w->well) {
		cn_host_log(w->host, LOG_ALERT,
			"Watchdog keepalives stopped because a resource failed: this host will be "
			"reset. Stop the daemon to prevent that.");
		w->at = CN_NEVER;
		return;
	}
	w->at = w->host->now(w->host->env) + w->period;
	rc = cn_wd_device_tickle(&w->device);
	if (rc != 0 && !w->logged_deaf) {
		cn_host_log(w->host, LOG_ERR,
			"Watchdog keepalive failed: %s. The watchdog will reset this host; check "
			"the kernel log.",
			strerrordesc_np(-rc));
	}
	w->logged_deaf = rc != 0;
}

/** Reads the device's timeout, and has the key say what holds. */
static int read_timeout(struct wd *w)
{
	uint32_t seconds = cn_map_u32(w->host->keys, TIMEOUT, 0);

	if (seconds >= SECONDS_MIN && seconds <= SECONDS_MAX) {
		w->seconds = seconds;
		return 0;
	}
	if (seconds != 0) {
		cn_host_log(w->host, LOG_WARNING,
			TIMEOUT ": %u is not between %u and %u, %u is used.", seconds, SECONDS_MIN,
			SECONDS_MAX, SECONDS);
	}
	w->seconds = SECONDS;
	return cn_map_set_u32(w->host->keys, TIMEOUT, SECONDS);
}

/** Arms the device, if there is to be one, and tickles it. */
static void open_device(struct wd *w)
{
	const char *path = cn_map_str(w->host->keys, DEVICE);
	uint32_t seconds = w->seconds;
	uint32_t has;
	int rc;

	w->at = CN_NEVER;
	if (path == NULL || path[0] == '\0' || strcmp(path, "off") == 0) {
		return;
	}
	rc = cn_wd_device_open(&w->device, path, seconds);
	if (rc != 0) {
		/* As Corosync: a host without its watchdog still has a cluster. */
		cn_host_log(w->host, LOG_ERR,
			"Cannot open watchdog %s: %s. This host will not be reset if it hangs. "
			"Check resources.watchdog_device.",
			path, strerrordesc_np(-rc));
		return;
	}
	has = cn_wd_device_seconds(&w->device);
	if (!w->device.real) {
		cn_host_log(w->host, LOG_WARNING,
			"%s does not support the watchdog ioctls; sending keepalives anyway. Check "
			"resources.watchdog_device.",
			path);
	} else if (has != 0 && has < seconds) {
		seconds = has;
	}
	cn_host_log(w->host, LOG_NOTICE,
		"Watchdog %s is armed: it resets this host after %u s without a keepalive.", path,
		seconds);
	w->period = CN_MS(1000) * seconds / 2;
	tickle(w);
}

/* Resources. */

static const char *key_of(const struct resource *r, const char *name)
{
	static char key[2 * CN_MAP_KEY_MAX]; /* one thread, and the map copies it */

	(void)snprintf(key, sizeof key, "%s%s", r->path, name);
	return key;
}

/** @return CN_NEVER: a program without health checks, of which only the end counts */
static cn_ns period_of(const struct wd *w, const struct resource *r)
{
	uint64_t ms = cn_map_u64(w->host->keys, key_of(r, "poll_period"), PERIOD);

	if (ms == 0 && strncmp(r->path, PROCESS, strlen(PROCESS)) == 0) {
		return CN_NEVER;
	}
	return CN_MS(ms == 0 ? PERIOD : CN_MIN(ms, PERIOD_MAX));
}

static void act(struct wd *w, const struct resource *r)
{
	const char *recovery = cn_map_str(w->host->keys, key_of(r, "recovery"));
	bool off;
	int rc;

	if (recovery == NULL) {
		return;
	}
	cn_host_log(w->host, LOG_CRIT, "Resource %.*s has failed; its recovery action is %s.",
		(int)strlen(r->path) - 1, r->path, recovery);
	if (strcmp(recovery, "watchdog") == 0 || strcmp(recovery, "quit") == 0) {
		w->well = false; /* the next tickle is none */
		return;
	}
	off = strcmp(recovery, "shutdown") == 0;
	if (off || strcmp(recovery, "reboot") == 0) {
		rc = cn_wd_action(off);
		if (rc != 0) {
			cn_host_log(w->host, LOG_ALERT,
				"This host cannot be %s: %s. Grant CAP_SYS_BOOT, or use recovery: "
				"watchdog.",
				off ? "switched off" : "reset", strerrordesc_np(-rc));
		}
	}
}

static void fail(struct wd *w, struct resource *r)
{
	r->failed = true;
	r->watched = false;
	r->at = CN_NEVER;
	act(w, r);
}

/** Has it written its time, of late? */
static void check(struct wd *w, struct resource *r)
{
	cn_ns now = w->host->now(w->host->env);
	uint64_t last = cn_map_u64(w->host->keys, key_of(r, "last_updated"), 0);
	bool is_silent = last + r->period + r->period / 2 < now;

	/* A check that is late shows that the host may have stood still, and the program with it.
	 * The program gets one more period then, or a pause would reset the host. */
	r->is_excused = is_silent && !r->is_excused && now > r->at + r->period / 4;
	if (is_silent && !r->is_excused) {
		fail(w, r);
		return;
	}
	r->at = now + r->period;
}

/** Begins to watch it, or goes on with another period, once the longer of the two is over. */
static void watch(const struct wd *w, struct resource *r)
{
	cn_ns period = period_of(w, r);
	cn_ns first = period;

	if (r->watched && period == r->period) {
		return;
	}
	if (r->watched && r->period != CN_NEVER) {
		first = CN_MAX(period, r->period);
	}
	r->watched = true;
	r->period = period;
	r->at = first == CN_NEVER ? CN_NEVER : w->host->now(w->host->env) + first;
}

/** Its keys have changed: what is to be done with it? */
static void look(struct wd *w, struct resource *r)
{
	const char *recovery = cn_map_str(w->host->keys, key_of(r, "recovery"));
	bool known = recovery != NULL;
	const char *state = cn_map_str(w->host->keys, key_of(r, "state"));

	if (state != NULL && strcmp(state, "failed") == 0 && known) {
		if (!r->failed) {
			fail(w, r);
		}
		return;
	}
	r->failed = false;
	if (state == NULL || strcmp(state, "running") != 0) {
		r->watched = false;
		r->at = CN_NEVER;
		return;
	}
	if (!known && !r->warned) {
		r->warned = true;
		cn_host_log(w->host, LOG_WARNING,
			"Resource %.*s is not monitored: its recovery key is not set.",
			(int)strlen(r->path) - 1, r->path);
	}
	if (known) {
		watch(w, r);
	}
}

static struct resource *find(struct wd *w, const char *path, size_t len)
{
	CN_LIST_FOREACH (struct resource, r, &w->resources, of) {
		if (strlen(r->path) == len && memcmp(r->path, path, len) == 0) {
			return r;
		}
	}
	return NULL;
}

static struct resource *add(struct wd *w, const char *path, size_t len)
{
	struct resource *r = w->n == RESOURCES_MAX ? NULL : calloc(1, sizeof *r);

	if (w->n == RESOURCES_MAX && !w->logged_full) {
		w->logged_full = true;
		cn_host_log(w->host, LOG_ERR,
			"The limit of %u resources is reached: %.*s is not monitored. Delete "
			"unused resources.",
			w->n, (int)len - 1, path);
	}
	if (r != NULL) {
		memcpy(r->path, path, len);
		r->at = CN_NEVER;
		cn_list_add_tail(&w->resources, &r->of);
		w->n++;
	}
	return r;
}

static void drop(struct wd *w, struct resource *r)
{
	cn_list_del(&r->of);
	w->n--;
	free(r);
}

/** A resource is a key that ends in .state; a client's key may look like anything else. */
static void on_key(void *arg, const struct cn_map_change *c)
{
	struct wd *w = arg;
	const char *dot = strrchr(c->key, '.');
	size_t len = (size_t)(dot - c->key) + 1;
	bool gone = c->event == CN_MAP_DELETE && strcmp(dot, ".state") == 0;
	struct resource *r;

	/* A beat of its heart is looked at when it is due. */
	if (strcmp(dot, ".last_updated") == 0 || strcmp(dot, ".current") == 0) {
		return;
	}
	r = find(w, c->key, len);
	if (r == NULL && !gone && strcmp(dot, ".state") == 0 && len > sizeof SYSTEM) {
		r = add(w, c->key, len);
	}
	if (r != NULL && gone) {
		drop(w, r);
	} else if (r != NULL) {
		look(w, r);
	}
}

/** Those that are there already. */
static void scan(struct wd *w, const char *prefix)
{
	struct cn_map *keys = w->host->keys;
	char key[CN_MAP_KEY_MAX + 1] = "";
	const char *next;
	struct cn_map_value v;

	while ((next = keys->ops->next(keys, prefix, key[0] == '\0' ? NULL : key, &v)) != NULL) {
		(void)strcpy(key, next); /* the map has no longer keys */
		on_key(w, &(struct cn_map_change){.event = CN_MAP_ADD, .key = key, .now = v});
	}
}

/* The module. */

static cn_ns deadline(void *env)
{
	struct wd *w = env;
	cn_ns at = w->at;

	CN_LIST_FOREACH (struct resource, r, &w->resources, of) {
		at = cn_ns_min(at, r->at);
	}
	return at;
}

static void on_time(void *env, cn_ns now)
{
	struct wd *w = env;

	CN_LIST_FOREACH (struct resource, r, &w->resources, of) {
		if (now >= r->at) {
			check(w, r);
		}
	}
	if (now >= w->at && w->device.fd < 0) {
		open_device(w);
	} else if (now >= w->at) {
		tickle(w);
	}
}

static size_t status(void *env, char *buf, size_t cap)
{
	const struct wd *w = env;
	int n = snprintf(buf, cap, "%u resources, %s", w->n,
		w->device.fd < 0 ? "no watchdog"
		: w->well        ? "watchdog armed"
				 : "watchdog keepalives STOPPED");

	return n < 0 ? 0 : CN_MIN((size_t)n, cap);
}

static void engine_exit(void *env)
{
	struct wd *w = env;
	struct cn_map *keys = w->host->keys;

	for (unsigned i = 0; i < CN_ARRAY_LEN(w->trackers); i++) {
		if (w->trackers[i] != 0) {
			(void)keys->ops->untrack(keys, w->trackers[i]); /* it is there */
		}
	}
	CN_LIST_FOREACH_SAFE (struct resource, r, &w->resources, of) {
		drop(w, r);
	}
	cn_wd_device_close(&w->device);
	free(w);
}

static int track(struct wd *w, const char *prefix, uint64_t *ret)
{
	struct cn_map_track t = {.key = prefix,
		.mask = CN_MAP_ADD | CN_MAP_MODIFY | CN_MAP_DELETE | CN_MAP_PREFIX,
		.fn = on_key,
		.arg = w};

	return w->host->keys->ops->track(w->host->keys, &t, ret);
}

static int engine_init(const struct cn_host *host, void **ret)
{
	struct wd *w;
	int rc;

	if (host->abi != CN_ENGINE_ABI || host->size < sizeof *host) {
		return -ENOTSUP;
	}
	w = calloc(1, sizeof *w);
	if (w == NULL) {
		return -ENOMEM;
	}
	w->host = host;
	w->device.fd = -1;
	/* As soon as the loop runs: nobody tickles while the other engines start. */
	w->at = 0;
	w->well = true;
	cn_list_init(&w->resources);
	rc = track(w, PROCESS, &w->trackers[0]);
	if (rc == 0) {
		rc = track(w, SYSTEM, &w->trackers[1]);
	}
	if (rc == 0) {
		rc = read_timeout(w);
	}
	if (rc != 0) {
		engine_exit(w);
		return rc;
	}
	scan(w, PROCESS);
	scan(w, SYSTEM);
	*ret = w;
	return 0;
}

static const struct cn_engine_control control = {
	.status = status, .deadline = deadline, .on_time = on_time};

/** Behind mon: what that has found beyond its limit counts from the start. */
static const char *const needs[] = {"mon", NULL};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "wd",
	.service = CN_SERVICE_WD,
	/* It stops first: nobody tickles while the others do, and they may wait for a disk. */
	.priority = UINT16_MAX,
	.plane = CN_PLANE_CONTROL,
	.needs = needs,
	.init = engine_init,
	.exit = engine_exit,
	.control = &control,
};
