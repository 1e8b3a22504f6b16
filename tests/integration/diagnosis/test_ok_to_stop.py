#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet ok-to-stop` beside paths that a running ring does without, but the next one would need.
Where the patience is short enough, a stop follows its yes, and the others must keep quorum."""

import argparse
import time

import harness  # noqa: F401
import findings
import netns
import vsrun
from checks import expect
from clusterconf import Knet
from failover_run import Watched

# Of four nodes, the patience is 5.1 s with the first, and outlasts each part with the second.
BRIEF = {"token": 1000, "patience": "corosync"}
LONG = {"token": 40000, "patience": "corosync"}
SAFE, UNSAFE = 0, 1
LEAVES_3 = "The next ring would leave node 3 out: it does not hear node"


def answers(run: Watched, at: int, node: int, status: int, text: str = "") -> None:
    done = run.cluster.run(at, [f"{run.build}/apps/coronet/coronet", "ok-to-stop", str(node)],
                           check=False)
    expect(done.returncode == status and text in done.stdout,
           f"node {at} says of node {node}: {done.returncode}, {done.stdout}{done.stderr}")


def break_path(run: Watched) -> None:
    run.cluster.cut(1, 3)
    run.cluster.cut(3, 1)


def stop(run: Watched, node: int, rest: list[int]) -> None:
    run.cluster.stop(node)
    run.has_quorum(rest)
    run.expect_quorum_kept(rest)


def lasting_path(args: argparse.Namespace, transport: str | Knet) -> None:
    """Nodes 1 and 3 of four have lost each other for longer than the patience."""
    with Watched(args, BRIEF, nodes=4, transport=transport) as run:
        run.start()
        break_path(run)
        findings.finds(run, 4, "link", r"\b1\b.*\b3\b")
        answers(run, 4, 4, UNSAFE, f"{LEAVES_3} 1, and it is not heard by node 1.")
        answers(run, 1, 4, UNSAFE, "not heard by node 1.")
        answers(run, 1, 1, SAFE)
        stop(run, 1, [2, 3, 4])


def new_path(args: argparse.Namespace, transport: str | Knet) -> None:
    """The same within the patience, in which every node still says that it hears all."""
    with Watched(args, LONG, nodes=4, transport=transport) as run:
        run.start()
        answers(run, 4, 4, SAFE)
        break_path(run)
        time.sleep(1)
        answers(run, 4, 4, UNSAFE, f"{LEAVES_3} 1, and it is not heard by node 1.")
        answers(run, 4, 3, SAFE)


def hidden_path(args: argparse.Namespace) -> None:
    """Node 1 does not hear node 3, and so cannot know that this has lost node 5 too."""
    with Watched(args, LONG, nodes=6) as run:
        run.start()
        run.cluster.stop(6)
        run.reach([1, 2, 3, 4, 5])
        break_path(run)
        run.cluster.cut(5, 3)
        time.sleep(1)
        answers(run, 1, 1, UNSAFE, "Node 3 is not counted")


def deaf_member(args: argparse.Namespace, transport: str | Knet) -> None:
    """The others still hear node 3. Once it hears again, any node may stop."""
    with Watched(args, LONG, transport=transport) as run:
        run.start()
        run.cluster.deaf(3)
        time.sleep(1)
        answers(run, 1, 1, UNSAFE, f"{LEAVES_3} 2.")
        answers(run, 1, 3, SAFE)
        run.cluster.deaf(3, False)
        answers(run, 1, 1, SAFE)


def votes_to_spare(args: argparse.Namespace) -> None:
    """Three of five would keep quorum, but node 3 would be fenced, as the stop then shows."""
    with Watched(args, BRIEF, nodes=5) as run:
        run.start()
        break_path(run)
        findings.finds(run, 4, "link", r"\b1\b.*\b3\b")
        answers(run, 4, 4, UNSAFE, f"{LEAVES_3} 1")
        stop(run, 4, [1, 2, 5])


def beside_corosync(args: argparse.Namespace) -> None:
    """Node 3 runs Corosync, and only knet's pings show that node 1 has lost it."""
    ours = netns.Coronet.of_build(args.build)
    with vsrun.Run(args.build, 4, {"token": 3000}, transport=Knet(), extra=findings.VOTEQUORUM,
                   kind={1: ours, 2: ours, 3: netns.Corosync(), 4: ours}) as run:
        run.up()
        answers(run, 1, 4, SAFE, "paths between node 3 and the other nodes")
        break_path(run)
        findings.finds(run, 1, "link", r"\b3\b")
        answers(run, 1, 4, UNSAFE, "would leave node 3 out")


def after_a_crash(args: argparse.Namespace) -> None:
    """The ring without the crashed member forms shortly before the command would give up."""
    with Watched(args, {**BRIEF, "consensus": 8000}) as run:
        run.start()
        run.cluster.kill(3)
        vsrun.wait_for(lambda: findings.status(run)["state"] != "operational", 60, "the ring stays")
        answers(run, 1, 1, UNSAFE)


def other_timers(args: argparse.Namespace) -> None:
    """Node 3 beats faster, so to it most heartbeats of the others look overdue."""
    with Watched(args, LONG) as run:
        text = run.cluster.conf(run.cluster.nodes[3])
        run.cluster.set_conf(3, text.replace("token: 40000", "token: 600"))
        run.start()
        for node in (1, 2):
            answers(run, node, node, SAFE)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        *findings.over_each_transport(lasting_path, new_path, deaf_member),
        ("hidden path", hidden_path), ("votes to spare", votes_to_spare),
        ("beside Corosync", beside_corosync), ("after a crash", after_a_crash),
        ("other timers", other_timers)])
