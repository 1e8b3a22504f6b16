/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Includes rdma-core's headers with one more event in each enumeration, as a later release has.
 */
#ifndef RDMA_FUTURE_EVENTS_H
#define RDMA_FUTURE_EVENTS_H

#define IBV_EVENT_WQ_FATAL          IBV_EVENT_WQ_FATAL, IBV_EVENT_OF_A_LATER_RELEASE
#define RDMA_CM_EVENT_TIMEWAIT_EXIT RDMA_CM_EVENT_TIMEWAIT_EXIT, RDMA_CM_EVENT_OF_A_LATER_RELEASE
#include <rdma/rdma_cma.h>
#undef IBV_EVENT_WQ_FATAL
#undef RDMA_CM_EVENT_TIMEWAIT_EXIT

#endif
