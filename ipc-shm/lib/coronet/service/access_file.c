/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parses an access file; see access_file.h. A name that is misread loses its sessions, so a line
 * that could mean two things is an error.
 */
#include "ipc-shm/lib/coronet/service/access_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/** A name as it is being read. Only its first CN_SESSION_IDENTITY_MAX bytes are kept. */
struct name {
	char bytes[CN_SESSION_IDENTITY_MAX];
	size_t len;
};

static bool begins_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/** @return the length of the white space or byte order mark at the start of the text, or 0 */
static size_t blank_len(const char *text)
{
	static const char *const blanks[] = {
		" ", "\t", "\u00A0", "\u202F", "\u200B", "\u3000", "\uFEFF"};

	for (size_t i = 0; i < CN_ARRAY_LEN(blanks); i++) {
		if (begins_with(text, blanks[i])) {
			return strlen(blanks[i]);
		}
	}
	return 0;
}

static const char *skip_blanks(const char *text)
{
	while (blank_len(text) != 0) {
		text += blank_len(text);
	}
	return text;
}

static bool ends_line(char c)
{
	return c == '\0' || c == '\r' || c == '\n';
}

static void append(struct name *name, char c)
{
	if (name->len < sizeof name->bytes) {
		name->bytes[name->len] = c;
	}
	name->len++;
}

/** Reads a name without quotes, and moves *at behind it. @return as parse_line() */
static const char *read_word(const char **at, struct name *ret)
{
	for (; !ends_line(**at) && blank_len(*at) == 0; ++*at) {
		/* Typographic quotes and dashes, and invisible marks, are U+2000 to U+207F. */
		if (strchr("\"'`\\,;#*=", **at) != NULL || begins_with(*at, "\xE2\x80") ||
			begins_with(*at, "\xE2\x81")) {
			return "has a list, a wildcard or other punctuation; give one name, in "
			       "\"double quotes\" if the punctuation is part of it";
		}
		append(ret, **at);
	}
	return NULL;
}

/** The same for a name in quotes. */
static const char *read_quoted(const char **at, struct name *ret)
{
	const char *p = *at + 1;

	for (; *p != '"'; p++) {
		if (ends_line(*p)) {
			return "lacks the closing quote";
		}
		if (*p != '\\') {
			append(ret, *p);
		} else if (p[1] == '"' || p[1] == '\\') {
			append(ret, *++p);
		} else if (p[1] == 'x' && strspn(p + 2, "0123456789abcdefABCDEF") >= 2) {
			append(ret, (char)strtoul((char[]){p[2], p[3], '\0'}, NULL, 16));
			p += 3;
		} else {
			return "has a backslash that is none of \\\", \\\\ and \\xNN";
		}
	}
	*at = p + 1;
	return NULL;
}

/** @return what is wrong with the line at the start of the text, which is not blank; or NULL */
static const char *parse_line(const char *text, struct name *ret_name, uint32_t *ret_right)
{
	const size_t verb_len = strncasecmp(text, "write", 5) == 0  ? 5
				: strncasecmp(text, "read", 4) == 0 ? 4
								    : 0;
	const char *at = skip_blanks(text + verb_len);
	const char *fault;

	if (verb_len == 0 || at == text + verb_len || ends_line(*at) || *at == '#') {
		return "is neither `write NAME` nor `read NAME`";
	}
	*ret_right = verb_len == 5 ? CN_RIGHT_WRITE : CN_RIGHT_READ;
	fault = (*at == '"' ? read_quoted : read_word)(&at, ret_name);
	at = skip_blanks(at);
	return fault != NULL || ends_line(*at) || *at == '#'
		       ? fault
		       : "has more than one name; put a name with spaces in \"double quotes\"";
}

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, CN_SESSION_IDENTITY_MAX);
}

static bool parse_lines(const char *text, struct cn_buffer *rules, char *why, size_t why_len)
{
	for (uint32_t line = 1; *text != '\0'; line++) {
		struct cn_access_rule rule = {.line = line};
		struct name name = {0};

		text = skip_blanks(text);
		if (!ends_line(*text) && *text != '#') {
			const char *fault = parse_line(text, &name, &rule.right);
			const bool is_of_name = fault == NULL;

			fault = is_of_name ? cn_identity_fault(name.bytes, name.len) : fault;
			if (fault != NULL) {
				(void)snprintf(why, why_len, "has an error: %sline %u %s",
					is_of_name ? "the name in " : "", line, fault);
				return false;
			}
			memcpy(&rule.identity, name.bytes, sizeof rule.identity);
			cn_buffer_add(rules, &rule, sizeof rule);
		}
		text += strcspn(text, "\r\n");
		text += begins_with(text, "\r\n") ? 2 : *text != '\0';
	}
	return true;
}

static bool sort(struct cn_buffer *rules, char *why, size_t why_len)
{
	struct cn_access_rule *all = (void *)rules->data;
	const size_t n = rules->len / sizeof *all;

	if (rules->failed) {
		(void)snprintf(why, why_len, "does not fit into memory");
		return false;
	}
	if (n != 0) {
		qsort(all, n, sizeof *all, compare);
	}
	for (size_t i = 1; i < n; i++) {
		if (compare(&all[i - 1], &all[i]) == 0 && all[i - 1].right != all[i].right) {
			(void)snprintf(why, why_len,
				"gives one name two rights, in lines %u and %u; `write` includes "
				"`read`",
				CN_MIN(all[i - 1].line, all[i].line),
				CN_MAX(all[i - 1].line, all[i].line));
			return false;
		}
	}
	return true;
}

static bool is_empty(const char *text, size_t len)
{
	const char *end = skip_blanks(text);

	while (*end == '\r' || *end == '\n') {
		end = skip_blanks(end + 1);
	}
	return end == text + len;
}

bool cn_access_parse(const char *text, size_t len, struct cn_access *ret, char *why, size_t why_len)
{
	struct cn_buffer rules = {0};

	/* A full disk or a failed script leaves such a file, which must not end all sessions. */
	if (is_empty(text, len)) {
		(void)snprintf(
			why, why_len, "is empty; to shut all clients out, leave a # comment in it");
		ret->is_suspended = true;
		return false;
	}
	if (strlen(text) != len) {
		(void)snprintf(why, why_len, "has NUL bytes, as UTF-16 does; save it as UTF-8");
		return false;
	}
	if (!parse_lines(text, &rules, why, why_len) || !sort(&rules, why, why_len)) {
		cn_buffer_free(&rules);
		return false;
	}
	cn_access_free(ret);
	ret->rules = rules;
	return true;
}
