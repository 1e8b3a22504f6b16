#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""While the ring waits for a member that has failed, `coronet diagnose` names that member, and
`coronet ok-to-stop` does not count on it."""

import signal
import subprocess
import time

import harness  # noqa: F401
import vsrun
from checks import expect
from findings import VOTEQUORUM, finds, finds_only, over_each_transport, status

# The patience outlasts each part, and knet's links go down long before.
PATIENT = {"token": 40000, "patience": "corosync",
           "interface": [{"linknumber": 0, "knet_ping_interval": 200, "knet_ping_timeout": 1000}]}


def answers(run, exit_status, text, *nodes):
    done = run.cluster.run(1, [f"{run.build}/apps/coronet/coronet", "ok-to-stop", *nodes],
                           check=False)
    expect(done.returncode == exit_status and text in done.stdout,
           f"ok-to-stop {nodes}: {done.returncode}, {done.stdout}{done.stderr}")


def failed_member(args, transport):
    """Node 3 is cut off and returns; then its daemon is killed."""
    with vsrun.Run(args.build, 3, PATIENT, transport=transport, extra=VOTEQUORUM) as run:
        run.up()
        run.cluster.partition((1, 2))
        answers(run, 1, "Node 3 is not counted: no heartbeat")
        finds(run, 1, "silent", "No heartbeat comes from node 3")
        run.cluster.merge()
        finds(run, 1, "silent")
        answers(run, 0, "It is safe")
        run.cluster.kill(3)
        answers(run, 1, "Node 3 is not counted: its daemon crashed")
        answers(run, 0, "It is safe", "3")
        finds(run, 1, "silent", "crashed or was killed on node 3")
        finds(run, 1, "redundancy", "2 of 3 votes")
        text = finds_only(run, 1, "silent", "redundancy", "dropped")
        expect("cable" not in text and status(run)["members"] == 3, text)


def ring_being_formed(args):
    """The token is lost, and the next ring waits for the crashed member."""
    with vsrun.Run(args.build, 3, {"token": 1000, "consensus": 90000, "patience": "corosync"},
                   extra=VOTEQUORUM) as run:
        run.up()
        run.cluster.kill(3)
        vsrun.wait_for(lambda: status(run)["state"] != "operational", 60, "the ring stays")
        answers(run, 1, "Node 3 is not counted: its daemon crashed")


def silence_that_has_ended(args):
    """Node 3 is heard again, and the ring changes only because node 4 keeps restarting."""
    with vsrun.Run(args.build, 5, {"token": 20000, "patience": "corosync"},
                   extra=VOTEQUORUM) as run:
        run.up()
        run.cluster.nodes[3].daemon.send_signal(signal.SIGSTOP)
        vsrun.wait_for(lambda: "Node 3" in ok_to_stop(run).communicate()[0], 15, "node 3 is heard")
        command = ok_to_stop(run)
        time.sleep(0.7)
        run.cluster.nodes[3].daemon.send_signal(signal.SIGCONT)
        while command.poll() is None:
            run.cluster.nodes[4].daemon.terminate()
            run.cluster.nodes[4].daemon.wait()
            time.sleep(0.7)
            run.cluster.start(4)
            time.sleep(1)
        said = command.communicate()[0]
        expect("The ring is changing" not in said or "Node 3" not in said, said)


def ok_to_stop(run):
    return run.cluster.popen(1, [f"{run.build}/apps/coronet/coronet", "ok-to-stop"],
                             stdout=subprocess.PIPE, text=True)


def without_heartbeats(args):
    """Only the stalled ring shows the failure."""
    with vsrun.Run(args.build, 3, {"token": 20000, "failure_detection": "classic"},
                   extra=VOTEQUORUM) as run:
        run.up()
        answers(run, 0, "It is safe")
        run.cluster.partition((1, 2))
        answers(run, 1, "a member may have failed")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [*over_each_transport(failed_member),
                                           ("a ring is being formed", ring_being_formed),
                                           ("a silence has ended", silence_that_has_ended),
                                           ("without heartbeats", without_heartbeats)])
