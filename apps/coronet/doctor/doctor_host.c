/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Output and file access for the checks of `coronet doctor`. A path that is too long counts as a
 * file that does not exist.
 */
#include "apps/coronet/doctor/doctor_host.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

__attribute__((format(printf, 3, 0))) static void print_finding(
	struct cn_doctor *x, const char *label, const char *fmt, va_list ap)
{
	(void)fprintf(x->out, "%-5s", label);
	(void)vfprintf(x->out, fmt, ap);
	(void)fputc('\n', x->out);
}

void cn_doctor_say(struct cn_doctor *x, bool ok, const char *fmt, ...)
{
	va_list ap;

	x->n_fix += !ok;
	va_start(ap, fmt);
	print_finding(x, ok ? "ok" : "FIX", fmt, ap);
	va_end(ap);
}

void cn_doctor_note(struct cn_doctor *x, bool is_tolerable, const char *fmt, ...)
{
	va_list ap;

	x->n_fix += !is_tolerable;
	va_start(ap, fmt);
	print_finding(x, is_tolerable ? "note" : "FIX", fmt, ap);
	va_end(ap);
}

bool cn_doctor_read(const struct cn_doctor *x, char *ret, const char *fmt, ...)
{
	char file[CN_DOCTOR_PATH];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(file, sizeof file, fmt, ap);
	va_end(ap);
	return cn_doctor_read_field(x, file, "", ret) || cn_doctor_exists(x, file);
}

bool cn_doctor_read_field(const struct cn_doctor *x, const char *file, const char *label, char *ret)
{
	char path[2 * CN_DOCTOR_PATH];
	char line[CN_DOCTOR_LINE];
	size_t skip = strlen(label);
	bool found = false;
	FILE *f;

	ret[0] = '\0';
	(void)snprintf(path, sizeof path, "%s%s", x->p->root, file);
	f = fopen(path, "re");
	if (f == NULL) {
		return false;
	}
	while (!found && fgets(line, sizeof line, f) != NULL) {
		found = strncmp(line, label, skip) == 0;
	}
	(void)fclose(f);
	if (found) {
		(void)snprintf(
			ret, CN_DOCTOR_LINE, "%.*s", (int)strcspn(line + skip, "\n"), line + skip);
	}
	return found;
}

bool cn_doctor_exists(const struct cn_doctor *x, const char *file)
{
	char path[2 * CN_DOCTOR_PATH];

	(void)snprintf(path, sizeof path, "%s%s", x->p->root, file);
	return access(path, F_OK) == 0;
}

bool cn_doctor_list_has(const char *list, uint32_t cpu)
{
	while (isdigit((unsigned char)*list)) {
		char *end;
		unsigned long from = strtoul(list, &end, 10);
		unsigned long to = from;
		if (*end == '-' && isdigit((unsigned char)end[1])) {
			to = strtoul(end + 1, &end, 10);
		}
		if (cpu >= from && cpu <= to) {
			return true;
		}
		if (*end != ',') {
			break;
		}
		list = end + 1;
	}
	return false;
}
