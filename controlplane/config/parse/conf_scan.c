/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The lexical grammar of corosync.conf. Each line is first tried as one item in Corosync's form,
 * whose value is the rest of the line as written; any other line is read statement by statement.
 */
#include "controlplane/config/parse/conf_scan.h"

#include "controlplane/config/parse/conf_text.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define BLANKS     " \t"
#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/** Whether the text has this word outside of comments, by the given comparison. */
static bool has_word(
	const char *text, const char *word, int (*compare)(const char *, const char *, size_t))
{
	while (*text != '\0') {
		size_t len = strspn(text, NAME_CHARS);
		if (len == strlen(word) && compare(text, word, len) == 0) {
			return true;
		}
		text += *text == '#' ? strcspn(text, "\n") : CN_MAX(len, (size_t)1);
	}
	return false;
}

/* Corosync ignores a name in the wrong case, so such a name cannot be given a meaning, unless it
 * is one without which Corosync refuses the whole file. */
static bool only_in_other_case(const char *text, const char *name)
{
	return !has_word(text, name, strncmp) && has_word(text, name, strncasecmp);
}

void cn_conf_scan_init(struct cn_conf_scan *s, const char *text, size_t len)
{
	*s = (struct cn_conf_scan){.text = text,
		.text_end = text + len,
		.fold_case =
			only_in_other_case(text, "totem") || only_in_other_case(text, "version")};
	s->at = s->visible;
}

static enum cn_conf_statement fail(struct cn_conf_scan *s, const char *why, const char *culprit)
{
	char note[64];

	(void)snprintf(s->value, sizeof s->value, "%s%s", why,
		cn_conf_text_non_ascii(culprit, note, sizeof note));
	return CN_CONF_SCAN_ERROR;
}

/* "//name: value" is no comment: Corosync takes it for a key. */
static bool ends_line(const char *p)
{
	return *p == '\0' || *p == '#' ||
	       (strncmp(p, "//", 2) == 0 && strchr(BLANKS, p[2]) != NULL);
}

/** Whether the next line with a statement begins with an opening brace. */
static bool brace_follows(const char *p)
{
	for (;;) {
		size_t skip = *p == '#' ? strcspn(p, "\n") : strspn(p, BLANKS "\n");
		skip = skip != 0 ? skip : cn_conf_text_invisible(p);
		if (skip == 0) {
			return *p == '{';
		}
		p += skip;
	}
}

/** Copies len bytes without the blanks around them. */
static void copy_trimmed(char ret[CN_CONF_LINE_MAX + 1], const char *from, size_t len)
{
	memcpy(ret, from, len);
	ret[len] = '\0';
	const char *start = cn_conf_text_trim(ret);
	memmove(ret, start, strlen(start) + 1);
}

static void set_name(struct cn_conf_scan *s, size_t len)
{
	copy_trimmed(s->name, s->at, len);
	if (s->fold_case) {
		cn_conf_text_lower(s->name);
	}
}

/** Takes the current line as one item, if it has that form. */
static bool whole_line_item(struct cn_conf_scan *s)
{
	size_t name_len = strcspn(s->at, ":}#");

	if (s->n_inline != 0 || ends_line(s->at) || s->at[name_len] != ':' ||
		strchr(s->at, '{') != NULL || brace_follows(s->text)) {
		return false;
	}
	const char *value = strchr(s->raw, ':') + 1;
	set_name(s, name_len);
	copy_trimmed(s->value, value, strlen(value));
	s->at += strlen(s->at);
	if (s->brace_line == 0 && s->at[-1] == '}') {
		s->brace_line = s->line;
	}
	return true;
}

/** Loads the next line. @return END if it has to be read statement by statement */
static enum cn_conf_statement next_line(struct cn_conf_scan *s)
{
	const char *start = s->text;
	size_t len = strcspn(start, "\n");

	s->line++;
	if (start[len] == '\0' && start + len != s->text_end) {
		return fail(s, "NUL byte: the file must be text", "");
	}
	s->text += len + (start[len] == '\n');
	while (len > 0 && start[len - 1] == '\r') {
		len--;
	}
	if (len > CN_CONF_LINE_MAX) {
		return fail(s, "line too long: 510 characters are allowed", "");
	}
	memcpy(s->raw, start, len);
	s->raw[len] = '\0';
	memcpy(s->visible, s->raw, len + 1);
	if (cn_conf_text_make_visible(s->visible)) {
		size_t before_value = strcspn(s->raw, ":#");
		s->has_invisible |= strncmp(s->raw, s->visible, before_value) != 0;
	}
	s->at = cn_conf_text_trim(s->visible);
	if (*s->at == ';') { /* a comment as in INI files */
		*s->at = '\0';
	}
	return whole_line_item(s) ? CN_CONF_SCAN_ITEM : CN_CONF_SCAN_END;
}

/** Whether a key or the name of a section begins here. */
static bool begins_statement(const char *p)
{
	size_t len = strspn(p, NAME_CHARS);
	char next = p[len + strspn(p + len, BLANKS)];

	return len != 0 && (next == ':' || next == '{');
}

/** A value among other statements ends at a brace, a separator, a comment or the next name. */
static void inline_value(struct cn_conf_scan *s)
{
	const char *start = s->at;
	size_t len = 0;

	for (bool first = true; !ends_line(s->at) && (first || !begins_statement(s->at));
		first = false) {
		size_t word = strcspn(s->at, BLANKS "{};");
		bool comma = word != 0 && s->at[word - 1] == ',';
		len = (size_t)(s->at - start) + word - comma;
		s->at += word;
		if (word == 0 || comma) {
			break;
		}
		s->at += strspn(s->at, BLANKS);
	}
	copy_trimmed(s->value, start, len);
	s->at += strspn(s->at, BLANKS ";");
}

/** Reads a statement that begins with a name. */
static enum cn_conf_statement named(struct cn_conf_scan *s)
{
	size_t len = strcspn(s->at, "{}:#");
	char *after = s->at + len;
	char *rest = after + strspn(after, BLANKS ":");

	set_name(s, len);
	if (s->name[0] != '\0' && (*rest == '{' || (ends_line(rest) && brace_follows(s->text)))) {
		s->at = rest;
		s->expects_brace = true;
		return CN_CONF_SCAN_OPEN;
	}
	if (*after == ':') {
		s->at = after + 1 + strspn(after + 1, BLANKS);
		inline_value(s);
		return CN_CONF_SCAN_ITEM;
	}
	if (strchr(s->name, '=') != NULL) {
		return fail(s, "\"=\" after a key: write \"key: value\", with a colon", "");
	}
	return fail(s,
		"neither \"key: value\" nor the start or end of a section: a colon, an opening "
		"brace or the # of a comment is missing",
		s->name);
}

/** Reads from the current line. @return END if that gave no statement */
static enum cn_conf_statement in_line(struct cn_conf_scan *s)
{
	if (*s->at == '}') {
		s->at += 1 + strspn(s->at + 1, BLANKS ";,");
		s->n_inline -= s->n_inline != 0;
		return CN_CONF_SCAN_CLOSE;
	}
	if (*s->at != '{') {
		return named(s);
	}
	if (!s->expects_brace) {
		return fail(s,
			"opening brace without the name of a section before it; a value cannot "
			"contain one",
			"");
	}
	s->expects_brace = false;
	s->at += 1 + strspn(s->at + 1, BLANKS);
	s->n_inline += s->n_inline != 0 || !ends_line(s->at);
	return CN_CONF_SCAN_END;
}

enum cn_conf_statement cn_conf_scan_next(struct cn_conf_scan *s)
{
	enum cn_conf_statement kind = CN_CONF_SCAN_END;

	while (kind == CN_CONF_SCAN_END && (!ends_line(s->at) || s->text != s->text_end)) {
		kind = ends_line(s->at) ? next_line(s) : in_line(s);
	}
	return kind;
}
