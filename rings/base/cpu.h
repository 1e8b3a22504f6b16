/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hint that a polling loop gives to the CPU, for each architecture that has one.
 */
#ifndef CN_CPU_H
#define CN_CPU_H

/** Hints in a polling loop that the CPU may favour its other hardware threads. @role any */
static inline void cn_cpu_relax(void)
{
#if defined(__x86_64__)
	__builtin_ia32_pause();
#elif defined(__aarch64__)
	__asm__ volatile("yield"); /* volatile: it has no output, and must stay in the loop */
#endif
}

#endif
