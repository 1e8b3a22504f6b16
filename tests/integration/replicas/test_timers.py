#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A service cancels timers, also through a restart and in a replay, and `coronet diagnose` warns
before their limit."""

import argparse
import json

import harness  # noqa: F401
import vsrun
from chain import PATIENCE, Chain
from checks import expect, expect_equal

CS_OK, TIMER = 1, 3
# Just above 80 % of the limit.
FLOOD = 839000


def cancelled(args: argparse.Namespace) -> str:
    """Each timer is either cancelled or fires, and a replay comes to the replicas' state."""
    with Chain(args, rate=0, client={"pause_ms": 3}, options={"renew_ms": 20}) as g:
        g.start()
        g.whole()
        g.start_clients()
        g.working(writes=100)
        g.kill(1)
        g.working(writes=100)
        g.start(1)
        g.whole()
        state = g.rest()
        lines = [line for trace in g.traces("replica*") for line in trace]
        renewed = {tuple(numbers) for word, numbers in lines if word == "renew"}
        gone = {tag - 1 for tag, result in renewed if result == CS_OK}
        fired = {numbers[4] for word, numbers in lines
                 if word == "write" and numbers[1] == TIMER and numbers[4] >> 32}
        expect(gone and fired, f"{len(gone)} timers were cancelled, and {len(fired)} have fired")
        expect_equal("the timers that have fired", fired, {tag for tag, _ in renewed} - gone)
        g.kill(*g.nodes)
        replayed = g.launch(2, replay=1).next_line("the replay")
        expect_equal("the replay's state", tuple(map(int, replayed.split())), state)
        return f"{len(gone)} cancelled and {len(fired)} fired"


def near_the_limit(args: argparse.Namespace) -> None:
    """The finding comes with the timers, and goes when they are cancelled."""
    def n_findings() -> int:
        findings = json.loads(g.coronet(1, "diagnose", "--json").stdout)["findings"]
        return sum(finding["kind"] == "timers" for finding in findings)

    with Chain(args, rate=0, options={"flood": FLOOD}) as g:
        g.start()
        g.whole()
        g.call()
        vsrun.wait_for(lambda: n_findings() == 1, PATIENCE, "there is no finding")
        g.call()
        vsrun.wait_for(lambda: n_findings() == 0, PATIENCE, "the finding stays")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__),
                [("cancelled", cancelled), ("near the limit", near_the_limit)])
