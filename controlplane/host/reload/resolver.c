/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Names of the configuration file at a reload; see resolver.h. What needs them waits here for
 * the event that they are there, or that it takes too long.
 */
#include "controlplane/host/reload/resolver.h"

#include "controlplane/host/control_internal.h"
#include "controlplane/log/log.h"

#include <string.h>
#include <sys/epoll.h>

/** Who wants the names of a file waits so long for the resolver. */
#define PATIENCE CN_SEC(2)
/** A reload takes the names of the question before it, if that is no longer ago: a member has so
 * long to answer it. */
#define FRESH CN_SEC(10)

struct cn_conf_names *cn_control_names_known(struct cn_control *c)
{
	return c->names.known.n != 0 ? &c->names.known : c->conf.env->names;
}

bool cn_control_names_fresh(const struct cn_control *c)
{
	return c->now < c->names.fresh_until;
}

struct cn_conf_names *cn_control_names_latest(struct cn_control *c)
{
	return c->names.fresh.n != 0 ? &c->names.fresh : cn_control_names_known(c);
}

void cn_control_names_keep(struct cn_control *c)
{
	struct cn_control_names *n = &c->names;

	if (n->fresh.n != 0) {
		cn_conf_names_fini(&n->known);
		n->known = n->fresh;
		n->fresh = (struct cn_conf_names){0};
	}
}

bool cn_control_names_want(struct cn_control *c, const struct cn_control_wish *w)
{
	struct cn_control_names *n = &c->names;

	if (n->n_wishes == CN_CONTROL_WISHES) {
		return false;
	}
	n->wishes[n->n_wishes] = *w;
	n->wishes[n->n_wishes++].until = c->now + PATIENCE;
	n->at = c->now; /* the next turn looks at it */
	return true;
}

/** The first of those who wait go on, with the names that there are. */
static void serve(struct cn_control *c, uint32_t count)
{
	struct cn_control_names *n = &c->names;

	for (; count != 0; count--) {
		struct cn_control_wish w = n->wishes[0];
		n->n_wishes--;
		n->n_asked -= CN_MIN(n->n_asked, 1u);
		memmove(&n->wishes[0], &n->wishes[1], n->n_wishes * sizeof w);
		if (w.reloaded == NULL) {
			n->fresh_until = c->now + FRESH;
		}
		w.fn(c, &w);
	}
}

/** Takes what was learned, with what was known before, and serves those who wanted it. */
static void take(struct cn_control *c)
{
	struct cn_control_names *n = &c->names;

	cn_conf_names_fini(&n->fresh);
	cn_conf_names_copy(cn_control_names_known(c), &n->fresh);
	(void)cn_conf_learn_end(n->learn, &n->fresh); /* it is done */
	n->learn = NULL;
	serve(c, n->n_asked);
}

/** Those who have waited for too long go on. */
static void give_up(struct cn_control *c)
{
	const struct cn_control_names *n = &c->names;
	uint32_t late = 0;

	while (late < n->n_wishes && c->now >= n->wishes[late].until) {
		late++;
	}
	if (late != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"The resolver gives no answer for the names in %s yet: those that the "
			"daemon knows keep their addresses, others have none. What it says later "
			"is for the next reload.",
			c->conf.conf->file);
		serve(c, late);
	}
}

/** Asks for all who wait now: for who comes later the file may be another one. */
static void begin(struct cn_control *c)
{
	struct cn_control_names *n = &c->names;
	struct epoll_event ev = {.events = EPOLLIN, .data.u32 = CN_CONTROL_NAMES};
	int rc = cn_conf_learn_begin(c->conf.conf->file, c->conf.env, &n->learn);

	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"The resolver cannot be asked for the names in %s (%s): those that the "
			"daemon knows keep their addresses, others have none.",
			c->conf.conf->file, strerrordesc_np(-rc));
		serve(c, n->n_wishes);
		return;
	}
	n->n_asked = n->n_wishes;
	/* Without the event it is looked at when their time is over. */
	(void)epoll_ctl(c->epfd, EPOLL_CTL_ADD, cn_conf_learn_fd(n->learn), &ev);
}

void cn_control_names_on_time(struct cn_control *c)
{
	struct cn_control_names *n = &c->names;

	if (n->learn != NULL && cn_conf_learn_done(n->learn)) {
		take(c);
	}
	give_up(c);
	if (n->learn == NULL && n->n_wishes != 0) {
		begin(c);
	}
	n->at = n->n_wishes != 0 ? n->wishes[0].until : CN_NEVER;
}

void cn_control_names_fini(struct cn_control *c)
{
	(void)cn_conf_learn_end(c->names.learn, &c->names.fresh); /* nobody wants it */
	cn_conf_names_fini(&c->names.fresh);
	cn_conf_names_fini(&c->names.known);
}
