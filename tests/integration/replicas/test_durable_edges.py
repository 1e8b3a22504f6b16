#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Durable replicas at the edges of their promise, on real daemons: disks that fall back or hang,
second groups, recoveries, failing callbacks and wrong clocks, and what the tools say of each.
tests/unit/durable/test_durable_{edges,forks}.c have more variants, in virtual time."""

import json
import os
import pathlib
import shutil
import struct
import time

import harness  # noqa: F401
import ledger
import served
import vsrun
from checks import expect, expect_equal
from ledger import QUICK

HOUR = 3600
HUNG_MS = 10 ** 6


class Group(ledger.Ledgers):
    """Replicas whose disks and clocks obey slow_host.c."""

    def __init__(self, args, **settings):
        super().__init__(args, rate=100, **settings)

    def environment(self, node):
        return {**super().environment(node), "CORONET_TEST_HOST": self.cluster.nodes[node].dir,
                "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
                "LD_PRELOAD": os.path.join(self.build, "tests", "integration", "libslow_host.so")}

    def set(self, node, name, value):
        link = os.path.join(self.cluster.nodes[node].dir, name)
        os.symlink(str(value), link + ".new")
        os.rename(link + ".new", link)

    def begin(self, *nodes):
        self.cluster.start()
        self.cluster.wait_ring(self.nodes)
        self.start(*nodes)
        self.whole()

    def says(self, node, command, text):
        """Waits until a command prints this text. Returns all that it has printed."""
        def holds():
            last[:] = [self.coronet(node, *command.split()).stdout]
            return text in last[0]
        last = []
        vsrun.wait_for(holds, 30, lambda: f"{command} does not say {text!r}: {last[0]}")
        return last[0]

    def ends(self, node, words):
        """Waits until a replica has ended by itself, with these words."""
        process = self.running[node].process
        vsrun.wait_for(lambda: process.poll() is not None, 30, f"replica {node} goes on")
        expect(words in self.errors(node).splitlines()[-1], f"replica {node} lacks {words!r}")
        del self.running[node]

    def back_up(self, node):
        self.kill(node)
        backup = shutil.copytree(self.directory(node), self.directory(node) + ".backup")
        self.start(node)
        self.whole()
        return backup

    def wipe(self, *nodes):
        self.kill(*nodes)
        for node in nodes:
            shutil.rmtree(self.disk(node))
            os.mkdir(self.disk(node))


def creator_reboots(args):
    """Without syncs, the creator's log must not fall back to the set of one."""
    with Group(args, disks=True, options={"no_sync": 1}, totem=QUICK) as g:
        g.create()
        g.whole()
        g.cluster.partition([2, 3])
        g.power_failure(1)
        g.start(1)
        g.waits(1, ledger.NO_MAJORITY)
        g.cluster.merge()
        g.whole()
        return g.verdict()


def growing_beside_a_cut(args):
    """Three empty directories found no second group; the three voters, emptied and retired, do."""
    with Group(args, nodes=5, replicas=3, totem=QUICK) as g:
        g.begin(1, 2, 3)
        g.wipe(3)
        g.cluster.partition([1, 2], [3, 4, 5])
        g.cluster.wait_ring([3, 4, 5])
        g.start(3, 4, 5)
        g.says(4, "groups", "this node knows the group. Missing: 1, 2.")
        g.silent(3, 4, 5, seconds=1.5)
        g.cluster.merge()
        g.working(1, 2, 3)
        g.kill(4, 5)
        verdict = g.verdict()
        g.wipe(1, 2, 3)
        g.admin(1, "retire", "--timeout=60", "ledger")
        g.rate = 0
        g.start(1, 2, 3)
        expect_equal("the new group's index", g.running[1].wait_ready(3)["index"], "0")
        return verdict


def two_histories(args):
    """Nodes that have never met found two groups of one name."""
    with Group(args, nodes=4, replicas=2) as g:
        g.rate = 0
        g.cluster.partition([1, 2], [3, 4])
        g.start()
        for console in g.running.values():
            console.wait_ready(2)
        g.cluster.merge()
        g.says(1, "diagnose", "Two histories take writes")
        g.says(1, "ok-to-stop", "has two histories")


def main_site_returns(args):
    with Group(args, totem=QUICK) as g:
        g.begin()
        g.verdict()
        g.kill(1, 2, 3)
        g.cluster.kill(1, 2)
        g.admin(3, "recover", "--yes", g.directory(3))
        g.start(3)
        g.working(3)
        g.rate = 0
        g.cluster.partition([1, 2])
        g.start(1, 2)
        g.running[1].wait_ready(2)
        g.cluster.merge()
        for node in (1, 2):
            g.ends(node, "has replaced")
            g.admin(node, "verify", g.directory(node))
        g.working(3)
        return g.verdict()


def lose_writes_at_2(g):
    """1 and 2 take writes without 3. Then 1 is cut off, and 2 goes back to a backup."""
    g.begin()
    backup = g.back_up(2)
    g.kill(3)
    g.working(1, 2, writes=50)
    g.cluster.partition([2, 3])
    g.waits(1, ledger.NO_MAJORITY)
    g.kill(2)
    shutil.rmtree(g.directory(2))
    os.rename(backup, g.directory(2))


def backup_is_noticed(args):
    with Group(args, totem=QUICK) as g:
        lose_writes_at_2(g)
        g.start(2, 3)
        expect("backup" in g.waits(2, ledger.FORGOTTEN), "the reason names no cause")
        g.cluster.merge()
        g.whole()
        return g.verdict()


def last_copy_is_kept(args):
    """The daemons restart too, so nobody stops 2 and 3. The group then goes on from 1's log."""
    with Group(args, totem=QUICK) as g:
        lose_writes_at_2(g)
        g.cluster.kill(2, 3)
        g.rate = 0
        g.start(2, 3)
        epoch = g.running[2].wait_ready(2)["epoch"]
        g.freeze(1)  # or its answer may overtake the others' reports, and they end instead
        g.cluster.merge()
        g.cluster.wait_ring(g.nodes)
        g.running[2].wait("in a later epoch", lambda status: status["epoch"] != epoch, 30)
        g.running[2].wait_ready(2)
        g.freeze(1, on=False)
        g.ends(1, "has lost committed writes")
        g.says(2, "diagnose", "acknowledged writes may be lost")
        expect_equal("the next start", g.launch(1).process.wait(60), 1)
        g.wipe(2, 3)
        g.admin(1, "recover", "--yes", g.directory(1))
        g.start(1)
        return g.verdict()


def created_alone(args):
    """The creator is the only voter, although `replicas` is 3."""
    with Group(args, options={"own": 1}) as g:
        g.admin(1, "create", "ledger", g.directory(1))
        g.start(1)
        g.working(1)
        g.add(2, 3)
        return g.verdict(least=20)


def creator_loses_its_state(args):
    """The log alone would rebuild a ledger, but not a state that was brought along."""
    with Group(args, options={"own": 1}) as g:
        g.create()
        g.whole()
        g.kill(1)
        os.unlink(os.path.join(g.disk(1), "own"))
        g.start(1)
        g.whole()
        expect(g.ask_when_ready(1, "restores") != "0", "the creator has fetched no snapshot")
        return g.verdict()


def recover_twice(args):
    """The second recovery must not move the entries by which a state shows as ahead of its log."""
    with Group(args, options={"own": 1}) as g:
        g.begin()
        g.verdict()
        g.kill(1)
        g.wipe(2, 3)
        logs = []
        for _ in range(2):
            g.admin(1, "recover", "--yes", g.directory(1))
            logs.append(g.admin(1, "dump", g.directory(1)))
        expect(logs[0] == logs[1], "the second recovery has changed the log")
        g.start(1)
        g.add(2, 3)
        return g.verdict()


def damaged_snapshot(node, *flags):
    """With own_state, the creator's snapshot is a note, and that of the others a real one."""
    def part(args):
        with Group(args, options={"own": 1}) as g:
            g.create()
            own = pathlib.Path(g.disk(node), "own")
            joined = int(g.running[node].status()["index"])
            while struct.unpack("=Q", own.read_bytes()[:8].ljust(8, b"\0"))[0] <= joined:
                g.working()
            g.verdict()
            others = set(g.nodes) - {node}
            g.kill(node)
            g.wipe(*others)
            snapshot = max(pathlib.Path(g.directory(node)).glob("snapshot*"))
            data = bytearray(snapshot.read_bytes())
            data[300] ^= 1
            snapshot.write_bytes(data)
            g.admin(node, "recover", "--yes", *flags, g.directory(node))
            g.start(node)
            g.add(*others)
            return g.verdict()
    return part


def hung_disk(args):
    """The group is idle, so only the replica's own check meets the disk."""
    with Group(args) as g:
        g.begin()
        g.verdict()
        g.set(3, "sync_ms", HUNG_MS)
        g.says(1, "diagnose", "The disk has not answered")
        g.objects(1, 2, "disk")
        group = json.loads(g.coronet(1, "groups", "--json").stdout)["replica_groups"][0]
        expect(group["replicas"][2]["sync_us"] > 10 ** 6, group)
        labels = f'group="ledger",node="3",pid="{group["replicas"][2]["pid"]}"'
        with served.Server(args.build, g.cluster.nodes[1].run_dir) as server:
            server.wait_metrics({f"coronet_replica_warning{{{labels}}}": 1})
        g.set(3, "sync_ms", 0)
        g.says(1, "groups", "3 of 3 copies")


def remove_beside_a_hung_disk(args):
    with Group(args) as g:
        g.begin()
        g.set(2, "sync_ms", HUNG_MS)
        done = g.coronet(1, "replica", "remove", "--timeout=3", "ledger", "3")
        expect_equal("the status of remove", done.returncode, 2)
        g.working(1, 3)
        g.kill(2)
        return g.verdict()


def slow_disks(args):
    """A timeout that ignored the disks would end the epoch at each write."""
    with Group(args, totem={"token": 5000}) as g:
        g.begin()
        for node in g.nodes:
            g.set(node, "sync_ms", 4000 if args.full else 1200)
        g.working(1, writes=1)
        before = g.elections("timeout")
        for _ in range(3):
            g.working(1, writes=1)
        expect_equal("elections by a timeout", g.elections("timeout"), before)
        for node in g.nodes:
            g.set(node, "sync_ms", 0)
        return g.verdict()


def one_slow_disk(args):
    """It is fast enough to keep up."""
    with Group(args) as g:
        g.begin()
        g.set(3, "sync_ms", 400)
        g.says(1, "diagnose", f"clients wait. Check the disk of {g.directory(3)},")
        g.says(1, "diagnose --json", "replica_slow_disk")
        g.set(3, "sync_ms", 0)
        vsrun.wait_for(lambda: "replica_slow_disk" not in g.coronet(1, "diagnose", "--json").stdout,
                       60, "the finding outlasts its cause")
        return g.verdict()


def hand_over(args):
    """An embedded sequencer stops, and its disk hangs meanwhile. So does the ring, which nobody
    polls there: the others can only have elected before."""
    with Group(args, embedded=(1,), totem={"token": 600000}) as g:
        g.start()
        g.whole()
        for node in (2, 3):
            g.running[node].ask("load 0")
        g.wait_mode("direct", sequencer=1)
        epoch = g.running[2].status()["epoch"]
        g.set(1, "sync_ms", HUNG_MS)
        leaving = g.running.pop(1).process
        leaving.stdin.close()
        g.running[2].wait("in a later epoch", lambda status: status["epoch"] != epoch)
        for node in (2, 3):
            g.running[node].ask("load 100")
        g.working(2, 3)
        expect(leaving.poll() is None, "the sequencer has not waited for its disk")
        g.set(1, "sync_ms", 0)
        expect_equal("its exit status", leaving.wait(60), 0)
        g.start(1)
        g.whole()
        return g.verdict()


def rejected_snapshot(args):
    with Group(args) as g:
        g.create()
        g.wipe(3)
        rejects = pathlib.Path(g.disk(3), "rejects")
        rejects.touch()
        g.start(3, rejects=rejects)
        g.says(1, "diagnose", "restore_chunk() fails")
        rejects.unlink()
        g.whole()
        return g.verdict()


def clock_ahead(args):
    with Group(args) as g:
        g.begin()
        g.kill(3)
        g.set(3, "clock_s", 8 * HOUR)
        g.start(3)
        g.whole()
        g.kill(1)
        latest = json.loads(g.admin(1, "dump", g.directory(1)).splitlines()[-1])["time"]
        expect(latest < time.strftime("%FT%T", time.gmtime(time.time() + HOUR)), latest)
        g.says(1, "diagnose", "on node 3: The clock differs by +28")
        return g.verdict()


def clone_with_a_slow_clock(args):
    with Group(args, nodes=4, replicas=3) as g:
        g.begin(1, 2, 3)
        g.set(4, "clock_s", -HOUR)
        g.running[4] = g.launch(4, dir=g.back_up(2))
        g.ends(4, "Another process is replica 2")
        g.whole()
        return g.verdict()


def on_tmpfs(args):
    with Group(args, options={"dir": "/dev/shm/replica"}) as g:
        g.begin()
        g.says(1, "groups", "The directory is on tmpfs")


def dead_voter(args):
    with Group(args, nodes=4, replicas=3) as g:
        g.begin(1, 2, 3)
        g.start(4)
        g.waits(4, ledger.NOT_ADDED)
        g.kill(3)
        g.working(1, 2)
        g.says(1, "diagnose", "start voter 3. Stop no node")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        *((part.__name__, part) for part in (
            creator_reboots, growing_beside_a_cut, two_histories, main_site_returns,
            backup_is_noticed, last_copy_is_kept, created_alone, creator_loses_its_state,
            recover_twice, hung_disk, remove_beside_a_hung_disk, slow_disks, hand_over,
            rejected_snapshot, clock_ahead, clone_with_a_slow_clock, dead_voter, on_tmpfs,
            one_slow_disk)),
        ("damaged_note", damaged_snapshot(1)),
        ("damaged_snapshot", damaged_snapshot(2, "--own-state"))])
