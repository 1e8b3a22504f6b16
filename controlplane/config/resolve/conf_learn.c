/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Names of a file by a thread of its own; see conf_learn.h. Who is done with it last frees it.
 */
#include "controlplane/config/resolve/conf_learn.h"

#include "controlplane/config/apply/conf_apply.h"
#include "rings/base/descriptor.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

struct cn_conf_learn {
	pthread_mutex_t lock;
	bool done; /**< the thread is */
	bool left; /**< nobody wants it any more */
	int fd;
	uint32_t nodeid;
	struct cn_conf_names names; /**< the thread's until it is done */
	char file[];
};

static void learn_free(struct cn_conf_learn *l)
{
	cn_conf_names_fini(&l->names);
	cn_descriptor_close(&l->fd);
	(void)pthread_mutex_destroy(&l->lock);
	free(l);
}

/** Reads the file for its names alone. */
static void ask_all(struct cn_conf_learn *l)
{
	struct cn_conf_loaded file = {0};

	if (cn_conf_env_system(&file.env, &file.diags) == 0) {
		file.env.nodeid = l->nodeid;
		file.env.names = &l->names;
		/* Only the answers count. The reload itself reports errors. */
		(void)!cn_conf_load(l->file, &file.env, &file.diags, &file.tree, &file.conf);
	}
	cn_conf_loaded_fini(&file);
}

static void *work(void *arg)
{
	struct cn_conf_learn *l = arg;
	bool left;

	(void)pthread_setname_np(pthread_self(), "coronet-names");
	ask_all(l);
	(void)pthread_mutex_lock(&l->lock);
	l->done = true;
	left = l->left;
	(void)eventfd_write(l->fd, 1); /* cannot fail: it is the first number there */
	(void)pthread_mutex_unlock(&l->lock);
	if (left) {
		learn_free(l);
	}
	return NULL;
}

int cn_conf_learn_begin(
	const char *file, const struct cn_conf_env *like, struct cn_conf_learn **ret)
{
	size_t len = strlen(file) + 1;
	struct cn_conf_learn *l = calloc(1, sizeof *l + len);
	pthread_t thread = 0;
	int rc;

	if (l == NULL) {
		return -ENOMEM;
	}
	memcpy(l->file, file, len);
	l->nodeid = like->nodeid;
	(void)pthread_mutex_init(&l->lock, NULL); /* cannot fail on Linux */
	l->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	rc = l->fd < 0 ? -errno : cn_thread_start(&thread, NULL, work, l);
	if (rc != 0) {
		learn_free(l);
		return rc;
	}
	(void)pthread_detach(thread);
	*ret = l;
	return 0;
}

int cn_conf_learn_fd(const struct cn_conf_learn *l)
{
	return l->fd;
}

bool cn_conf_learn_done(struct cn_conf_learn *l)
{
	bool done;

	(void)pthread_mutex_lock(&l->lock); /* held elsewhere for a few instructions only */
	done = l->done;
	(void)pthread_mutex_unlock(&l->lock);
	return done;
}

int cn_conf_learn_end(struct cn_conf_learn *l, struct cn_conf_names *names)
{
	bool done;

	if (l == NULL) {
		return -ETIMEDOUT;
	}
	(void)pthread_mutex_lock(&l->lock); /* held elsewhere for a few instructions only */
	done = l->done;
	l->left = true;
	(void)pthread_mutex_unlock(&l->lock);
	if (!done) {
		return -ETIMEDOUT;
	}
	cn_conf_names_renew(names, &l->names);
	learn_free(l);
	return 0;
}
