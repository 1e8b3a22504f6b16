/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet enable` and `coronet disable`: which of coronetd and Corosync the services of this host
 * mean when they name corosync.service, and whose client libraries its programs load. Everything is
 * symbolic links, so that both packages stay as they are.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "controlplane/storage/durable_file.h"
#include "rings/base/bits.h"

#include <errno.h>
#include <limits.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

/** Where systemctl makes links, and removes all that lead to a unit that it disables. */
#define ETC "/etc/systemd/system"
/** Where it leaves them alone, and systemd looks before it comes to Corosync's unit. */
#define LOCAL "/usr/local/lib/systemd/system"

/** The unit as it was installed, and a place where systemd finds it. */
#define INSTALLED CN_UNIT_DIR "/coronetd.service"
#define LINKED    LOCAL "/coronetd.service"

/** Corosync's unit. The package coronet-corosync has a link to ours in its place. */
#define COROSYNC "/lib/systemd/system/corosync.service"

/** What earlier versions linked to: a library path for single services. */
#define DROPIN CN_SHARE_DIR "/systemd/coronet.conf"

/** One link: where it is, and what it points to. */
struct link {
	const char *name;
	const char *target; /**< NULL: the unit, where systemd finds it */
};

static const struct link links[] = {
	{LINKED, INSTALLED}, /* only if systemd does not find it there */
	{LOCAL "/corosync.service", NULL},
	/* Of libraries with one name the linker takes the first, in the order of these files. */
	{"/etc/ld.so.conf.d/000-coronet.conf", CN_SHARE_DIR "/ld.so.conf"},
};

static const struct link *const alias = &links[1];

/** Links of earlier versions, and one that `systemctl enable` makes of the first above. */
static const struct link old_links[] = {
	{ETC "/coronetd.service", INSTALLED},
	{ETC "/corosync.service", INSTALLED},
	{ETC "/corosync.service", ETC "/coronetd.service"},
	{ETC "/pacemaker.service.d/coronet.conf", DROPIN},
	{ETC "/dlm.service.d/coronet.conf", DROPIN},
	{ETC "/sbd.service.d/coronet.conf", DROPIN},
	{ETC "/corosync-qdevice.service.d/coronet.conf", DROPIN},
	{ETC "/corosync-notifyd.service.d/coronet.conf", DROPIN},
};

/** What starts a daemon with the host. */
static const struct link boot_coronetd = {ETC "/multi-user.target.wants/coronetd.service", NULL};
static const struct link boot_corosync = {
	ETC "/multi-user.target.wants/corosync.service", COROSYNC};

/** True if systemd looks for units where ours was installed. Below any other prefix the unit has no
 * name of its own, and a link to it makes another unit instead of an alias. */
static bool is_found(void)
{
	static const char *const folders[] = {
		"/usr/lib/systemd/system", "/lib/systemd/system", LOCAL};

	for (size_t i = 0; i < CN_ARRAY_LEN(folders); i++) {
		if (strcmp(folders[i], CN_UNIT_DIR) == 0) {
			return true;
		}
	}
	return false;
}

/** What the link points to; NULL: it is not needed. */
static const char *target_of(const struct link *l)
{
	if (l == &links[0] && is_found()) {
		return NULL;
	}
	if (l->target != NULL) {
		return l->target;
	}
	if (is_found()) {
		return INSTALLED;
	}
	return LINKED;
}

static void path_of(const struct link *l, const char *root, char ret[PATH_MAX])
{
	(void)snprintf(ret, PATH_MAX, "%s%s", root, l->name);
}

static int complain(const char *path)
{
	(void)fprintf(stderr, "coronet: %s: %s\n", path, strerrordesc_np(errno));
	return CN_CMD_FAILED;
}

/** True if path is a link to target. */
static bool is_link(const char *path, const char *target)
{
	char got[PATH_MAX];
	ssize_t n = readlink(path, got, sizeof got - 1);

	if (n < 0) {
		return false;
	}
	got[n] = '\0';
	return strcmp(got, target) == 0;
}

/** True if the package coronet-corosync has replaced Corosync's. */
static bool replaces_corosync(const char *root)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s" COROSYNC, root);
	/* Within one top-level directory, Debian's links are relative. */
	return is_link(path, INSTALLED) || is_link(path, "coronetd.service");
}

static int refuse(const char *path)
{
	(void)fprintf(stderr,
		"coronet: %s exists and was not created by coronet enable: move it away, or keep "
		"Corosync\n",
		path);
	return CN_CMD_FAILED;
}

static int make_link(char *path, const char *target)
{
	char folder[PATH_MAX];

	(void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
	errno = -cn_durable_file_directory(folder);
	if (errno != 0 || symlink(target, path) != 0) {
		return errno == EEXIST ? refuse(path) : complain(path);
	}
	(void)printf("linked %s\n", path);
	return CN_CMD_OK;
}

static int drop_link(char *path, const char *target)
{
	if (!is_link(path, target)) {
		return CN_CMD_OK; /* not there, or not ours */
	}
	if (unlink(path) != 0) {
		return complain(path);
	}
	(void)printf("removed %s\n", path);
	return CN_CMD_OK;
}

/** Runs a program to its end. @return its exit status, or -1 */
static int run(const char *const argv[])
{
	pid_t pid;
	int status;

	if (posix_spawnp(&pid, argv[0], NULL, NULL, (char *const *)(uintptr_t)argv, environ) != 0 ||
		waitpid(pid, &status, 0) != pid || !WIFEXITED(status)) {
		return -1;
	}
	return WEXITSTATUS(status);
}

/** True if the host itself is meant, and systemd runs it. */
static bool is_live(const char *root)
{
	return *root == '\0' && access("/run/systemd/system", F_OK) == 0;
}

/** The name may not change its meaning under a daemon that runs. */
static bool runs(const char *service)
{
	return run((const char *[]){"systemctl", "is-active", "--quiet", service, NULL}) == 0;
}

static int reload(const char *next)
{
	if (run((const char *[]){"systemctl", "daemon-reload", NULL}) != 0) {
		(void)fprintf(stderr, "coronet: systemctl daemon-reload failed\n");
		return CN_CMD_FAILED;
	}
	(void)printf("next: %s\n", next);
	return CN_CMD_OK;
}

/** Lets the dynamic linker know which libraries it finds now. */
static int find_libraries(const char *root)
{
	char folder[PATH_MAX];

	(void)snprintf(folder, sizeof folder, "%s/", root);
	/* ldconfig is not in everybody's path. With -X it only writes its cache. */
	if (run((const char *[]){"/sbin/ldconfig", "-X", "-r", folder, NULL}) != 0) {
		(void)fprintf(stderr, "coronet: ldconfig failed\n");
		return CN_CMD_FAILED;
	}
	return CN_CMD_OK;
}

/** The root directory from the arguments; NULL: they are wrong. */
static const char *take_root(int argc, char **argv, bool *ret_force)
{
	const char *root = "";
	bool force = false;

	for (int i = 1; i < argc; i++) {
		if (strcmp(argv[i], "--force") == 0) {
			force = true;
		} else if (strcmp(argv[i], "--root") != 0) {
			(void)cn_args_refuse_word(argv[i]);
			return NULL;
		} else if (++i < argc && argv[i][0] == '/' && strlen(argv[i]) < PATH_MAX / 2) {
			root = strcmp(argv[i], "/") == 0 ? "" : argv[i];
		} else {
			(void)cn_args_refuse("--root needs an absolute path, not \"%s\"",
				i < argc ? argv[i] : "");
			return NULL;
		}
	}
	*ret_force = force;
	return root;
}

/** Makes those links that are missing; if one cannot be made, none. */
static int make_links(const char *root)
{
	const struct link *made[CN_ARRAY_LEN(links)];
	size_t n = 0;
	int rc = CN_CMD_OK;
	char path[PATH_MAX];

	for (size_t i = 0; i < CN_ARRAY_LEN(links) && rc == CN_CMD_OK; i++) {
		const char *target = target_of(&links[i]);
		path_of(&links[i], root, path);
		if (target == NULL || is_link(path, target) ||
			(&links[i] == alias && replaces_corosync(root))) {
			continue;
		}
		rc = make_link(path, target);
		if (rc == CN_CMD_OK) {
			made[n++] = &links[i];
		}
	}
	while (rc != CN_CMD_OK && n != 0) {
		n--;
		path_of(made[n], root, path);
		(void)drop_link(path, target_of(made[n])); /* it is told */
	}
	return rc;
}

/** Removes those of n links that are ours, up to the first that cannot be removed. */
static int drop_links(const struct link *l, size_t n, const char *root)
{
	int rc = CN_CMD_OK;
	char path[PATH_MAX];

	for (size_t i = 0; i < n && rc == CN_CMD_OK; i++) {
		const char *target = target_of(&l[i]);
		path_of(&l[i], root, path);
		rc = target == NULL ? CN_CMD_OK : drop_link(path, target);
	}
	return rc;
}

/** True if there is something below root, be it a link to nowhere. */
static bool is_there(const char *root, const char *name, char ret[PATH_MAX])
{
	struct stat st;

	(void)snprintf(ret, PATH_MAX, "%s%s", root, name);
	return lstat(ret, &st) == 0;
}

/** If one daemon starts with the host, the other one does so instead, if it is installed. */
static int move_boot(const char *root, const struct link *from, const struct link *to)
{
	char old[PATH_MAX];
	char path[PATH_MAX];
	bool installed = to->target == NULL || is_there(root, to->target, path);

	if (!installed || !is_there(root, from->name, old)) {
		return CN_CMD_OK;
	}
	if (!is_there(root, to->name, path) && make_link(path, target_of(to)) != CN_CMD_OK) {
		return CN_CMD_FAILED;
	}
	if (unlink(old) != 0) {
		return complain(old);
	}
	(void)printf("removed %s\n", old);
	return CN_CMD_OK;
}

/** True if the administrator has a corosync.service that is neither a mask nor an alias of ours. */
static bool has_own_unit(const char *root)
{
	static const char *const folders[] = {ETC, "/run/systemd/system", LOCAL};
	char path[PATH_MAX];
	char file[PATH_MAX];
	struct stat st;

	for (size_t i = 0; i < CN_ARRAY_LEN(folders); i++) {
		(void)snprintf(path, sizeof path, "%s%s/corosync.service", root, folders[i]);
		if (realpath(path, file) != NULL && stat(file, &st) == 0) {
			return st.st_size != 0 && strcmp(basename(file), "coronetd.service") != 0;
		}
	}
	return false;
}

static int enable(const char *root, bool force)
{
	char path[PATH_MAX];
	int rc = drop_links(old_links, CN_ARRAY_LEN(old_links), root);

	if (rc == CN_CMD_OK && !force && is_there(root, ETC "/corosync.service", path)) {
		rc = refuse(path); /* it would hide ours */
	}
	if (rc == CN_CMD_OK) {
		rc = make_links(root);
	}
	/* Services require that unit, and coronetd.service conflicts with it. */
	if (rc == CN_CMD_OK && !has_own_unit(root)) {
		rc = move_boot(root, &boot_corosync, &boot_coronetd);
	}
	return rc == CN_CMD_OK ? find_libraries(root) : rc;
}

static int disable(const char *root)
{
	int rc = drop_links(links, CN_ARRAY_LEN(links), root);

	if (rc == CN_CMD_OK) {
		rc = drop_links(old_links, CN_ARRAY_LEN(old_links), root);
	}
	if (rc == CN_CMD_OK) {
		rc = move_boot(root, &boot_coronetd, &boot_corosync);
	}
	return rc == CN_CMD_OK ? find_libraries(root) : rc;
}

int cn_cmd_enable(int argc, char **argv)
{
	bool force = false;
	const char *root = take_root(argc, argv, &force);
	int rc;

	if (root == NULL) {
		return CN_CMD_USAGE;
	}
	/* Once enabled, both names are the same service. */
	if (!force && is_live(root) && runs("corosync.service") && !runs("coronetd.service")) {
		(void)fprintf(stderr, "coronet: Corosync is running on this host: stop it first "
				      "(systemctl stop corosync)\n");
		return CN_CMD_FAILED;
	}
	rc = enable(root, force);
	return rc != CN_CMD_OK || !is_live(root) ? rc : reload("systemctl start coronetd");
}

int cn_cmd_disable(int argc, char **argv)
{
	bool force = false;
	const char *root = take_root(argc, argv, &force);
	int rc;

	if (root == NULL) {
		return CN_CMD_USAGE;
	}
	if (replaces_corosync(root)) {
		(void)fprintf(stderr,
			"coronet: the package coronet-corosync replaces Corosync on this "
			"host: to go back, run apt-get install corosync\n");
		return CN_CMD_FAILED;
	}
	if (!force && is_live(root) && runs("coronetd.service")) {
		(void)fprintf(stderr, "coronet: coronetd is running on this host: stop it first "
				      "(systemctl stop coronetd)\n");
		return CN_CMD_FAILED;
	}
	rc = disable(root);
	return rc != CN_CMD_OK || !is_live(root) ? rc : reload("systemctl start corosync");
}
