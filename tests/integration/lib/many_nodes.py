# SPDX-License-Identifier: BSD-3-Clause
"""Steps for tests of large clusters, whose traces are too long for vscheck.py."""

import hashlib
import time
from contextlib import contextmanager

import netns
import vsrun
from checks import expect, expect_safe

# The rules for large clusters still apply when one of so many nodes is missing.
FEWEST = 34
VOTES = "quorum {\n\tprovider: corosync_votequorum\n}\n"
PATIENCE_S = 120


def wait_ring(run):
    """Waits for a ring of all that run, as two of them see it; returns its id."""
    members = [i for i in run.nodes if run.cluster.alive(i)]
    ring = run.cluster.wait_ring(members, [members[0], members[-1]], PATIENCE_S)[members[0]]
    return ring["rep"], ring["seq"]


@contextmanager
def started(build, nodes, kind=None, realtime=False):
    """A vsrun.Run whose ring stands. With `realtime`, the daemons have their default priority."""
    system = {"sched_rr": None, "priority": None} if realtime else {}
    with vsrun.Run(build, nodes, quick=False, kind=kind, transport=netns.Knet(1, "openssl"),
                   system=system, extra=VOTES) as run:
        try:
            run.cluster.fix_neighbours()
            run.cluster.unfilter_bridge()
            run.cluster.start_paused()
            run.cluster.resume()
            try:
                wait_ring(run)
            except netns.NetnsError as e:
                raise vsrun.Failed(f"no first ring: {e}") from e
            yield run
        finally:
            run.cluster.pause()  # daemons that are killed one by one would form a ring after each


def log_of(client):
    """How many messages a client has got, and a digest of them in their order."""
    messages = [line.split(" ", 2)[2] for line in client.lines() if line.startswith("M ")]
    expect_safe(all(m.split()[-1] == "1" for m in messages),
                f"node {client.nodeid} got wrong bytes")
    return len(messages), hashlib.sha256("".join(messages).encode()).hexdigest()


def keep_one_ring(run, seconds):
    """Each node's client sends once a second, from when all have joined."""
    for nodeid in run.nodes:
        run.client(nodeid, "--rate", 1, "--max", 128, "--await", len(run.nodes))
    run.joined()
    vsrun.wait_for(run.clients[-1].got, PATIENCE_S, "no message is delivered")
    ring = wait_ring(run)
    time.sleep(seconds)
    run.finish(PATIENCE_S)
    expect(wait_ring(run) == ring, "the ring has changed")
    logs = {log_of(client) for client in run.clients}
    expect_safe(len(logs) == 1, f"the clients' logs differ: {sorted(logs)}")
    sent = sum(line.startswith("S ") for client in run.clients for line in client.lines())
    got = logs.pop()[0]
    expect(got == sent >= len(run.nodes), f"{got} of {sent} messages were delivered")
    return f"{len(run.nodes)} nodes, one ring for {seconds} s, equal logs of {got} messages"


def restart(run, nodeid):
    """Kills a daemon and starts it again; a ring follows each."""
    run.cluster.kill(nodeid)
    wait_ring(run)
    run.cluster.start(nodeid)
    wait_ring(run)
