/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Log lines and keys about files that cannot be written; see file_health.h. Touches no file.
 */
#include "controlplane/storage/file_health.h"

#include <stdio.h>
#include <syslog.h>

/** Sets one key of a file, or deletes it if the file can be written. */
static void publish_key(const struct cn_file_health *h, const char *field, enum cn_map_type type,
	const void *data, size_t len)
{
	struct cn_map_value v = {.type = type, .len = (uint32_t)len, .data = data};
	char key[CN_MAP_KEY_MAX + 1];

	(void)snprintf(key, sizeof key, CN_FILE_HEALTH_PREFIX "%s.%s", h->name, field);
	/* Without memory the key is missing; the log still has the fault. */
	(void)(h->error != 0 ? h->keys->ops->set(h->keys, key, &v)
			     : h->keys->ops->del(h->keys, key));
}

static void publish(const struct cn_file_health *h)
{
	uint32_t error = (uint32_t)h->error;

	publish_key(h, "path", CN_MAP_STR, h->path, strlen(h->path) + 1);
	publish_key(h, "effect", CN_MAP_STR, h->effect, strlen(h->effect) + 1);
	publish_key(h, "errno", CN_MAP_U32, &error, sizeof error);
}

static void log_change(struct cn_file_health *h, cn_ns now)
{
	char text[PATH_MAX + 512];

	if (h->error == 0) {
		(void)snprintf(text, sizeof text, "%s can be written again.", h->path);
	} else if (cn_ratelimit_admit(
			   &h->limit, now, CN_FILE_HEALTH_INTERVAL, CN_FILE_HEALTH_LINES)) {
		(void)snprintf(text, sizeof text, "Cannot write %s: %s. %s %s", h->path,
			cn_file_health_cause(h->error), h->effect, cn_file_health_remedy(h->error));
	} else {
		return; /* a fault that lasts is logged in the next interval */
	}
	h->logged = h->error;
	h->log(h->env, h->error == 0 ? LOG_NOTICE : LOG_WARNING, text);
}

void cn_file_health_report(struct cn_file_health *h, int rc, cn_ns now)
{
	if (h->error != -rc) {
		h->error = -rc;
		publish(h);
	}
	if (h->logged != h->error) {
		log_change(h, now);
	}
}

void cn_file_health_forget(struct cn_file_health *h)
{
	h->logged = 0;
	cn_file_health_report(h, 0, 0);
}

/** Copies the string key STEM + field; ret stays as it is if there is none. */
static void copy_text(
	struct cn_map *keys, const char *stem, const char *field, char *ret, size_t cap)
{
	char key[2 * CN_MAP_KEY_MAX];
	const char *text;

	(void)snprintf(key, sizeof key, "%s%s", stem, field);
	text = cn_map_str(keys, key);
	if (text != NULL) {
		(void)snprintf(ret, cap, "%s", text);
	}
}

uint32_t cn_file_health_faults(struct cn_map *keys, struct cn_file_fault *ret, uint32_t cap)
{
	const char *key = NULL;
	uint32_t n = 0;

	while (n < cap && (key = keys->ops->next(keys, CN_FILE_HEALTH_PREFIX, key, NULL)) != NULL) {
		const char *field = strrchr(key, '.') + 1;
		char stem[CN_MAP_KEY_MAX + 1];
		if (strcmp(field, "errno") != 0) {
			continue;
		}
		(void)snprintf(stem, sizeof stem, "%.*s", (int)(field - key), key);
		ret[n] = (struct cn_file_fault){.error = (int32_t)cn_map_u32(keys, key, EIO)};
		copy_text(keys, stem, "path", ret[n].path, sizeof ret[n].path);
		copy_text(keys, stem, "effect", ret[n].effect, sizeof ret[n].effect);
		n++;
	}
	return n;
}

const char *cn_file_health_cause(int error)
{
	const char *text =
		error == ETIMEDOUT ? "The disk does not respond" : strerrordesc_np(error);

	return text != NULL ? text : "Unknown error";
}

const char *cn_file_health_remedy(int error)
{
	switch (error) {
	case ENOSPC:
		return "Free space or inodes on that file system.";
	case EDQUOT:
		return "Free space on that file system, or raise the quota.";
	case EROFS:
		return "Check the file system and remount it read-write.";
	case EFBIG:
		return "Raise the daemon's file size limit.";
	case ENOMEM:
		return "Free memory on this host.";
	case EACCES:
	case EPERM:
	case ENOENT:
	case ENOTDIR:
	case EISDIR:
		return "Check the path and its permissions.";
	default:
		return "Check the disk and the kernel log.";
	}
}
