/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The listening socket of `coronet serve`, from the text of --listen.
 */
#ifndef CN_LISTENER_H
#define CN_LISTENER_H

#include "rings/base/bits.h"

#include <netdb.h>
#include <stdbool.h>

#define CN_LISTENER_DEFAULT "127.0.0.1:9405"

struct cn_listener {
	int fd; /**< non-blocking; the caller's */
	bool is_loopback;
	char url[NI_MAXHOST + sizeof "http://[]:65535/"]; /**< with the port that was bound */
};

/**
 * Binds and listens.
 *
 * @param text   ADDRESS:PORT, where the address is numeric (IPv6 in brackets) or `localhost`, and
 *               port 0 means any free one
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -EINVAL: the text has another form; another -errno: it cannot be bound
 * @role any
 */
CN_MUST_CHECK int cn_listener_open(
	const char *text, struct cn_listener *ret, char *errbuf, size_t errlen);

#endif
