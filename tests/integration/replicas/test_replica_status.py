#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Replicas as an administrator sees them, on a node that has none: groups, JSON, diagnose, metrics,
the log and ok-to-stop. The replicas are layer_member.c, which reports what the test tells it."""

import json
import os
import signal
import subprocess

import harness  # noqa: F401
import layerrun
import served
import vsrun
from checks import expect, expect_equal

READY = "report 4 1 {} 3 1000 0 0"
LOADING = "report 2 0 {} 3 400 0 0 It loads a snapshot from node 1."


def coronet(run, *argv):
    return run.cluster.run(4, [served.program(run.build), *argv], check=False)


def says(run, command, status, text):
    """Waits until a command ends with this status, and has printed this text."""
    def holds():
        last[:] = [coronet(run, *command.split())]
        return last[0].returncode == status and text in last[0].stdout + last[0].stderr
    last = []
    vsrun.wait_for(holds, 60, lambda: f"wanted {status} and {text!r}: {last[0]}")


def start(run):
    run.up()
    members = {n: layerrun.member(run.build, run.cluster, n, "orders") for n in (1, 2, 3)}
    for node, member in members.items():
        member.ask(READY.format(node))
    says(run, "groups", 0, "Replicas of orders (durable): 3 of 3 copies, 2 needed; voters 1 2 3; "
         "ordered by the ring\n")
    return members


def shown(args):
    with served.cluster(args, 4) as run, \
            served.Server(args.build, run.cluster.nodes[4].run_dir) as server:
        members = start(run)
        pid = members[3].process.pid
        members[3].ask(LOADING.format(3))
        says(run, "diagnose", 1, 'Group "orders" has no copy to spare: it has 2 of 3, and needs 2. '
             f"Process {pid} on node 3 (loading): It loads a snapshot from node 1. Stop no")
        run.cluster.wait_log(4, rf"Replica of group orders on node 3 \(process {pid}\): loading")
        document = json.loads(coronet(run, "groups", "--json").stdout)
        expect({"group": "orders", "node": 3, "pid": pid} in document["members"], document)
        replica = document["replica_groups"][0]["replicas"][2]
        expect_equal("the loading replica",
                     [replica[key] for key in ("state", "lag", "copy", "voters")],
                     ["loading", 600, False, [1, 2, 3]])
        labels = f'group="orders",node="3",pid="{pid}"'
        server.wait_metrics({'coronet_group_copies{group="orders"}': 2,
                             f'coronet_replica_state{{{labels},state="loading"}}': 1,
                             f"coronet_replica_lag{{{labels}}}": 600})

        members[2].process.send_signal(signal.SIGSTOP)
        says(run, "diagnose", 1, 'Group "orders" refuses writes.')
        run.cluster.wait_log(4, "unresponsive at index 1000")
        server.wait_metrics({'coronet_group_refuses_writes{group="orders"}': 1})
        members[2].process.send_signal(signal.SIGCONT)

        members[3].ask("report 4 1 3 3 1000 0 1")
        says(run, "diagnose", 1, "has gone on from an older state")
        run.cluster.wait_log(4, "acknowledged writes may be lost")
        members[3].kill()
        says(run, "diagnose", 1, "1 of its replicas is not running")
        expect_equal("reports that reached a member", members[1].status()["messages"], "0")
        run.check_daemons()


def ok_to_stop(args):
    with served.cluster(args, 4) as run:
        members = start(run)
        says(run, "ok-to-stop", 0, "It is safe to stop node 4.")
        says(run, "ok-to-stop node1 4", 1, "would lose quorum")
        says(run, "ok-to-stop 5", 2, 'no node has the id, name or address "5"')
        says(run, "ok-to-stop --wait=soon", 2, "usage:")

        members[3].process.send_signal(signal.SIGSTOP)  # its last report is still fresh
        done = coronet(run, "ok-to-stop", "1")
        expect(done.returncode == 1 and "1 of the 2 copies" in done.stdout, done)
        expect_equal("after a wait", coronet(run, "ok-to-stop", "--wait=1", "1").returncode, 1)
        waiter = run.cluster.popen(4, [served.program(args.build), "ok-to-stop", "--wait", "1"],
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        said = vsrun.read_until(waiter, "copies")
        expect("asks about node 1" in said and "\nWaiting: " in said and waiter.poll() is None,
               said)
        members[3].process.send_signal(signal.SIGCONT)
        expect_equal("once the replica is back", waiter.wait(60), 0)

        run.cluster.kill(4)
        says(run, "ok-to-stop", 2, "The daemon cannot be asked")


if __name__ == "__main__":
    os.umask(0o022)
    vsrun.parts(vsrun.arguments(__doc__), [("shown", shown), ("ok-to-stop", ok_to_stop)])
