#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Durable replicas whose disks fail. A minority's damage is repaired from the others; with a
majority damaged the group waits and says why. The check of acknowledged writes is itself checked,
by power failures of replicas that do not sync.
"""

import contextlib
import os
import random
import shutil
import time

import harness  # noqa: F401
import ledger
import vsrun
from checks import Failed, expect
from disk_reliance import relies_on
from ledger import Ledgers

SECTOR = 512
OLD_KEY = slice(392, 400)  # in a segment's header


def segment(g, node):
    """The oldest segment of a replica's log."""
    return next(path for path in g.files(node) if "/segment-" in path)


def flip_bit(g, node):
    """In an early batch, which is behind the file's header."""
    with open(segment(g, node), "r+b") as f:
        f.seek(3 * 4096 + 100)
        byte = f.read(1)[0]
        f.seek(-1, os.SEEK_CUR)
        f.write(bytes([byte ^ 4]))


def truncate(g, node):
    os.truncate(segment(g, node), 5 * 4096 + SECTOR)


def delete_segment(g, node):
    os.unlink(segment(g, node))


def delete_state(g, node):
    os.unlink(next(path for path in g.files(node) if path.endswith("replica.state")))


def empty(g, node):
    for path in g.files(node):
        os.unlink(path)


def delete_directory(g, node):
    shutil.rmtree(g.outside(node, g.directory(node)))


DAMAGE = (flip_bit, truncate, delete_segment, delete_state, empty, delete_directory)


def minority(args):
    with Ledgers(args) as g:
        g.start()
        g.whole()
        for i, damage in enumerate(DAMAGE):
            node = i % 3 + 1
            g.kill(node)
            damage(g, node)
            g.start(node)
            relies_on(g, node)
        return g.verdict()


def majority(args):
    """Node 3 was away, so only the two damaged disks had the latest writes."""
    with Ledgers(args) as g:
        g.start()
        g.whole()
        g.kill(3)
        g.working(1, 2)
        g.kill(1, 2)
        sound = shutil.copytree(g.directory(2), os.path.join(g.disk(2), "sound"))
        flip_bit(g, 1)
        empty(g, 2)
        g.start()
        said = {}

        def both_are_named():
            """During an election, a replica names only those that have answered so far."""
            said.update({node: g.waits(node, ledger.FORGOTTEN) for node in (1, 3)})
            return all("1, 2" in text for text in said.values())

        vsrun.wait_for(both_are_named, 60, lambda: f"the reasons are {said}")
        g.silent(*g.nodes, seconds=1.5)
        expect(all("coronet replica recover" in text for text in said.values())
               and os.path.basename(segment(g, 1)) in said[1], f"the reasons are {said}")
        g.kill(2)
        delete_directory(g, 2)
        os.rename(sound, g.directory(2))
        g.start(2)
        g.whole()
        return g.verdict()


def full(args):
    """A full disk stops its own replica's progress and nothing else."""
    with Ledgers(args, disks=True, options={"size": 262144, "retention": 1}) as g:
        g.start()
        g.whole()
        filler = g.fill(3)
        said = g.waits(3, ledger.DISK_FULL)
        expect(g.directory(3) in said and "full" in said, f"the reason is {said!r}")
        g.working(1, 2, writes=200)
        os.unlink(filler)
        relies_on(g, 3)
        return g.verdict()


def trimmed(args, **options):
    """A replica that was away for longer than the others keep their logs gets a snapshot."""
    with Ledgers(args, rate=2000, options={"size": 262144, "retention": 1, **options}) as g:
        g.start()
        g.whole()
        g.kill(3)
        needed = {n: segment(g, n) for n in (1, 2)}
        vsrun.wait_for(lambda: not any(map(os.path.exists, needed.values())), 180,
                       "the logs are not trimmed")
        for node in (1, 2):
            g.running[node].ask("load 200")
        g.rate = 200
        g.start(3)
        relies_on(g, 3)
        return g.verdict()


def writes_reused_segment(g, node):
    with (contextlib.suppress(FileNotFoundError),
          open(max(path for path in g.files(node) if "/segment-" in path), "rb") as f):
        return any(f.read(SECTOR)[OLD_KEY])
    return False


def reused(args):
    """Power failures of all hosts, while their logs overwrite old segments, mark nobody."""
    dice = random.Random(1)
    with Ledgers(args, disks=True, rate=400, options={"size": 131072, "retention": 1}) as g:
        for _ in range(12 if args.full else 1):
            g.start()
            g.whole()
            vsrun.wait_for(lambda: all(writes_reused_segment(g, n) for n in g.nodes), 180,
                           "no segment is reused")
            time.sleep(dice.random() / 2)
            g.power_failure(*g.nodes)
            for node in g.nodes:
                g.admin(node, "verify", g.directory(node))
        g.start()
        g.whole()
        return g.verdict()


def unsynced(args):
    """Replicas that do not sync, and are not told of the power failure by a new boot id."""
    try:
        with Ledgers(args, disks=True, options={"no_sync": 1}) as g:
            g.start()
            g.whole()
            g.power_failure(*g.nodes, reboot=False)
            g.start()
            g.whole()
            g.verdict()
    except ledger.Lost as e:
        return f"noticed: {str(e).splitlines()[-1].strip()}"
    raise Failed("the loss of writes that were not synced went unnoticed")


def no_sync(args):
    """Without syncs, kills and a minority's power failure lose nothing, and a loss is reported."""
    with Ledgers(args, disks=True, options={"no_sync": 1}) as g:
        g.start()
        g.whole()
        g.kill(*g.nodes)
        g.start()
        g.whole()
        g.power_failure(1)
        g.start()
        g.whole()
        verdict = g.verdict()
        for console in g.running.values():
            expect(console.status()["rollbacks"] == "0", "a loss is reported without a cause")
        g.power_failure(*g.nodes)
        with open(g.witness, "r+b") as f:
            f.truncate(0)
            f.truncate(ledger.WITNESS_BYTES)
        g.start(1, 2)
        g.waits(1, ledger.FORGOTTEN)
        g.start(3)
        g.whole()
        # Each election counts until most replicas have caught up, and node 3's start may call two.
        for console in g.running.values():
            expect(console.status()["rollbacks"] != "0", "the possible loss is not reported")
        return verdict


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("a damaged minority", minority), ("a damaged majority", majority),
                       ("a full disk", full), ("a trimmed log", trimmed),
                       ("power failures on reused segments", reused),
                       *[("a trimmed log, own state", lambda a: trimmed(a, own=1))] * args.full,
                       ("the check notices a loss", unsynced), ("without syncs", no_sync)])


if __name__ == "__main__":
    main()
