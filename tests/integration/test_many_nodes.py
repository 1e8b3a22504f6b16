#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A large cluster on encrypted knet, with default timers. Each node has a client that sends once a
second. All keep one ring and get the same messages in the same order; then the representative is
killed, and returns. 34 nodes run for five seconds; with --full, also 128 for ten minutes. Those
need the host to themselves, and the permission for real-time priority.
"""

import many_nodes
import vsrun


def one_ring(args, nodes=many_nodes.FEWEST, seconds=5, realtime=False):
    with many_nodes.started(args.build, nodes, realtime=realtime) as run:
        verdict = many_nodes.keep_one_ring(run, seconds)
        many_nodes.restart(run, 1)
    return verdict


def main():
    args = vsrun.arguments(__doc__)
    parts = [("one ring", one_ring)]
    if args.full and not vsrun.sanitized(args.build):
        parts.append(("128 nodes", lambda a: one_ring(a, 128, 600, realtime=True)))
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()
