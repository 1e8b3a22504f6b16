/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A preloaded library that imitates a host's limits on namespaces. By default unshare() fails, as
 * in a container. With CORONET_TEST_NAMESPACES=powerless it succeeds, but leaves no capability, as
 * for an ordinary user of Ubuntu 24.04.
 */
#include <errno.h>
#include <linux/capability.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int unshare(int flags)
{
	// NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
	const char *mode = getenv("CORONET_TEST_NAMESPACES");
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {{0}};

	if (mode == NULL || strcmp(mode, "powerless") != 0) {
		errno = EPERM;
		return -1;
	}
	return syscall(SYS_unshare, flags) == 0 ? (int)syscall(SYS_capset, &header, none) : -1;
}
