/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * LeakSanitizer's exceptions for the fuzz targets. A target keeps its key until it exits. The key
 * lies in pages of its own, which the sanitizer does not search, so libcrypto's contexts that it
 * points to would be reported as lost. The unit tests, which free their keys, have no exception.
 */

const char *__lsan_default_suppressions(void);

const char *__lsan_default_suppressions(void)
{
	return "leak:libcrypto.so\n";
}
