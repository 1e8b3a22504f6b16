#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A client that has sent before reaches a polling daemon without a system call, and still notices
that daemon's death. `coronet stats` shows the stages of the messages.

--full adds pauses of 3 s, and has 500 idle handles instead of 10.
"""

import os

import harness  # noqa: F401
import vsrun
from checks import expect, expect_equal
from quiet_sender import LIVENESS, POLLING, Sender


def no_system_call(args):
    with vsrun.Run(args.build, 1, POLLING, seed=args.seed) as run:
        run.up()
        sender = Sender(run.cluster, os.path.join(args.build, "tests/integration/quiet_client"))
        loads = [(20, 3, 500 if args.full else 10), (20, 15), *[(5, 3000)] * args.full]
        for load in loads:
            calls = sender.calls("native", *load)
            expect(not any(calls), f"libcoronet, {load}: {calls}")
            # On a busy host the daemon misses heartbeats, and then libcpg has to ask the kernel.
            calls = sender.calls("cpg", *load)
            expect(set().union(*calls) <= LIVENESS and not all(calls), f"libcpg, {load}: {calls}")
        run.client(1, "--rate", 100)
        run.clients_have(3, 60)
        run.kill(1)
        return f"libcpg checked on the daemon for {sum(map(bool, calls))} of {len(calls)} messages"


def stages(args):
    with vsrun.Run(args.build, 2, seed=args.seed) as run:
        run.up()
        before = {node: run.figures(node) for node in run.nodes}
        run.client(1, "--rate", 300)
        for node, stage in ((1, "wait"), (1, "send"), (2, "receive")):
            key = f"stage.{stage}.count"
            vsrun.wait_for(lambda n=node, k=key: run.figures(n)[k] >= before[n][k] + 50, 60,
                           f"node {node} has too few samples of {stage}")
            shown = {name.removeprefix(f"stage.{stage}."): value
                     for name, value in run.figures(node).items()}
            bounds = [int(name[6:]) for name in shown if name.startswith("le_ns.")]
            expect_equal("the bounds", (bounds[0], bounds[-1]), (100, 10**10))
            expect_equal("the median", shown["p50_ns"],
                         min(b for b in bounds if 2 * shown[f"le_ns.{b}"] >= shown["count"]))
        for node, key in ((1, "stage.receive.count"), (2, "stage.send.count")):
            expect(run.figures(node)[key] < before[node][key] + 25, f"node {node} counts {key}")
        return "the sender waits and sends, and its peer receives"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("no system call", no_system_call), ("stages", stages)])
