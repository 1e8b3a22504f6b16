/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One helper thread behind a mutex and a condition; see writer_thread.h. Calls on a normal mutex
 * and its condition cannot fail on Linux, so their results are ignored.
 */
#include "controlplane/storage/writer_thread.h"

#include "controlplane/storage/durable_file.h"
#include "rings/wake/thread.h"

/** @return true: there is something to write; false: the thread is to end */
static bool wait_for_work(struct cn_writer_thread *w)
{
	bool is_wanted;

	cn_writer_thread_lock(w);
	while (!w->is_wanted && !w->stop) {
		(void)pthread_cond_wait(&w->wanted, &w->lock);
	}
	is_wanted = w->is_wanted;
	w->is_wanted = false;
	cn_writer_thread_unlock(w);
	return is_wanted;
}

static void *writer_main(void *arg)
{
	struct cn_writer_thread *w = arg;

	while (wait_for_work(w)) {
		w->write(w->arg);
	}
	return NULL;
}

void cn_writer_thread_init(struct cn_writer_thread *w, cn_writer_thread_fn write, void *arg)
{
	*w = (struct cn_writer_thread){.write = write,
		.arg = arg,
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.wanted = PTHREAD_COND_INITIALIZER};
}

int cn_writer_thread_start(struct cn_writer_thread *w)
{
	return cn_thread_start(&w->thread, NULL, writer_main, w);
}

bool cn_writer_thread_stop(struct cn_writer_thread *w, unsigned seconds)
{
	cn_writer_thread_lock(w);
	w->stop = true;
	(void)pthread_cond_signal(&w->wanted);
	cn_writer_thread_unlock(w);
	if (!cn_durable_file_join(w->thread, seconds)) {
		return false;
	}
	(void)pthread_cond_destroy(&w->wanted);
	(void)pthread_mutex_destroy(&w->lock);
	return true;
}

void cn_writer_thread_lock(struct cn_writer_thread *w)
{
	(void)pthread_mutex_lock(&w->lock);
}

void cn_writer_thread_unlock(struct cn_writer_thread *w)
{
	(void)pthread_mutex_unlock(&w->lock);
}

void cn_writer_thread_submit(struct cn_writer_thread *w)
{
	w->is_wanted = true;
	(void)pthread_cond_signal(&w->wanted);
	cn_writer_thread_unlock(w);
}
