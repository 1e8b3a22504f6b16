/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-cmapctl: lists, sets, deletes and tracks the keys of a node's configuration and
 * statistics. cmapctl_value.c converts the values.
 */
#include "apps/corosync-tools/cli.h"
#include "apps/corosync-tools/cmapctl_value.h"
#include "rings/base/bits.h"

#include <errno.h>
#include <getopt.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char usage[] =
	"usage: corosync-cmapctl [-m MAP] [-b] [-q] [ACTION]\n"
	"Reads and changes the keys of this node's daemon.\n"
	"\n"
	"  [PREFIX...]        list the keys that begin so, or all keys\n"
	"  -g KEY...          print these keys\n"
	"  -s KEY TYPE VALUE  set a key. TYPE: i8 u8 i16 u16 i32 u32 i64 u64 flt dbl str bin;\n"
	"                     for bin, VALUE is a file, or - for standard input\n"
	"  -d KEY...          delete these keys\n"
	"  -D PREFIX...       delete the keys that begin so\n"
	"  -t KEY...          print the changes of these keys, until q is typed\n"
	"  -T PREFIX...       the same for the keys that begin so\n"
	"  -p FILE            apply lines of the forms KEY TYPE VALUE, ^KEY and ^^PREFIX\n"
	"  -C WHAT            reset statistics: knet, ipc, totem, schedmiss or all\n"
	"\n"
	"  -m MAP             icmap, the configuration (default), or stats\n"
	"  -b                 print the bytes of binary values\n"
	"  -q                 print values without name and type\n"
	"  -h, --help         print this text\n";

struct tool {
	cmap_handle_t cmap;
	cmap_map_t map;
	struct cn_cmapctl_style style;
	int action;           /**< the letter of the last option that names one; 0: list */
	const char *argument; /**< of -p or -C */
	char **words;         /**< [n_words] what follows the options */
	int n_words;
};

/** What is done to each key that has a prefix. */
typedef cs_error_t (*visit_fn)(const struct tool *t, const char *key);

static cs_error_t print_key(const struct tool *t, const char *key)
{
	char data[CN_CMAPCTL_VALUE_MAX + 1];
	struct cmap_notify_value value = {.len = sizeof data, .data = data};
	cs_error_t err = cmap_get(t->cmap, key, data, &value.len, &value.type);

	if (err == CS_OK) {
		cn_cmapctl_value_print(&t->style, key, value);
	}
	return err;
}

static cs_error_t delete_key(const struct tool *t, const char *key)
{
	cs_error_t err = cmap_delete(t->cmap, key);

	if (err != CS_OK) {
		cn_cli_fail("Can't delete key %s. Error %s", key, cs_strerror(err));
	}
	return err;
}

/**
 * Visits the keys with a prefix, and counts the visits that succeed. One that fails does not end
 * the iteration: a key may vanish meanwhile.
 */
static int visit_prefix(const struct tool *t, const char *prefix, visit_fn visit, size_t *n_keys)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_iter_handle_t iter;
	cs_error_t err = cmap_iter_init(t->cmap, prefix, &iter);

	if (err == CS_OK) {
		while ((err = cmap_iter_next(t->cmap, iter, key, NULL, NULL)) == CS_OK) {
			*n_keys += visit(t, key) == CS_OK ? 1 : 0;
		}
		cmap_iter_finalize(t->cmap, iter);
	}
	if (err != CS_ERR_NO_SECTIONS) {
		return cn_cli_fail("Failed to list the keys. Error %s", cs_strerror(err));
	}
	return EXIT_SUCCESS;
}

static int visit_words(const struct tool *t, visit_fn visit, size_t *n_keys)
{
	int status = EXIT_SUCCESS;

	for (int i = 0; i < t->n_words && status == EXIT_SUCCESS; i++) {
		status = visit_prefix(t, t->words[i], visit, n_keys);
	}
	return status;
}

static int list_keys(const struct tool *t)
{
	size_t n_keys = 0;
	int status = t->n_words == 0 ? visit_prefix(t, NULL, print_key, &n_keys)
				     : visit_words(t, print_key, &n_keys);

	return n_keys == 0 ? EXIT_FAILURE : status;
}

static int get_keys(const struct tool *t)
{
	for (int i = 0; i < t->n_words; i++) {
		cs_error_t err = print_key(t, t->words[i]);

		if (err != CS_OK) {
			return cn_cli_fail(
				"Can't get key %s. Error %s", t->words[i], cs_strerror(err));
		}
	}
	return EXIT_SUCCESS;
}

static int delete_keys(const struct tool *t)
{
	for (int i = 0; i < t->n_words; i++) {
		if (delete_key(t, t->words[i]) != CS_OK) {
			return EXIT_FAILURE;
		}
	}
	return EXIT_SUCCESS;
}

/** As in Corosync, a key that cannot be deleted is reported but does not end the file. */
static int apply_line(const struct tool *t, char *line)
{
	char *rest;
	const char *key = strtok_r(line, " \n", &rest);
	const char *type = strtok_r(NULL, " \n", &rest);
	const char *value = strtok_r(NULL, " \n", &rest);
	size_t n_keys = 0;

	if (key == NULL || key[0] == '#') {
		return EXIT_SUCCESS;
	}
	if (key[0] == '^' && key[1] == '^') {
		return visit_prefix(t, key + 2, delete_key, &n_keys);
	}
	if (key[0] == '^') {
		delete_key(t, key + 1);
		return EXIT_SUCCESS;
	}
	if (type == NULL || value == NULL) {
		return cn_cli_fail("Both type and value for key %s are required", key);
	}
	return cn_cmapctl_value_set(t->cmap, key, type, value);
}

static int apply_file(const struct tool *t)
{
	FILE *in = fopen(t->argument, "re");
	int status = EXIT_SUCCESS;
	char *line = NULL;
	size_t cap = 0;

	if (in == NULL) {
		perror("Couldn't open file.");
		return EXIT_SUCCESS; /* as in Corosync */
	}
	while (status == EXIT_SUCCESS && getline(&line, &cap, in) >= 0) {
		status = apply_line(t, line);
	}
	if (ferror(in) != 0) {
		status = cn_cli_fail("Can't read %s: %s", t->argument, strerror(errno));
	}
	free(line);
	fclose(in);
	return status;
}

static void print_change(cmap_handle_t cmap, cmap_track_handle_t track, int32_t event,
	const char *key, struct cmap_notify_value new_value, struct cmap_notify_value old_value,
	void *style)
{
	(void)cmap;
	(void)track;
	if (event == CMAP_TRACK_DELETE) {
		fputs("delete> ", stdout);
		cn_cmapctl_value_print(style, key, old_value);
	} else {
		fputs(event == CMAP_TRACK_ADD ? "create> " : "modify> ", stdout);
		cn_cmapctl_value_print(style, key, new_value);
	}
}

/** Reads what was typed. True if the input has ended or holds a q. */
static bool is_told_to_quit(void)
{
	char typed[256];
	ssize_t n = read(STDIN_FILENO, typed, sizeof typed);

	return n <= 0 || memchr(typed, 'q', (size_t)n) != NULL;
}

static int track_keys(struct tool *t)
{
	int32_t events = CMAP_TRACK_ADD | CMAP_TRACK_MODIFY | CMAP_TRACK_DELETE |
			 (t->action == 'T' ? CMAP_TRACK_PREFIX : 0);
	struct pollfd fds[] = {{.events = POLLIN}, {.fd = STDIN_FILENO, .events = POLLIN}};
	cs_error_t err;

	for (int i = 0; i < t->n_words; i++) {
		cmap_track_handle_t track;

		err = cmap_track_add(t->cmap, t->words[i], events, print_change, &t->style, &track);
		if (err != CS_OK) {
			return cn_cli_fail(
				"Failed to add tracking function. Error %s", cs_strerror(err));
		}
	}
	puts("Type \"q\" to finish");
	err = cmap_fd_get(t->cmap, &fds[0].fd);
	while (err == CS_OK && fflush(stdout) == 0 && poll(fds, CN_ARRAY_LEN(fds), -1) > 0) {
		err = cmap_dispatch(t->cmap, CS_DISPATCH_ALL);
		if (fds[1].revents != 0 && is_told_to_quit()) {
			break;
		}
	}
	if (err != CS_OK) {
		cn_cli_fail("Dispatch error %s", cs_strerror(err)); /* the daemon has ended */
	}
	return EXIT_SUCCESS;
}

static int clear_statistics(const struct tool *t)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];

	snprintf(key, sizeof key, "stats.clear.%s", t->argument);
	return cn_cmapctl_value_set(t->cmap, key, "u32", "1");
}

static int act(struct tool *t)
{
	size_t n_keys = 0;

	switch (t->action) {
	case 'g':
		return get_keys(t);
	case 's':
		if (t->n_words < 3) {
			return cn_cli_fail("At least 3 parameters are expected for set");
		}
		return cn_cmapctl_value_set(t->cmap, t->words[0], t->words[1], t->words[2]);
	case 'd':
		return delete_keys(t);
	case 'D':
		return visit_words(t, delete_key, &n_keys);
	case 't':
	case 'T':
		return track_keys(t);
	case 'p':
		return apply_file(t);
	case 'C':
		return clear_statistics(t);
	default:
		return list_keys(t);
	}
}

static int run(struct tool *t)
{
	cs_error_t err;
	int status;

	if (t->n_words == 0 && t->action != 0 && t->action != 'p' && t->action != 'C') {
		return cn_cli_fail("Expected key after options");
	}
	err = cmap_initialize_map(&t->cmap, t->action == 'C' ? CMAP_MAP_STATS : t->map);
	if (err != CS_OK) {
		return cn_cli_fail("Failed to initialize the cmap API. Error %s", cs_strerror(err));
	}
	status = act(t);
	cmap_finalize(t->cmap);
	return status;
}

static bool is_statistics_group(const char *name)
{
	static const char *const groups[] = {"knet", "totem", "ipc", "schedmiss", "all"};

	for (size_t i = 0; i < CN_ARRAY_LEN(groups); i++) {
		if (strcmp(name, groups[i]) == 0) {
			return true;
		}
	}
	return false;
}

static int take_option(struct tool *t, int opt, const char *argument)
{
	switch (opt) {
	case 'b':
		t->style.binary = true;
		return EXIT_SUCCESS;
	case 'q':
		t->style.quiet = true;
		return EXIT_SUCCESS;
	case 'm':
		t->map = strcmp(argument, "stats") == 0 ? CMAP_MAP_STATS : CMAP_MAP_ICMAP;
		if (t->map == CMAP_MAP_ICMAP && strcmp(argument, "icmap") != 0 &&
			strcmp(argument, "default") != 0) {
			return cn_cli_fail(
				"invalid map name, must be 'default', 'icmap' or 'stats'");
		}
		return EXIT_SUCCESS;
	case '?':
		return EXIT_FAILURE;
	default:
		if (opt == 'C' && !is_statistics_group(argument)) {
			return cn_cli_fail("argument to -C should be 'knet', 'totem', 'ipc', "
					   "'schedmiss' or 'all'");
		}
		t->action = opt;
		t->argument = argument;
		return EXIT_SUCCESS;
	}
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {{"help", no_argument, NULL, 'h'}, {0}};
	struct tool t = {.map = CMAP_MAP_ICMAP};
	int opt;

	while ((opt = getopt_long(argc, argv, "m:bqgsdDtTp:C:h", longs, NULL)) != -1) {
		if (opt == 'h') {
			fputs(usage, stdout);
			return cn_cli_finish(EXIT_SUCCESS);
		}
		if (take_option(&t, opt, optarg) != EXIT_SUCCESS) {
			return EXIT_FAILURE;
		}
	}
	t.words = argv + optind;
	t.n_words = argc - optind;
	return cn_cli_finish(run(&t));
}
