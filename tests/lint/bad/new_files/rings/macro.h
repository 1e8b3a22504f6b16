/* SPDX-License-Identifier: BSD-3-Clause */
/* Input of selftest.py: the lint for new files must refuse it. */
#define TWICE(x) x * 2
