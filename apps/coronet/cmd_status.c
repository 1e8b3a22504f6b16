/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet status`, `coronet engines` and `coronet members`: how the daemon stands, as its control
 * thread wrote it down.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/pages.h"
#include "apps/coronet/render.h"
#include "controlplane/status/status_page.h"
#include "rings/base/bits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Reads the daemon's text. @return enum cn_cmd_status; told if there is none */
static int read_status(const char *command, struct cn_status_text *ret)
{
	char errbuf[256];
	struct cn_pages pages;
	const struct cn_status_page *page;
	int status = CN_CMD_FAILED;

	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet %s: %s\n", command, errbuf);
		return CN_CMD_FAILED;
	}
	ret->len = 0;
	page = cn_pages_find(&pages, CN_STATUS_PAGE_TEXT, sizeof *page);
	if (page != NULL) {
		status = CN_CMD_OK;
		if (!cn_status_read(page, ret)) {
			(void)fprintf(stderr,
				"coronet %s: the daemon has not written its status yet\n", command);
		}
	}
	cn_pages_close(&pages);
	return status;
}

/** Prints it as it is, but for when it was written: that is a time since the host's start. */
static void print_text(const struct cn_status_text *t)
{
	static const char written[] = "written at ms: ";
	const char *at = memmem(t->text, t->len, written, sizeof written - 1);
	const char *end = t->text + t->len;
	const char *rest = at == NULL ? NULL : memchr(at, '\n', (size_t)(end - at));

	if (rest == NULL) {
		(void)fwrite(t->text, 1, t->len, stdout);
		return;
	}
	uint64_t ms = strtoull(at + sizeof written - 1, NULL, 10); /* ends at the line's */
	uint64_t now = cn_pages_now_ms();
	(void)fwrite(t->text, 1, (size_t)(at - t->text), stdout);
	(void)printf("written: %.1f s ago", (double)(now - CN_MIN(ms, now)) / 1000);
	(void)fwrite(rest, 1, (size_t)(end - rest), stdout);
}

int cn_cmd_status(int argc, char **argv)
{
	static struct cn_status_text text;
	bool json = argc == 2 && strcmp(argv[1], "--json") == 0;
	int status;

	if (argc > 1 && !json) {
		return CN_CMD_USAGE;
	}
	status = read_status("status", &text);
	if (status == CN_CMD_OK && json) {
		cn_render_json(text.text, text.len, stdout);
	} else if (status == CN_CMD_OK) {
		print_text(&text);
	}
	return status;
}

/** Prints what stands behind `what` in each line that begins with it. */
static int print_lines(int argc, const char *command, const char *what)
{
	static struct cn_status_text text;
	size_t skip = strlen(what);
	size_t len;
	int status;

	if (argc > 1) {
		return CN_CMD_USAGE;
	}
	status = read_status(command, &text);
	for (size_t at = 0; status == CN_CMD_OK && at < text.len; at += len + 1) {
		const char *line = text.text + at;
		const char *end = memchr(line, '\n', text.len - at);
		len = end == NULL ? text.len - at : (size_t)(end - line);
		if (len > skip && memcmp(line, what, skip) == 0) {
			(void)printf("%.*s\n", (int)(len - skip), line + skip);
		}
	}
	return status;
}

int cn_cmd_engines(int argc, char **argv)
{
	(void)argv;
	return print_lines(argc, "engines", "engine: ");
}

int cn_cmd_members(int argc, char **argv)
{
	(void)argv;
	return print_lines(argc, "members", "member: ");
}
