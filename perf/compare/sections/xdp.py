# SPDX-License-Identifier: BSD-3-Clause
"""Coronet on AF_XDP beside Aeron: two hosts on one veth pair, each with a CPU of its own."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

import hugepages
import netns
from cpg_load import SIZES
from section import Columns, Run, Section, Skipped
from sections.aeron import NO_OFFLOAD, ROUND_TRIP
from sections.bypass import two_cpus
from stream_load import (ANSWER, Aeron, AeronBuild, Contender, Embedded, Native, Words, one_turn,
                         spinning)
from testbed import Pair, Setup

# For two nodes: DPDK's buffers, the control plane's, and a client's queues.
HUGEPAGES_MIB = 384


class BareDevice(Contender):
    """DPDK's af_xdp driver with the arguments that Coronet gives it."""

    @contextmanager
    def prepared(self, hosts: Sequence[int]) -> Iterator[None]:
        for host in hosts:  # the kernel's own packets would be taken for messages
            self.bed.cluster.nodes[host].ip("neigh", "flush", "all")
        yield

    def words(self, host: int, n_hosts: int) -> Words:
        return {**spinning(host, n_hosts),
                "device": "net_af_xdp0,iface=eth0,force_copy=1,busy_budget=0"}


def contenders(run: Run, bed: Pair) -> dict[str, Contender]:
    program = run.program("perf/stream-coronet")
    kind = netns.CoronetXdp.of_build(run.options.build)
    kind.dpdk["hugepages"] = "yes"
    setup = Setup(kind, totem={"idle": "yield"}, realtime=False)
    every: dict[str, Contender] = {"bare": BareDevice(bed, run.program("perf/stream-dpdk"))}
    if build := AeronBuild.of(run):
        aeron = partial(Aeron, bed, build.client, build)
        every |= {"aeron": aeron(), "aeron-driver": aeron(invoker=False, pinned=True)}
    return every | {
        "sockets": Embedded(bed, program, Setup(run.coronet(), totem=NO_OFFLOAD, realtime=False)),
        "embedded": Embedded(bed, program, setup),
        "daemon": Native(bed, program, setup, "yield", pinned=True)}


def xdp(run: Run) -> None:
    two_cpus()
    floods = {name: str(size) for name, size in SIZES.items()}
    with Pair() as bed:
        every = contenders(run, bed)
        with hugepages.reserved(HUGEPAGES_MIB) as has_pages:
            if not has_pages:
                raise Skipped(f"{HUGEPAGES_MIB} MiB of hugepages cannot be reserved")
            for _ in run.turns(7):
                for name, contender in every.items():
                    one_turn(run, {name: contender}, 2,
                             {ROUND_TRIP: ANSWER, **({} if name == "bare" else floods)}, 0.3)
                    bed.detach_xdp()


XDP = Section("xdp", "AF_XDP on the hosts' own interfaces, beside Aeron", xdp, 90, {
    "bare": "the bare device",
    "aeron": "Aeron, invoker",
    "sockets": "Coronet on sockets, embedded",
    "embedded": "Coronet on AF_XDP, embedded",
    "aeron-driver": "Aeron, driver process",
    "daemon": "Coronet on AF_XDP, daemon"}, columns=Columns.CASES)
