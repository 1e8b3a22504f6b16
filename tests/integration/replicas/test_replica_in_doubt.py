#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A replica with other rules, or with a slow snapshot, harms neither its peers nor a backup.
tests/unit/durable/test_service_fitness.c has more variants, in virtual time. --full adds the
slow snapshot."""

import shutil

import harness  # noqa: F401
import ledger
import vsrun
from chain import FIRST_HOST, PATIENCE, PORT, Chain
from checks import expect, expect_equal, expect_safe
from commands import Command, replay
from dpdk_ring import dpdk_on_hugepages
from replica_tool import replica

HOUR_MS, TIMER = 3600000, 3
PROBE = """
import socket, sys
with socket.create_connection((sys.argv[1], int(sys.argv[2])), 60) as s:
    s.sendall(b"GET /ready HTTP/1.0\\r\\n\\r\\n")
    print(s.recv(100).split()[1].decode())
"""


def probe(g, node):
    """The status of /ready."""
    return int(g.cluster.run(FIRST_HOST, ["python3", "-c", PROBE, g.ip(node), str(PORT)]).stdout)


def traced(g, node, word):
    return [numbers for kind, numbers in g.traces(f"replica{node}")[0] if kind == word]


def start_odd(g, node, **rules):
    g.kill(node)
    g.start(node, **rules)
    vsrun.wait_for(lambda: any(r["node"] == node and r.get("service", {}).get("replies") == "differ"
                               for r in g.shown(2)), PATIENCE, lambda: f"none differs: {g.shown()}")


def other_timers(args, **settings):
    """Replica 1 replays timers of an hour as ones that are overdue. It takes a snapshot of that,
    and gets its old program back."""
    def call_and_expect_no_timer():
        g.call(count=1)
        fired = [write for write in g.model().log if write.kind == TIMER]
        expect_safe(not fired, f"{len(fired)} timers have fired an hour early")

    with Chain(args, rate=0, options={"timer_ms": HOUR_MS}, **settings) as g:
        g.start()
        g.call(count=40)
        start_odd(g, 1, timer_ms=1)
        g.admin(2, "snapshot", f"--timeout={PATIENCE}", "ledger")
        call_and_expect_no_timer()
        g.kill(1)
        for words in ["verify"], ["recover", "--yes"]:
            replica(args, *words, g.directory(1), status=2, says="differed from the majority's")
        g.start(1)
        g.running[1].wait_ready(3)
        g.kill(2)
        call_and_expect_no_timer()


def gives_no_state(args):
    """Replica 1 is first in every list, and replica 3 is emptied beside it."""
    with Chain(args, rate=0) as g:
        g.create()
        g.call(count=3)
        shutil.copy(g.dir / "replica1.trace", g.dir / "sound")
        start_odd(g, 1, rules=1)
        vsrun.wait_for(lambda: probe(g, 1) == 503, 10, "/ready sends clients to the odd replica")
        g.waits(1, ledger.DIFFERS)
        before = len(traced(g, 1, "snapshot"))
        Command(g, "mirror", g.dir / "backup", "--once", f"--timeout={PATIENCE}").ends(0)
        g.kill(3)
        shutil.rmtree(g.directory(3))
        g.start(3)
        g.running[3].wait_ready(3)
        expect_safe(len(traced(g, 1, "snapshot")) == before, "replica 1 has given its state away")
        expect_equal("the state of replica 3", g.ask_when_ready(3, "state"),
                     g.ask_when_ready(2, "state"))
        shutil.move(g.dir / "sound", g.dir / "replica1.trace")
        replay(g, g.dir / "backup")


def slow_snapshot(args):
    with Chain(args, rate=0, options={"snapshot_ms": 3500}) as g:
        g.start()
        g.call(count=3)
        Command(g, "mirror", g.dir / "backup", "--once", "--timeout=40").ends(0, "up to index")
        n_snapshots = sum(len(traced(g, node, "snapshot")) for node in g.nodes)
        expect(n_snapshots == 1, f"the backup has taken {n_snapshots} snapshots")
        replay(g, g.dir / "backup")


def main():
    args = vsrun.arguments(__doc__)
    full = [("a slow snapshot", slow_snapshot)]
    vsrun.parts(args, [("other timers", other_timers), ("gives no state", gives_no_state),
                       ("dpdk", lambda a: other_timers(a, **dpdk_on_hugepages(a))),
                       *full * args.full])


if __name__ == "__main__":
    main()
