/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads dpdk.eal_args; see eal_parse.h. */
#include "controlplane/config/parse/eal_parse.h"

#include "controlplane/config/parse/eal_options.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t"

struct parser {
	const char *at; /**< the rest of the text */
	char *errbuf;
	size_t errlen;
	uint32_t n_given;
	const struct cn_eal_option *given[CN_EAL_ARGS_MAX];
	bool unlinks; /**< --huge-unlink removes the files as soon as they are made */
	struct cn_eal_args args;
};

/** @return false */
static bool fail(struct parser *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static bool fail(struct parser *p, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(p->errbuf, p->errlen, fmt, ap);
	va_end(ap);
	return false;
}

static bool has_word(struct parser *p)
{
	p->at += strspn(p->at, BLANKS);
	return *p->at != '\0';
}

static bool read_word(struct parser *p, char ret[CN_EAL_ARG_LEN])
{
	const char *begin = p->at;
	size_t len = 0;
	char quote = '\0';

	for (; *p->at != '\0' && (quote != '\0' || strchr(BLANKS, *p->at) == NULL); p->at++) {
		if (*p->at == quote) {
			quote = '\0';
		} else if (quote == '\0' && (*p->at == '"' || *p->at == '\'')) {
			quote = *p->at;
		} else if (len + 1 < CN_EAL_ARG_LEN) {
			ret[len++] = *p->at;
		} else {
			return fail(p, "%.40s... is too long", begin);
		}
	}
	ret[len] = '\0';
	return quote == '\0' || fail(p, "%.40s has no closing quote", begin);
}

/** @return 2 if the word is the name, 1 if it abbreviates it, else 0 */
static int match(const char *name, const char *word, size_t len)
{
	return name == NULL || strncmp(name, word, len) != 0 ? 0 : 1 + (name[len] == '\0');
}

/** As in getopt_long(), a whole name wins, and an abbreviation must fit only one. */
static const struct cn_eal_option *find_long(struct parser *p, const char *word, size_t len)
{
	const struct cn_eal_option *found[2] = {NULL, NULL};

	for (const struct cn_eal_option *o = cn_eal_options; o->name != NULL && len != 0; o++) {
		int fit = CN_MAX(match(o->name, word, len), match(o->alias, word, len));
		if (fit == 2) {
			return o;
		}
		if (fit == 1) {
			found[found[0] != NULL] = o;
		}
	}
	if (found[1] != NULL) {
		(void)fail(p, "--%.*s is ambiguous: it may be --%s or --%s", (int)len, word,
			found[0]->name, found[1]->name);
		return NULL;
	}
	if (found[0] == NULL) {
		(void)fail(p, "--%.*s is not an option of DPDK", (int)len, word);
	}
	return found[0];
}

static const struct cn_eal_option *find_short(struct parser *p, char letter)
{
	for (const struct cn_eal_option *o = cn_eal_options; o->name != NULL; o++) {
		if (o->letter == letter) {
			return o;
		}
	}
	(void)fail(p, "-%c is not an option of DPDK", letter);
	return NULL;
}

static bool has(const struct parser *p, const char *name)
{
	for (uint32_t i = 0; i < p->n_given; i++) {
		if (strcmp(p->given[i]->name, name) == 0) {
			return true;
		}
	}
	return false;
}

/** @return the sum of a valid list of sizes [MiB] */
static uint32_t count_sockets(struct parser *p, const char *sizes)
{
	uint32_t sum = 0;
	uint32_t n = 0;

	for (const char *s = sizes; s != NULL; s = strchr(s + 1, ',')) {
		sum += (uint32_t)strtoul(s + (*s == ','), NULL, 10);
		n++;
	}
	p->args.n_sockets = CN_MAX(p->args.n_sockets, n);
	return sum;
}

/** Records an option whose value is valid; that is NULL if it has none. */
static bool keep(struct parser *p, const struct cn_eal_option *o, const char *value)
{
	struct cn_eal_arg *arg = &p->args.arg[p->args.n];
	int len;

	if (p->n_given == CN_EAL_ARGS_MAX) {
		return fail(
			p, "--%s is beyond the limit of %u arguments", o->name, CN_EAL_ARGS_MAX);
	}
	if ((o->flags & CN_EAL_OPTION_LIST) == 0 && has(p, o->name)) {
		return fail(p, "--%s is given twice", o->name);
	}
	p->given[p->n_given++] = o;
	if ((o->flags & CN_EAL_OPTION_IMPLIED) != 0) {
		return true;
	}
	if (value == NULL) {
		len = snprintf(arg->text, sizeof arg->text, "--%s", o->name);
	} else if (o->letter != 0) {
		len = snprintf(arg->text, sizeof arg->text, "-%c%s", o->letter, value);
	} else {
		len = snprintf(arg->text, sizeof arg->text, "--%s=%s", o->name, value);
	}
	arg->needs_hugepages = (o->flags & CN_EAL_OPTION_HUGE) != 0;
	p->args.needs_files = p->args.needs_files || (o->flags & CN_EAL_OPTION_FILES) != 0;
	p->args.n++;
	if (strcmp(o->name, "huge-unlink") == 0) {
		p->unlinks = value == NULL || strcmp(value, "always") == 0;
	} else if (value != NULL && strcmp(o->name, "huge-dir") == 0) {
		(void)snprintf(p->args.huge_dir, sizeof p->args.huge_dir, "%s", value);
	} else if (value != NULL && strcmp(o->name, "socket-limit") == 0) {
		(void)count_sockets(p, value); /* a limit takes no memory */
	} else if (value != NULL && strcmp(o->name, "socket-mem") == 0) {
		p->args.memory_mib = count_sockets(p, value);
	}
	return (size_t)len < sizeof arg->text || fail(p, "%.40s... is too long", arg->text);
}

/** `name` is the option as it was written. `value` is what was attached to it, or NULL. */
static bool read_value(
	struct parser *p, const struct cn_eal_option *o, const char *name, const char *value)
{
	bool is_optional = (o->flags & CN_EAL_OPTION_OPTIONAL) != 0;
	char next[CN_EAL_ARG_LEN] = "";

	if (o->expected == NULL || (is_optional && value == NULL)) {
		return value == NULL ? keep(p, o, NULL) : fail(p, "%s takes no value", name);
	}
	/* getopt would take the next option for the value, and so drop that option in silence. */
	if (value == NULL && has_word(p) && *p->at != '-' && !read_word(p, next)) {
		return false;
	}
	value = value != NULL ? value : next;
	if (*value == '\0') {
		return fail(p, "%s has no value: expected %s", name, o->expected);
	}
	if (o->is_valid != NULL && !o->is_valid(value)) {
		return fail(p, "%s is \"%.60s\": expected %s", name, value, o->expected);
	}
	return keep(p, o, value);
}

static bool read_option(struct parser *p)
{
	const struct cn_eal_option *o;
	char word[CN_EAL_ARG_LEN] = "";
	char name[96];
	bool is_long;
	bool is_whole;
	size_t len;

	if (!read_word(p, word)) {
		return false;
	}
	if (word[0] != '-' || word[1] == '\0') {
		return fail(p, "\"%.60s\" is neither an option nor the value of one", word);
	}
	is_long = word[1] == '-';
	len = is_long ? strcspn(word, "=") : 2;
	o = is_long ? find_long(p, word + 2, len - 2) : find_short(p, word[1]);
	if (o == NULL) {
		return false;
	}
	is_whole = is_long && match(o->name, word + 2, len - 2) == 2;
	(void)snprintf(
		name, sizeof name, is_whole ? "%.*s" : "%.*s (--%s)", (int)len, word, o->name);
	if (o->refusal != NULL) {
		return fail(p, "%s is refused: %s", name, o->refusal);
	}
	return read_value(p, o, name, word[len] == '\0' ? NULL : word + len + is_long);
}

static bool check_combination(struct parser *p)
{
	static const char *const exclusive[][2] = {{"in-memory", "huge-dir"},
		{"in-memory", "huge-unlink"}, {"in-memory", "legacy-mem"},
		{"legacy-mem", "match-allocations"}, {"legacy-mem", "socket-limit"}};

	for (size_t i = 0; i < CN_ARRAY_LEN(exclusive); i++) {
		if (has(p, exclusive[i][0]) && has(p, exclusive[i][1])) {
			return fail(p, "--%s contradicts --%s", exclusive[i][0], exclusive[i][1]);
		}
	}
	if (p->unlinks && has(p, "single-file-segments")) {
		return fail(p, "--huge-unlink contradicts --single-file-segments");
	}
	return !has(p, "socket-mem") || p->args.memory_mib != 0 ||
	       fail(p, "--socket-mem gives no memory to any NUMA node");
}

int cn_eal_parse(const char *text, char *errbuf, size_t errlen, struct cn_eal_args *ret)
{
	struct parser p = {.at = text, .errlen = errlen};

	p.errbuf = errbuf;
	while (has_word(&p)) {
		if (!read_option(&p)) {
			return -EINVAL;
		}
	}
	if (!check_combination(&p)) {
		return -EINVAL;
	}
	p.args.sets_layout = has(&p, "single-file-segments") || has(&p, "huge-unlink");
	p.args.sets_simd = has(&p, "force-max-simd-bitwidth");
	p.args.sets_log_level = has(&p, "log-level");
	*ret = p.args;
	return 0;
}
