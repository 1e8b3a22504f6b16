#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Handles that cross fork(): the scenarios of forkcalls (fork/), with a real daemon.

Each scenario checks itself. Those in COMMON also run with Debian's corosync and its libraries,
which shows that they expect what Corosync does.
"""

import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import netns  # noqa: E402
import vsrun  # noqa: E402

QUORUM = "quorum {\n\tprovider: corosync_votequorum\n\texpected_votes: 1\n}\n"
COMMON = ("generations", "daemonized", "readiness", "in-callback", "quorum-events", "zero-copy",
          "cmap-iterator", "cpg-iterator", "finalized-by-child", "beside-callback", "sam-restarts",
          "sam-quits", "shutdown-veto")
# What Corosync's libraries do not do: they keep fragments and tracker ids per process, know a
# member by the caller's pid, and have no locks.
OURS = ("large-message", "backlog", "rejoin", "send-after-leave", "trackers", "libcoronet",
        "descriptors-closed-by-child", "other-programs", "file-size-limit", "at-once",
        "beside-threads", "beside-waiting-call", "killed-in-request", "killed-in-query",
        "killed-in-send", "killed-in-dispatch", "killed-in-leave", "sam-program-forks",
        "sam-needs-quorum", "killed-while-waiting", "early-handlers", "many-handles",
        "no-descriptor-at-fork", "shared-below-file-size-limit")


def run_scenarios(args, kind, names):
    program = os.path.join(args.build, "tests", "interop", "forkcalls")
    scale = "10" if args.full else "1"
    failures = []
    with netns.Cluster({1: kind}, extra=QUORUM) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        for name in names:
            # The program ends itself if it hangs; a daemonized child holds the pipe until its end.
            proc = cluster.popen(1, [program, name, scale], stdout=subprocess.PIPE,
                                 stderr=subprocess.STDOUT, text=True)
            out, _ = proc.communicate()
            if out != "passed\n" or proc.returncode != 0:
                failures.append(f"{name}: status {proc.returncode}: {out.strip()}")
    if failures:
        raise vsrun.Failed("\n  " + "\n  ".join(failures))
    return f"{len(names)} scenarios"


def coronet(args):
    return run_scenarios(args, netns.Coronet.of_build(args.build), COMMON + OURS)


def corosync(args):
    try:
        kind = netns.Corosync()
    except netns.NetnsError as e:
        raise vsrun.NotRun(f"corosync is not installed: {e}") from e
    return run_scenarios(args, kind, COMMON)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("coronet", coronet), ("corosync", corosync)])
