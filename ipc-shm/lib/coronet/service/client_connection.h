/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A coronet_client_t, and the connection that carries the client of ipc-shm/replication/service.
 * client_life.c makes and ends a client, and client_handle.c has the calls in between.
 */
#ifndef CN_CLIENT_CONNECTION_H
#define CN_CLIENT_CONNECTION_H

#include "ipc-shm/lib/coronet/alarm.h"
#include "ipc-shm/lib/coronet/service/address_list.h"
#include "ipc-shm/lib/coronet/service/tls.h"

struct coronet_client {
	struct cn_service_client protocol;
	struct cn_tls tls;
	enum {
		CN_ATTEMPT_NONE,
		CN_ATTEMPT_RESOLVING, /**< it waits for the first look-up of its target's name */
		CN_ATTEMPT_OPEN       /**< `tls` has its socket, or its failure */
	} stage;
	uint64_t attempt; /**< the protocol's, which `stage` is about */
	cn_ns wake_at;
	cn_ns connect_timeout;
	struct cn_alarm alarm;   /**< closed until coronet_client_fd() */
	uint32_t watched;        /**< the socket's events in it */
	struct cn_buffer writes; /**< room for those of a poll's events */

	struct cn_address_list addresses;
	cn_ns names_due; /**< from then on, a name without an answer holds up no other host */
	struct cn_address_target target, lost; /**< of this attempt, and of the last that ended */

	struct cn_tls_keys keys;
	struct cn_watched_files key_file;
	cn_ns check_at;      /**< of that file and the certificates */
	char key_fault[512]; /**< why the last reading has kept the old keys, or "" */

	/** The last reason that a replica has given, which says more than a closed port; or "". */
	char refusal[320];
	struct cn_address_target refuser;
	char cause[320], why[1792];
	char group[CORONET_NAME_MAX + 1]; /**< for coronet_client_group() */
};

/**
 * Runs the protocol until it has events, has first connected or has ended, or until the deadline or
 * a signal.
 *
 * @return the number of events
 * @role owner
 */
size_t cn_client_connection_run(
	struct coronet_client *c, cn_ns deadline, struct coronet_client_event *events, size_t max);

/** Has the descriptor of coronet_client_fd() show when the next poll is due. @role owner */
void cn_client_connection_arm(struct coronet_client *c);

/** Closes the socket, if there is one. @role owner */
void cn_client_connection_close(struct coronet_client *c);

#endif
