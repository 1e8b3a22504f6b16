/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client's identity: the common name of its certificate. Identities are compared byte by byte,
 * and a name that would have to be cut or changed is none, so two names never become one identity.
 */
#ifndef CN_SERVICE_IDENTITY_H
#define CN_SERVICE_IDENTITY_H

#include "ipc-shm/replication/sessions/op.h"

/** Room for cn_identity_quote() [bytes]. */
#define CN_IDENTITY_QUOTED_MAX (4u * CN_SESSION_IDENTITY_MAX + sizeof "\"\"...")

/**
 * @param name [len] untrusted
 * @return why the name is no identity, as a predicate ("is empty"); or NULL
 * @role any
 */
const char *cn_identity_fault(const char *name, size_t len);

/**
 * Writes any bytes as printable ASCII in double quotes, as an access file takes them: with \", \\
 * and \xNN. Dots behind the quotes stand for the bytes beyond CN_SESSION_IDENTITY_MAX.
 *
 * @param name [len], of which at most CN_SESSION_IDENTITY_MAX bytes are read
 * @return ret
 * @role any
 */
const char *cn_identity_quote(const char *name, size_t len, char ret[CN_IDENTITY_QUOTED_MAX]);

#endif
