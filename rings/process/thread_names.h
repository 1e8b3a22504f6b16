/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the threads of another library in this process, by an extended pattern of fnmatch(). */
#ifndef CN_THREAD_NAMES_H
#define CN_THREAD_NAMES_H

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

/** The control thread of an embedded node. */
#define CN_THREAD_NAMES_CONTROL "coronet-control"

/** @param task an entry of /proc/self/task. @return whether its name matches. @role any */
static inline bool cn_thread_names_match(const char *task, const char *pattern)
{
	char text[NAME_MAX + sizeof "/proc/self/task//comm"];

	(void)snprintf(text, sizeof text, "/proc/self/task/%s/comm", task);
	FILE *f = fopen(text, "re");
	if (f == NULL) {
		return false;
	}
	bool matches =
		fscanf(f, "%63[^\n]", text) == 1 && fnmatch(pattern, text, FNM_EXTMATCH) == 0;
	(void)fclose(f); /* only read */
	return matches;
}

/** @return the next thread whose name matches, or 0. @role any */
static inline pid_t cn_thread_names_next(DIR *tasks, const char *pattern)
{
	const struct dirent *task;

	/* NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is this thread's */
	while ((task = readdir(tasks)) != NULL) {
		if (task->d_name[0] != '.' && cn_thread_names_match(task->d_name, pattern)) {
			return (pid_t)strtol(task->d_name, NULL, 10);
		}
	}
	return 0;
}

/** @return the first thread whose name matches, or 0. @role any */
static inline pid_t cn_thread_names_find(const char *pattern)
{
	DIR *tasks = opendir("/proc/self/task");

	if (tasks == NULL) {
		return 0;
	}
	pid_t id = cn_thread_names_next(tasks, pattern);
	(void)closedir(tasks); /* only read */
	return id;
}

#endif
