/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Numbers, escaped bytes, errors and retries, the same way in each of Corosync's tools.
 */
#include "apps/corosync-tools/cli.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RETRY_PAUSE_US 100000u
#define RETRY_MAX      300u

int cn_cli_fail(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vfprintf(stderr, format, args); // NOLINT(clang-analyzer-valist.Uninitialized): just started
	va_end(args);
	fputc('\n', stderr);
	return EXIT_FAILURE;
}

bool cn_cli_number(const char *text, uint32_t min, uint32_t max, uint32_t *ret)
{
	char *end;
	long long value = strtoll(text, &end, 10); /* an overflow saturates, and is out of range */

	if (end == text || *end != '\0' || value < min || value > max) {
		return false;
	}
	*ret = (uint32_t)value;
	return true;
}

bool cn_cli_nodeid(const char *text, uint32_t *ret)
{
	if (cn_cli_number(text, 1, UINT32_MAX, ret)) {
		return true;
	}
	cn_cli_fail("The nodeid was not valid, try a positive number");
	return false;
}

void cn_cli_print_escaped(const char *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (bytes[i] == '\\') {
			fputs("\\\\", stdout);
		} else if (bytes[i] >= ' ' && bytes[i] <= '~') {
			putchar(bytes[i]);
		} else {
			/* Where char is signed, Corosync prints 0x80 as \xFFFFFF80. */
			printf("\\x%02X", (unsigned)bytes[i]);
		}
	}
}

bool cn_cli_retry(cs_error_t err, unsigned *n_tries)
{
	if (err != CS_ERR_TRY_AGAIN || ++*n_tries > RETRY_MAX) {
		return false;
	}
	usleep(RETRY_PAUSE_US);
	return true;
}

int cn_cli_finish(int status)
{
	if (fflush(stdout) == 0 && ferror(stdout) == 0) {
		return status;
	}
	return cn_cli_fail("%s: the output cannot be written: %s", program_invocation_short_name,
		strerror(errno));
}
