/* SPDX-License-Identifier: BSD-3-Clause */
/* A hook that may stay, a new one, and lines for edits. */
bool hooked(int a)
{
	step(a);
	step(a);
	return CN_MUTANT(seq_wrap) || CN_MUTANT(new_hook);
}

void edited(int a)
{
	step(/* neither a comment nor the layout counts */
		a);
}
