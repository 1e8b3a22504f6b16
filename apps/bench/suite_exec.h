/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hands `coronet-bench suite` over to the Python program in suite/.
 */
#ifndef CN_SUITE_EXEC_H
#define CN_SUITE_EXEC_H

/**
 * Replaces this process with the suite.
 *
 * @param words [n_words] the command line after "suite"
 * @return only after a failure, which it has printed: the exit status
 * @role any
 */
int cn_suite_exec(int n_words, char **words);

#endif
