#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A large cluster on encrypted knet, with default timers. Each node has a client that sends once a
second. All keep one ring and get the same messages in the same order; then the representative is
killed, and returns. 34 nodes run for five seconds; with --full, 128 for ten minutes. Those
need two CPUs to themselves, and the permission for real-time priority.
"""

import many_nodes
import vsrun


def one_ring(args):
    full = args.full and not vsrun.sanitized(args.build)
    nodes, seconds = (128, 600) if full else (many_nodes.FEWEST, 5)
    with many_nodes.started(args.build, nodes, realtime=full) as run:
        verdict = many_nodes.keep_one_ring(run, seconds)
        many_nodes.restart(run, 1)
    return verdict


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("one ring", one_ring)])
