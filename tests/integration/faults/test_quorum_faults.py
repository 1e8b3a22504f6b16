#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Quorum under untidy faults, with real daemons: cuts in steps, hold-downs, loss, a hung thread.

tests/sim/sim_quorum checks the bounds, the number of changes, and who is held down for how long.
"""

import ctypes
import os
import signal
import subprocess
import time

import harness  # noqa: F401
import vsrun
from checks import expect
from failover_run import ALL, Watched

TOKEN_S = 1.0
SECOND = {"token": 1000}
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207


def cut_in_steps(args, cut_off, first):
    """A node loses one path, and all of them just before that times out."""
    token_s = 5
    others = [i for i in ALL if i != cut_off]
    with Watched(args, {"token": token_s * 1000}) as run:
        run.start()
        subprocess.run(["nft", "-f", "-"], text=True, check=True, input=(
            "table bridge cut {\nchain forward {\ntype filter hook forward priority 0;\n"
            f"iifname cnv{first} oifname cnv{cut_off} drop\n"
            f"iifname cnv{cut_off} oifname cnv{first} drop\n}}\n}}\n"))
        try:
            time.sleep(0.75 * token_s)
            run.cluster.silence(cut_off, 0)
            run.reach(others)
            vsrun.wait_for(lambda: run.lost_quorum(cut_off), 0.4 * token_s,
                           f"node {cut_off} keeps quorum beside the ring {others}")
        finally:
            subprocess.run(["nft", "delete", "table", "bridge", "cut"], check=True)
        run.expect_quorum_kept(others)


def held_node_is_needed(args):
    """Node 3 is held down when node 2 stops. With wait_for_all a lost quorum would not return."""
    with Watched(args, SECOND, option="wait_for_all") as run:
        run.start()
        for _ in range(2):
            run.has_quorum(ALL)
            run.cluster.silence(3, 0)
            run.reach([1, 2])
            run.reach([3])
            run.cluster.silence(3, 0, False)
        time.sleep(TOKEN_S)
        expect(run.all_rings(1)[-1] == [1, 2], "node 3 is not held down, so nothing is shown")
        run.cluster.stop(2)
        run.has_quorum([1, 3])
        run.expect_quorum_kept([1])


def power_cycles(args):
    """A host falls silent, and returns with a new daemon that starts before its port forwards."""
    with Watched(args, SECOND) as run:
        run.start()
        os.kill(*run.watchers(3), signal.SIGKILL)
        run.cluster.kill(3)
        run.reach([1, 2])
        run.cluster.silence(3, 0)
        run.cluster.start(3)
        run.reach([3])
        time.sleep(TOKEN_S / 2)
        run.cluster.silence(3, 0, False)
        run.has_quorum(ALL)


def switch_failures(args):
    """All nodes lose each other, and two of them meet again before the third."""
    with Watched(args, SECOND) as run:
        run.start()
        for i in ALL:
            run.cluster.silence(i, 0)
        for i in ALL:
            run.reach([i])
        for i in (1, 2):
            run.cluster.silence(i, 0, False)
        run.reach([1, 2])
        run.cluster.silence(3, 0, False)
        run.has_quorum(ALL)


def lossy_node(args):
    """The lowest id has the loss, so that no tie goes against it by chance."""
    with Watched(args, SECOND) as run:
        run.start()
        run.cluster.loss(90, 1)
        time.sleep((30 if args.full else 6) * TOKEN_S)
        run.reach([2, 3])
        run.expect_quorum_kept([2, 3])


def hung_control_thread(args):
    """ptrace stops node 3's first thread, as a read from a dead disk would. Node 5 then stops."""
    def ptrace(request):
        pid = run.cluster.nodes[3].daemon.pid
        if ctypes.CDLL(None, use_errno=True).ptrace(request, pid, None, None) != 0:
            raise vsrun.NotRun(f"ptrace: {os.strerror(ctypes.get_errno())}")

    with Watched(args, SECOND, nodes=5) as run:
        run.start()
        ptrace(PTRACE_SEIZE)
        ptrace(PTRACE_INTERRUPT)
        try:
            run.cluster.stop(5)
            run.reach([1, 2, 4])
            run.cluster.wait_log(1, "Node 3 left the ring: its daemon's main thread hangs")
        finally:
            ptrace(PTRACE_DETACH)
        run.reach([1, 2, 3, 4])
        run.expect_quorum_kept([1, 2, 4])


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [
        ("cuts in steps", lambda a: cut_in_steps(a, 3, 1)),
        *([("cuts in steps, lowest id", lambda a: cut_in_steps(a, 1, 2))] if args.full else []),
        ("a held node is needed", held_node_is_needed),
        ("power cycles", power_cycles),
        ("switch failures", switch_failures),
        ("a lossy node", lossy_node),
        ("a hung control thread", hung_control_thread)])


if __name__ == "__main__":
    main()
