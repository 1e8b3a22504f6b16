/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The version of this daemon and what is built into it.
 */
#ifndef CN_VERSION_H
#define CN_VERSION_H

#include <stdio.h>

/** @return one line: name and version. Static text. @role any */
const char *cn_version_text(void);

/** Version, transports, optional parts; each with yes or no. Loads the modules. @role control */
void cn_version_print(FILE *to);

#endif
