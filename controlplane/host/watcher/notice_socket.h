/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The kernel's socket on this node's watch address. It takes the notices of the peers' watchers
 * (notice_wire.h) where the ring bypasses the kernel. The daemon works without it, so every failure
 * is only logged.
 */
#ifndef CN_NOTICE_SOCKET_H
#define CN_NOTICE_SOCKET_H

#include "controlplane/config/conf.h"
#include "controlplane/host/rekey/rekey.h"
#include "dataplane/core/channel.h"
#include "rings/base/ratelimit.h"

/** Pointers outlive the socket. */
struct cn_notice_socket_conf {
	const struct cn_rekey *keys;
	struct cn_channel *channel; /**< gets a CN_CMD_ENDED for each notice */
	int epfd;                   /**< reports `tag` when cn_notice_socket_read() is due */
	uint32_t tag;
	bool is_standby; /**< it has the address of cn_conf_watch_standby() */
};

/** Zeroed: it is not started, and the calls do nothing. */
struct cn_notice_socket {
	struct cn_notice_socket_conf conf;
	int fd;                       /**< -1: there is none */
	union cn_conf_sockaddr local; /**< that `fd` has, or has failed to get */
	bool has_failed;              /**< with that address, which is logged */
	uint32_t budget;              /**< datagrams that may be read until the next poll */
	struct cn_ratelimit refusals;
};

/** Opens the socket, if the node has a watch address. @param s zeroed @role control, at start */
void cn_notice_socket_start(struct cn_notice_socket *s, const struct cn_notice_socket_conf *how,
	const struct cn_conf *conf);

/** Each second: follows a reload, repeats a failed bind, and renews the budget. @role control */
void cn_notice_socket_poll(struct cn_notice_socket *s, const struct cn_conf *conf);

/** Reads what has arrived, and passes the authentic notices on. Never waits. @role control */
void cn_notice_socket_read(struct cn_notice_socket *s, const struct cn_conf *conf, cn_ns now);

/** @role control */
void cn_notice_socket_stop(struct cn_notice_socket *s);

#endif
