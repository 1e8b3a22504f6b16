/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The configuration that `coronet init` writes: what its arguments say about a cluster, and the
 * text that is made of it. Only what would break the text or the transport is checked here;
 * the daemon's own parser checks the result.
 */
#ifndef CN_INIT_CONF_H
#define CN_INIT_CONF_H

#include "controlplane/config/conf.h"
#include "rings/base/limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/** A transport that a configuration can be written for. */
struct cn_init_transport {
	const char *name;
	unsigned max_links;
	bool can_encrypt;
};

/** A node. The texts point into the command line. */
struct cn_init_node {
	const char *name; /**< NULL: it has none */
	const char *address[CN_CONF_LINKS];
	unsigned n_links;
};

enum cn_init_profile {
	CN_INIT_DEFAULT,
	CN_INIT_LATENCY /**< a short token timeout, busy-polling and AES-GCM */
};

struct cn_init_conf {
	const char *cluster_name;
	const struct cn_init_transport *transport;
	enum cn_init_profile profile;
	const char *patience;  /**< NULL: that of the profile */
	const char *poll_core; /**< a CPU's number; NULL: the poll thread is not pinned */
	const char *mtu;       /**< of the network [bytes]; NULL: frames are made for 1500 */
	bool wants_encryption;
	const char *key_file; /**< an absolute path */
	const char *device[CN_CONF_PORTS];
	unsigned n_devices; /**< counts also those that did not fit */
	struct cn_init_node node[CN_NODES_MAX];
	unsigned n_nodes;
};

/** Prints "coronet init: " and a line to stderr. @return false @role any */
bool cn_init_conf_refuse(const char *format, ...) __attribute__((format(printf, 1, 2)));

/** Chooses the transport by name. @return false: there is none such, as reported @role any */
bool cn_init_conf_set_transport(struct cn_init_conf *c, const char *name);

/** Chooses the profile by name. @return false: there is none such, as reported @role any */
bool cn_init_conf_set_profile(struct cn_init_conf *c, const char *name);

/** @return true if the file asks for the short patience @role any */
bool cn_init_conf_is_impatient(const struct cn_init_conf *c);

/**
 * Adds a node.
 *
 * @param text "[NAME=]ADDRESS[,ADDRESS...]"; split in place, and must outlive c
 * @return false: it is wrong, as reported
 * @role any
 */
bool cn_init_conf_add_node(struct cn_init_conf *c, char *text);

/** Checks the parts against each other. @return false: they disagree, as reported @role any */
bool cn_init_conf_check(const struct cn_init_conf *c);

/** @return whether the transport is this one @role any */
bool cn_init_conf_uses(const struct cn_init_conf *c, const char *transport);

/** @return whether the configuration turns encryption on @role any */
bool cn_init_conf_encrypts(const struct cn_init_conf *c);

/** @return whether the configuration turns AES-GCM on @role any */
bool cn_init_conf_uses_gcm(const struct cn_init_conf *c);

/** Prints a checked configuration as the text of a corosync.conf. @role any */
void cn_init_conf_print(const struct cn_init_conf *c, FILE *out);

/** @return whether DPDK gets a device that the kernel does not share. @role any */
bool cn_init_conf_takes_card(const struct cn_init_conf *c);

#endif
