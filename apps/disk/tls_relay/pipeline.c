/* SPDX-License-Identifier: BSD-3-Clause */
/* The two directions of a relay; see pipeline.h. Neither waits for the other, or a client that
 * sends before it reads its replies would deadlock. */
#include "apps/disk/tls_relay/pipeline.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <time.h>

#define BUFFER_LEN      65536
#define POLL_TIMEOUT_MS 1000

/** Bytes that were received and are not sent yet. */
struct buffer {
	int sent, len;
	char bytes[BUFFER_LEN];
};

struct pipeline {
	SSL *client;
	int disk_fd;
	short client_events, disk_events; /**< what the last steps wait for */
	bool has_moved;                   /**< bytes, in the last steps */
	bool has_client_ended;
	bool is_over;
	struct buffer requests, replies;
};

/** @return the bytes that a call of OpenSSL has moved */
static int client_result(struct pipeline *p, int rc)
{
	const int error = SSL_get_error(p->client, rc);

	if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
		p->client_events |= error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
	} else if (error == SSL_ERROR_ZERO_RETURN && !p->has_client_ended) {
		p->has_client_ended = true;
		p->is_over |= shutdown(p->disk_fd, SHUT_WR) != 0;
	} else if (error != SSL_ERROR_NONE) {
		p->is_over = true;
	}
	p->has_moved |= rc > 0;
	return rc > 0 ? rc : 0;
}

/** @return the bytes that send() or recv() has moved */
static int disk_result(struct pipeline *p, ssize_t n, short event)
{
	if (n < 0 && errno == EAGAIN) {
		p->disk_events = (short)(p->disk_events | event);
	} else if (n <= 0) {
		p->is_over = true;
	}
	p->has_moved |= n > 0;
	return n > 0 ? (int)n : 0;
}

static void pass_requests(struct pipeline *p)
{
	struct buffer *b = &p->requests;

	if (b->sent == b->len && !p->has_client_ended) {
		b->sent = 0;
		b->len = client_result(p, SSL_read(p->client, b->bytes, BUFFER_LEN));
	}
	if (b->sent != b->len) {
		const size_t len = (size_t)(b->len - b->sent);

		b->sent += disk_result(
			p, send(p->disk_fd, b->bytes + b->sent, len, MSG_DONTWAIT), POLLOUT);
	}
}

static void pass_replies(struct pipeline *p)
{
	struct buffer *b = &p->replies;

	if (b->sent == b->len) {
		b->sent = 0;
		b->len = disk_result(
			p, recv(p->disk_fd, b->bytes, BUFFER_LEN, MSG_DONTWAIT), POLLIN);
	}
	if (b->sent != b->len) {
		b->sent += client_result(
			p, SSL_write(p->client, b->bytes + b->sent, b->len - b->sent));
	}
}

static void await_events(struct pipeline *p)
{
	/* A disk that has hung up would end each poll while its last replies wait for the client.
	 */
	struct pollfd fds[] = {{.fd = SSL_get_fd(p->client), .events = p->client_events},
		{.fd = p->disk_events != 0 ? p->disk_fd : -1, .events = p->disk_events}};

	p->is_over = poll(fds, 2, POLL_TIMEOUT_MS) < 0 || (fds[0].revents & (POLLERR | POLLHUP));
}

void cn_pipeline_run(SSL *client, int disk_fd, bool (*may_go_on)(void))
{
	static struct pipeline p;
	time_t asked_at = time(NULL);

	p.client = client;
	p.disk_fd = disk_fd;
	p.is_over = !BIO_socket_nbio(SSL_get_fd(client), 1);
	while (!p.is_over) {
		const time_t now = time(NULL);

		if (now != asked_at && !may_go_on()) {
			return;
		}
		asked_at = now;
		p.client_events = p.disk_events = 0;
		p.has_moved = false;
		pass_requests(&p);
		pass_replies(&p);
		if (!p.has_moved && !p.is_over) {
			await_events(&p);
		}
	}
	if (p.has_client_ended) {
		(void)SSL_shutdown(client); /* libnbd waits for it; nothing is lost without */
	}
}
