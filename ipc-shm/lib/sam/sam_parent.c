/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The supervisor; see sam_parent.h. It waits for its child's word, for its end, for changes of
 * quorum, and for the interval to pass: then a warning, and one interval later the end.
 */
#include "ipc-shm/lib/sam/sam_parent.h"

#include "ipc-shm/lib/sam/sam_link.h"
#include "rings/base/clock.h"
#include "rings/base/descriptor.h"
#include "rings/base/key_name.h"
#include "rings/base/time.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/** One child. */
struct watch {
	struct cn_sam *s;
	int fd;
	pid_t child;
	bool started;
	bool waits;  /**< for quorum: its sam_start() is not answered yet */
	bool warned; /**< by the signal */
	cn_ns until; /**< quorum is lost: then it ends, whatever it says; CN_NEVER */
	bool ended;
	enum cn_sam_parent_end end;
	cn_ns heard; /**< time of the last event */
};

static void stop_with(struct watch *w, enum cn_sam_parent_end why)
{
	w->ended = true;
	w->end = why;
}

/* Keys. The daemon may be gone: then there is nobody to tell. */

#define KEY_OF(s, name) CN_KEY_NAME("%s%s", (s)->key, name)

static cs_error_t set_state(const struct cn_sam *s)
{
	return cmap_set_string(s->cmap_handle, KEY_OF(s, "state"), s->state);
}

/** Sets all keys but the time of the last sign of life. */
static cs_error_t set_keys(const struct cn_sam *s)
{
	cs_error_t err = cmap_set_string(
		s->cmap_handle, KEY_OF(s, "recovery"), s->restart ? "restart" : "quit");

	if (err == CS_OK) {
		err = cmap_set_uint64(
			s->cmap_handle, KEY_OF(s, "poll_period"), (uint64_t)s->interval_ms);
	}
	return err == CS_OK ? set_state(s) : err;
}

/** Connects and sets the keys. A daemon that was started since then knows none of them. */
static cs_error_t connect_keys(struct cn_sam *s)
{
	cs_error_t err;

	if (s->cmap_handle != 0) {
		(void)cmap_finalize(s->cmap_handle); /* the daemon is gone */
		s->cmap_handle = 0;
	}
	err = cmap_initialize(&s->cmap_handle);
	return err == CS_OK ? set_keys(s) : err;
}

static cs_error_t tell_state(struct cn_sam *s, const char *state)
{
	cs_error_t err;

	s->state = state;
	if (!s->cmap) {
		return CS_OK;
	}
	err = set_state(s);
	return err == CS_ERR_LIBRARY || err == CS_ERR_BAD_HANDLE ? connect_keys(s) : err;
}

static cs_error_t tell_updated(struct cn_sam *s, uint64_t at)
{
	const char *key = KEY_OF(s, "last_updated");
	cs_error_t err;

	if (!s->cmap) {
		return CS_OK;
	}
	err = cmap_set_uint64(s->cmap_handle, key, at);
	if (err == CS_ERR_LIBRARY || err == CS_ERR_BAD_HANDLE) {
		err = connect_keys(s);
		err = err == CS_OK ? cmap_set_uint64(s->cmap_handle, key, at) : err;
	}
	return err;
}

cs_error_t cn_sam_parent_keys(struct cn_sam *s)
{
	(void)snprintf(s->key, sizeof s->key, "resources.process.%d.", (int)getpid());
	s->state = "stopped";
	return s->cmap_handle == 0 || set_keys(s) != CS_OK ? connect_keys(s) : CS_OK;
}

void cn_sam_parent_leave(struct cn_sam *s, bool failed)
{
	static const char *const names[] = {"recovery", "poll_period", "last_updated", "state"};

	if (s->quorum) {
		(void)quorum_finalize(s->quorum_handle); /* the process ends */
	}
	if (failed) {
		(void)tell_state(s, "failed");
	}
	for (size_t i = 0; s->cmap && !failed && i < CN_ARRAY_LEN(names); i++) {
		(void)cmap_delete(s->cmap_handle, KEY_OF(s, names[i]));
	}
}

/* Stored data. */

cs_error_t cn_sam_parent_store(struct cn_sam *s, const void *data, size_t len)
{
	void *copy = NULL;

	if (data != NULL && len != 0) {
		copy = malloc(len);
		if (copy == NULL) {
			return CS_ERR_NO_MEMORY;
		}
		memcpy(copy, data, len);
	}
	free(s->data);
	s->data = copy;
	s->data_len = copy == NULL ? 0 : len;
	return CS_OK;
}

/** Takes what the child stores. @return -errno of its socket */
static int take_data(struct cn_sam *s, int fd, uint64_t len, cs_error_t *ret)
{
	void *data = len == 0 ? NULL : malloc((size_t)len);
	char rest[4096];
	int rc = 0;

	*ret = CS_OK;
	if (data != NULL) {
		rc = cn_sam_link_read(fd, data, (size_t)len);
	}
	while (rc == 0 && data == NULL && len != 0) {
		size_t n = CN_MIN((size_t)len, sizeof rest);
		rc = cn_sam_link_read(fd, rest, n);
		len -= n;
		*ret = CS_ERR_NO_MEMORY;
	}
	if (rc == 0 && *ret == CS_OK) {
		free(s->data);
		s->data = data;
		s->data_len = (size_t)len;
		return 0;
	}
	free(data);
	return rc;
}

/* Quorum. */

/** Whom a notification is for: there is one a process. */
static struct cn_sam *supervised;

static void on_quorum(quorum_handle_t handle, uint32_t quorate, uint64_t ring_seq,
	uint32_t view_list_entries, uint32_t *view_list)
{
	(void)handle;
	(void)ring_seq;
	(void)view_list_entries;
	(void)view_list;
	supervised->quorate = quorate != 0;
}

cs_error_t cn_sam_parent_quorum(struct cn_sam *s)
{
	quorum_callbacks_t callbacks = {.quorum_notify_fn = on_quorum};
	uint32_t type;
	cs_error_t err = quorum_initialize(&s->quorum_handle, &callbacks, &type);

	if (err != CS_OK) {
		return err;
	}
	supervised = s;
	err = quorum_trackstart(s->quorum_handle, CS_TRACK_CHANGES);
	if (err == CS_OK) {
		err = quorum_dispatch(s->quorum_handle, CS_DISPATCH_ONE);
	}
	if (err != CS_OK) {
		(void)quorum_finalize(s->quorum_handle);
	}
	return err;
}

/* One child. */

static void answer(struct watch *w, cs_error_t err)
{
	if (cn_sam_link_answer(w->fd, err) != 0) {
		/* It has ended, which is read next. */
	}
}

/** Warns the child, or if that has been done, ends it. */
static void strike(struct watch *w)
{
	if (!w->warned) {
		w->warned = true;
		(void)kill(w->child, w->s->warn_signal); /* it may have ended by itself */
		return;
	}
	(void)kill(w->child, SIGKILL);
	stop_with(w, CN_SAM_PARENT_FAILED);
}

static void begin(struct watch *w)
{
	cs_error_t err = tell_updated(w->s, cn_clock_now());

	if (err == CS_OK) {
		err = tell_state(w->s, "running");
	}
	w->waits = false;
	w->started = err == CS_OK;
	answer(w, err);
}

static void ask_start(struct watch *w)
{
	if (w->s->orphaned) {
		answer(w, CS_ERR_LIBRARY); /* there will be no quorum */
		return;
	}
	if (w->s->quorum && !w->s->quorate) {
		w->waits = true;
		(void)tell_state(w->s, "waiting for quorum"); /* the start will tell */
		return;
	}
	begin(w);
}

static void ask_stop(struct watch *w)
{
	cs_error_t err = tell_state(w->s, "stopped");

	w->started = w->started && err != CS_OK;
	answer(w, err);
}

static void ask_store(struct watch *w, uint64_t len)
{
	cs_error_t err;

	if (take_data(w->s, w->fd, len, &err) == 0) {
		answer(w, err);
	}
}

static void take_ask(struct watch *w, const struct cn_sam_link_ask *ask)
{
	switch ((enum cn_sam_link_kind)ask->kind) {
	case CN_SAM_LINK_START:
		ask_start(w);
		break;
	case CN_SAM_LINK_STOP:
		ask_stop(w);
		break;
	case CN_SAM_LINK_BEAT:
		(void)tell_updated(w->s, cn_clock_now()); /* the next one tells */
		break;
	case CN_SAM_LINK_STORE:
		ask_store(w, ask->len);
		break;
	case CN_SAM_LINK_SIGNAL:
		w->s->warn_signal = ask->arg;
		answer(w, CS_OK);
		break;
	case CN_SAM_LINK_FAILED:
		(void)kill(w->child, SIGKILL);
		stop_with(w, CN_SAM_PARENT_MARKED);
		break;
	default:
		break;
	}
}

static void child_ended(struct watch *w)
{
	stop_with(w, w->started || w->waits ? CN_SAM_PARENT_FAILED : CN_SAM_PARENT_QUIT);
}

static void hear_child(struct watch *w)
{
	struct cn_sam_link_ask ask;
	int rc = cn_sam_link_read(w->fd, &ask, sizeof ask);

	if (rc == 0) {
		take_ask(w, &ask);
	} else {
		child_ended(w);
	}
}

/**
 * The daemon is gone, and quorum with it, for good. A child that is started is warned now and ended
 * at the next look, which comes at once, as with Corosync.
 */
static void lose_daemon(struct watch *w)
{
	w->s->quorate = false;
	w->s->orphaned = true;
	if (w->waits) {
		w->waits = false;
		answer(w, CS_ERR_LIBRARY);
	} else if (w->started) {
		strike(w);
	}
}

/** @return false: there is nothing more to hear */
static bool hear_quorum(struct watch *w)
{
	if (quorum_dispatch(w->s->quorum_handle, CS_DISPATCH_ALL) != CS_OK) {
		lose_daemon(w);
		return w->started;
	}
	if (w->s->quorate) {
		w->until = CN_NEVER;
	}
	if (w->waits && w->s->quorate) {
		begin(w);
	} else if (w->started && !w->s->quorate && w->until == CN_NEVER) {
		strike(w); /* signs of life put off the end no longer */
		w->until = w->s->interval_ms != 0 ? cn_clock_now() + CN_MS(w->s->interval_ms)
						  : CN_NEVER;
	}
	return true;
}

/** @return [ms] until the child has been silent for too long; -1: it may be */
static int patience(const struct watch *w)
{
	cn_ns until = CN_MIN(w->heard + CN_MS(w->s->interval_ms), w->until);
	cn_ns t = cn_clock_now();

	if (!w->started || w->s->interval_ms == 0) {
		return -1;
	}
	return t >= until ? 0 : (int)((until - t) / CN_MS(1)) + 1;
}

enum cn_sam_parent_end cn_sam_parent_run(struct cn_sam *s, int fd, pid_t child)
{
	struct watch w = {
		.s = s, .fd = fd, .child = child, .until = CN_NEVER, .heard = cn_clock_now()};
	/* A program that the child has started may hold its end of the socket, so its process is
	 * watched as well; without a descriptor for that the socket has to do. */
	int process CN_CLEANUP(cn_descriptor_close) = (int)syscall(SYS_pidfd_open, child, 0);
	struct pollfd p[] = {{.fd = fd, .events = POLLIN}, {.fd = -1, .events = POLLIN},
		{.fd = process, .events = POLLIN}};

	if (s->quorum && quorum_fd_get(s->quorum_handle, &p[1].fd) != CS_OK) {
		return CN_SAM_PARENT_ERROR;
	}
	while (!w.ended) {
		int n = poll(p, CN_ARRAY_LEN(p), patience(&w));
		if (n < 0 && errno != EINTR) {
			return CN_SAM_PARENT_ERROR;
		}
		if (n == 0) {
			strike(&w);
		}
		if (n >= 0) {
			w.heard = cn_clock_now();
		}
		if (n > 0 && p[0].revents != 0) {
			hear_child(&w); /* its last words, if it has ended */
		} else if (n > 0 && p[2].revents != 0) {
			child_ended(&w);
		}
		if (n > 0 && !w.ended && p[1].revents != 0 && !hear_quorum(&w)) {
			p[1].fd = -1; /* it would be readable for ever */
		}
	}
	return w.end;
}
