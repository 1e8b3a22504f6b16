# SPDX-License-Identifier: BSD-3-Clause
"""Coronet on AF_XDP beside Aeron: two hosts on one veth pair, each with a CPU of its own.
Also what a kill costs there."""

import time
from dataclasses import replace
from functools import partial

import faults
import hugepages
import netns
from cpg_load import SIZES
from results import Figures
from section import CORONET, HEADLINE_TURNS, Columns, Run, Section, Skipped
from sections.aeron import NO_OFFLOAD, ROUND_TRIP
from sections.bypass import two_cpus
from sections.failover import BRIEF, OURS
from stream_load import (ANSWER, Aeron, AeronBuild, Contender, Embedded, Native, Words, one_turn,
                         spinning)
from testbed import Pair, Setup
from trials import Case, run_trials

# For two nodes: DPDK's buffers, the control plane's, and a client's queues.
HUGEPAGES_MIB = 384
DAEMON_KILLED = "a daemon on AF_XDP"


class BareDevice(Contender):
    """DPDK's af_xdp driver in the mode of Coronet's sockets."""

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
        "offload": Embedded(bed, program, Setup(run.coronet(), realtime=False)),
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
            for _ in run.turns():
                for name, contender in every.items():
                    loads = {ROUND_TRIP: ANSWER, **({} if name == "bare" else floods)}
                    one_turn(run, {name: contender}, 2, loads, 0.5)
                    bed.detach_xdp()


def embedded_killed(subject: faults.Subject) -> Figures:
    """Node 3 is an application that has asked for a watcher."""
    with faults.cluster_of(subject, 3) as cluster:
        node = cluster.nodes[3]
        cluster.start(1, 2)
        application = cluster.popen(3, [
            f"{subject.build}/perf/stream-coronet", "host=3", "hosts=3", "idle=sleep",
            f"conf={node.conf}", f"engines={node.kind.engine_dir(node)}",
            f"watcher={subject.build}/apps/coronetd/coronet-watch"])
        sender = faults.Sender(subject, cluster)
        sender.begin(3)
        application.kill()
        sender.wait_ring(2)
        time.sleep(faults.SETTLE_S)
        return sender.figures()


def kills(run: Run) -> None:
    def on_xdp(subject: faults.Subject) -> faults.Subject:
        return replace(subject, kind=kinds[subject.build])

    kinds = {build: netns.CoronetXdp.of_build(build)
             for build in (run.options.build, run.options.baseline) if build}
    case = partial(Case, alone=(CORONET,), turns=5, systems=(CORONET,))
    run_trials(run, [
        case(DAEMON_KILLED, 3, lambda subject: faults.node_lost(on_xdp(subject), 3),
             turns=HEADLINE_TURNS),
        case("an embedded node on AF_XDP", 3, lambda subject: embedded_killed(on_xdp(subject))),
        case("an embedded node on sockets", 3, embedded_killed)], BRIEF)


KILLS = Section("kills", "a node on AF_XDP, or an embedded one, is killed", kills, 60, OURS,
                columns=Columns.FIGURES)
XDP = Section("xdp", "AF_XDP on the hosts' own interfaces, beside Aeron", xdp, 120, {
    "bare": "the bare device",
    "aeron": "Aeron, invoker",
    "sockets": "Coronet on sockets, embedded, `udp_offload: no`",
    "offload": "Coronet on sockets, embedded",
    "embedded": "Coronet on AF_XDP, embedded",
    "aeron-driver": "Aeron, driver process",
    "daemon": "Coronet on AF_XDP, daemon"}, columns=Columns.CASES)
