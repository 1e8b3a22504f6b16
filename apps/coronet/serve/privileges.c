/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Changes the user and clears the capabilities; see privileges.h.
 */
#include "apps/coronet/serve/privileges.h"

#include "ipc-shm/proto/attach.h"

#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static int leave_root(void)
{
	const struct passwd *user = getpwnam("nobody");
	const struct group *group = getgrnam(CN_ATTACH_STATUS_GROUP);

	/* A user namespace refuses ids that it does not map. */
	if (user == NULL || group == NULL || setgroups(1, &group->gr_gid) != 0) {
		return 0;
	}
	return setgid(group->gr_gid) == 0 && setuid(user->pw_uid) == 0 ? 0 : -errno;
}

int cn_privileges_drop(void)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {0};
	int rc = geteuid() == 0 ? leave_root() : 0;

	if (rc == 0 && (syscall(SYS_capset, &header, none) != 0 ||
			       prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)) {
		rc = -errno;
	}
	return rc;
}
