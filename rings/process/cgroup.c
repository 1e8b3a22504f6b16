/* SPDX-License-Identifier: BSD-3-Clause */
/* The control groups of this process; see cgroup.h. */
#include "rings/process/cgroup.h"

#include "rings/base/bits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct memory_limit {
	bool is_v2;
	const char *file;
	const char *name;
} memory_limits[] = {
	{true, "memory.max", "the control group's memory.max"},
	{true, "memory.high", "the control group's memory.high"},
	{false, "memory.limit_in_bytes", "the control group's memory.limit_in_bytes"},
};

static FILE *open_file(const char *prefix, const char *name)
{
	char path[2 * PATH_MAX];

	(void)snprintf(path, sizeof path, "%s%s", prefix, name);
	return fopen(path, "re");
}

int64_t cn_cgroup_number(const char *prefix, const char *name, const char *key)
{
	FILE *f = open_file(prefix, name);
	size_t key_len = strlen(key);
	int64_t value = -1;
	char line[128];

	if (f == NULL) {
		return -1;
	}
	while (fgets(line, sizeof line, f) != NULL) {
		if (strncmp(line, key, key_len) == 0) {
			char *end;
			int64_t number = strtoll(line + key_len, &end, 10);

			value = end != line + key_len ? number : -1;
			break;
		}
	}
	(void)fclose(f); /* only read */
	return value;
}

static bool lists(char *controllers, const char *controller)
{
	while (controllers != NULL) {
		if (strcmp(strsep(&controllers, ","), controller) == 0) {
			return true;
		}
	}
	return false;
}

/** Beside hierarchies of version 1, that of version 2 has a folder of its own. */
static const char *v2_folder(const char *root)
{
	FILE *f = open_file(root, "/sys/fs/cgroup/unified/cgroup.procs");

	if (f == NULL) {
		return "";
	}
	(void)fclose(f); /* only read */
	return "/unified";
}

bool cn_cgroup_find(const char *root, const char *controller, struct cn_cgroup *ret)
{
	FILE *f = open_file(root, "/proc/self/cgroup");
	char line[PATH_MAX / 2];
	bool found = false;

	if (f == NULL) {
		return false;
	}
	/* A controller that a hierarchy of version 1 has is absent from that of version 2. */
	while ((!found || ret->is_v2) && fgets(line, sizeof line, f) != NULL) {
		char *path = line; /* ID:CONTROLLERS:PATH */

		line[strcspn(line, "\n")] = '\0';
		(void)strsep(&path, ":");
		char *controllers = strsep(&path, ":");
		bool is_v2 = path != NULL && controllers[0] == '\0';
		if (path == NULL || path[0] != '/' || !(is_v2 || lists(controllers, controller))) {
			continue;
		}
		int len = snprintf(ret->dir, sizeof ret->dir, "%s/sys/fs/cgroup%s%s%s/", root,
			is_v2 ? v2_folder(root) : "/", is_v2 ? "" : controller,
			path[1] != '\0' ? path : "");
		found = (size_t)len < sizeof ret->dir;
		ret->top_len = (size_t)len - (path[1] != '\0' ? strlen(path) : 0);
		ret->is_v2 = is_v2;
	}
	(void)fclose(f); /* only read */
	return found;
}

bool cn_cgroup_up(struct cn_cgroup *g)
{
	size_t len = strlen(g->dir);

	if (len <= g->top_len) {
		return false;
	}
	do {
		g->dir[--len] = '\0';
	} while (g->dir[len - 1] != '/');
	return true;
}

/** @return the period of a group's CPU quota [us]; in version 2 it follows the quota on its line */
static int64_t quota_period(const struct cn_cgroup *g, int64_t quota)
{
	char key[32];

	(void)snprintf(key, sizeof key, "%" PRId64 " ", quota);
	return g->is_v2 ? cn_cgroup_number(g->dir, "cpu.max", key)
			: cn_cgroup_number(g->dir, "cpu.cfs_period_us", "");
}

bool cn_cgroup_throttles(const char *root, uint32_t n_spinning, char *why, size_t cap)
{
	struct cn_cgroup g;

	for (bool more = n_spinning != 0 && cn_cgroup_find(root, "cpu", &g); more;
		more = cn_cgroup_up(&g)) {
		const char *file = g.is_v2 ? "cpu.max" : "cpu.cfs_quota_us";
		int64_t quota = cn_cgroup_number(g.dir, file, "");
		int64_t period = quota > 0 ? quota_period(&g, quota) : 0;

		if (period > 0 && quota <= period * n_spinning) {
			(void)snprintf(why, cap,
				"the control group allows %" PRId64
				" us of CPU time in every %" PRId64
				" us, which busy-polling uses up, so the ring pauses in each "
				"period: "
				"raise or remove %.120s%s",
				quota, period, g.dir, file);
			return true;
		}
	}
	return false;
}

/** @return what a group holds and the kernel cannot simply drop [bytes] */
static int64_t memory_used(const struct cn_cgroup *g)
{
	int64_t all =
		cn_cgroup_number(g->dir, g->is_v2 ? "memory.current" : "memory.usage_in_bytes", "");
	int64_t cache = cn_cgroup_number(
		g->dir, "memory.stat", g->is_v2 ? "inactive_file " : "total_inactive_file ");

	return CN_MAX(CN_MAX(all, 0) - CN_MAX(cache, 0), 0);
}

static void apply_limits(const struct cn_cgroup *g, struct cn_memory_room *room)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(memory_limits); i++) {
		const struct memory_limit *m = &memory_limits[i];
		int64_t limit = m->is_v2 == g->is_v2 ? cn_cgroup_number(g->dir, m->file, "") : -1;

		if (limit < 0 || limit > INT64_MAX / 2) { /* version 1 writes "none" as a number */
			continue;
		}
		int64_t left = limit - memory_used(g);
		left = CN_MAX(left, 0);
		if ((uint64_t)left < room->bytes) {
			*room = (struct cn_memory_room){.bytes = (uint64_t)left, .limit = m->name};
		}
	}
}

struct cn_memory_room cn_cgroup_memory_room(const char *root)
{
	int64_t kib = cn_cgroup_number(root, "/proc/meminfo", "MemAvailable:");
	struct cn_memory_room room = {
		.bytes = kib >= 0 ? (uint64_t)kib << 10 : UINT64_MAX, .limit = "the host"};
	struct cn_cgroup g;

	/* A container may see its own group at the top, and nothing at the path that it is told. */
	for (bool more = cn_cgroup_find(root, "memory", &g); more; more = cn_cgroup_up(&g)) {
		apply_limits(&g, &room);
	}
	return room;
}
