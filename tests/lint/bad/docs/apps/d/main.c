/* SPDX-License-Identifier: BSD-3-Clause */
/* Part of a deliberately bad tree: a lint is tested on it and must complain. */
int main(void)
{
	cn_log(0, LOG_ERR, "the ring of %u nodes is on fire", 3);
	return 0;
}
/* See docs/gone.md. */
