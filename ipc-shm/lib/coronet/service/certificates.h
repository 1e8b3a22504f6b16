/* SPDX-License-Identifier: BSD-3-Clause */
/* One side's certificate, private key and trusted CAs, from PEM files that may change. */
#ifndef CN_CERTIFICATES_H
#define CN_CERTIFICATES_H

#include "ipc-shm/lib/coronet/service/watched_files.h"

#include <corosync/corotypes.h>
#include <time.h>

/** Certificates in a chain, with its root. Each costs the check of a signature. */
#define CN_CHAIN_MAX 10

/** All zero: none. */
struct cn_certificates {
	struct cn_watched_files files;
	struct ssl_ctx_st *context;     /**< a connection keeps the one that it began with */
	time_t valid_from, valid_until; /**< of the own certificate */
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
	const char *ca_file, struct cn_certificates *ret);

/**
 * Reads the files again. Unless all are good, fit together and are valid now, nothing changes but
 * `files.fault`.
 *
 * @role owner
 */
void cn_certificates_reload(struct cn_certificates *c);

/** @return a predicate if the certificate in use is not valid now; else NULL. @role owner */
const char *cn_certificates_lapse(const struct cn_certificates *c);

/** @role owner */
void cn_certificates_close(struct cn_certificates *c);

#endif
