/* SPDX-License-Identifier: BSD-3-Clause */
/* Part of a deliberately bad tree: a lint is tested on it and must complain. */
#ifndef CN_LEANS_H
#define CN_LEANS_H

#endif
