/* SPDX-License-Identifier: BSD-3-Clause */
/* What `coronet replica mirror` needs of a client beyond coronet/client.h. */
#ifndef CN_CLIENT_HANDLE_H
#define CN_CLIENT_HANDLE_H

#include "ipc-shm/replication/service/client.h"

/** @return the protocol that coronet_client_poll() drives. @role owner */
struct cn_service_client *cn_service_client_of(coronet_client_t client);

#endif
