#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Files of a durable replica that go back or vanish, while every checksum stays valid."""

import os
import pathlib
import shutil
import tempfile
import time

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect
from disk_reliance import relies_on
from ledger import Ledgers

BLOCK = 4096


def stop(g, *nodes):
    """Ends the replicas cleanly."""
    consoles = [g.running.pop(node) for node in nodes]
    for console in consoles:
        console.process.stdin.close()
    for console in consoles:
        expect(console.process.wait(60) == 0, f"{console.name} has failed")


def segments(g, node):
    return sorted(pathlib.Path(g.directory(node)).glob("segment-*"))


def expect_damage(g, node, says):
    done = g.coronet(node, "replica", "verify", g.directory(node))
    expect(done.returncode == 2 and says in done.stderr, f"verify says: {done}")


def zero_last_blocks(g, node, count):
    path = next(p for p in reversed(segments(g, node)) if any(p.read_bytes()[BLOCK:2 * BLOCK]))
    end = -(-len(path.read_bytes().rstrip(b"\0")) // BLOCK) * BLOCK
    with open(path, "r+b") as f:
        f.write(bytes(end - f.seek(max(BLOCK, end - count * BLOCK))))


def zeros(args):
    """Node 3 was away, so it must not go on with the replica whose log ends in zeros."""
    with Ledgers(args) as g:
        g.start()
        for end, count in ((stop, 100), (Ledgers.kill, 30)):
            g.whole()
            g.kill(3)
            g.working(1, 2, writes=100)
            end(g, 1, 2)
            zero_last_blocks(g, 2, count)
            expect_damage(g, 2, "zeros in the place of")
            g.start(2, 3)
            g.waits(2, ledger.FORGOTTEN)
            g.start(1)
        g.whole()
        return g.verdict()


def old_state(args):
    """Without a watermark, the segments show the state's age."""
    with Ledgers(args, rate=100, options={"size": 262144}) as g:
        g.start()
        g.whole()
        state = pathlib.Path(g.directory(2), "replica.state")
        old, known = state.read_bytes(), segments(g, 2)[-1]
        vsrun.wait_for(lambda: segments(g, 2)[-1] != known, 120, "there is no new segment")
        g.working(2)
        stop(g, *g.nodes)
        entries = g.coronet(2, "replica", "dump", g.directory(2)).stdout
        state.write_bytes(old)
        state.with_suffix(".watermark").unlink(missing_ok=True)
        expect_damage(g, 2, "older than the others")
        g.start(2)
        vsrun.wait_for(lambda: state.read_bytes() != old, 60, "the directory is not loaded")
        stop(g, 2)
        expect(g.coronet(2, "replica", "dump", g.directory(2)).stdout == entries,
               "the start has deleted entries")
        g.start()
        g.whole()
        return g.verdict()


def delete_directory(path, _copy):
    shutil.rmtree(path)


def swap_directory(path, copy):
    path.rename(copy.with_suffix(".moved"))
    copy.rename(path)


def overwrite_segments(path, copy):
    for file in copy.glob("segment-*"):
        shutil.copyfile(file, path / file.name)


def delete_state(path, _copy):
    (path / "replica.state").unlink()


def delete_first_segment(path, _copy):
    min(path.glob("segment-*")).unlink()


def disk_elections(g, node):
    return sum(r.get("elections", {}).get("disk", 0) for r in g.group(node).get("replicas", ())
               if r["node"] == node)


def is_noticed(g, node, harm):
    """Harms the node's directory, and waits for the election that shows it. False if only another
    took place: a stall of the host causes one too, and an election has a single cause."""
    path = pathlib.Path(g.directory(node))
    copy = pathlib.Path(tempfile.mkdtemp(dir=g.disk(node)), "copy")
    shutil.copytree(path, copy, ignore=shutil.ignore_patterns("*.spare", "trash-*"))
    g.working(node, writes=150)
    before, epoch = disk_elections(g, node), g.running[node].status()["epoch"]
    g.freeze(node)
    os.waitid(os.P_PID, g.running[node].process.pid, os.WSTOPPED)
    harm(path, copy)
    g.freeze(node, on=False)
    vsrun.wait_for(lambda: g.running[node].status()["epoch"] != epoch, 60,
                   f"replica {node} is not aware of {harm.__name__}")
    deadline = time.monotonic() + 10
    while disk_elections(g, node) == before and time.monotonic() < deadline:
        time.sleep(0.1)
    return disk_elections(g, node) > before


def in_use(args):
    """Each harm is noticed, which an election shows, and is repaired without a restart."""
    harms = [delete_directory, swap_directory, overwrite_segments]
    harms += [delete_state, delete_first_segment] * args.full
    with Ledgers(args, rate=100) as g:
        g.start()
        g.whole()
        for i, harm in enumerate(harms):
            node = i % 3 + 1
            expect(any(is_noticed(g, node, harm) for _ in range(5)),
                   f"replica {node} never calls an election for {harm.__name__}")
            relies_on(g, node)
        return g.verdict()


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("zeros at the log's end", zeros), ("an old state file", old_state),
        ("files that vanish while in use", in_use)])
