/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Names of the configuration file at a reload; see resolver.h. What needs them waits here for
 * the event that they are there, or that it takes too long.
 */
#include "controlplane/host/reload/resolver.h"

#include "controlplane/log/log.h"

#include <string.h>
#include <sys/epoll.h>

/** Who wants the names of a file waits so long for the resolver. */
#define PATIENCE CN_SEC(2)
/** A reload takes the names of the question before it, if that is no longer ago: a member has so
 * long to answer it. */
#define FRESH CN_SEC(10)

void cn_resolver_init(struct cn_resolver *n, const struct cn_resolver_conf *conf)
{
	*n = (struct cn_resolver){.conf = *conf, .at = CN_NEVER};
}

struct cn_conf_names *cn_resolver_known(struct cn_resolver *n)
{
	return n->known.n != 0 ? &n->known : n->conf.host->names;
}

bool cn_resolver_fresh(const struct cn_resolver *n)
{
	return *n->conf.now < n->fresh_until;
}

struct cn_conf_names *cn_resolver_latest(struct cn_resolver *n)
{
	return n->fresh.n != 0 ? &n->fresh : cn_resolver_known(n);
}

void cn_resolver_keep(struct cn_resolver *n)
{
	if (n->fresh.n != 0) {
		cn_conf_names_fini(&n->known);
		n->known = n->fresh;
		n->fresh = (struct cn_conf_names){0};
	}
}

bool cn_resolver_request(struct cn_resolver *n, const struct cn_resolver_request *w)
{
	if (n->n_requests == CN_RESOLVER_REQUESTS) {
		return false;
	}
	n->requests[n->n_requests] = *w;
	n->requests[n->n_requests++].until = *n->conf.now + PATIENCE;
	n->at = *n->conf.now; /* the next turn looks at it */
	return true;
}

/** The first of those who wait go on, with the names that there are. */
static void serve(struct cn_resolver *n, uint32_t count)
{
	for (; count != 0; count--) {
		struct cn_resolver_request w = n->requests[0];
		n->n_requests--;
		n->n_asked -= CN_MIN(n->n_asked, 1u);
		memmove(&n->requests[0], &n->requests[1], n->n_requests * sizeof w);
		if (w.reloaded == NULL) {
			n->fresh_until = *n->conf.now + FRESH;
		}
		w.fn(&w);
	}
}

/** Takes what was learned, with what was known before, and serves those who wanted it. */
static void take(struct cn_resolver *n)
{
	cn_conf_names_fini(&n->fresh);
	cn_conf_names_copy(cn_resolver_known(n), &n->fresh);
	(void)cn_conf_learn_end(n->learn, &n->fresh); /* it is done */
	n->learn = NULL;
	serve(n, n->n_asked);
}

/** Those who have waited for too long go on. */
static void give_up(struct cn_resolver *n)
{
	uint32_t late = 0;

	while (late < n->n_requests && *n->conf.now >= n->requests[late].until) {
		late++;
	}
	if (late != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Name resolution for %s timed out: known hosts keep their addresses, new "
			"ones have none. Check DNS or /etc/hosts, then reload again.",
			n->conf.file);
		serve(n, late);
	}
}

/** Asks for all who wait now: for who comes later the file may be another one. */
static void begin(struct cn_resolver *n)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.u32 = n->conf.tag};
	int rc = cn_conf_learn_begin(n->conf.file, n->conf.host, &n->learn);

	if (rc != 0) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Cannot start name resolution for %s (%s): known hosts keep their "
			"addresses, new ones have none. Check the daemon's limits, then reload "
			"again.",
			n->conf.file, strerrordesc_np(-rc));
		serve(n, n->n_requests);
		return;
	}
	n->n_asked = n->n_requests;
	/* Without the event it is looked at when their time is over. */
	(void)epoll_ctl(n->conf.epfd, EPOLL_CTL_ADD, cn_conf_learn_fd(n->learn), &ev);
}

void cn_resolver_on_time(struct cn_resolver *n)
{
	if (n->learn != NULL && cn_conf_learn_done(n->learn)) {
		take(n);
	}
	give_up(n);
	if (n->learn == NULL && n->n_requests != 0) {
		begin(n);
	}
	n->at = n->n_requests != 0 ? n->requests[0].until : CN_NEVER;
}

void cn_resolver_fini(struct cn_resolver *n)
{
	(void)cn_conf_learn_end(n->learn, &n->fresh); /* nobody wants it */
	cn_conf_names_fini(&n->fresh);
	cn_conf_names_fini(&n->known);
}
