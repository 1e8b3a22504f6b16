/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The command line of coronet-bench: options, defaults and limits. No I/O beyond the text of
 * --help.
 */
#ifndef CN_LOAD_OPTIONS_H
#define CN_LOAD_OPTIONS_H

#include "apps/bench/load_wire.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/** Largest message [bytes]. */
#define CN_LOAD_SIZE_MAX (20u * 1024u * 1024u)

/** Most processes in one run: what a cpg configuration change can list. */
#define CN_LOAD_MEMBERS_MAX 128u

/** What the process does; the order is that of --help. */
enum cn_load_mode {
	CN_LOAD_THROUGHPUT,
	CN_LOAD_LATENCY,
	CN_LOAD_PINGPONG,
	CN_LOAD_RATE,
	CN_LOAD_INTEGRITY,
	CN_LOAD_RECEIVE,
	CN_LOAD_ECHO_MODE,
	CN_LOAD_ARRIVALS,
	CN_LOAD_MODE_N
};

/** How the process reaches its group. */
enum cn_load_api_kind { CN_LOAD_API_CPG, CN_LOAD_API_NATIVE, CN_LOAD_API_EMBEDDED, CN_LOAD_API_N };

/** A checked command line. */
struct cn_load_options {
	enum cn_load_mode mode;
	enum cn_load_api_kind api;
	const char *group;  /**< name of the process group */
	uint32_t n_members; /**< processes in the run, this one included */
	uint32_t size_min;  /**< message length [bytes, CN_LOAD_HEADER_LEN..CN_LOAD_SIZE_MAX] */
	uint32_t size_max;  /**< drawn evenly from size_min..size_max */
	uint64_t count;     /**< messages to send; 0: until duration_ns is over */
	cn_ns duration_ns;  /**< how long to send; 0: until count is reached */
	double rate;        /**< messages a second (rate, arrivals) */
	cn_ns pause_ns;     /**< from a delivery to the next send (latency, pingpong) */
	uint64_t warmup;    /**< first messages that are not timed */
	bool safe;          /**< CPG_TYPE_SAFE instead of CPG_TYPE_AGREED */
	bool zero_copy;     /**< send from a buffer of cpg_zcb_alloc() */
	bool verify_full;   /**< the check covers whole payloads */
	bool spin;          /**< never sleep while waiting */
	uint64_t seed;      /**< of payloads and sizes */
	cn_ns connect_ns;   /**< how long to wait for the daemon */
	cn_ns timeout_ns;   /**< give up after this long without any message */
	bool json;          /**< report as JSON */

	const char *histogram; /**< file for the latency distribution; NULL: none */

	/* Of CN_LOAD_API_EMBEDDED; see struct coronet_node_options. */
	const char *config_file;
	const char *engine_dir;
	uint32_t node_id;
};

/** What the caller of cn_load_options_parse() does next. */
enum cn_load_parsed {
	CN_LOAD_PARSED_RUN,  /**< options are complete */
	CN_LOAD_PARSED_EXIT, /**< --help or --version was answered: exit with 0 */
	CN_LOAD_PARSED_BAD,  /**< the error was printed: exit with 2 */
};

/**
 * Reads the command line.
 *
 * @param argc, argv as given to main()
 * @param out  gets --help and --version
 * @param err  gets one line that says what is wrong and what is allowed
 * @param ret  complete on CN_LOAD_PARSED_RUN, undefined otherwise; points into argv
 * @return what to do next
 * @role any
 */
CN_MUST_CHECK enum cn_load_parsed cn_load_options_parse(
	int argc, char **argv, FILE *out, FILE *err, struct cn_load_options *ret);

/**
 * The word for a mode on the command line and in reports.
 *
 * @param mode below CN_LOAD_MODE_N
 * @return static text
 * @role any
 */
const char *cn_load_options_mode_name(enum cn_load_mode mode);

/**
 * The role of a process with that mode.
 *
 * @param mode below CN_LOAD_MODE_N
 * @return the role
 * @role any
 */
enum cn_load_role cn_load_options_role(enum cn_load_mode mode);

#endif
