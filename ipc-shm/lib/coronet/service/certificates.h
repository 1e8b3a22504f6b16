/* SPDX-License-Identifier: BSD-3-Clause */
/* One side's certificate, private key and trusted CAs, from PEM files that may change. */
#ifndef CN_CERTIFICATES_H
#define CN_CERTIFICATES_H

#include "ipc-shm/lib/coronet/service/validity.h"
#include "ipc-shm/lib/coronet/service/watched_files.h"

#include <corosync/corotypes.h>

/** All zero: none. */
struct cn_certificates {
	struct cn_watched_files files;
	struct ssl_ctx_st *context; /**< a connection keeps the one that it began with */
	bool is_server;
	bool is_suspended;  /**< a server's CA file has become empty, so no handshake passes */
	const char *defect; /**< why no client can accept a server's certificate; or NULL */
	struct cn_validity validity;
};

/**
 * Reads the files for the first time. A certificate that has expired is taken, since its peer has
 * the last word.
 *
 * @param ret also after a failure, for cn_certificates_close()
 * @return CS_OK; CS_ERR_ACCESS or CS_ERR_NO_MEMORY, with `files.fault`
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_certificates_open(const char *cert_file, const char *private_key_file,
	const char *ca_file, bool is_server, struct cn_certificates *ret);

/**
 * Reads the files again. Unless all are good, fit together and are valid now, nothing changes but
 * `files.fault` and `is_suspended`.
 *
 * @role owner
 */
void cn_certificates_reload(struct cn_certificates *c);

/** Brings `validity` up to the wall clock. @return whether handshakes can work. @role owner */
bool cn_certificates_check(struct cn_certificates *c);

/** @return whether the only fault is one that peers may ignore. @role owner */
static inline bool cn_certificates_may_work(const struct cn_certificates *c)
{
	return c->defect == NULL && c->validity.may_be_ignored;
}

/** Writes why handshakes cannot work into ret[cap]: a sentence, or "". @role owner */
void cn_certificates_explain_failure(const struct cn_certificates *c, char *ret, size_t cap);

/** Writes which certificate is due for renewal into ret[cap]: a sentence, or "". @role owner */
void cn_certificates_explain_expiry(const struct cn_certificates *c, char *ret, size_t cap);

/** @role owner */
void cn_certificates_close(struct cn_certificates *c);

#endif
