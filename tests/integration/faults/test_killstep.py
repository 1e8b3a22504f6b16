#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Clients killed at any instruction of their calls: the daemon is well, others notice nothing.

killstep.c does it; this sets up its ring and judges the daemon at the end. 100 points; with --full
1,200, of which 1,000 at least are different ones.
"""
import os
import re

import harness  # noqa: F401
import netns
import vsrun

# The sanitizer keeps freed memory for a while.
SLACK_KIB = {False: 3 * 1024, True: 600 * 1024}


def killstep(args):
    program = os.path.join(args.build, "tests", "integration", "killstep")
    # A sanitized client has three times the instructions, and each of them is slower.
    points = 1200 if args.full and not vsrun.sanitized(args.build) else 100
    kind = netns.Coronet.of_build(args.build)
    with netns.Cluster({1: kind, 2: kind}) as cluster:
        cluster.start()
        cluster.wait_ring([1, 2])
        pid = cluster.nodes[1].daemon.pid
        done = cluster.run(1, [program, "--daemon", str(pid), "--points", str(points),
                               "--seed", str(args.seed),
                               "--slack", str(SLACK_KIB[vsrun.sanitized(args.build)])],
                           timeout=3600, check=False)
        print(done.stdout, flush=True)
        if done.returncode != 0:
            raise vsrun.Failed(f"{done.stdout}{done.stderr}\nthe daemon's log ends:\n" +
                               "\n".join(cluster.log_text(1).splitlines()[-20:]))
        if not cluster.alive(1):
            raise vsrun.Failed(f"the daemon has ended:\n{cluster.log_text(1)}")
        bad = {n: s for n, s in cluster.stop().items() if s != 0}
        if bad:
            raise vsrun.Failed(f"daemons ended with {bad}:\n{cluster.log_text(next(iter(bad)))}")
        last = done.stdout.strip().splitlines()[-1]
        if int(re.match(r"(\d+) points", last).group(1)) < points * 5 // 6:
            raise vsrun.Failed(f"too few different points of {points}: {last}")
        return last


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("killed at any instruction", killstep)])


if __name__ == "__main__":
    main()
