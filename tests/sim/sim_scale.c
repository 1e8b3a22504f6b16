#include "rings/base/assert.h"
#include "tests/sim/scale_play.h"
#include <stdio.h>
#include <stdlib.h>
void cn_assert_fail(const char *expr, const char *file, int line)
{
	printf("assertion failed: %s (%s:%d)\n", expr, file, line);
	fflush(stdout);
	abort();
}
int main(int argc, char **argv)
{
	static struct cn_check ck;
	struct cn_scale_cost c[6];
	const char *nm[] = {"start", "idle", "kill", "silent", "split", "merge"};
	uint32_t n = (uint32_t)atoi(argv[1]);
	cn_scale_play(&(struct cn_scale_conf){n, (uint64_t)atoi(argv[4]), (uint32_t)atoi(argv[2]),
			      (uint32_t)atoi(argv[3]), argc > 5},
		c, &ck);
	for (int i = 0; i < 6; i++)
		printf("%u/%s %-7s %7ld ms rings %u dgr/n %6.1f (%6.1f) kB %6lu (%6lu) steps/n "
		       "%6.1f\n",
			n, argv[2], nm[i], (long)c[i].time / 1000000, c[i].rings,
			(double)c[i].mean.datagrams / n, (double)c[i].most.datagrams / n,
			c[i].mean.bytes / 1000, c[i].most.bytes / 1000,
			(double)c[i].mean.steps / n);
	if (ck.n)
		printf("violated %s %s\n", ck.v[0].id, ck.v[0].text);
	return 0;
}
