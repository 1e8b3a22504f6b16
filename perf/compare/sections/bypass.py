# SPDX-License-Identifier: BSD-3-Clause
"""The transports that bypass the kernel, on virtual devices, beside the bare device."""

import os
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

import guest
import kernel
import netns
import rdma_ring
from results import Figures
from section import (BASELINE, CORONET, HEADLINE_S, HEADLINE_TURNS, P50, Ratio, Run, Section,
                     Skipped, Void)
from stream_load import ANSWER, Memif, embedded_kind, one_turn
from testbed import Setup, Testbed

ROUND_TRIP, FLOOD, HOP = "a peer's answer", "64 B, one sender", "a token's hop"
SAFE_FLOOD = f"{FLOOD}, SAFE"
HOP_ROUNDS = 5000


def two_cpus() -> None:
    if len(os.sched_getaffinity(0)) < 2:
        raise Skipped("it needs two CPUs")


def on_memif(run: Run, bed: Testbed, build: str) -> Memif:
    """Embedded nodes with the libraries of this build."""
    kind = embedded_kind(netns.CoronetDpdk, build)
    kind.port = {"idle": "spin"}
    return Memif(bed, run.program("perf/stream-coronet"), Setup(kind))


def dpdk(run: Run) -> None:
    two_cpus()
    bare = run.program("perf/stream-dpdk")
    with Testbed(2) as bed:
        nodes = {system: on_memif(run, bed, build) for system, build in run.builds().items()}
        safe = {system: replace(of, more={"safe": 1}) for system, of in nodes.items()}
        for _ in run.turns(HEADLINE_TURNS):
            one_turn(run, {"bare": Memif(bed, bare)}, 2, {ROUND_TRIP: ANSWER}, 0.4)
            one_turn(run, nodes, 2, {ROUND_TRIP: ANSWER, FLOOD: "64"}, HEADLINE_S)
            one_turn(run, safe, 2, {SAFE_FLOOD: "64"}, 0.4)


def hop_p50(output: str, variant: str) -> Figures:
    """A line of the table that dpdk-hop and rdma-hop print."""
    found = re.search(rf"^{variant} +([\d.]+) ", output, re.M)
    if not found:
        raise Void(f"no hop of '{variant}' in: {output}")
    return {P50: float(found[1])}


def dpdk_hop(run: Run) -> None:
    two_cpus()
    argv = [run.program("perf/dpdk-hop"), str(HOP_ROUNDS)]
    subprocess.run("ip link set lo up".split(), check=True)
    for _ in run.turns():
        with run.attempt([HOP], "dpdk"):
            output = subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=True).stdout
            for system, variant in (("udp", "udp, block"), ("dpdk", "dpdk, spin")):
                run.record(HOP, system, partial(hop_p50, output, variant))


@contextmanager
def soft_roce(devices: int, *perftests: str) -> Iterator[guest.Guest]:
    """A guest with so many devices. Without it, or these programs, the section is skipped."""
    try:
        for program in perftests:
            kernel.need(program, "perftest")
        with guest.Guest() as host:
            host.run(["vmctl", "rxe", str(devices)])
            yield host
    except kernel.Unavailable as reason:
        raise Skipped(f"there is no guest: {reason}") from None


def rdma(run: Run) -> None:
    rounds = 200 if run.options.quick else rdma_ring.HOP_ROUNDS
    argv = [run.program("perf/rdma-hop"), rdma_ring.address(1), rdma_ring.address(2), str(rounds),
            "rdma, spin"]
    with soft_roce(2, "ib_write_lat") as host:
        for _ in run.turns():
            run.record(HOP, "perftest",
                       lambda: {P50: rdma_ring.perftest(host, "ib_write_lat", rounds)})
            run.record(HOP, CORONET, lambda: hop_p50(host.run(argv).text, "rdma, spin"))


DPDK = Section("dpdk", "embedded nodes on DPDK's memif", dpdk, 85,
               {"bare": "the bare device", BASELINE: "baseline", CORONET: "Coronet"},
               (Ratio("Coronet is", CORONET, BASELINE),), controls=(SAFE_FLOOD,))
DPDK_HOP = Section("dpdk-hop", "a token's hop over DPDK, beside kernel UDP", dpdk_hop, 15,
                   {"udp": "kernel UDP, `idle: block`", "dpdk": "DPDK, `idle: spin`"},
                   (Ratio("DPDK is", "dpdk", "udp"),))
RDMA = Section("rdma", "a token's hop over soft RoCE in QEMU, beside perftest", rdma, 60,
               {"perftest": "`ib_write_lat`", CORONET: "Coronet"}, needs_guest=True)
