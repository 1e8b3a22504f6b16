#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Restarts of a daemon with Corosync's patience: with a lower config_version, and after
`corosync-cfgtool -k`. On udpu it has no start delay, so its first ring may already have others."""

import argparse
import re
import time

import harness  # noqa: F401
import vsrun
from checks import NotRun, expect, expect_equal, subject_is_a_pause
from failover_run import ALL, WAIT_S, Watched

PATIENT = {"token": 1000, "patience": "corosync"}
OUTDATED = "Another node has config_version"
# It is a race whether a start has others in its first ring. A third or more of them do.
STARTS_MAX = 40


def older_file(args: argparse.Namespace) -> None:
    """Each start with the older file ends at once, and costs the others nothing."""
    with Watched(args, PATIENT | {"config_version": 2}) as run:
        run.start()
        run.cluster.stop(3)
        text = run.cluster.conf(run.cluster.nodes[3])
        run.cluster.set_conf(3, text.replace("config_version: 2", "config_version: 1"))
        for start in range(1, STARTS_MAX + 1):
            run.reach([1, 2])
            run.cluster.start(3)
            vsrun.wait_for(lambda: not run.cluster.alive(3), WAIT_S, f"start {start} stays")
            expect_equal("exits for the version", run.cluster.log_text(3).count(OUTDATED), start)
            run.expect_quorum_kept([1, 2])
            if run.all_rings(3)[0] == ALL:
                return
        raise NotRun("no start had others in its first ring")


def kill(run: Watched, node: int) -> None:
    """Returns when the daemon has exited."""
    run.cluster.run(1, ["corosync-cfgtool", "-k", str(node)], env=run.kind.load_env())
    expect_equal("the exit status", run.cluster.nodes[node].daemon.wait(WAIT_S), 255)


def logged_at(run: Watched, node: int, text: str) -> float:
    """The second of the minute of the last such line."""
    return float(re.findall(rf":([\d.]+) .*{text}", run.cluster.log_text(node))[-1])


def killed(args: argparse.Namespace) -> None:
    """The ring waits for a killed daemon as for a crashed one, for 2.2 s here."""
    subject_is_a_pause("a restart within the patience")
    with Watched(args, PATIENT, nodes=2, option="two_node") as run:
        run.start()
        kill(run, 2)
        time.sleep(0.1)
        run.cluster.start(2)
        run.cluster.wait_ring([1, 2])
        expect([1] not in run.rings(1), f"node 1 had the rings {run.rings(1)}")


def killed_and_dropped(args: argparse.Namespace) -> None:
    """No peer waits for the killed daemon any more, so only its pid file shows that it did not
    leave. Its successor stays alone for the link delay, in which Pacemaker reconnects."""
    with Watched(args, PATIENT | {"token": 3000}, nodes=2, option="two_node") as run:
        run.start()
        kill(run, 2)
        run.reach([1])
        run.cluster.start(2)
        run.cluster.wait_ring([1, 2])
        run.reach([1, 2])
        alone = (logged_at(run, 2, "Members joined: 1") - logged_at(run, 2, "starting up")) % 60
        expect(alone >= 2, f"it has joined after {alone:.1f} s")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("an older file", older_file),
        ("killed, and back in time", killed), ("killed and dropped", killed_and_dropped)])
