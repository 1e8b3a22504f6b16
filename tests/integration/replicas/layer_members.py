# SPDX-License-Identifier: BSD-3-Clause
"""Starts members of a layer on three nodes, and lets them exchange records."""

import harness  # noqa: F401
import layerrun
from checks import expect_kept
from layerrun import reaches

NODES = (1, 2, 3)


def start(args, run, nodes=NODES, embedded=()):
    members = {n: layerrun.member(args.build, run.cluster, n, embedded=n in embedded)
               for n in nodes}
    for m in members.values():
        reaches(m, members=len(nodes))
    return members


def exchange(members, count):
    """Each publishes so many records; all get each other's last, and none that is torn or old."""
    last = {n: int(m.status()["own"]) + count for n, m in members.items()}
    for m in members.values():
        m.ask(f"publish {count}")
    for node, m in members.items():
        status = reaches(m, **{f"p{n}": last[n] for n in members if n != node})
        expect_kept(f"wrong records at node {node}", status["wrong"], "0")


def grown(run, node, before, name):
    return run.figures(node)[name] - before[name]
