/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The token's visit, in its fixed order. Called by the dispatch of frames in totem.c.
 */
#ifndef CN_TOKEN_H
#define CN_TOKEN_H

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"
#include "rings/base/frame.h"
#include "rings/base/time.h"
#include "rings/base/verdict.h"

/**
 * A token arrived.
 *
 * @param f lent
 * @return CN_OK: accepted (the ring may be given up by it); a drop otherwise
 * @role owner of t
 * @source Corosync 3.1.7 exec/totemsrp.c, message_handler_orf_token()
 */
CN_MUST_CHECK enum cn_verdict cn_token_receive(
	struct cn_totem *t, const struct cn_frame *f, cn_ns now);

#endif
