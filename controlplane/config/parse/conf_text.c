/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Encodings, line ends, invisible characters and quotes in a configuration file. Independent of
 * the locale: a byte that is not valid UTF-8 is read as Latin-1.
 */
#include "controlplane/config/parse/conf_text.h"

#include <errno.h>
#include <iconv.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UTF8_BOM "\xef\xbb\xbf"
/** Bytes of the longest character of UTF-16 and UTF-32. */
#define WIDE_CHAR_MAX 4u

/** Characters that an editor shows as a blank, or not at all. */
static const struct invisible {
	uint32_t first;
	uint32_t last;
	bool is_space;
} invisibles[] = {
	{0x000b, 0x000d, true},  /* vertical tab, form feed, CR */
	{0x001a, 0x001a, false}, /* end of file under DOS */
	{0x00a0, 0x00a0, true},  /* no-break space */
	{0x00ad, 0x00ad, false}, /* soft hyphen */
	{0x2000, 0x200a, true},  /* typographic spaces */
	{0x200b, 0x200f, false}, /* zero-width characters, direction marks */
	{0x2028, 0x2029, true},  /* line and paragraph separator */
	{0x202a, 0x202e, false}, /* direction controls */
	{0x202f, 0x202f, true},  /* narrow no-break space */
	{0x205f, 0x205f, true},  /* mathematical space */
	{0x2060, 0x2069, false}, /* word joiner, direction isolates */
	{0x3000, 0x3000, true},  /* ideographic space */
	{0xfeff, 0xfeff, false}, /* byte-order mark */
};

/** Quotation marks: ASCII, guillemets, and the typographic ones. */
static const char *const quotes[] = {"\"", "'", "`", "\u00ab", "\u00bb", "\u2018", "\u2019",
	"\u201a", "\u201c", "\u201d", "\u201e"};

/** Decodes one character. @return its length in bytes */
static size_t character(const char *text, uint32_t *ret)
{
	const uint8_t *p = (const uint8_t *)text;
	size_t len = 1 + (size_t)(p[0] >= 0xc2) + (p[0] >= 0xe0) + (p[0] >= 0xf0);
	uint32_t c = len == 1 ? p[0] : p[0] & (0x7fu >> len);

	for (size_t i = 1; i < len; i++) {
		if ((p[i] & 0xc0) != 0x80) {
			*ret = p[0];
			return 1;
		}
		c = c << 6 | (p[i] & 0x3fu);
	}
	*ret = c;
	return len;
}

static const struct invisible *find_invisible(uint32_t c)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(invisibles) && c >= invisibles[i].first; i++) {
		if (c <= invisibles[i].last) {
			return &invisibles[i];
		}
	}
	return NULL;
}

/** @return iconv's name of the encoding; NULL: an 8-bit one */
static const char *wide_encoding(const char *b, size_t len)
{
	if (len < 4) {
		return NULL;
	}
	if (b[2] == 0 && b[3] == 0 && b[0] != 0) {
		return "UTF-32LE";
	}
	if (b[0] == 0 && b[1] == 0) {
		return b[3] != 0 ? "UTF-32BE" : NULL;
	}
	if (memcmp(b, "\xff\xfe", 2) == 0 || (b[1] == 0 && b[3] == 0)) {
		return "UTF-16LE";
	}
	return memcmp(b, "\xfe\xff", 2) == 0 || (b[0] == 0 && b[2] == 0) ? "UTF-16BE" : NULL;
}

/**
 * iconv() copies its input into a buffer that it frees without wiping. It gets a character or two
 * at a time, so that the buffer never holds totem.key.
 *
 * @param out [2 * *len]; *len becomes the length of the result
 */
static int to_utf8(const char *encoding, const char *bytes, char *out, size_t *len)
{
	iconv_t cd = iconv_open("UTF-8", encoding);
	char *in = (char *)(uintptr_t)bytes; /* iconv() only reads it */
	const char *end = bytes + *len;
	size_t out_left = 2 * *len;

	if ((intptr_t)cd == -1) {
		return -EILSEQ;
	}
	/* A step may end within a surrogate pair, so only one without progress is an error. */
	for (const char *before = NULL; in != before && in != end;) {
		size_t step = CN_MIN((size_t)(end - in), WIDE_CHAR_MAX);

		before = in;
		(void)iconv(cd, &in, &step, &out, &out_left);
	}
	(void)iconv_close(cd);
	*len = 2 * *len - out_left;
	return in == end ? 0 : -EILSEQ;
}

/* A single CR in a file with LF line ends does not end a line: Corosync reads on, so the rest of a
 * comment would otherwise become a setting. */
static void convert_cr_line_ends(char *text)
{
	size_t n_cr = 0;
	size_t n_lf = 0;

	for (const char *p = strpbrk(text, "\r\n"); p != NULL; p = strpbrk(p + 1, "\r\n")) {
		n_cr += p[0] == '\r' && p[1] != '\n';
		n_lf += p[0] == '\n';
	}
	for (char *p = text; n_cr > n_lf && *p != '\0'; p++) {
		if (p[0] == '\r' && p[1] != '\n') {
			*p = '\n';
		}
	}
}

int cn_conf_text_decode(const char *bytes, size_t len, char **ret, size_t *ret_len)
{
	const char *encoding = wide_encoding(bytes, len);
	char *text = malloc((encoding != NULL ? 2 * len : len) + 1);

	if (text == NULL) {
		return -ENOMEM;
	}
	if (encoding != NULL && to_utf8(encoding, bytes, text, &len) != 0) {
		explicit_bzero(text, len); /* the converted part may hold totem.key */
		free(text);
		return -EILSEQ;
	}
	if (encoding == NULL && len != 0) {
		memcpy(text, bytes, len);
	}
	text[len] = '\0';
	if (strncmp(text, UTF8_BOM, strlen(UTF8_BOM)) == 0) {
		len -= strlen(UTF8_BOM);
		memmove(text, text + strlen(UTF8_BOM), len + 1);
	}
	convert_cr_line_ends(text);
	*ret = text;
	*ret_len = len;
	return 0;
}

size_t cn_conf_text_invisible(const char *text)
{
	uint32_t c;
	size_t len = character(text, &c);

	return find_invisible(c) != NULL ? len : 0;
}

bool cn_conf_text_make_visible(char *text)
{
	char *out = text;
	bool found = false;

	while (*text != '\0') {
		uint32_t c;
		size_t len = character(text, &c);
		const struct invisible *invisible = find_invisible(c);
		if (invisible == NULL) {
			memmove(out, text, len);
			out += len;
		} else if (invisible->is_space) {
			*out++ = ' ';
		}
		found = found || invisible != NULL;
		text += len;
	}
	*out = '\0';
	return found;
}

char *cn_conf_text_trim(char *text)
{
	text += strspn(text, " \t");
	size_t len = strlen(text);
	while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '\t')) {
		text[--len] = '\0';
	}
	return text;
}

void cn_conf_text_lower(char *text)
{
	for (; *text != '\0'; text++) {
		if (*text >= 'A' && *text <= 'Z') {
			*text = (char)(*text - 'A' + 'a');
		}
	}
}

/** @return bytes of the quotation mark that the text begins with; 0: none */
static size_t opening_quote(const char *text)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(quotes); i++) {
		if (strncmp(text, quotes[i], strlen(quotes[i])) == 0) {
			return strlen(quotes[i]);
		}
	}
	return 0;
}

static char *unquote(char *text)
{
	size_t opening = opening_quote(text);
	size_t len = strlen(text);

	for (size_t i = 0; opening != 0 && i < CN_ARRAY_LEN(quotes); i++) {
		size_t closing = strlen(quotes[i]);
		if (len >= opening + closing && strcmp(text + len - closing, quotes[i]) == 0) {
			text[len - closing] = '\0';
			return cn_conf_text_trim(text + opening);
		}
	}
	return text;
}

/** @return bytes before a comment that follows a blank; the length if there is none */
static size_t before_comment(const char *value)
{
	size_t i = 0;

	for (; value[i] != '\0'; i++) {
		bool after_blank = i > 0 && (value[i - 1] == ' ' || value[i - 1] == '\t');
		if (after_blank && (value[i] == '#' || strncmp(value + i, "//", 2) == 0)) {
			break;
		}
	}
	return i;
}

char *cn_conf_text_bare(char *value)
{
	(void)cn_conf_text_make_visible(value);
	value[before_comment(value)] = '\0';
	value[strcspn(value, "#")] = '\0';
	value = cn_conf_text_trim(value);
	size_t len = strlen(value);
	if (len > 0 && (value[len - 1] == ';' || value[len - 1] == ',')) {
		value[len - 1] = '\0';
	}
	return unquote(cn_conf_text_trim(value));
}

bool cn_conf_text_decoration(const char *value, char *ret, size_t cap)
{
	size_t len = strlen(value);
	const char *what = NULL;

	for (const char *p = value; *p != '\0';) {
		uint32_t c;
		p += character(p, &c);
		if (find_invisible(c) != NULL) {
			(void)snprintf(ret, cap, "the invisible character U+%04X", c);
			return true;
		}
	}
	if (value[0] == '#' || before_comment(value) != len) {
		what = "the comment";
	} else if (opening_quote(value) != 0) {
		what = "each quotation mark";
	} else if (len > 0 && (value[len - 1] == ';' || value[len - 1] == ',')) {
		what = value[len - 1] == ';' ? "the semicolon" : "the comma";
	} else {
		return false;
	}
	(void)snprintf(ret, cap, "%s", what);
	return true;
}

const char *cn_conf_text_non_ascii(const char *text, char *ret, size_t cap)
{
	ret[0] = '\0';
	while (*text != '\0' && ret[0] == '\0') {
		uint32_t c;
		text += character(text, &c);
		if ((c < ' ' && c != '\t') || c > '~') {
			(void)snprintf(ret, cap, " (it contains the character U+%04X)", c);
		}
	}
	return ret;
}
