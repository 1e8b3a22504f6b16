/* SPDX-License-Identifier: BSD-3-Clause */
#define CN_MUTANTS(X) X(seq_wrap)
