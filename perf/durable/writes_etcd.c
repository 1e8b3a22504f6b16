/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client of the etcd on its own host, as a contender of writes.h: gRPC calls of KV.Put, with the
 * least of HTTP/2 that they need. A call fails after 200 ms, as etcd never answers one that it has
 * forwarded to a dead leader; `patient=1` takes that limit away. Calls can end out of order, so
 * only the latencies with one in flight mean anything. `server` names another host, and `tls=1`
 * takes its port for TLS, whatever its certificate.
 */
#include "apps/bench/writes/writes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define PORT         2379
#define TLS_PORT     2378
#define FRAME_HEAD   9u
#define FRAME_MAX    16384u
#define FIRST_WINDOW 65535
#define STREAMS      65536u /* more than can be open */

enum type { DATA, HEADERS, RST_STREAM = 3, SETTINGS, PING = 6, WINDOW_UPDATE = 8 };
enum flag { END_STREAM = 1, ACK = 1, END_HEADERS = 4 };
enum { SETTING_FIRST_WINDOW = 4 };

/** HPACK: entries of the static table, and literals. The last one is left out if patient. */
static const char headers[] = "\x83\x86\x04\x14/etcdserverpb.KV/Put\x01\x04"
			      "etcd\x0f\x10\x10"
			      "application/grpc\0\x02te\x08trailers\0\x0cgrpc-timeout\x04"
			      "200m";
#define TIMEOUT_HEADER 19u

static int fd;
static SSL *ssl;
static bool patient;
static uint8_t out[1u << 18], in[1u << 16];
static size_t out_len, in_len;
static int64_t window = FIRST_WINDOW, first_window = FIRST_WINDOW;
static bool is_open[STREAMS];

/** The latest call. The next begins when it is sent whole. */
static struct {
	uint32_t stream;
	int64_t granted; /**< beyond the first window [bytes] */
	size_t len, sent;
	uint8_t message[12 + WRITES_SIZE_MAX];
} call = {.stream = UINT32_MAX};

static void check(const char *what, bool ok)
{
	if (!ok) {
		writes_fail(what, strerror(errno));
	}
}

static uint32_t get32(const uint8_t *p)
{
	return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static void flush(void)
{
	check("send", out_len == 0 || (ssl != NULL ? SSL_write(ssl, out, (int)out_len)
						   : write(fd, out, out_len)) == (ssize_t)out_len);
	out_len = 0;
}

static void put_frame(enum type type, uint8_t flags, uint32_t stream, const void *data, size_t len)
{
	if (out_len + FRAME_HEAD + len > sizeof out) {
		flush();
	}
	memcpy(out + out_len, &(uint32_t){htonl((uint32_t)len << 8 | type)}, 4);
	out[out_len + 4] = flags;
	memcpy(out + out_len + 5, &(uint32_t){htonl(stream)}, 4);
	memcpy(out + out_len + FRAME_HEAD, data, len);
	out_len += FRAME_HEAD + len;
}

/** Sends as much of the call as the windows allow. */
static void put_data(void)
{
	while (call.sent < call.len) {
		int64_t room = first_window + call.granted - (int64_t)call.sent;
		size_t n = call.len - call.sent < FRAME_MAX ? call.len - call.sent : FRAME_MAX;

		room = room < window ? room : window;
		if (room <= 0) {
			return;
		}
		n = n < (size_t)room ? n : (size_t)room;
		put_frame(DATA, call.sent + n == call.len ? END_STREAM : 0, call.stream,
			call.message + call.sent, n);
		call.sent += n;
		window -= (int64_t)n;
	}
}

static void take_frame(const uint8_t *frame, size_t len)
{
	const uint8_t *body = frame + FRAME_HEAD;
	uint32_t stream = get32(frame + 5);
	uint8_t type = frame[3];
	bool flag = (frame[4] & ACK) != 0; /* or END_STREAM */

	/* Only a call that has succeeded has data. */
	if ((type == DATA || type == RST_STREAM || (type == HEADERS && flag)) &&
		is_open[stream % STREAMS]) {
		is_open[stream % STREAMS] = false;
		writes_ended(type == DATA);
		if (type == DATA) {
			writes_committed();
		}
	} else if (type == WINDOW_UPDATE && (stream == 0 || stream == call.stream)) {
		*(stream == 0 ? &window : &call.granted) += get32(body);
	} else if (type == PING && !flag) {
		put_frame(PING, ACK, 0, body, len);
	} else if (type == SETTINGS && !flag) {
		for (size_t at = 0; at + 6 <= len; at += 6) {
			if (body[at] == 0 && body[at + 1] == SETTING_FIRST_WINDOW) {
				first_window = get32(body + at + 2);
			}
		}
		put_frame(SETTINGS, ACK, 0, "", 0);
	}
}

void contender_open(void)
{
	static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
	const bool tls = writes_option("tls", NULL) != NULL;
	const struct sockaddr_in to = {.sin_family = AF_INET,
		.sin_port = htons(tls ? TLS_PORT : PORT),
		.sin_addr.s_addr = inet_addr(writes_option("server", "127.0.0.1"))};

	patient = writes_option("patient", NULL) != NULL;
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	check("socket", fd >= 0);
	check("connect", connect(fd, (const struct sockaddr *)&to, sizeof to) == 0);
	check("no delay", setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) == 0);
	if (tls) {
		ssl = SSL_new(SSL_CTX_new(TLS_client_method()));
		check("TLS", ssl != NULL &&
				     SSL_set_alpn_protos(ssl, (const uint8_t *)"\2h2", 3) == 0 &&
				     SSL_set_fd(ssl, fd) == 1 && SSL_connect(ssl) == 1);
	}
	out_len = sizeof preface - 1;
	memcpy(out, preface, out_len);
	put_frame(SETTINGS, 0, 0, "", 0);
	put_frame(WINDOW_UPDATE, 0, 0, &(uint32_t){htonl(1u << 30)}, 4); /* for all answers */
}

bool contender_leads(void)
{
	return true;
}

bool contender_write(const void *data, size_t len)
{
	/* gRPC's prefix; a key of one byte; the value, with a length of 21 bits. */
	size_t body = 7 + len;
	const uint8_t head[] = {0, 0, (uint8_t)(body >> 16), (uint8_t)(body >> 8), (uint8_t)body,
		0x0a, 1, *(const uint8_t *)data, 0x12, (uint8_t)(len | 0x80),
		(uint8_t)(len >> 7 | 0x80), (uint8_t)(len >> 14)};

	if (call.sent < call.len) {
		return false;
	}
	call.stream += 2;
	call.granted = 0;
	call.sent = 0;
	call.len = sizeof head + len;
	memcpy(mempcpy(call.message, head, sizeof head), data, len);
	is_open[call.stream % STREAMS] = true;
	put_frame(HEADERS, END_HEADERS, call.stream, headers,
		sizeof headers - 1 - (patient ? TIMEOUT_HEADER : 0));
	put_data();
	return true;
}

void contender_poll(int timeout_ms)
{
	size_t at = 0;
	ssize_t n;

	flush();
	if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, timeout_ms) != 1) {
		return;
	}
	n = ssl != NULL ? SSL_read(ssl, in + in_len, (int)(sizeof in - in_len))
			: read(fd, in + in_len, sizeof in - in_len);
	if (n == 0) {
		writes_fail("receive", "etcd has closed the connection");
	}
	check("receive", n > 0);
	in_len += (size_t)n;
	while (in_len - at >= FRAME_HEAD && in_len - at >= FRAME_HEAD + (get32(in + at) >> 8)) {
		take_frame(in + at, get32(in + at) >> 8);
		at += FRAME_HEAD + (get32(in + at) >> 8);
	}
	in_len -= at;
	memmove(in, in + at, in_len);
	put_data();
}
