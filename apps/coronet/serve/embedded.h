/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What embed.py compiles into the program: the files of the live page, and the help texts of the
 * counters.
 */
#ifndef CN_EMBEDDED_H
#define CN_EMBEDDED_H

#include <stddef.h>

struct cn_embedded_file {
	const char *path; /**< in the URL */
	const char *content_type;
	const unsigned char *data; /**< [len] */
	size_t len;
};

struct cn_embedded_help {
	const char *pattern; /**< for fnmatch(), of the dotted name */
	const char *text;
};

/** Each list ends with an entry of zeros. */
extern const struct cn_embedded_file cn_embedded_files[];
extern const struct cn_embedded_help cn_embedded_help[];

#endif
