#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet replica hand-over` moves the sequencer under load, or says why it does not."""

import argparse

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect, expect_equal

# No pause of the host may depose a sequencer. A takeover then waits for 0.6 s.
STRETCH = 10


def hand_over(g: ledger.Ledgers, to: int) -> None:
    expect_equal("the answer", g.admin(1, "hand-over", "--timeout=60", "ledger", str(to)),
                 f"Replica {to} is the sequencer of ledger.\n")
    for console in g.running.values():
        console.wait("the new sequencer", lambda status: status["sequencer"] == str(to))


def refused(g: ledger.Ledgers, to: int, says: str, timeout: int = 60) -> None:
    done = g.coronet(1, "replica", "hand-over", f"--timeout={timeout}", "ledger", str(to))
    expect(done.returncode == 2 and says in done.stderr, str(done))


def moves(args: argparse.Namespace) -> str:
    """Replica 3 is embedded, and replica 4 has no vote."""
    with ledger.Ledgers(args, nodes=4, replicas=3, embedded=(3,), stretch=STRETCH) as g:
        g.start(1, 2, 3)
        g.working(1, 2, 3)
        for to in 2, 3, 1, 3:
            hand_over(g, to)
        for node in 2, 3:
            g.running[node].ask("load 0")
        g.working(1, writes=1000)
        expect_equal("beside a sole writer", g.running[1].status()["sequencer"], "3")

        refused(g, 4, "stopped or hung; nothing is changed", timeout=1)
        g.start(4)
        g.running[4].wait("caught up", lambda status: status["reason"] == str(ledger.NOT_ADDED))
        refused(g, 4, "does not vote")
        g.admin(4, "add", "--timeout=60", "ledger", "4")
        hand_over(g, 4)
        return str(g.verdict())


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("moves", moves)])
