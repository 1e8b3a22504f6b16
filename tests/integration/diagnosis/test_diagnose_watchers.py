#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A node warns if a member's crash would not be reported to it, and only then.
The token timeout is longer than any wait, so only a report can end a ring."""

import functools
import os
import signal
import time

import harness  # noqa: F401
import findings
import netns
import served
import vsrun
from checks import expect
from failover_run import ALL, LONG, Run, embedded
from watch_probes import (FROM_WATCHER, MISSED, RETURNED, WARNING_S, counted, misses,
                          never_warned)

KEYED = netns.Knet(crypto="openssl")


def blocking(run, node):
    return f"ip saddr {run.cluster.nodes[node].addr} {FROM_WATCHER} drop"


def firewall(args, transport):
    """Node 1 is an embedded one. Its reports reach nobody, and at first node 3's miss node 2."""
    daemon = netns.Coronet.of_build(args.build)
    with Run(args, LONG, transport=transport,
             kind={1: embedded(args), 2: daemon, 3: daemon}) as run:
        run.filter(2, blocking(run, 1), blocking(run, 3))
        run.filter(3, blocking(run, 1))
        run.begin(ALL)
        misses(run, {1: [], 2: [1, 3], 3: [1]})
        expect("would not arrive from nodes 1, 3" in findings.coronet(run, "status", node=2),
               "the status lacks the line")
        with served.Server(args.build, run.cluster.nodes[2].run_dir) as server:
            server.wait_metrics({"coronet_unwatched_peers": 2})
        run.filter(2, blocking(run, 1))
        run.cluster.wait_log(2, RETURNED.format("node 3"))
        misses(run, {1: [], 2: [1], 3: [1]})
        findings.finds_only(run, 2, "unwatched")
        expect(run.cluster.log_text(3).count("probes of") == 1, run.cluster.log_text(3))
        run.expect_no_change(ALL)
        run.kill(3)
        run.reach([1, 2])
        run.mark()
        run.kill(1)
        time.sleep(2)
        run.expect_no_change([2])


def watchers(args):
    """Node 1 has no watcher, and that of node 2 stands still and then dies."""
    daemon, unwatched = netns.Coronet.of_build(args.build), embedded(args)
    unwatched.args = []
    with Run(args, LONG, kind={1: unwatched, 2: daemon, 3: daemon}) as run:
        run.begin(ALL)
        (watcher,) = run.watchers(2)
        os.kill(watcher, signal.SIGSTOP)
        try:
            misses(run, {1: [2], 2: [], 3: [2]})
        finally:
            os.kill(watcher, signal.SIGCONT)
        misses(run, {1: [], 2: [], 3: []})
        if args.full:
            os.kill(watcher, signal.SIGKILL)
            misses(run, {1: [2], 2: [], 3: [2]})
            run.cluster.stop(2)
            misses(run, {1: [], 3: []})
            run.cluster.start(2)
            run.reach(ALL)
            time.sleep(WARNING_S)
            misses(run, {1: [], 2: [], 3: []})


def pause(args):
    """Neither the node that stood still nor the others take that for a blocked path."""
    with Run(args, LONG, transport=KEYED) as run:
        run.begin(ALL)
        run.cluster.pause(1)
        time.sleep(WARNING_S)
        run.cluster.resume(1)
        never_warned(run, ALL)


def key_change(args):
    with Run(args, LONG, transport=KEYED) as run:
        run.begin(ALL)
        with open(run.cluster.nodes[1].conf, encoding="utf-8") as f:
            (key,) = [line.split()[1] for line in f if "keyfile:" in line]
        with open(key, "wb") as f:
            f.write(bytes(range(256)))
        run.cluster.nodes[1].daemon.send_signal(signal.SIGHUP)
        for node in ALL:
            run.cluster.wait_log(node, "Key change: this node sends with the new key")
        never_warned(run, ALL)
        run.filter(2, blocking(run, 1))
        run.cluster.wait_log(2, MISSED.format("node 1"))


def patient(args):
    """A report would save no time, so nothing is sent or missed."""
    with Run(args, {"token": 3000, "patience": "corosync"}, transport=netns.Knet()) as run:
        run.filter(2, f"{FROM_WATCHER} counter drop")
        run.begin(ALL)
        never_warned(run, ALL)
        expect(counted(run, 2) == 0, "probes were sent")


if __name__ == "__main__":
    ARGS = vsrun.arguments(__doc__)
    vsrun.parts(ARGS, [
        ("a firewall, with a key", functools.partial(firewall, transport=KEYED)),
        ("watchers", watchers), ("Corosync's patience", patient),
        *[("a firewall, in the clear", functools.partial(firewall, transport=netns.Knet())),
          ("a pause", pause), ("a key change", key_change)] * ARGS.full])
