/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A read-only HTTP server around libmicrohttpd, run from the caller's loop. It answers one GET or
 * HEAD for each connection, and bounds the time and memory that a client can take.
 */
#ifndef CN_HTTP_H
#define CN_HTTP_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdio.h>

/** Bytes of a request's line and headers. A request has no body. */
#define CN_HTTP_REQUEST_MAX 8192u
/** Time from connecting until the request is complete, and until the response has been taken. */
#define CN_HTTP_REQUEST_TIMEOUT  CN_SEC(2)
#define CN_HTTP_RESPONSE_TIMEOUT CN_SEC(10)
/** Open connections; one more closes the oldest, so that idle ones lock nobody out. */
#define CN_HTTP_CONNECTIONS 64u
/** Paths that can be served. */
#define CN_HTTP_ROUTES 32u

struct cn_http;

struct cn_http_route {
	const char *path;
	const char *content_type;
	/** Writes the body, cached until cn_http_invalidate(). @return false: status 503 */
	bool (*render)(const void *arg, FILE *body);
	const void *arg;
};

/**
 * Starts serving. On a loopback address, a request must name the host as localhost or by an
 * address: otherwise any web site could read the server by pointing its own name at that address.
 *
 * @param listener a listening, non-blocking socket; the server's from now on
 * @return NULL: libmicrohttpd does not start
 * @role any
 */
CN_MUST_CHECK struct cn_http *cn_http_open(int listener, bool is_loopback);

/** Closes the listener and all connections. NULL is fine. @role any */
void cn_http_close(struct cn_http *h);

/** Adds a route, whose pointers outlive the server. @role any */
void cn_http_add(struct cn_http *h, struct cn_http_route route);

/** Drops the cached bodies. @role any */
void cn_http_invalidate(struct cn_http *h);

/** @return a descriptor that is readable when cn_http_run() has work. @role any */
int cn_http_fd(const struct cn_http *h);

/** Serves without blocking. @return the latest time for the next call. @role any */
cn_ns cn_http_run(struct cn_http *h, cn_ns now);

#endif
