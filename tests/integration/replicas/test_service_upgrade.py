#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A service under load gets new rules, node by node: with a version, and without one.

chain_check.py judges the history. It has the rules of each version, so a replay, a reply or a
follower that has a write with the wrong version fails. One part runs on DPDK with hugepages.
"""

import json
import subprocess

import harness
import served
import vsrun
from chain import FIRST_HOST, PATIENCE, Chain
from checks import expect, expect_equal, expect_safe
from commands import Command, replay
from dpdk_ring import dpdk_on_hugepages

OLD, BOTH, NEW = ({"min_version": a, "max_version": b} for a, b in ((1, 1), (1, 2), (2, 2)))
TIMEOUT = f"--timeout={PATIENCE}"
# Prints the versions of the writes, up to the first of version 2.
FOLLOWER = """
import coronet, sys
with coronet.Client(sys.argv[1], key_file=sys.argv[2], read_only=True, connect_timeout=60) as c:
    for write in c.follow():
        print(write.version)
        if write.version == 2:
            break
"""


def replace(g, node, program):
    g.kill(node)
    g.start(node, **program)
    g.whole()


def fails(g, says, *argv):
    done = g.coronet(1, "replica", *argv)
    expect(done.returncode != 0 and says in done.stderr, f"no {says!r} in {done}")


def ends(g, node, program, says):
    """The program ends by itself, having applied nothing by the wrong rules."""
    before = len(g.errors(node))
    console = g.launch(node, **program)
    expect_equal("the exit status", console.process.wait(PATIENCE), 1)
    console.kill()
    expect(says in g.errors(node)[before:], f"no {says!r} in {g.errors(node)[before:]}")


def wait_shown(g, node, **wanted):
    def has_them():
        return any(r["node"] == node and wanted.items() <= r.get("service", {}).items()
                   for r in g.shown())
    vsrun.wait_for(has_them, PATIENCE, lambda: f"node {node} lacks {wanted}: {g.shown()}")


def wait_finding(g, *words):
    """At node 2, whose status may be a second older than the one that wait_shown() has read."""
    def is_found():
        done = g.coronet(2, "diagnose")
        return done.returncode == 1 and all(word in done.stdout for word in words)
    vsrun.wait_for(is_found, PATIENCE, lambda: f"no {words} in {g.coronet(2, 'diagnose')}")


def roll_out(g, full):
    """Node 2 is put back on the way, and keeps the group at version 1 for as long."""
    replace(g, 1, BOTH)
    replace(g, 2, BOTH)
    replace(g, 2, OLD)
    replace(g, 3, BOTH)
    for version in (), ("2",):
        fails(g, "replica 2 implements versions 1 to 1", "upgrade", TIMEOUT, "ledger", *version)
    wait_shown(g, 1, version=1, min_version=1, max_version=2, replies="agree")
    g.kill(2)
    if full:
        g.working()
        fails(g, "replica 2 is stopped", "upgrade", "--timeout=10", "ledger", "3")
    g.start(2, **BOTH)
    g.whole()


def raise_version(g):
    """A voter is killed while the command runs."""
    with g.cluster.popen(1, [f"{g.build}/apps/coronet/coronet", "replica", "upgrade", TIMEOUT,
                             "ledger"], stdout=subprocess.PIPE, text=True) as command:
        replace(g, 3, BOTH)
        expect_equal("the upgrade", command.stdout.read(), "ledger has version 2.\n")
    fails(g, "cannot be lowered", "upgrade", TIMEOUT, "ledger", "1")
    wait_shown(g, 1, version=2)
    # The status may be that of an election, in which no replica has a line for its versions.
    vsrun.wait_for(lambda: "; version 2;" in (text := g.coronet(1, "groups").stdout)
                   and "version 2, program 1 to 2; " in text, PATIENCE,
                   lambda: g.coronet(1, "groups").stdout)
    labels = f'{{group="ledger",node="1",pid="{g.running[1].process.pid}"}}'
    with served.Server(g.build, g.cluster.nodes[1].run_dir) as server:
        server.wait_metrics({'coronet_group_version{group="ledger"}': 2,
                             f"coronet_replica_min_version{labels}": 1,
                             f"coronet_replica_max_version{labels}": 2})


def drop_old_rules(g):
    g.kill(2)
    ends(g, 2, OLD, "The group has version 2, and this program implements 1 to 1. Start a newer")
    ends(g, 2, NEW, "The log has writes of version 1, and this program implements 2 to 2")
    g.start(2, **BOTH)
    g.whole()
    said = g.admin(1, "snapshot", TIMEOUT, "ledger")
    expect_equal("the new snapshots", said.count("of version 2."), 3)
    replace(g, 2, NEW)


def check_followers(g, dump):
    dump.says('"version": 2').kill()
    versions = [json.loads(line)["version"] for line in dump.out.read_text().split("\n")[:-1]]
    expect(versions[0] == 1 and versions == sorted(versions), f"dump has {versions}")
    env = {**g.cluster.nodes[FIRST_HOST].kind.load_env(), "PYTHONPATH": f"{harness.ROOT}/python"}
    said = g.cluster.run(FIRST_HOST, ["/usr/bin/python3", "-B", "-c", FOLLOWER, g.addresses(),
                                      g.read_key], env=env)
    expect(said.stdout.startswith("1\n") and said.stdout.endswith("1\n2\n"), said.stdout)


def check_backup(g, backup):
    """The mirror had a snapshot of version 1. The program without those rules must restore it."""
    Command(g, "mirror", backup, "--once", TIMEOUT).ends(0, "up to index")
    index = replay(g, backup, "min_version=2", "max_version=2")
    expect_safe(index >= next(w.index for w in g.model().log if w.version == 2),
                "the backup is short")
    done = g.cluster.run(FIRST_HOST, [g.program, "-", "-", "0", "replay=1", f"dir={backup}",
                                      "trace=/dev/null", "min_version=1", "max_version=1"],
                         check=False)
    expect("has version 2, and this program implements 1 to 1" in done.stderr, str(done))
    lines = g.admin(1, "dump", g.directory(2))
    expect('"kind": "upgrade", "version": 2, "previous": 1' in lines and '"version": 1,' in lines,
           lines[-2000:])


def with_versions(args, **settings):
    with Chain(args, hosts=2, rate=20, client={"pause_ms": 30}, **settings) as g:
        g.start(**OLD)
        g.start_clients()
        g.whole()
        dump = Command(g, "dump", "--follow", TIMEOUT)
        mirror = Command(g, "mirror", g.dir / "backup", TIMEOUT).says("follows it")
        running = Command(g, "mirror", g.dir / "running", TIMEOUT).says("follows it")
        roll_out(g, args.full)
        mirror.kill()
        raise_version(g)
        drop_old_rules(g)
        check_followers(g, dump)
        verdict = g.verdict()
        # The log of a stopped replica still begins with version 1.
        g.kill(2)
        running.kill()
        for backup in ("backup", "running"):
            check_backup(g, g.dir / backup)
        replay(g, g.directory(2), "min_version=2", "max_version=2")
        return verdict


def all_differ(g):
    """Replica 1 may be stopped even without a copy to spare. Then replica 3 gets third rules."""
    g.kill(3)
    answer = g.coronet(2, "ok-to-stop", f"--wait={PATIENCE}", "1")
    expect(answer.returncode == 0, str(answer))
    g.start(3, rules=2)
    wait_shown(g, 1, replies="undecided")
    wait_finding(g, "no majority agrees")
    answer = g.coronet(2, "ok-to-stop", f"--wait={PATIENCE}", "2")
    expect(answer.returncode == 0 and "no majority agrees" in answer.stdout, str(answer))
    g.kill(1, 3)
    g.start(1, 3)
    for node in g.nodes:
        wait_shown(g, node, replies="agree")


def without_versions(args):
    """The group is idle, so only the replay shows the new rules."""
    with Chain(args, rate=0) as g:
        g.start()
        g.call(count=3)
        g.kill(1)
        g.start(1, rules=1)
        wait_shown(g, 1, replies="differ")
        wait_finding(g, "Replica 1 ", "differ from the majority's. Put the previous program back")
        g.objects(2, 2, "differ from the majority's")
        if args.full:
            all_differ(g)


def halts_behind_a_snapshot(args):
    """As a script would, it asks right behind the start. Only the load can show the new rules."""
    with Chain(args, hosts=2, rate=0, client={"pause_ms": 30}) as g:
        g.start()
        g.start_clients()
        g.whole()
        g.admin(1, "snapshot", TIMEOUT, "ledger")
        g.kill(1)
        g.call(count=1)
        g.start(1, rules=1)
        g.objects(2, 2, "differ from the majority's")


def own_state(args):
    """A created group's log lacks index 1, and its snapshots have no sessions."""
    with Chain(args, rate=0, options={"own": 1, **OLD}) as g:
        g.create()  # without load, so that each replica's log has the first write
        g.rate = 200
        g.start_clients()
        for node in g.nodes:
            replace(g, node, BOTH)
        g.admin(1, "upgrade", TIMEOUT, "ledger", "2")
        g.admin(1, "snapshot", TIMEOUT, "ledger")
        g.kill(1)
        ends(g, 1, OLD, "The group has version 2")
        lines = map(json.loads, g.admin(1, "dump", g.directory(1)).splitlines())
        dumped = {line["index"]: line["version"] for line in lines if line["kind"] == "write"}
        expect_equal("the versions in the log", set(dumped.values()), {1, 2})
        expect_safe(all(dumped.get(w.index, w.version) == w.version for w in g.model().log),
                    str(dumped))
        g.start(1, **NEW)
        g.whole()
        return g.verdict()


def on_dpdk(args):
    return with_versions(args, **dpdk_on_hugepages(args))


def main():
    args = vsrun.arguments(__doc__)
    parts = [("with versions", with_versions), ("without versions", without_versions),
             ("dpdk", on_dpdk)]
    full = [("behind a snapshot", halts_behind_a_snapshot), ("own state", own_state)]
    vsrun.parts(args, parts + full * args.full)


if __name__ == "__main__":
    main()
