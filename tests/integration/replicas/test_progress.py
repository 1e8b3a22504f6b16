#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What a group offers to durable replicas, on real daemons: progress records outside the order,
the boundaries of configurations, a member that slows nobody, and joining again.
"""

import functools
import signal

import harness  # noqa: F401
import dpdk_ring
import layerrun
import netns
import vsrun
from checks import expect, expect_equal
from clusterconf import Knet
from layer_members import exchange, grown, start
from layerrun import reaches


def transport(args, form, dpdk=False):
    if dpdk and not dpdk_ring.has_dpdk(args.build):
        raise vsrun.NotRun("this build has no DPDK")
    kind = netns.Coronet.of_build(args.build)
    first = netns.CoronetDpdk.of_build(args.build) if dpdk else kind
    extra = dpdk_ring.MULTICAST % dpdk_ring.GROUP[4] if form == "udp" else ""
    with vsrun.Run(args.build, kind={1: first, 2: kind, 3: kind}, transport=form,
                   extra=extra) as run:
        run.up()
        members = start(args, run)
        before = run.figures(1)
        exchange(members, 500)
        expect_equal("the way of the records", members[1].status()["direct"], "1")
        vsrun.wait_for(lambda: run.figures(1)["core.progress_rx"] >= 2, 60, "none is counted")
        expect_equal("ordered messages", grown(run, 1, before, "ipc.messages"), 0)
        run.check_daemons()


def loss_and_late_joiner(args):
    with vsrun.Run(args.build, totem={"token": 3000}) as run:
        run.up()
        members = start(args, run, (1, 2))
        run.cluster.loss(20)
        for _ in range(25):
            exchange(members, 1)
        run.cluster.loss(0)
        reaches(layerrun.member(args.build, run.cluster, 3), p1=25, p2=25, wrong=0)
        reaches(layerrun.member(args.build, run.cluster, 1), p1=25, p2=25, wrong=0)


def boundaries(args):
    """Node 3 has no member, so the group's members stay the same."""
    with vsrun.Run(args.build, extra=layerrun.QUORUM) as run:
        run.up()
        members = start(args, run, (1, 2))
        exchange(members, 1)
        expect_equal("boundaries before any change", members[1].status()["boundaries"], "")
        before = int(members[1].status()["events"])
        run.cluster.stop(3)
        for m in members.values():
            seen = m.wait("regular", lambda s: s["boundaries"].endswith("R"))["boundaries"]
            expect_equal("boundaries", seen, "TR" * (len(seen) // 2))
        members[1].wait("told the record again", lambda s: int(s["events"]) > before)
        exchange(members, 10)


def beside_corosync(args):
    try:
        corosync = netns.Corosync()
    except netns.NetnsError as e:
        raise vsrun.NotRun(f"corosync is not installed: {e}") from e
    kind = netns.Coronet.of_build(args.build)
    with vsrun.Run(args.build, kind={1: kind, 2: kind, 3: corosync}) as run:
        run.up(1, 2)
        members = start(args, run, (1, 2))
        exchange(members, 10)
        run.up(3)
        for m in members.values():
            m.wait("regular", lambda s: s["boundaries"].endswith("R") and s["direct"] == "0")
        exchange(members, 500)
        expect_equal("records that passed for messages", members[1].status()["messages"], "0")
        run.cluster.stop(3)
        exchange(members, 500)
        reaches(members[1], direct=1)


def hung_member(args):
    """With backpressure the senders would wait for longer than the test does."""
    ipc = "ipc {\n\tclient_backlog: 4\n\tclient_patience: 600000\n}\n"
    with vsrun.Run(args.build, nodes=2, extra=ipc) as run:
        run.up()
        members = start(args, run, (1, 2))
        exchange(members, 1)
        before = run.figures(2)
        members[2].process.send_signal(signal.SIGSTOP)
        while grown(run, 2, before, "core.progress_rx") < 600:
            target = int(members[1].status()["own"]) + 100
            for _ in range(100):
                members[1].ask("publish 1")
            reaches(members[1], own=target)
        queued = grown(run, 2, before, "ipc.events")
        expect(queued <= 256, f"{queued} records wait for a hung member")
        members[2].process.send_signal(signal.SIGCONT)
        exchange(members, 0)

        members[2].process.send_signal(signal.SIGSTOP)
        members[1].ask("send 200 65536")
        reaches(members[1], messages=200, members=1)
        expect_equal("senders that were held", run.figures(1)["ipc.held"], 0)
        members[2].process.send_signal(signal.SIGCONT)
        reaches(members[2], rejoins=1, members=2)
        exchange(members, 10)
        return f"{queued} records were queued for it"


def daemon_restart(args):
    """The member sleeps without a timeout on the descriptor that it registered at its start."""
    with vsrun.Run(args.build, nodes=2) as run:
        run.up()
        members = start(args, run, (1, 2))
        for turn in (1, 2):
            exchange(members, 10)
            run.cluster.kill(2)
            reaches(members[2], members=0)
            run.up(2)
            reaches(members[2], rejoins=turn, members=2)
        before = run.figures(2)
        members[1].ask("send 200 65536")
        vsrun.wait_for(lambda: grown(run, 2, before, "ipc.events") >= 200, 60, "no delivery")
        vsrun.wait_for(lambda: run.figures(2)["ipc.backlog"] == 0, 60, "the member is not woken")
        reaches(members[2], messages=200)


def embedded(args):
    with vsrun.Run(args.build) as run:
        run.up(2, 3)
        members = start(args, run, embedded=(1,))
        exchange(members, 500)
        reaches(members[1], direct=1)


def main():
    args = vsrun.arguments(__doc__)
    forms = [("udpu", "udpu", False), ("multicast", "udp", False),
             ("knet with a key", Knet(links=2, crypto="openssl"), False), ("dpdk", "udpu", True)]
    vsrun.parts(args, [
        *((name, functools.partial(transport, form=form, dpdk=dpdk)) for name, form, dpdk in forms),
        ("loss and late joiners", loss_and_late_joiner), ("boundaries", boundaries),
        ("beside Corosync", beside_corosync), ("hung member", hung_member),
        ("daemon restart", daemon_restart), ("embedded", embedded)])


if __name__ == "__main__":
    main()
