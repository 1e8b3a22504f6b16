/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The options, the main loop and the console of order_book.c and block_store.c. The console
 * reads commands from standard input, and answers each with one line. Besides the service's:
 *
 *     status      where the replica stands
 *     why         why it is not ready
 *     load RATE   makes up RATE writes per second, at most 64 at a time; 0 stops
 *     report      their rate, latency and longest pause since the last report
 */
#ifndef CONSOLE_H
#define CONSOLE_H

#include <coronet/coronet.h>

struct console_service {
	/**
	 * Executes a command. It prints the answer itself, unless it sets the number of a write.
	 * Returns CS_ERR_NOT_SUPPORTED for an unknown command.
	 */
	cs_error_t (*command)(const char *line, uint64_t *number);
	/** Sends one made-up write. */
	cs_error_t (*make_up)(uint64_t *number);
};

#define CONSOLE_OPTIONS                                                                            \
	"  --dir DIR    keep a log and snapshots there; without it, the state is in memory only\n" \
	"  --no-sync    with --dir: acknowledge without waiting for the disk\n"                    \
	"  --bootstrap  without --dir: start a new group with a majority of the replicas\n"
/** Those of a service that has query(). */
#define CONSOLE_ALL_OPTIONS                                                                \
	CONSOLE_OPTIONS                                                                    \
	"  --listen [HOST]:PORT --key FILE [--read-key FILE]\n"                            \
	"               with --dir: serve clients; `coronet replica keygen` makes a key\n" \
	"  --cert FILE --private-key FILE --ca FILE --access FILE\n"                       \
	"               beside --key or instead of it: mutual TLS\n"

/** Puts REPLICAS and the options from argv[0] on into the settings. False if one is bad. */
bool console_options(const char *replicas, char **argv, struct coronet_replica_config *config);

/** Tells why the program ends, unless rc is CS_OK, and leaves. Returns the exit status. */
int console_end(const char *program, coronet_group_t group, cs_error_t rc);

/** Does what is due, without waiting. Returns false at the end of the input. */
bool console_serve(coronet_group_t group, const struct console_service *service);

/** Takes a write's outcome. Returns true if it was a command's, whose user should be told. */
bool console_done(uint64_t number, cs_error_t result);

/** Joins, and runs a replica with the three calls above. Returns the exit status. */
int console_run(const char *name, coronet_group_t *group, struct coronet_replica_config *config,
	const struct console_service *service);

/** Within apply(): what to print when the write is done, if it is a command's. */
void console_result(uint64_t number, uint64_t id, uint64_t quantity);

/** A message as a string, valid until the next call. Empty if it cannot be a command. */
const char *console_line(const void *data, size_t len);

/** Reads `word` and then exactly n numbers, up to `max` each, from a line. */
bool console_parse(const char *line, const char *word, uint64_t *numbers, int n, uint64_t max);

/** Returns p. Ends the program if it is NULL: a replica must not skip a write. */
void *console_must(void *p);

#endif
