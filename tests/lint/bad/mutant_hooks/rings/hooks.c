/* SPDX-License-Identifier: BSD-3-Clause */
/* Hooks of each allowed form, and hooks that bring code of their own. */
bool allowed(int a)
{
	if (CN_MUTANT(fine_1)) {
		return false;
	}
	if (!CN_MUTANT(fine_2)) {
		a = CN_MUTANT(fine_3) ? 0 : fs->sync(fs, a);
	}
	if ((a > 1 || CN_MUTANT(fine_4)) && !CN_MUTANT(fine_5)) {
		return !CN_MUTANT(fine_6);
	}
}

bool refused(int a)
{
	if (CN_MUTANT(wrong_1)) {
		return a > 2;
	}
	if (!CN_MUTANT(wrong_2)) {
		sound();
	} else {
		unsound();
	}
	a = CN_MUTANT(wrong_3) ? 0 : a;
	a = CN_MUTANT(wrong_4) ? a / 2 : half(a);
	a += CN_MUTANT(wrong_5);
	a = a > 1 || (CN_MUTANT(wrong_6) && a < 0);
	a = a > 1 && (!CN_MUTANT(wrong_7) || a < 9);
	a = a > 1 || a < 0 && CN_MUTANT(wrong_8);
	return (a > 1) != CN_MUTANT(wrong_9);
}
