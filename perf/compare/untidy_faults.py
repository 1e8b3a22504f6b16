# SPDX-License-Identifier: BSD-3-Clause
"""The experiments of the section `untidy` of perf/compare/failover: partial loss, and faults that
follow each other. Beside a sender's figures they give what libquorum reports on the sound nodes."""

import ctypes
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path

import netns
from clusterconf import Knet
from faults import LINK_SETTLE_S, Figures, Sender, Subject, cluster_of, run_in, wait_until

WATCH = str(Path(__file__).with_name("quorum_watch.py"))
TOKEN_S = 3
SECOND_CUT_TOKENS = 0.85
BACK_FOR_S = 8
STOP_BESIDE_RETURNER = f"a node stops {BACK_FOR_S} s after another's second return"
DEAF_S, HEARING_S = 4.5, 1.5
PTRACE_SEIZE, PTRACE_INTERRUPT, PTRACE_DETACH = 0x4206, 0x4207, 17

# Of each node: whether it has quorum, and its members.
Views = dict[int, tuple[bool, set[int]]]


class Quorums:
    """What libquorum reports on some nodes, from now on."""

    def __init__(self, cluster: netns.Cluster, nodes: Iterable[int]) -> None:
        self.paths = {node: Path(cluster.nodes[node].dir, "quorum") for node in nodes}
        for node, path in self.paths.items():
            with path.open("w", encoding="ascii") as out:
                cluster.popen(node, [sys.executable, WATCH], stdout=out)
        wait_until(lambda: all(path.stat().st_size for path in self.paths.values()), "quorum")
        self.began = time.monotonic()

    def seconds(self, holds: Callable[[Views], bool]) -> float:
        """For how long the nodes' views together have met a condition."""
        events = sorted((float(words[0]), node, words[1:]) for node, path in self.paths.items()
                        for words in map(str.split, path.read_text(encoding="ascii").splitlines()))
        views: Views = {}
        total = 0.0
        ends = [*(event[0] for event in events[1:]), time.monotonic()]
        for (at, node, words), until in zip(events, ends):
            views[node] = (words[0] == "1", set(map(int, words[1:])))
            if until > self.began and holds(views):
                total += until - max(at, self.began)
        return total


def one_lacks_quorum(views: Views) -> bool:
    return not all(quorate for quorate, _ in views.values())


def two_sides(views: Views) -> bool:
    """A node has quorum without another, which still has quorum itself."""
    quorate = {node for node, (has, _) in views.items() if has}
    return any(quorate - views[node][1] for node in quorate)


def watched(subject: Subject, cluster: netns.Cluster, sound: list[int],
            fault: Callable[[], object]) -> Figures:
    """Runs a fault to its end, with a sender on the first of the sound nodes."""
    sender = Sender(subject, cluster, sound[0])
    sender.wait_ring(len(cluster.nodes))
    quorums = Quorums(cluster, sound)
    sender.begin(len(cluster.nodes))
    fault()
    return {**sender.figures(), "no_quorum_s": quorums.seconds(one_lacks_quorum)}


def cut_in_steps(subject: Subject, seconds: float) -> Figures:
    with cluster_of(subject, 3) as cluster:
        cluster.start()
        sender = Sender(subject, cluster, 2)
        sender.begin(3)
        quorums = Quorums(cluster, cluster.nodes)
        # Each cut is one command, so that the time between them is as meant.
        subprocess.run(["nft", "-f", "-"], text=True, check=True, input=(
            "table bridge cut {\nchain forward {\ntype filter hook forward priority 0;\n"
            "iifname cnv1 oifname cnv3 drop\niifname cnv3 oifname cnv1 drop\n}\n}\n"))
        time.sleep(SECOND_CUT_TOKENS * TOKEN_S)
        cluster.silence(3, 0)
        time.sleep(seconds)
        return {**sender.figures(), "two_sides_s": quorums.seconds(two_sides)}


def stop_beside_returner(subject: Subject, seconds: float) -> Figures:
    with cluster_of(subject, 3) as cluster:
        cluster.start()
        sender = Sender(subject, cluster)
        for _ in range(2):
            sender.wait_ring(3)
            cluster.cable(3, 0, False)
            sender.wait_ring(2)
            cluster.cable(3, 0, True)
        time.sleep(BACK_FOR_S)
        quorums = Quorums(cluster, [1])
        sender.restart()
        cluster.stop(2)
        time.sleep(seconds)
        return {**sender.figures(), "no_quorum_s": quorums.seconds(one_lacks_quorum)}


def lossy_node(subject: Subject, seconds: float) -> Figures:
    """The lowest id has the loss, so that no tie is decided in its favour by chance."""
    def lose() -> None:
        cluster.loss(90, 1)
        time.sleep(seconds)

    with cluster_of(subject, 3) as cluster:
        cluster.start()
        return watched(subject, cluster, [2, 3], lose)


def deaf_in_turns(subject: Subject, seconds: float) -> Figures:
    def deafen() -> None:
        for _ in range(max(1, int(seconds / (DEAF_S + HEARING_S)))):
            for deaf, wait_s in ((True, DEAF_S), (False, HEARING_S)):
                cluster.deaf(4, deaf)
                time.sleep(wait_s)

    with cluster_of(subject, 4) as cluster:
        cluster.start()
        return watched(subject, cluster, [1, 2, 3], deafen)


def lossy_link(subject: Subject, seconds: float) -> Figures:
    """All nodes send, so that the token rotates."""
    def lose() -> None:
        run_in(cluster.nodes[3], ["nft", "-f", "-"],
               "table inet lossy {\nchain output {\ntype filter hook output priority 0;\n"
               "oifname eth0 meta l4proto udp numgen random mod 100 < 60 drop\n}\n}\n")
        time.sleep(seconds)

    with cluster_of(subject, 3, Knet(2, "nss"), {"token": 1000}) as cluster:
        cluster.start()
        for node in (2, 3):
            Sender(subject, cluster, node).wait_ring(3)
        time.sleep(LINK_SETTLE_S)
        return watched(subject, cluster, [1, 2, 3], lose)


def hung_thread(subject: Subject, seconds: float) -> Figures:
    """ptrace stops one thread of node 3's daemon, the first, as a read from a dead disk would."""
    def ptrace(request: int) -> None:
        daemon = cluster.nodes[3].daemon
        assert daemon is not None
        if ctypes.CDLL(None, use_errno=True).ptrace(request, daemon.pid, None, None) != 0:
            raise OSError(ctypes.get_errno(), "ptrace")

    def hang() -> None:
        ptrace(PTRACE_SEIZE)
        ptrace(PTRACE_INTERRUPT)
        cluster.stop(5)
        time.sleep(seconds)

    with cluster_of(subject, 5) as cluster:
        cluster.start()
        figures = watched(subject, cluster, [1, 2, 4], hang)
        ptrace(PTRACE_DETACH)
        return figures


# By label: the nodes, and the experiment.
CASES: dict[str, tuple[int, Callable[[Subject, float], Figures]]] = {
    f"a node loses one path, and {SECOND_CUT_TOKENS} `token` later all": (3, cut_in_steps),
    STOP_BESIDE_RETURNER: (3, stop_beside_returner),
    "a node loses 90 % of what is sent to it": (3, lossy_node),
    f"a node is deaf for {DEAF_S} s in every {DEAF_S + HEARING_S:g}": (4, deaf_in_turns),
    "one of two links loses 60 % of a node's packets (knet, `token: 1000`)": (3, lossy_link),
    "a daemon's main thread hangs, and another node stops": (5, hung_thread)}
