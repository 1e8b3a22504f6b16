/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cipher, the hash and the key of a configuration. The key is not kept with the other values:
 * whoever needs it reads it into secret memory.
 */
#ifndef CN_CONF_CRYPTO_H
#define CN_CONF_CRYPTO_H

#include "controlplane/config/apply/conf_job.h"
#include "dataplane/transport/crypto/crypto.h"

/** Where the key is unless totem.keyfile or totem.key is written. */
#define CN_CONF_KEYFILE "/etc/corosync/authkey"

/** What a keyring is made of. */
struct cn_conf_key {
	enum cn_crypto_cipher cipher;
	enum cn_crypto_hash hash; /**< CN_HASH_NONE: traffic is clear, and there are no bytes */
	bool gcm;                 /**< coronet.crypto_gcm */
	bool ipsec_mb;            /**< coronet.crypto_ipsec_mb */
	uint64_t pipe; /**< the inode of the pipe that the bytes have come from; else 0 */
	uint32_t len;
	uint8_t bytes[CN_CRYPTO_KEY_MAX];
};

/** What a reading does with a pipe. All zero: it leaves it unread. */
struct cn_conf_key_reading {
	bool is_start;                       /**< it waits for the writer */
	const struct cn_conf_key *from_pipe; /**< it takes these bytes, if they are that pipe's */
};

/** Applies secauth; checks cipher and hash. @return 0, also with errors; -ENOMEM. @role any */
CN_MUST_CHECK int cn_conf_crypto_apply(struct cn_conf_job *j);

/**
 * Reads the key from totem.keyfile, else totem.key, else CN_CONF_KEYFILE; without a hash, nothing.
 *
 * @param t      what `c` was made of
 * @param errbuf [errlen] what is wrong and the remedy, on failure
 * @param ret    in secret memory; for cn_conf_key_free()
 * @return 0; -EINVAL: too short, or neither a regular file nor a pipe; -ESPIPE: a pipe stays
 *   unread; -errno of reading; -ENOMEM
 * @role any
 * @source Corosync 3.1.7 corosync.conf(5)
 */
CN_MUST_CHECK int cn_conf_key_read(const struct cn_conf *c, const struct cn_conf_tree *t,
	const struct cn_conf_key_reading *reading, char *errbuf, size_t errlen,
	struct cn_conf_key **ret);

/** Wipes and frees a key; NULL too. @role any */
void cn_conf_key_free(struct cn_conf_key *key);

/** Appends an error if the daemon could not read its key. @return 0; -ENOMEM. @role any */
CN_MUST_CHECK int cn_conf_key_check(const struct cn_conf_job *j);

#endif
