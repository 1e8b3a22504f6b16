/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libsam: the calls, and the thread that sends signs of life. See corosync/sam.h for what the calls
 * promise. Before sam_register() everything is done here; behind it this is the child, and what
 * concerns the supervisor too is asked of it (sam_link.h).
 */
#include "ipc-shm/client/fork.h"
#include "ipc-shm/client/lock.h"
#include "ipc-shm/lib/sam/sam_link.h"
#include "ipc-shm/lib/sam/sam_parent.h"
#include "rings/base/clock.h"
#include "rings/base/time.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/** Makes a function of the library visible; the version script has the last word. */
#define CN_PUBLIC __attribute__((visibility("default")))

/** Signs of life an interval, and with every so manieth the callback is asked. */
#define BEATS 4

enum state { STATE_NONE, STATE_INITIALIZED, STATE_REGISTERED, STATE_STARTED, STATE_FINALIZED };

/** The use of the socket to the supervisor, by the child and the processes that it forks. */
struct link {
	struct cn_lock lock;
	bool calling; /**< found set: a process died in a request, and the stream is out of step */
};

/** The one program of this process. */
static struct {
	pthread_mutex_t lock; /**< of all below; not held while the callback runs */
	pthread_cond_t changed;
	enum state state;
	struct cn_sam s;
	int fd; /**< to the supervisor */
	struct link *link;
	unsigned instance;
	sam_hc_callback_t callback;
	bool has_thread;
	bool sick; /**< the callback has said so */
} self = {.lock = PTHREAD_MUTEX_INITIALIZER, .fd = -1};

static void lock(void)
{
	(void)pthread_mutex_lock(&self.lock); /* a plain mutex does not fail */
}

static void unlock(void)
{
	(void)pthread_mutex_unlock(&self.lock);
}

static void unlock_at_return(pthread_mutex_t **mutex)
{
	(void)pthread_mutex_unlock(*mutex);
}

/** Holds the lock to the end of the scope. */
#define HOLD_LOCK() pthread_mutex_t *held CN_CLEANUP(unlock_at_return) = (lock(), &self.lock)

static bool is_child(void)
{
	return self.state == STATE_REGISTERED || self.state == STATE_STARTED;
}

static bool is_live(void)
{
	return self.state == STATE_INITIALIZED || is_child();
}

static cs_error_t request(const struct cn_sam_link_ask *ask, const void *data)
{
	int before = cn_lock_take(&self.link->lock);
	cs_error_t err = CS_ERR_LIBRARY;

	if (!self.link->calling) {
		self.link->calling = true;
		err = cn_sam_link_call(self.fd, ask, data);
		self.link->calling = false;
	}
	cn_lock_drop(&self.link->lock, before);
	return err;
}

static cs_error_t call(enum cn_sam_link_kind kind)
{
	return request(&(struct cn_sam_link_ask){.kind = kind}, NULL);
}

static cs_error_t tell(enum cn_sam_link_kind kind)
{
	struct cn_sam_link_ask ask = {.kind = kind};
	int before = cn_lock_take(&self.link->lock);
	bool sent = !self.link->calling && cn_sam_link_write(self.fd, &ask, sizeof ask) == 0;

	cn_lock_drop(&self.link->lock, before);
	return sent ? CS_OK : CS_ERR_LIBRARY;
}

/* Life. */

CN_PUBLIC cs_error_t sam_initialize(int time_interval, sam_recovery_policy_t recovery_policy)
{
	int policy = (int)recovery_policy & ~SAM_RECOVERY_POLICY_CMAP;
	int action = policy & ~SAM_RECOVERY_POLICY_QUORUM;
	cs_error_t err = CS_OK;

	HOLD_LOCK();
	if (self.state != STATE_NONE) {
		err = CS_ERR_BAD_HANDLE;
	} else if (action != SAM_RECOVERY_POLICY_QUIT && action != SAM_RECOVERY_POLICY_RESTART) {
		err = CS_ERR_INVALID_PARAM;
	} else {
		self.s = (struct cn_sam){.interval_ms = CN_MAX(time_interval, 0),
			.restart = action == SAM_RECOVERY_POLICY_RESTART,
			.quorum = (policy & SAM_RECOVERY_POLICY_QUORUM) != 0,
			.cmap = ((int)recovery_policy & SAM_RECOVERY_POLICY_CMAP) != 0,
			.warn_signal = SIGTERM};
		err = self.s.quorum ? cn_sam_parent_quorum(&self.s) : CS_OK;
	}
	if (err == CS_OK) {
		self.state = STATE_INITIALIZED;
	}
	return err;
}

/** Only the forking thread lives on in a child: the others may have held the lock, or waited. */
static void reset_threads(void)
{
	pthread_condattr_t attr;

	(void)pthread_mutex_init(&self.lock, NULL); /* cannot fail on Linux */
	(void)pthread_condattr_init(&attr);
	(void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&self.changed, &attr);
	(void)pthread_condattr_destroy(&attr);
	self.has_thread = false;
}

__attribute__((constructor)) static void register_fork_handler(void)
{
	(void)pthread_atfork(NULL, NULL, reset_threads); /* a constructor cannot report */
}

/** What the child begins with. */
static void become_child(int fd)
{
	lock(); /* again, after reset_threads() */
	self.fd = fd;
	self.state = STATE_REGISTERED;
}

/** The end of a child without a successor is that of its supervisor. */
__attribute__((noreturn)) static void leave(int status, bool failed)
{
	cn_sam_parent_leave(&self.s, failed);
	exit(WEXITSTATUS(status)); // NOLINT(concurrency-mt-unsafe): as a program's own end
}

/**
 * Forks once and, in the supervisor, looks after the child.
 *
 * @return true: this is the child, or *ret is an error; false: it is time for another one, *ret is
 *   CS_OK
 */
static bool one_child(cs_error_t *ret)
{
	enum cn_sam_parent_end end;
	int pair[2];
	int status = 0;
	pid_t child;

	*ret = CS_ERR_LIBRARY;
	cn_fork_unmap(self.link, sizeof *self.link); /* the previous child's */
	self.link = cn_fork_map(sizeof *self.link);
	if (self.link == NULL || socketpair(AF_UNIX, SOCK_STREAM, 0, pair) != 0) {
		return true;
	}
	cn_lock_init_shared(&self.link->lock);
	self.instance++;
	child = fork();
	if (child == 0) {
		(void)close(pair[0]);
		become_child(pair[1]);
		*ret = CS_OK;
		return true;
	}
	(void)close(pair[1]);
	end = child < 0 ? CN_SAM_PARENT_ERROR : cn_sam_parent_run(&self.s, pair[0], child);
	(void)close(pair[0]);
	if (end == CN_SAM_PARENT_ERROR) {
		return true;
	}
	while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
	}
	if (end != CN_SAM_PARENT_FAILED || !self.s.restart) {
		leave(status, end != CN_SAM_PARENT_QUIT);
	}
	*ret = CS_OK;
	return false;
}

CN_PUBLIC cs_error_t sam_register(unsigned int *instance_id)
{
	cs_error_t err = CS_OK;

	lock();
	if (self.state != STATE_INITIALIZED) {
		err = CS_ERR_BAD_HANDLE;
	} else {
		do {
			err = self.s.cmap ? cn_sam_parent_keys(&self.s) : CS_OK;
			if (self.instance != 0) {
				err = CS_OK; /* a child that failed has a successor all the same */
			}
		} while (err == CS_OK && !one_child(&err));
	}
	if (err == CS_OK && instance_id != NULL) {
		*instance_id = self.instance;
	}
	unlock();
	return err;
}

CN_PUBLIC cs_error_t sam_start(void)
{
	cs_error_t err = CS_ERR_BAD_HANDLE;

	HOLD_LOCK();
	if (self.state == STATE_REGISTERED) {
		err = call(CN_SAM_LINK_START);
	}
	if (err == CS_OK) {
		self.state = STATE_STARTED;
		self.sick = false;
		(void)pthread_cond_signal(&self.changed);
	}
	return err;
}

/** Under the lock. */
static cs_error_t stop(void)
{
	cs_error_t err = self.state == STATE_STARTED ? call(CN_SAM_LINK_STOP) : CS_ERR_BAD_HANDLE;

	if (err == CS_OK) {
		self.state = STATE_REGISTERED;
		(void)pthread_cond_signal(&self.changed);
	}
	return err;
}

CN_PUBLIC cs_error_t sam_stop(void)
{
	HOLD_LOCK();

	return stop();
}

CN_PUBLIC cs_error_t sam_finalize(void)
{
	cs_error_t err = CS_OK;

	HOLD_LOCK();
	if (!is_live()) {
		err = CS_ERR_BAD_HANDLE;
	} else if (self.state == STATE_STARTED) {
		err = stop();
	}
	if (err == CS_OK) {
		/* The socket stays: the supervisor waits for the process's end. */
		self.state = STATE_FINALIZED;
		err = cn_sam_parent_store(&self.s, NULL, 0); /* frees, which cannot fail */
		(void)pthread_cond_signal(&self.changed);
	}
	return err;
}

CN_PUBLIC cs_error_t sam_warn_signal_set(int warn_signal)
{
	struct cn_sam_link_ask ask = {.kind = CN_SAM_LINK_SIGNAL, .arg = warn_signal};
	cs_error_t err = CS_OK;

	HOLD_LOCK();
	if (!is_live()) {
		err = CS_ERR_BAD_HANDLE;
	} else if (is_child()) {
		err = request(&ask, NULL);
	}
	if (err == CS_OK) {
		self.s.warn_signal = warn_signal;
	}
	return err;
}

CN_PUBLIC cs_error_t sam_mark_failed(void)
{
	HOLD_LOCK();

	if (!is_child()) {
		return CS_ERR_BAD_HANDLE;
	}
	return self.s.cmap ? tell(CN_SAM_LINK_FAILED) : CS_ERR_INVALID_PARAM;
}

/* Signs of life. */

CN_PUBLIC cs_error_t sam_hc_send(void)
{
	HOLD_LOCK();

	return self.state == STATE_STARTED ? tell(CN_SAM_LINK_BEAT) : CS_ERR_BAD_HANDLE;
}

static bool beats(void)
{
	return self.state == STATE_STARTED && self.callback != NULL && !self.sick;
}

/** Waits for a quarter of an interval, or a change. @return true: the time has passed */
static bool wait_for_beat(void)
{
	struct timespec until =
		cn_clock_timespec(cn_clock_now() + CN_MS(self.s.interval_ms) / BEATS);

	return pthread_cond_timedwait(&self.changed, &self.lock, &until) == ETIMEDOUT && beats();
}

/** Asks the callback, without the lock. */
static void ask_callback(void)
{
	sam_hc_callback_t cb = self.callback;
	int rc;

	unlock();
	rc = cb();
	lock();
	self.sick = self.sick || (rc != 0 && self.callback == cb);
}

static void *beat_main(void *arg)
{
	unsigned n = 0;

	(void)arg;
	lock();
	while (self.state != STATE_FINALIZED) {
		if (!beats()) {
			n = 0;
			(void)pthread_cond_wait(&self.changed, &self.lock);
		} else if (wait_for_beat()) {
			(void)tell(CN_SAM_LINK_BEAT); /* a dead supervisor needs no sign of life */
			if (++n % BEATS == 0) {
				ask_callback();
			}
		}
	}
	unlock();
	return NULL;
}

CN_PUBLIC cs_error_t sam_hc_callback_register(sam_hc_callback_t cb)
{
	pthread_t thread;

	HOLD_LOCK();
	if (self.state != STATE_REGISTERED) {
		return CS_ERR_BAD_HANDLE;
	}
	if (self.s.interval_ms == 0) {
		return CS_ERR_INVALID_PARAM;
	}
	if (cb != NULL && !self.has_thread) {
		if (pthread_create(&thread, NULL, beat_main, NULL) != 0) {
			return CS_ERR_LIBRARY;
		}
		(void)pthread_detach(thread);
		self.has_thread = true;
	}
	self.callback = cb;
	(void)pthread_cond_signal(&self.changed);
	return CS_OK;
}

/* Stored data. */

CN_PUBLIC cs_error_t sam_data_getsize(size_t *size)
{
	if (size == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	HOLD_LOCK();
	if (!is_live()) {
		return CS_ERR_BAD_HANDLE;
	}
	*size = self.s.data_len;
	return CS_OK;
}

CN_PUBLIC cs_error_t sam_data_restore(void *data, size_t size)
{
	if (data == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	HOLD_LOCK();
	if (!is_live()) {
		return CS_ERR_BAD_HANDLE;
	}
	if (size < self.s.data_len) {
		return CS_ERR_INVALID_PARAM;
	}
	if (self.s.data_len != 0) {
		memcpy(data, self.s.data, self.s.data_len);
	}
	return CS_OK;
}

CN_PUBLIC cs_error_t sam_data_store(const void *data, size_t size)
{
	struct cn_sam_link_ask ask = {
		.kind = CN_SAM_LINK_STORE, .len = data == NULL ? 0 : (uint64_t)size};
	cs_error_t err = CS_OK;

	HOLD_LOCK();
	if (!is_live()) {
		err = CS_ERR_BAD_HANDLE;
	} else if (is_child()) {
		err = request(&ask, data);
	}
	if (err == CS_OK) {
		cn_fork_lock(CN_FORK_LISTS); /* no child gets the new bytes with the old length */
		err = cn_sam_parent_store(&self.s, data, size);
		cn_fork_unlock(CN_FORK_LISTS);
	}
	return err;
}
