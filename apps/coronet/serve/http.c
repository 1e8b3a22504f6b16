/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Routes, refusals and deadlines on top of libmicrohttpd. The library's own timeout only measures
 * silence, which a client avoids by sending a byte now and then; so the deadlines are kept here.
 */
#include "apps/coronet/serve/http.h"

#include "rings/base/assert.h"

#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#define PLAIN_TEXT "text/plain; charset=utf-8"

struct client {
	struct MHD_Connection *connection; /**< NULL: the slot is free */
	cn_ns connected_ns;
	bool answered;
};

struct resource {
	struct cn_http_route route;
	struct MHD_Response *cached; /**< NULL: to be rendered */
	unsigned status;
};

struct cn_http {
	struct MHD_Daemon *daemon;
	bool is_loopback;
	cn_ns now;
	uint32_t n_resources;
	struct resource resource[CN_HTTP_ROUTES];
	struct client client[CN_HTTP_CONNECTIONS];
};

/* Connections. */

/** @param connection NULL: a free slot. @return NULL: there is none */
static struct client *find_client(struct cn_http *h, const struct MHD_Connection *connection)
{
	for (struct client *c = h->client; c < h->client + CN_HTTP_CONNECTIONS; c++) {
		if (c->connection == connection) {
			return c;
		}
	}
	return NULL;
}

static cn_ns deadline_of(const struct client *c)
{
	return c->connected_ns + (c->answered ? CN_HTTP_RESPONSE_TIMEOUT : CN_HTTP_REQUEST_TIMEOUT);
}

/** Frees the slot. The library sees the end of the stream, and closes the socket. */
static void disconnect(struct client *c)
{
	static const char timeout[] =
		"HTTP/1.1 408 Request Timeout\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(c->connection, MHD_CONNECTION_INFO_CONNECTION_FD);

	if (!c->answered) {
		(void)send(
			info->connect_fd, timeout, sizeof timeout - 1, MSG_DONTWAIT | MSG_NOSIGNAL);
	}
	(void)shutdown(info->connect_fd, SHUT_RDWR);
	c->connection = NULL;
}

static struct client *disconnect_oldest(struct cn_http *h)
{
	struct client *oldest = h->client;

	for (struct client *c = h->client; c < h->client + CN_HTTP_CONNECTIONS; c++) {
		oldest = c->connected_ns < oldest->connected_ns ? c : oldest;
	}
	disconnect(oldest);
	return oldest;
}

static void on_connection(void *env, struct MHD_Connection *connection, void **context,
	enum MHD_ConnectionNotificationCode event)
{
	struct cn_http *h = env;
	struct client *c =
		find_client(h, event == MHD_CONNECTION_NOTIFY_STARTED ? NULL : connection);

	(void)context;
	if (event == MHD_CONNECTION_NOTIFY_STARTED) {
		c = c != NULL ? c : disconnect_oldest(h);
		*c = (struct client){.connection = connection, .connected_ns = h->now};
	} else if (c != NULL) {
		c->connection = NULL;
	}
}

/* Responses. */

/** @param body [len] copied. @return NULL: out of memory */
static struct MHD_Response *new_response(const char *content_type, const char *body, size_t len)
{
	const char *const headers[][2] = {
		{"Content-Type", content_type},
		{"Content-Security-Policy",
			"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
			"connect-src 'self'; base-uri 'none'; form-action 'none'; "
			"frame-ancestors 'none'; require-trusted-types-for 'script'"},
		{"X-Content-Type-Options", "nosniff"},
		{"Cache-Control", "no-store"},
		{"Allow", "GET, HEAD"},
		{"Connection", "close"},
	};
	struct MHD_Response *response = MHD_create_response_from_buffer(
		len, (void *)(uintptr_t)body, MHD_RESPMEM_MUST_COPY);

	for (size_t i = 0; response != NULL && i < CN_ARRAY_LEN(headers); i++) {
		if (MHD_add_response_header(response, headers[i][0], headers[i][1]) != MHD_YES) {
			MHD_destroy_response(response);
			return NULL;
		}
	}
	return response;
}

static enum MHD_Result refuse(struct MHD_Connection *connection, unsigned status, const char *why)
{
	struct MHD_Response *response = new_response(PLAIN_TEXT, why, strlen(why));
	enum MHD_Result result = MHD_NO;

	if (response != NULL) {
		result = MHD_queue_response(connection, status, response);
		MHD_destroy_response(response); /* the connection holds its own reference */
	}
	return result;
}

/** Leaves r->cached NULL if memory is short. */
static void render(struct resource *r)
{
	char *body = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&body, &len);
	bool complete;

	if (out == NULL) {
		return;
	}
	r->status = r->route.render(r->route.arg, out) ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE;
	complete = ferror(out) == 0;
	if (fclose(out) == 0 && complete) {
		r->cached = new_response(r->route.content_type, body, len);
	}
	free(body);
}

static enum MHD_Result respond(
	struct cn_http *h, struct MHD_Connection *connection, const char *path)
{
	for (struct resource *r = h->resource; r < h->resource + h->n_resources; r++) {
		if (strcmp(path, r->route.path) != 0) {
			continue;
		}
		if (r->cached == NULL) {
			render(r);
		}
		return r->cached != NULL ? MHD_queue_response(connection, r->status, r->cached)
					 : MHD_NO;
	}
	return refuse(
		connection, MHD_HTTP_NOT_FOUND, "Not found. Try /, /metrics or /status.json.\n");
}

/* Requests. */

static const char *header(struct MHD_Connection *connection, const char *name)
{
	const char *value = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);

	return value != NULL ? value : "";
}

static bool has_body(struct MHD_Connection *connection)
{
	const char *length = header(connection, "Content-Length");

	return length[strspn(length, "0")] != '\0' ||
	       *header(connection, "Transfer-Encoding") != '\0';
}

/** @return true if a Host header has no name in it that DNS could point at this server */
static bool is_localhost_or_address(const char *host)
{
	size_t len = strcspn(host, ":/");

	return host[0] == '[' || strspn(host, "0123456789.") == len ||
	       (len == strlen("localhost") && strncasecmp(host, "localhost", len) == 0);
}

/** Called when the headers are complete. Answering at once keeps a body from being read. */
static enum MHD_Result on_request(void *env, struct MHD_Connection *connection, const char *path,
	const char *method, const char *version, const char *body, size_t *body_len, void **context)
{
	struct cn_http *h = env;
	struct client *c = find_client(h, connection);
	const union MHD_ConnectionInfo *request =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
	const char *host = header(connection, "Host");

	(void)version, (void)body, (void)body_len, (void)context;
	if (c == NULL) {
		return MHD_NO; /* it has just been disconnected */
	}
	c->answered = true;
	if (request == NULL || request->header_size > CN_HTTP_REQUEST_MAX) {
		return refuse(connection, MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
			"The request is longer than 8192 bytes.\n");
	}
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
		return refuse(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
			"This server is read-only. Use GET or HEAD.\n");
	}
	if (has_body(connection)) {
		/* libmicrohttpd 0.9.74 has renamed this status, and warns of the old name. */
		return refuse(connection, 413, "A request may have no body.\n");
	}
	/* An absolute URL names the host in place of the header (RFC 9112, 3.2.2). */
	if (strncasecmp(path, "http://", strlen("http://")) == 0) {
		host = path + strlen("http://");
		path = strchr(host, '/') != NULL ? strchr(host, '/') : "/";
	}
	if (h->is_loopback && !is_localhost_or_address(host)) {
		return refuse(connection, MHD_HTTP_MISDIRECTED_REQUEST,
			"This server listens on loopback. Name it as localhost or by its "
			"address.\n");
	}
	return respond(h, connection, path);
}

/* The server. */

struct cn_http *cn_http_open(int listener, bool is_loopback)
{
	struct cn_http *h = calloc(1, sizeof *h);

	if (h == NULL) {
		return NULL;
	}
	h->is_loopback = is_loopback;
	/* The library's limits are wider than ours: it also counts connections that are being
	 * closed, and keeps the parsed headers and those of the response beside the request. */
	h->daemon = MHD_start_daemon(MHD_USE_EPOLL, 0, NULL, NULL, on_request, h,
		MHD_OPTION_LISTEN_SOCKET, listener, MHD_OPTION_NOTIFY_CONNECTION, on_connection, h,
		MHD_OPTION_CONNECTION_LIMIT, 2 * CN_HTTP_CONNECTIONS,
		MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)4 * CN_HTTP_REQUEST_MAX,
		MHD_OPTION_END);
	if (h->daemon == NULL) {
		free(h);
		return NULL;
	}
	return h;
}

void cn_http_close(struct cn_http *h)
{
	if (h != NULL) {
		MHD_stop_daemon(h->daemon);
		cn_http_invalidate(h);
		free(h);
	}
}

void cn_http_add(struct cn_http *h, struct cn_http_route route)
{
	cn_assert(h->n_resources < CN_HTTP_ROUTES);
	h->resource[h->n_resources++].route = route;
}

void cn_http_invalidate(struct cn_http *h)
{
	for (struct resource *r = h->resource; r < h->resource + h->n_resources; r++) {
		if (r->cached != NULL) {
			MHD_destroy_response(r->cached);
			r->cached = NULL;
		}
	}
}

int cn_http_fd(const struct cn_http *h)
{
	return MHD_get_daemon_info(h->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
}

cn_ns cn_http_run(struct cn_http *h, cn_ns now)
{
	MHD_UNSIGNED_LONG_LONG timeout_ms;
	cn_ns next = CN_NEVER;

	h->now = now;
	(void)MHD_run(h->daemon); /* it only fails in a daemon that has threads */
	for (struct client *c = h->client; c < h->client + CN_HTTP_CONNECTIONS; c++) {
		if (c->connection != NULL && now >= deadline_of(c)) {
			disconnect(c);
		} else if (c->connection != NULL) {
			next = cn_ns_min(next, deadline_of(c));
		}
	}
	if (MHD_get_timeout(h->daemon, &timeout_ms) == MHD_YES) {
		next = cn_ns_min(next, now + CN_MS(timeout_ms));
	}
	return next;
}
