/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What an embedded node promises its process: nothing of it changes, misuse gets an error, and
 * closing leaves nothing behind. Run by test_embedded.py on a node that is alone. Prints nothing
 * unless a check fails, so any output of the library is seen too.
 *
 * usage: embedded_guest CONFIGURATION ENGINE_DIRECTORY
 */
#include <coronet/coronet.h>

#include <dirent.h>
#include <malloc.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHECK(x) check(x, #x, __LINE__)

/** What a library could change for the whole process, or for the calling thread. */
struct process {
	void (*handlers[NSIG])(int);
	struct rlimit limits[RLIM_NLIMITS];
	cpu_set_t cpus;
	int policy;
	int nice;
	char status[256]; /**< name, umask, signal mask and locked memory */
};

/** What a node could leave behind. */
struct usage {
	unsigned n_fds;
	unsigned n_threads;
	unsigned n_shared_maps;
	size_t heap; /**< [bytes] */
};

static struct coronet_node_options options = {.size = sizeof options, .node_id = 1};
static char why[512];

static void check(bool holds, const char *text, int line)
{
	if (!holds) {
		printf("line %d: %s does not hold (last reason: %s)\n", line, text, why);
		(void)fflush(stdout);
		_exit(1);
	}
}

/** Appends the lines of a file that contain a text to ret, unless that is NULL. @return how many */
static unsigned grep(const char *path, const char *text, char *ret, size_t cap)
{
	FILE *f = fopen(path, "re");
	char line[1024];
	unsigned n = 0;

	CHECK(f != NULL);
	while (fgets(line, sizeof line, f) != NULL) {
		n += strstr(line, text) != NULL;
		if (ret != NULL && strstr(line, text) != NULL) {
			(void)snprintf(ret + strlen(ret), cap - strlen(ret), "%.60s", line);
		}
	}
	(void)fclose(f);
	return n;
}

static void look_at_process(struct process *p)
{
	static const char *const keys[] = {"Name:", "Umask:", "SigBlk:", "VmLck:"};

	memset(p, 0, sizeof *p);
	for (int i = 1; i < NSIG; i++) {
		struct sigaction sa;
		p->handlers[i] = sigaction(i, NULL, &sa) == 0 ? sa.sa_handler : SIG_DFL;
	}
	for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
		CHECK(getrlimit(i, &p->limits[i]) == 0);
	}
	CHECK(sched_getaffinity(0, sizeof p->cpus, &p->cpus) == 0);
	p->policy = sched_getscheduler(0);
	p->nice = getpriority(PRIO_PROCESS, 0);
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		CHECK(grep("/proc/thread-self/status", keys[i], p->status, sizeof p->status) == 1);
	}
}

static void check_process(const struct process *before)
{
	struct process now;

	look_at_process(&now);
	CHECK(memcmp(now.handlers, before->handlers, sizeof now.handlers) == 0);
	CHECK(memcmp(now.limits, before->limits, sizeof now.limits) == 0);
	CHECK(CPU_EQUAL(&now.cpus, &before->cpus));
	CHECK(now.policy == before->policy && now.nice == before->nice);
	CHECK(strcmp(now.status, before->status) == 0);
}

static void check_thread(const char *tid)
{
	const unsigned long long wanted = 1ull << (SIGTERM - 1) | 1ull << (SIGINT - 1) |
					  1ull << (SIGPIPE - 1) | 1ull << (SIGALRM - 1) |
					  1ull << (SIGCHLD - 1) | 1ull << (SIGUSR1 - 1);
	pid_t id = (pid_t)strtol(tid, NULL, 10);
	char path[300];
	char mask[64] = "";

	if (id != getpid()) {
		(void)snprintf(path, sizeof path, "/proc/self/task/%s/status", tid);
		CHECK(grep(path, "SigBlk:", mask, sizeof mask) == 1);
		CHECK((strtoull(mask + strlen("SigBlk:"), NULL, 16) & wanted) == wanted);
		CHECK(sched_getscheduler(id) == sched_getscheduler(0));
	}
}

/** @return entries of a directory; each: called with their names, or NULL */
static unsigned entries(const char *path, void (*each)(const char *name))
{
	DIR *d = opendir(path);
	const struct dirent *e;
	unsigned n = 0;

	CHECK(d != NULL);
	while ((e = readdir(d)) != NULL) { /* NOLINT(concurrency-mt-unsafe): the stream is ours */
		n += e->d_name[0] != '.';
		if (each != NULL && e->d_name[0] != '.') {
			each(e->d_name);
		}
	}
	(void)closedir(d);
	return n;
}

static struct usage usage_now(void)
{
	struct mallinfo2 heap = mallinfo2();

	return (struct usage){.n_fds = entries("/proc/self/fd", NULL),
		.n_threads = entries("/proc/self/task", NULL),
		.n_shared_maps = grep("/proc/self/maps", " rw-s ", NULL, 0),
		.heap = heap.uordblks + heap.hblkhd};
}

/** A thread that was joined stays listed for a moment. */
static void check_usage(const struct usage *before)
{
	struct usage now = usage_now();

	for (unsigned i = 0; i < 1000 && now.n_threads > before->n_threads; i++) {
		(void)usleep(1000);
		now = usage_now();
	}
	CHECK(now.n_fds == before->n_fds);
	CHECK(now.n_threads <= before->n_threads);
	CHECK(now.n_shared_maps == before->n_shared_maps);
	CHECK(now.heap < before->heap + (size_t)64 * 1024); /* the allocator's caches vary */
}

static void check_refused(struct coronet_node_options o, cs_error_t err, const char *reason)
{
	struct coronet_node *node = NULL;

	CHECK(coronet_node_open(&o, &node, why, sizeof why) == err);
	CHECK(strstr(why, reason) != NULL && node == NULL);
	CHECK(coronet_node_open(&o, &node, NULL, 0) == err);
}

static void check_bad_options(void)
{
	struct coronet_node_options o[7] = {
		options, options, options, options, options, options, options};
	struct coronet_node *node;
	FILE *f = fopen("bad.conf", "we");

	CHECK(f != NULL && fputs("totem {\n\ttoken: soon\n}\n", f) >= 0 && fclose(f) == 0);
	CHECK(coronet_node_open(NULL, &node, why, sizeof why) == CS_ERR_INVALID_PARAM);
	CHECK(coronet_node_open(&options, NULL, why, sizeof why) == CS_ERR_INVALID_PARAM);
	o[0].size = 0;
	check_refused(o[0], CS_ERR_INVALID_PARAM, "options.size");
	o[1].config_file = NULL;
	check_refused(o[1], CS_ERR_INVALID_PARAM, "options.config_file");
	o[2].config_file = "missing.conf";
	check_refused(o[2], CS_ERR_INVALID_PARAM, "missing.conf");
	o[3].config_file = "bad.conf";
	check_refused(o[3], CS_ERR_INVALID_PARAM, "bad.conf:2");
	o[4].node_id = 77;
	check_refused(o[4], CS_ERR_INVALID_PARAM, "77");
	o[5].runtime_dir = "bad.conf/run";
	check_refused(o[5], CS_ERR_INIT, "bad.conf/run");
	o[6].engine_dir = "no-engines"; /* fails late, with the transport open */
	check_refused(o[6], CS_ERR_INIT, "no-engines");
}

/** Sends a message and sleeps until it is back. */
static void check_round_trip(coronet_group_t group)
{
	struct coronet_event e = {0};

	CHECK(coronet_send(group, "hello", 5, CORONET_SAFE) == CS_OK);
	while (e.type != CORONET_MESSAGE) {
		size_t n;
		CHECK(coronet_poll(group, &e, 1, &n) == CS_OK);
		CHECK(n != 0 || coronet_wait(group, 20000) == CS_OK);
	}
	CHECK(e.own && e.len == 5 && memcmp(e.data, "hello", 5) == 0);
}

static void check_child(struct coronet_node *node)
{
	pid_t child = fork();
	int status = -1;

	if (child == 0) {
		CHECK(coronet_node_poll(node) == CS_ERR_BAD_HANDLE);
		CHECK(coronet_node_close(node) == CS_ERR_BAD_HANDLE);
		check_refused(options, CS_ERR_EXIST, "forked");
		_exit(0);
	}
	CHECK(waitpid(child, &status, 0) == child && status == 0);
}

/** With nothing to do the descriptor goes quiet, and the node's timers still make it readable. */
static void check_descriptor(struct coronet_node *node)
{
	struct pollfd p = {.events = POLLIN};
	unsigned tries = 0;

	CHECK(coronet_node_fd(node, NULL) == CS_ERR_INVALID_PARAM);
	CHECK(coronet_node_fd(node, &p.fd) == CS_OK);
	do {
		CHECK(coronet_node_poll(node) == CS_OK && tries++ < 100000);
	} while (poll(&p, 1, 0) != 0);
	CHECK(poll(&p, 1, 20000) == 1);
}

static void check_closed(struct coronet_node *node, coronet_group_t group)
{
	struct coronet_event e;
	cs_error_t err;
	size_t n;
	int fd;

	CHECK(coronet_node_poll(node) == CS_ERR_BAD_HANDLE);
	CHECK(coronet_node_fd(node, &fd) == CS_ERR_BAD_HANDLE);
	CHECK(coronet_node_close(node) == CS_ERR_BAD_HANDLE);
	CHECK(coronet_node_close(NULL) == CS_ERR_BAD_HANDLE);
	CHECK(coronet_node_join(node, "late", &(coronet_group_t){0}) == CS_ERR_BAD_HANDLE);
	do {
		err = coronet_poll(group, &e, 1, &n);
	} while (err == CS_OK && n != 0);
	CHECK(err == CS_ERR_LIBRARY);
	CHECK(coronet_leave(group) == CS_OK);
}

static void live_once(const struct process *before)
{
	struct coronet_node *node;
	coronet_group_t group;
	coronet_group_t again;

	CHECK(coronet_node_open(&options, &node, why, sizeof why) == CS_OK);
	check_refused(options, CS_ERR_EXIST, "has a node");
	CHECK(coronet_node_join(node, "guest", &group) == CS_OK);
	CHECK(coronet_node_join(node, "guest", &again) == CS_ERR_EXIST);
	CHECK(coronet_node_join(NULL, "guest", &again) == CS_ERR_BAD_HANDLE);
	check_round_trip(group);
	check_process(before);
	CHECK(entries("/proc/self/task", check_thread) > 1);
	check_child(node);
	check_descriptor(node);
	check_round_trip(group);
	CHECK(coronet_node_close(node) == CS_OK);
	check_closed(node, group);
	check_process(before);
}

int main(int argc, char **argv)
{
	struct process before;
	struct usage used;
	struct rlimit files;

	CHECK(argc == 3);
	options.config_file = argv[1];
	options.engine_dir = argv[2];
	/* Values that the daemon would change. */
	(void)umask(077);
	CHECK(getrlimit(RLIMIT_NOFILE, &files) == 0);
	files.rlim_cur = 512;
	CHECK(setrlimit(RLIMIT_NOFILE, &files) == 0);
	look_at_process(&before);
	live_once(&before); /* loads the modules, which stay */
	used = usage_now();
	check_bad_options();
	for (unsigned i = 0; i < 3; i++) {
		live_once(&before);
	}
	check_usage(&used);
	return 0;
}
