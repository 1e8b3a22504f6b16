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
	struct cn_watched_files key_files; /**< `key_file`, and `read_key_file` if there is one */
	char fault[320];                   /**< why cn_listen_keys_open() has failed */
	cn_ns check_at;                    /**< of all files */
	/* Sentences for the administrator; or empty. */
	char key_fault[384], certificate_fault[384], access_fault[384];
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

/** What a reading may have changed. */
enum cn_listen_change { CN_LISTEN_NEW_TRUST = 0x1, CN_LISTEN_NEW_ACCESS = 0x2 };

/**
 * Reads the files again, if that is due. Each key file, the certificates and the rules change only
 * as a whole.
 *
 * @return bits of enum cn_listen_change
 * @role owner
 */
unsigned cn_listen_keys_refresh(struct cn_listen_keys *k, cn_ns now);

/** Frees it, and wipes the keys. @role owner */
void cn_listen_keys_close(struct cn_listen_keys *k);

#endif
