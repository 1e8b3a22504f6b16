#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""With the shipped lease, a good share of a hot ring's messages travel as offers.

Beside other programs a round outlasts that lease, so the runner gives this script the machine.
"""

import os

import harness  # noqa: F401
import hot_ring
import vsrun
from checks import expect

MESSAGES = 600
# With two senders at random times, every other message finds the token at the other node.
SHARE_MIN = 0.2


def offers(args):
    cpus = sorted(os.sched_getaffinity(0))
    if len(cpus) < 2:
        raise vsrun.NotRun("two polling nodes need two CPUs")
    with vsrun.Run(args.build, 2, {"idle": "yield"}, seed=args.seed) as run:
        for node, cpu in zip(run.nodes, cpus):
            run.cluster.start(node, prefix=["taskset", "--cpu-list", str(cpu)])
        run.wait()
        hot_ring.becomes(run, True)
        for node in run.nodes:
            run.client(node, "--random", "--rate", 60, "--min", 64, "--max", 64)
        run.clients_have(MESSAGES, 60)
        run.finish()
        accepted = sum(run.fresh_figures(node)["srp.offers_accepted"] for node in run.nodes)
        text = f"{accepted} of {run.clients[0].got()} messages were accepted offers"
        run.verdict(least=MESSAGES)
        expect(accepted >= SHARE_MIN * run.clients[0].got(), f"only {text}")
        return text


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("offers", offers)])
