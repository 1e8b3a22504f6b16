/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the words of a command line, and names the wrong one on the standard error. */
#ifndef CN_ARGS_H
#define CN_ARGS_H

#include <getopt.h>
#include <stdbool.h>
#include <stdint.h>

/** Makes the messages begin with `coronet COMMAND`. @role any */
void cn_args_set_command(const char *command);

/** Prints a line about a wrong command line. @return false. @role any */
__attribute__((format(printf, 1, 2))) bool cn_args_refuse(const char *format, ...);

/** Names an option or an argument that the command does not take. @return false. @role any */
bool cn_args_refuse_word(const char *word);

/** Names an unknown subcommand, or for NULL a missing one. @return CN_CMD_USAGE. @role any */
int cn_args_refuse_verb(const char *verb);

/**
 * As getopt_long(); `longs` may be NULL.
 *
 * @return the next option; -1 after the last; '?' after a message
 * @role any
 */
int cn_args_option(int argc, char **argv, const char *shorts, const struct option *longs);

/** @return whether there is no argv[idx]; otherwise that word is named. @role any */
bool cn_args_end_at(int argc, char **argv, int idx);

/** @return whether `text` is a number from min to max; otherwise `what` is named. @role any */
bool cn_args_number(const char *what, const char *text, uint64_t min, uint64_t max, uint64_t *ret);

/**
 * Reads `[-n NODEID] [FILE]`. An output whose argument is absent stays as it is.
 *
 * @return false after a message
 * @role any
 */
bool cn_args_node_and_file(int argc, char **argv, uint32_t *ret_nodeid, const char **ret_path);

#endif
