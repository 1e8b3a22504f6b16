/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's command line, read into plain values. Called by main() alone, before there are
 * threads.
 */
#ifndef CN_OPTIONS_H
#define CN_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

/** What the command line says. Strings point into argv. */
struct cn_options {
	const char *file;       /**< -c */
	const char *engine_dir; /**< -E; NULL: the installed one */
	const char *pid_file;   /**< -p or -l; NULL: in the runtime directory */
	uint32_t nodeid;        /**< -n; 0: not given */
	bool foreground;        /**< -f */
	bool check;             /**< -t */
};

/** What to do next. */
enum cn_options_verdict {
	CN_OPTIONS_RUN,
	CN_OPTIONS_DONE, /**< --help or --version has been answered */
	CN_OPTIONS_WRONG /**< the error was printed to stderr */
};

/**
 * Reads the command line.
 *
 * @return what to do next
 * @role control
 */
enum cn_options_verdict cn_options_read(int argc, char **argv, struct cn_options *ret);

#endif
