/* SPDX-License-Identifier: BSD-3-Clause */
/* The words of typed text; see typed_text.h. */
#include "ipc-shm/lib/coronet/service/typed_text.h"

#include "rings/base/bits.h"

#include <string.h>

/** @return the length of the separator or comment at the start of the text, or 0 */
static size_t separator_len(const char *text)
{
	/* No-break, narrow no-break, zero-width and ideographic space; the byte order mark. */
	static const char *const wide[] = {"\u00A0", "\u202F", "\u200B", "\u3000", "\uFEFF"};

	if (text[0] == '#') {
		return strcspn(text, "\r\n");
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(wide); i++) {
		if (strncmp(text, wide[i], strlen(wide[i])) == 0) {
			return strlen(wide[i]);
		}
	}
	return text[0] != '\0' && strchr(",;\"' \t\r\n\v\f", text[0]) != NULL;
}

bool cn_typed_next(struct cn_typed_word *word)
{
	const char *at = word->text + word->len;

	for (size_t len; (len = separator_len(at)) != 0; at += len) {
		word->line += at[0] == '\n' || (at[0] == '\r' && at[1] != '\n');
	}
	word->text = at;
	while (at[0] != '\0' && separator_len(at) == 0) {
		at++;
	}
	word->len = (size_t)(at - word->text);
	return word->len != 0;
}
