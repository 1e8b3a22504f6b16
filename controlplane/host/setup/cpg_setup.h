/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the tables of the cpg engine, and connects them to the rest of the data plane. */
#ifndef CN_CPG_SETUP_H
#define CN_CPG_SETUP_H

#include "controlplane/engines/loader.h"
#include "dataplane/core/direct.h"
#include "dataplane/core/progress.h"
#include "dataplane/sync/backpressure.h"
#include "dataplane/sync/batches.h"

/** @return backpressure per group; NULL: no cpg engine. @role control */
const struct cn_engine_backpressure *cn_cpg_setup_backpressure(const struct cn_loader *loader);

/** @return batches of requests; NULL: no cpg engine. @role control */
const struct cn_batch_ops *cn_cpg_setup_batches(const struct cn_loader *loader);

/**
 * Gives the engine's progress records their way to the network.
 *
 * @param core where the core will be before the loop runs
 * @return the engine's side, for the core's settings; all NULL without a cpg engine
 * @role control, at start
 */
struct cn_core_progress cn_cpg_setup_progress(
	const struct cn_loader *loader, struct cn_core **core);

/** The same for direct datagrams. @return likewise. @role control, at start */
struct cn_core_direct cn_cpg_setup_direct(const struct cn_loader *loader, struct cn_core **core);

#endif
