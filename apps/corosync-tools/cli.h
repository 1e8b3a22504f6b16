/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The conventions that Corosync's tools share on the command line: how they read numbers, print
 * bytes, report errors and wait for a busy daemon. Scripts parse their output, so every text but
 * the help is an interface; docs/reference/tools.md lists where ours differ from Corosync 3.1.7.
 */
#ifndef CN_TOOLS_CLI_H
#define CN_TOOLS_CLI_H

#include <corosync/corotypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Prints a line to stderr. @return EXIT_FAILURE @role any */
int cn_cli_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/** Reads a decimal number from min to max. @return false: the text is something else @role any */
bool cn_cli_number(const char *text, uint32_t min, uint32_t max, uint32_t *ret);

/** Reads a node ID. @return false: the text is none, which has been reported @role any */
bool cn_cli_nodeid(const char *text, uint32_t *ret);

/** Prints len bytes, with a backslash doubled and what is not ASCII text as \xNN. @role any */
void cn_cli_print_escaped(const char *bytes, size_t len);

/**
 * Decides whether to repeat a call, and pauses first. A daemon refuses requests while its ring
 * changes; this waits up to 30 s for that to end.
 *
 * @param n_tries 0 before the first call; counted here
 * @return true: err is CS_ERR_TRY_AGAIN, and there is time left
 * @role any
 */
bool cn_cli_retry(cs_error_t err, unsigned *n_tries);

/** Flushes the output. @return status; EXIT_FAILURE if the output was lost @role any */
int cn_cli_finish(int status);

#endif
