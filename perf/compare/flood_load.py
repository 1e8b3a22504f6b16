# SPDX-License-Identifier: BSD-3-Clause
"""A group that floods a ring for as long as something else is measured; see flood_load.c."""

import subprocess
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack, contextmanager

import netns
from console import Console
from cpg_load import PATIENCE_S
from results import Figures

PROGRAM = "perf/flood-load"
FLOOD = "the flood [MB/s]"
# The queues fill in this time [s].
WARM_UP_S = 0.5


@contextmanager
def member(cluster: netns.Cluster, program: str, host: int, role: str) -> Iterator[Console]:
    """It has joined when the block begins."""
    console = Console(f"flood-load {role} on host {host}", cluster.popen(
        host, [program, *role.split()], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE),
        PATIENCE_S)
    try:
        console.report()
        yield console
    finally:
        console.kill()


@contextmanager
def flooding(cluster: netns.Cluster, program: str, senders: Collection[int],
             warm_up: Callable[[], None] = lambda: time.sleep(WARM_UP_S)) -> Iterator[Figures]:
    """Every host has a member. Afterwards the figures have the slowest one's rate in the block."""
    with ExitStack() as stack:
        members = {host: stack.enter_context(
            member(cluster, program, host, "send" if host in senders else "receive"))
            for host in cluster.nodes}
        for host in senders:
            members[host].ask("start")
        warm_up()
        for console in members.values():
            console.report()
        figures: Figures = {}
        yield figures
        if senders:
            figures[FLOOD] = min(1e3 * report["bytes"] / report["ns"]
                                 for report in map(Console.report, members.values()))
