# SPDX-License-Identifier: BSD-3-Clause
"""Every section of the benchmark by its name, in the order in which they run."""

from sections import (aeron, arrivals, bulk, bulk_rdma, bulk_replica, bypass, clients, corosync,
                      examples, failover, fan_out, instructions, large, leader, locks, lone_write,
                      majority, overload, pacing, pinned, rdma_daemons, replicas, safe_hops,
                      service, shared_keys, sharing, sharing_hot, sharing_rates, sizes, xdp)

SECTIONS = {section.name: section for section in (
    corosync.DEFAULT, failover.FAILOVER, arrivals.SECTION, sharing.ANSWERS,
    bypass.DPDK, bulk.BULK, xdp.KILLS, rdma_daemons.SECTION,
    corosync.LATENCY, corosync.LOAD, corosync.NODES, corosync.THROUGHPUT, corosync.APIS,
    corosync.NETWORK, sharing_rates.SECTION, sharing_hot.SECTION,
    aeron.ANSWERS, aeron.RATES, arrivals.HOPS, safe_hops.SECTION,
    xdp.XDP, bypass.DPDK_HOP, bypass.RDMA, bulk.COUNTS, bulk_rdma.SECTION, instructions.SECTION,
    clients.FOOTPRINT, clients.CMAP, clients.NEIGHBOURS, clients.MISBEHAVING, pinned.SECTION,
    pacing.PACING, locks.LOCKS, shared_keys.SECTION, sizes.SECTION,
    failover.LASTING_FAULTS, failover.UNTIDY, failover.RECOVERY, failover.SOAK, failover.ALARMS,
    large.LARGE,
    # These come last: a disk is busy for a while after they have ended.
    examples.TRANSFER, service.REQUESTS, service.BYSTANDERS, fan_out.FAN_OUT,
    overload.OVERLOAD, replicas.WRITES,
    replicas.VARIANTS, lone_write.SECTION, replicas.PAUSES, majority.MAJORITY, leader.LEADER,
    replicas.RESTARTS, examples.DISK, examples.MKFS, bulk_replica.SECTION, sharing.WRITES)}
