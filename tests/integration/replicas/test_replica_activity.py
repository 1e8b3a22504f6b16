#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What an operator sees of real durable replicas: commits, times and elections, and a group whose
replicas are all gone. tests/unit/durable/test_durable_meter.c has the exact figures."""

import argparse
import itertools
import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import harness  # noqa: F401
import ledger
import served
import vsrun
from checks import expect, expect_equal
from ledger import Ledgers

ABSENT = [{"group": "ledger", "voters": [1, 2, 3]}]


def measured(args: argparse.Namespace) -> None:
    with Ledgers(args, rate=200) as g, \
            served.Server(args.build, g.cluster.nodes[1].run_dir) as server:
        g.start()
        g.whole()
        vsrun.wait_for(lambda: g.group().get("commits_per_second"), 60, "no rate is shown")
        leaves = g.elections("leave", at=(1, 2))
        g.verdict()  # the load ends
        g.kill(3)
        vsrun.wait_for(lambda: g.elections("leave") > leaves, 60, "the leave is not counted")
        replica: dict[str, Any] = g.fresh_replicas()[0]
        for time in ("commit_time", "sync_time", "apply_time"):
            expect(0 < replica[time]["count"] == sum(b["count"] for b in replica[time]["buckets"]),
                   f"{time}: {replica}")
        expect(replica["commit_time"]["count"] < replica["commits"] <= replica["index"]
               and replica["epoch"] > 0, replica)
        labels = f'group="ledger",node="1",pid="{replica["pid"]}"'
        server.wait_metrics({
            f"coronet_replica_commits_total{{{labels}}}": replica["commits"],
            f'coronet_replica_commit_duration_seconds_bucket{{{labels},le="+Inf"}}':
                replica["commit_time"]["count"],
            f"coronet_replica_apply_duration_seconds_count{{{labels}}}":
                replica["apply_time"]["count"],
            f'coronet_replica_elections_total{{{labels},cause="disk"}}': 0})
        expect(" leave" in g.coronet(1, "groups").stdout, "the text has no elections")


def wait_absent(g: Ledgers, nodes: tuple[int, ...], wanted: list[Any]) -> None:
    def shown(node: int) -> object:
        done = g.coronet(node, "groups", "--json")
        return done.returncode == 0 and json.loads(done.stdout)["absent_groups"]

    for node in nodes:
        vsrun.wait_for(lambda n=node: shown(n) == wanted, 60,
                       lambda n=node: f"node {n} shows {shown(n)} as absent, not {wanted}")


def cmapctl(g: Ledgers, *words: str) -> list[str]:
    return [os.path.join(g.build, "apps", "corosync-tools", "corosync-cmapctl"), *words]


def keys(g: Ledgers, node: int, prefix: str) -> list[str]:
    lines = g.cluster.run(node, cmapctl(g, prefix), check=False).stdout.splitlines()
    return [line.split()[0] for line in lines]


def recorded(g: Ledgers, node: int) -> list[str]:
    return keys(g, node, "shared.coronet.groups.")


def retire(g: Ledgers, node: int, name: str, status: int, words: str) -> None:
    done = g.coronet(node, "replica", "retire", "--timeout=60", name)
    expect(done.returncode == status and words in done.stdout + done.stderr, done)


def begin(g: Ledgers) -> None:
    g.start(1, 2, 3)
    g.whole()
    vsrun.wait_for(lambda: recorded(g, 1), 60, "the group is not recorded")


def absent(args: argparse.Namespace) -> None:
    """Node 4 first starts after the crash, and node 3 misses the retirement."""
    with Ledgers(args, nodes=4, replicas=3, rate=50, extra=ledger.QUORUM) as g, \
            served.Server(args.build, g.cluster.nodes[1].run_dir) as server:
        begin(g)
        g.coronet(1, "replica", "check", "visited")
        g.kill(1, 2, 3)
        g.cluster.start(4)
        wait_absent(g, g.nodes, ABSENT)
        done = g.coronet(4, "diagnose")
        expect(done.returncode == 1 and 'Group "ledger" is absent' in done.stdout, done)
        g.cluster.wait_log(1, "Group ledger has no replica")
        values = {"absent": 1, "copies": 0, "replicas": 3, "refuses_writes": 1}
        server.wait_metrics({f'coronet_group_{name}{{group="ledger"}}': value
                             for name, value in values.items()})
        retire(g, 4, "visited", 2, "no durable group")
        g.cluster.stop(3)
        g.cluster.wait_ring([1, 2, 4])
        retire(g, 4, "ledger", 0, "is retired")
        g.cluster.start(3)
        g.cluster.wait_ring(g.nodes)
        wait_absent(g, g.nodes, [])
        vsrun.wait_for(lambda: not recorded(g, 3), 60, "node 3 keeps the group")
        server.wait_metrics({'coronet_group_absent{group="ledger"}': None})


def absent_through_restarts(args: argparse.Namespace) -> None:
    """All replicas stop in order, and then all daemons restart."""
    with Ledgers(args, rate=50, extra=ledger.QUORUM) as g:
        begin(g)
        retire(g, 1, "ledger", 2, "still has a replica")
        for node in g.nodes:
            process = g.running.pop(node).process
            process.stdin.close()
            expect_equal("the replica's status", process.wait(60), 0)
        g.cluster.stop()
        g.cluster.start(1)
        wait_absent(g, (1,), ABSENT)
        retire(g, 1, "ledger", 2, "needs quorum")
        g.start()
        g.whole()
        wait_absent(g, g.nodes, [])
        g.kill(*g.nodes)
        wait_absent(g, g.nodes, ABSENT)
        retire(g, 2, "ledger", 0, "is retired")
        g.start()
        vsrun.wait_for(lambda: recorded(g, 1), 60, "a group that returns is not recorded again")


def unseen_by_programs(args: argparse.Namespace) -> None:
    """A program that tracks, lists or deletes all shared keys meets only its own."""
    own = "shared.coronet.groups.own"
    with Ledgers(args, rate=50, extra=ledger.QUORUM) as g:
        events, numbers = Path(g.cluster.dir, "events"), itertools.count()

        def tracked(key: str) -> bool:
            g.cluster.run(1, cmapctl(g, "-s", key, "u32", str(next(numbers))), check=False)
            return key in events.read_text("ascii")

        g.cluster.start(*g.nodes)
        g.cluster.wait_ring(g.nodes)
        with events.open("wb") as out:
            tracker = g.cluster.popen(1, ["stdbuf", "-oL", *cmapctl(g, "-T", "shared.")],
                                      g.cluster.nodes[1].kind.load_env(), stdin=subprocess.PIPE,
                                      stdout=out)
        try:
            vsrun.wait_for(lambda: tracked("shared.first"), 60, "the tracker sees nothing")
            begin(g)
            record = recorded(g, 1)
            vsrun.wait_for(lambda: tracked(own), 60, "the tracker misses a program's key")
        finally:
            tracker.kill()
            tracker.communicate()
        expect(record[0] not in events.read_text("ascii"), "the record is tracked")
        expect_equal("the keys", keys(g, 1, "shared."), [own, "shared.first"])
        g.kill(*g.nodes)
        g.cluster.run(1, cmapctl(g, "-D", "shared."))
        expect_equal("the keys that are left", recorded(g, 1), record)


def after_quickstart(args: argparse.Namespace) -> None:
    """`./quickstart --orderbook --keep` leaves no absent group on its page."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)  # of the test's own namespace
    script = Path(__file__).parents[3] / "apps/examples/three_books.py"
    coronet = os.path.join(args.build, "apps/coronet/coronet")
    with subprocess.Popen([sys.executable, "-B", script, "--build", args.build, "--keep"],
                          stdout=subprocess.PIPE, text=True) as demo:
        try:
            export = next(line for line in demo.stdout or () if "CORONET_RUNTIME_DIR=" in line)
            env = dict([export.split()[1].split("=", 1)])
            done = subprocess.run([coronet, "replica", "retire", "order_book"], env=env, text=True,
                                  capture_output=True, check=False)
            expect("no durable group" in done.stderr, done)
        finally:
            demo.terminate()
            demo.communicate()


def never_begun(args: argparse.Namespace) -> None:
    """One replica of three waits for the others, and ends."""
    with Ledgers(args, rate=0) as g:
        g.start(1)
        g.waits(1, ledger.NEW_GROUP)
        g.cluster.wait_log(1, "Replica of group ledger on node 1")
        g.kill(1)
        retire(g, 1, "ledger", 2, "no durable group")


if __name__ == "__main__":
    os.umask(0o022)
    arguments = vsrun.arguments(__doc__)
    vsrun.parts(arguments, [
        ("measured", measured), ("absent", absent), ("unseen by programs", unseen_by_programs),
        *[("never begun", never_begun), ("absent through restarts", absent_through_restarts),
          ("after quickstart", after_quickstart)]
        * bool(arguments.full or arguments.only)])
