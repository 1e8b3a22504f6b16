/* SPDX-License-Identifier: BSD-3-Clause */
/* Errors, progress, times and lists of replicas, as `coronet replica` writes them. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "rings/base/clock.h"
#include "rings/base/printable.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static cn_ns progress_due;
static bool progress_is_shown; /**< in the terminal's present line */

void cn_replica_cmd_progress(const char *what, uint64_t done, uint64_t total)
{
	const cn_ns now = cn_clock_now();
	const bool in_bytes = total == CN_TOTAL_UNKNOWN;

	if (progress_due == 0) {
		progress_due = now + CN_SEC(1);
	}
	if (now < progress_due || total == 0) {
		return;
	}
	cn_replica_cmd_progress_end();
	progress_is_shown = isatty(STDERR_FILENO) == 1;
	progress_due = now + (progress_is_shown ? CN_MS(200) : CN_SEC(5));
	(void)fprintf(stderr, "%s: %.0f %s%s", what,
		(double)CN_MIN(done, total) / (in_bytes ? 1e6 : (double)total / 100),
		in_bytes ? "MB" : "%", progress_is_shown ? "" : "\n");
}

void cn_replica_cmd_progress_end(void)
{
	if (progress_is_shown) {
		(void)fputs("\r\033[K", stderr);
	}
	progress_is_shown = false;
}

int cn_replica_cmd_fail(const char *format, ...)
{
	char text[2 * CN_STORE_TEXT_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	cn_printable_filter(text, strlen(text)); /* it may quote a name from a foreign directory */
	cn_replica_cmd_progress_end();
	(void)fflush(stdout); /* for the order in a log; main() reports a failure */
	(void)fprintf(stderr, "coronet replica: %s\n", text);
	return CN_CMD_FAILED;
}

const char *cn_replica_cmd_time(uint64_t time_ns, char ret[CN_TIME_TEXT_MAX])
{
	const time_t seconds = (time_t)(time_ns / CN_SEC(1));
	struct tm utc;
	const size_t len = strftime(ret, CN_TIME_TEXT_MAX, "%FT%T", gmtime_r(&seconds, &utc));

	(void)snprintf(ret + len, CN_TIME_TEXT_MAX - len, ".%09" PRIu64 "Z", time_ns % CN_SEC(1));
	return ret;
}

const char *cn_replica_cmd_voters(const struct cn_voters *voters, char ret[CN_VOTERS_TEXT_MAX])
{
	size_t len = 0;

	ret[0] = '\0';
	for (uint32_t i = 0; i < voters->n; i++) {
		len += (size_t)snprintf(ret + len, CN_VOTERS_TEXT_MAX - len, "%s%" PRIu32,
			i == 0 ? "" : ", ", voters->ids[i]);
	}
	return ret;
}

void cn_replica_cmd_print_data(const void *data, size_t len)
{
	static unsigned char base64[(CN_ENTRY_DATA_MAX + 2) / 3 * 4 + 1];

	(void)EVP_EncodeBlock(base64, data, (int)len);
	(void)printf(", \"length\": %zu, \"data\": \"%s\"", len, (const char *)base64);
}

void cn_replica_cmd_make_output_private(void)
{
	struct stat st;

	/* A file with contents is somebody's log. A file system without modes refuses. */
	if (fstat(STDOUT_FILENO, &st) == 0 && S_ISREG(st.st_mode) && st.st_size == 0 &&
		st.st_uid == geteuid()) {
		(void)fchmod(STDOUT_FILENO, st.st_mode & S_IRWXU);
	}
}
