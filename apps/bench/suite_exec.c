/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the suite's program and starts it; see suite_exec.h.
 */
#include "apps/bench/suite_exec.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A coronet-bench that is compiled by hand uses the suite of the packages. */
#ifndef CN_SUITE_DIR
#define CN_SUITE_DIR "/usr/libexec/coronet/bench-suite"
#endif

int cn_suite_exec(int n_words, char **words)
{
	char self[PATH_MAX];
	char script[PATH_MAX + sizeof "/suite/main.py"];
	char *head[] = {(char[]){"python3"}, (char[]){"-BEs"}, script, self};
	size_t n_head = sizeof head / sizeof head[0];
	char **argv = calloc(n_head + (size_t)n_words + 1, sizeof *argv);

	if (argv == NULL || realpath("/proc/self/exe", self) == NULL) {
		perror("coronet-bench: suite");
		goto out;
	}
	/* In a build directory the suite lies beside this program. */
	(void)snprintf(script, sizeof script, "%.*s/suite/main.py",
		(int)(strrchr(self, '/') - self), self);
	if (access(script, R_OK) != 0) {
		(void)snprintf(script, sizeof script, "%s/main.py", CN_SUITE_DIR);
	}
	memcpy(argv, head, sizeof head);
	memcpy(argv + n_head, words, (size_t)n_words * sizeof *argv);
	(void)execvp(argv[0], argv);
	perror("coronet-bench: the suite needs python3");
out:
	free(argv);
	return 1;
}
