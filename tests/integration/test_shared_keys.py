#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Replicated keys on three nodes: writers everywhere leave equal keys and have caused equal
notifications in the same order; nodes that are killed, that join with nothing, or whose file was
torn come back to them; a ring that does not confirm, or has a Corosync node, reads and does not
write.
"""

import json
import os
import shutil
import sys

import harness  # noqa: F401
import netns
import vsrun
from checks import expect_equal as expect, expect_kept
from keys_ring import ACCESS, EXIST, INVALID, NOT_EXIST, OK, Ring

QUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
RECORD = "shared.coronet.groups.0123456789abcdef"


def writers(args):
    """Concurrent writers and adders on every node: equal keys, equal order, nothing lost."""
    count = 400 if args.full else 60
    with Ring(args) as r:
        r.start()
        r.wait_ring([1, 2, 3])
        expect("first write", r.must(1, "set", "shared.first", "1"), OK)
        trackers = [r.tracker(i) for i in (1, 2, 3)]
        procs = [r.call(i, "write", f"n{i}{k}", count) for i in (1, 2, 3) for k in "ab"]
        added = 0
        for p in procs:
            out, _ = p.communicate(timeout=300)
            if p.returncode != 0:
                raise vsrun.Failed(f"a writer ended with {p.returncode}: {out}")
            added += json.loads(out)["added"]
        text = r.equal(1, 2, 3)
        expect("last write", r.must(1, "set", "shared.end", "1"), OK)
        seen = [p.communicate(timeout=60)[0] for p in trackers]
    if not seen[0] == seen[1] == seen[2] or seen[0].count("\n") < count:
        raise vsrun.Unsafe("the notifications differ: " +
                           ", ".join(str(s.count("\n")) for s in seen))
    if f"shared.sum 6 {added.to_bytes(4, sys.byteorder).hex()}\n" not in text:
        raise vsrun.Unsafe(f"{added} were added, but: {text}")
    return f"{6 * count} wishes, {seen[0].count(chr(10))} notifications, sum {added}"


def errors(args):
    """What is refused, and that it is refused on every node alike."""
    with Ring(args, 2) as r:
        r.start()
        r.wait_ring([1, 2])
        expect("set", r.must(1, "set", "shared.a", "one"), OK)
        expect("same again", r.must(2, "set", "shared.a", "one"), OK)
        expect("longest value", r.must(2, "size", "shared.long", 16384), OK)
        expect("longer value", r.must(2, "size", "shared.long", 16385), INVALID)
        expect("no type", r.must(2, "none", "shared.a", 3), INVALID)
        expect("inc of text", r.must(1, "inc", "shared.a"), INVALID)
        expect("inc of nothing", r.must(1, "inc", "shared.none"), NOT_EXIST)
        expect("delete of nothing", r.must(2, "del", "shared.none"), NOT_EXIST)
        expect("bad name", r.must(1, "set", "shared.a b", "x"), 13)
        expect("swap, other value", r.must(1, "swap", "shared.a", "two", "three"), EXIST)
        expect("swap, not there", r.must(1, "swap", "shared.none", "two", "three"), NOT_EXIST)
        expect("swap, there", r.must(1, "swap", "shared.a", "-", "three"), EXIST)
        expect("swap", r.must(2, "swap", "shared.a", "one", "two"), OK)
        expect("swap to nothing", r.must(1, "swap", "shared.a", "two", "-"), OK)
        expect("swap from nothing", r.must(1, "swap", "shared.a", "-", "new"), OK)
        expect("swap of a local key", r.must(1, "swap", "local.a", "-", "new"), OK)
        expect("swap of a read-only key", r.must(1, "swap", "totem.version", "-", "n"), ACCESS)
        text = r.equal(1, 2)
        expect("keys", [line.split()[0] for line in text.splitlines()],
               ["shared.a", "shared.long"])
    return "as documented"


def comes_back(args):
    """Kill and restart under load, a node that lost everything, a torn file, all down at once."""
    with Ring(args, extra=QUORUM) as r:
        r.start()
        r.wait_ring([1, 2, 3])
        expect("set", r.must(1, "set", "shared.a", "before"), OK)
        load = [r.call(i, "write", f"n{i}", 100000) for i in (1, 2)]
        for round_no in range(4 if args.full else 1):
            r.kill(3)
            r.wait_ring([1, 2])
            expect("write meanwhile", r.must(2, "set", f"shared.r{round_no}", "without 3"), OK)
            r.start(3)
            r.wait_ring([1, 2, 3])
        for p in load:
            p.kill()
            p.wait()
        text = r.equal(1, 2, 3)
        r.kill(3)
        r.forget(3)
        with open(r.file(3), "wb") as f:
            f.write(b"no such file" * 1000)
        r.start(3)
        r.wait_ring([1, 2, 3])
        expect_kept("keys of who lost them", r.equal(1, 2, 3), text)
        expect("last set", r.must(3, "set", "shared.last", "x"), OK)
        text = r.equal(1, 2, 3)
        r.kill(1, 2, 3)
        whole = os.path.getsize(r.file(2))
        with open(r.file(2), "r+b") as f:
            f.truncate(whole - 7)
        shutil.copy(r.file(3), r.file(3) + ".kept")
        r.start(2)
        r.wait_ring([2])
        r.wait_log(2, "a crash interrupted")
        # Alone and behind: the last change was in what was torn off. The others know better.
        r.start(1, 3)
        r.wait_ring([1, 2, 3])
        expect_kept("keys after all were down", r.equal(1, 2, 3), text)
    return f"{len(text.splitlines())} keys"


def quorum(args):
    """A partition without quorum reads and does not write; what is behind is overwritten."""
    with Ring(args, extra=QUORUM) as r:
        r.start()
        r.wait_ring([1, 2, 3])
        expect("set", r.must(1, "set", "shared.a", "all"), OK)
        r.equal(1, 2, 3)
        r.partition([1, 2], [3])
        r.wait_ring([1, 2])
        r.wait_ring([3])
        expect("write with quorum", r.must(1, "set", "shared.a", "two of three"), OK)
        expect_kept("write without", r.must(3, "set", "shared.a", "one of three"), ACCESS)
        expect_kept("inc without", r.must(3, "inc", "shared.a"), ACCESS)
        expect_kept("swap without", r.must(3, "swap", "shared.b", "-", "x"), ACCESS)
        if b"all".hex() not in r.dump(3):
            raise vsrun.Failed("not readable without quorum")
        r.merge()
        r.wait_ring([1, 2, 3])
        text = r.equal(1, 2, 3, keys=lambda t: b"two of three".hex() in t)
        expect("write after", r.must(3, "set", "shared.b", "again"), OK)
        r.wait_log(3, "Shared keys updated")
    return text.strip()


def lock_in_halves(r, cause, record):
    """Neither half of a pair takes a lock, and the whole pair gives it once."""
    r.start()
    r.wait_ring([1, 2])
    expect("set", r.must(1, "set", "shared.a", "both"), OK)
    r.partition([1], [2])
    for i in (1, 2):
        r.wait_ring([i])
        expect_kept(f"the lock of node {i} alone", r.must(i, "swap", "shared.leader", "-", i),
                    ACCESS)
        r.wait_log(i, f"A change of a shared key was refused: {cause}")
        expect("a record of the daemons", r.must(i, "set", RECORD, "1,2 orders"), record)
    r.merge()
    r.wait_ring([1, 2])
    expect("the locks", [r.must(i, "swap", "shared.leader", "-", i) for i in (1, 2)], [OK, EXIST])
    return "one winner"


def pair(args):
    """With two_node both halves have quorum."""
    with Ring(args, 2, extra=QUORUM.replace("}", "\ttwo_node: 1\n}")) as r:
        return lock_in_halves(r, "the missing nodes could have quorum", OK)


def no_provider(args):
    """Without a provider every ring has quorum."""
    with Ring(args, 2) as r:
        return lock_in_halves(r, "without a quorum provider", ACCESS)


def mixed(args):
    """Beside a Corosync node the keys are read-only, and writable again without it."""
    kind = netns.Coronet.of_build(args.build)
    kinds = {1: kind, 2: kind, 3: netns.Corosync()}
    with Ring(args, kinds=kinds, extra=QUORUM) as r:
        r.start(1, 2)
        r.wait_ring([1, 2])
        expect("set", r.must(1, "set", "shared.a", "x"), OK)
        r.start(3)
        r.wait_ring([1, 2, 3])
        expect("set beside Corosync", r.must(2, "set", "shared.a", "y"), ACCESS)
        r.wait_log(1, "read-only")
        r.stop(3)
        r.wait_ring([1, 2])
        expect("set without it", r.must(2, "set", "shared.a", "y"), OK)
        r.equal(1, 2)
    return "read-only beside it"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("writers", writers), ("errors", errors), ("comes back", comes_back),
                       ("quorum", quorum), ("pair", pair), ("no provider", no_provider),
                       ("mixed ring", mixed)])


if __name__ == "__main__":
    main()
