#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A service's directories, mirrors, positions and group record, as releases have stored them in
tests/data/service, open whole."""

import functools
import json
import shutil
import subprocess

import harness  # noqa: F401
import stored
import vsrun
from checks import expect, expect_equal, expect_kept
from stored import NODES, Books


def expect_entries(what, found, wanted):
    """Today's dump may have more fields."""
    expect_kept(f"the number of {what}", len(found), len(wanted))
    expect_kept(what, [{key: entry.get(key) for key in old} for entry, old in zip(found, wanted)],
                wanted)


def follow_from_position(g, entries):
    first, *later = (entry for entry in entries if "position" in entry and not entry.get("void")
                     and entry["kind"] in ("write", "request", "timer", "session_end"))
    with g.cluster.popen(1, ["timeout", "60", f"{g.build}/apps/coronet/coronet", "replica", "dump",
                             "--follow", "--key", g.key, "--after", first["position"], g.address],
                         stdout=subprocess.PIPE) as follower:
        lines = [follower.stdout.readline() for _ in later]
        follower.terminate()
    expect_entries("the followed entries", [json.loads(line) for line in lines if line], later)


def opens(archive, args):
    with Books(args.build) as g:
        expected = stored.unpack(archive, g.folder)
        for name, entries in expected["entries"].items():
            g.replica("verify", g.folder / name)
            expect_entries(f"the entries of {name}", g.dump(g.folder / name), entries)
        for node in NODES:
            shutil.copytree(g.folder / f"state{node}", g.cluster.nodes[node].state_dir,
                            dirs_exist_ok=True)
        g.start()
        if b"order_book" in b"".join(f.read_bytes() for f in g.folder.glob("state1/shared_keys*")):
            vsrun.wait_for(lambda: "order_book" in g.coronet("groups", check=False).stdout, 60,
                           "the recorded group is not missed")
        g.start(*NODES)
        expect_kept("the books", g.books(), [expected["book"]] * 3)
        if "position" in expected["entries"]["mirror"][-1]:
            follow_from_position(g, expected["entries"]["mirror"])
        g.order("buy 1 1")
        mirrors, book = sorted(g.folder.glob("mirror*")), g.books()[0]
        for mirror in mirrors:
            shutil.copytree(mirror, f"{mirror}-continued")
            g.replica("mirror", "--once", "--key", g.key, g.address, f"{mirror}-continued")
        g.replica("mirror", "--once", "--key", g.key, g.address, g.folder / "new")
        g.stop()
        for path in g.folder / "new", g.folder / "replica1", g.folder / "mirror-continued":
            expect("version 3\n" in g.replica("verify", path).stdout, f"{path} has an old format")
        expect(mirrors, "the archive has no mirror")
        for mirror in mirrors:
            for path, wanted in (mirror, expected["book"]), (f"{mirror}-continued", book):
                g.replica("recover", "--yes", "--id=1", path)
                g.start(1, directory=path)
                expect_equal(f"the book of {path}", g.books(), [wanted])
                g.running.pop(1).kill()


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [(name, functools.partial(opens, archive))
                                           for name, archive in stored.archives("service").items()])
