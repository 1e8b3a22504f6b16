/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a replica accepts from clients: keys, certificates, and the names in its access file. They
 * follow the files while the replica runs.
 */
#ifndef CN_LISTEN_KEYS_H
#define CN_LISTEN_KEYS_H

#include "ipc-shm/lib/coronet/service/access_file.h"
#include "ipc-shm/lib/coronet/service/tls.h"
#include "rings/base/time.h"

#include <coronet/replica_config.h>

/** All zero: cleartext. */
struct cn_listen_keys {
	struct cn_tls_keys keys;
	char *path,
		*read_path; /**< absolute, since the program may change its directory; or NULL */
	bool follows_files; /**< a key that has come through a pipe cannot be read again */
	cn_ns read_at;      /**< the files are read again then */
	char fault[320];    /**< why the last reading has left the keys as they were; or empty */
	cn_ns check_at;     /**< of the certificates and the access file */
	char certificate_fault[384]; /**< sentences for the administrator; or empty */
	char expiry[192];       /**< a sentence, if a certificate is due for renewal; or empty */
	bool certificates_fail; /**< clients with a certificate fail, or may fail */
	struct cn_watched_files access_file;
	struct cn_access access;
	/** The host's OpenSSL forbids the handshake. The replica can still vote, so it runs. */
	bool is_forbidden;
	char prohibition[256];
};

/**
 * Reads the files of a configuration.
 *
 * @param ret also after a failure, for cn_listen_keys_close()
 * @return as coronet_replicate(); `fault` says more
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_listen_keys_open(
	const struct coronet_replica_config *config, struct cn_listen_keys *ret);

/**
 * Reads the files again, if that is due. Keys, certificates and rules each change only as a whole.
 *
 * @return whether `access` is new
 * @role owner
 */
bool cn_listen_keys_refresh(struct cn_listen_keys *k, cn_ns now);

/** Frees it, and wipes the keys. @role owner */
void cn_listen_keys_close(struct cn_listen_keys *k);

#endif
