#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet replica verify`, `dump` and `recover`, and a replay, on the sample directories of
tests/unit/store/sample.h and service_sample.c, and on damaged and foreign ones, which must stay as
they are."""

import base64
import fcntl
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess

import harness  # noqa: F401
import isolate
import vsrun
from checks import expect, expect_equal
from replica_tool import ROOT, contents, dump, flip, replica, sample

VERBS = ("verify", "dump", "recover", "convert")


def sound(args):
    path = sample()
    before = contents(path)
    text = replica(args, "verify", path, says="is sound")
    for line in ("voters     1, 2, 3, 4", "log        index 4 to 14", "at index 6",
                 "last entry epoch 3, index 14, 2026-01-01T00:00:14"):
        expect(line in text, f"{line!r} is not in {text}")
    entries = dump(args, path)
    expect_equal("indexes", [entry["index"] for entry in entries], list(range(4, 15)))
    expect_equal("a long write", base64.b64decode(entries[8]["data"]),
                 b"write 12".ljust(5000, b"\0"))
    for option, value, first in (("--from", 13, 13), ("--since", "2026-01-01T00:00:07Z", 7),
                                 ("--since", "2026-01-01T02:00:07.5+02:00", 8),
                                 ("--since", "2026-01-01 01:00:12", 12), ("--from", 15, 15),
                                 ("--since", "2025-12-31", 4), ("--since", "2027-01-01", 15)):
        expect_equal(f"{option} {value}", dump(args, path, option, value), entries[first - 4:])
    dump(args, path, "--from", 3, status=2, says="begins at index 4")
    manual = (ROOT / "docs/reference/replica-commands.md").read_text(encoding="utf-8")
    expect_equal("the manual's example", [json.loads(line) for line in manual.splitlines()
                                          if line.startswith('    {"index"') and '"epoch"' in line],
                 entries[5:8])
    replica(args, "recover", path, status=2, says="nothing is changed")
    replica(args, "recover", path, status=2, says="nothing is changed", answer="")
    expect(contents(path) == before, "the directory has changed")


def refused(args, path, says, verbs=VERBS):
    before = contents(path)
    for verb in verbs:
        replica(args, verb, path, status=2, says=says)
    expect(contents(path) == before, f"the directory has changed: {says}")


def damaged(args):
    last = "segment-000000000008"
    for harm, says in (
            (lambda p: flip(p / last, 4700), f"{last}: offset 4608: bad checksum"),
            (lambda p: os.truncate(p / last, 5000), f"{last}: offset 5000: the file is too short"),
            (lambda p: (p / last).unlink(), f"{last}: the file is missing"),
            (lambda p: flip(p / "snapshot-000000000003", 530), "3: offset 512: bad checksum"),
            (lambda p: (p / "replica.state").unlink(), "replica.state: the file is missing")):
        path = sample()
        harm(path)
        refused(args, path, says)
    path = sample()
    flip(path / "segment-000000000002", 8300)
    refused(args, path, "2: offset 8192: bad checksum", ("verify", "dump"))
    (path / "segment-000000000002").unlink()
    refused(args, path, "2: the file is missing; the state loses no write", ("verify",))
    flip(path / "replica.state", 4200)
    refused(args, path, "offset 4096: one of the two copies is bad", ("verify",))
    path = sample()
    flip(path / last, 4700)
    expect_equal("the last entry before the damage", dump(args, path, status=2)[-1]["index"], 13)


def foreign(args):
    path = sample()
    lock = os.open(path, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    refused(args, path, "another process uses it")
    os.close(lock)
    # What the same machine with the other byte order would have stored as the checksum.
    state = bytearray((path / "replica.state").read_bytes())
    state[8:16] = state[8:16][::-1]
    (path / "replica.state").write_bytes(state)
    refused(args, path, "another byte order")
    for file in path.iterdir():
        file.unlink()
    refused(args, path, "it is empty")
    (path / "notes\033[2J").write_text("mine")
    refused(args, path, 'holds "notes?[2J" and no replica')
    for verb in VERBS:
        replica(args, verb, path / "none", status=2, says="No such file or directory")
    expect(not (path / "none").exists(), "a directory was made")


def recovered(args):
    path = sample()
    flip(path / "segment-000000000008", 4700)
    before = replica(args, "verify", path, status=2).splitlines()[0]
    replica(args, "recover", path, answer="yes\n", says="after index 13 (2026-01-01T00:00:13")
    after = replica(args, "verify", path, says="voters     2\n").splitlines()[0]
    expect(after != before, "the group has kept its id")
    expect_equal("the log's end", [(e["index"], e["epoch"], e["kind"])
                                   for e in dump(args, path, "--from", 13)],
                 [(13, 3, "write"), (14, 4, "epoch"), (15, 4, "voters")])
    replica(args, "recover", "--yes", path, says="group of one")


def expect_replay(args, wanted, *argv):
    got = subprocess.check_output([f"{args.build}/tests/integration/replica_replay",
                                   *map(str, argv)], text=True)
    expect(got.startswith(wanted), f"{argv}: {got!r}, expected {wanted!r}")


def replayed(args):
    def replay(state_index, last, mode, wanted):
        expect_replay(args, wanted, path, state_index, last, mode)

    path = sample()
    before = contents(path)
    replay(0, 0, "restore", "begin first second end 7 8 11 12 13 14 CS_OK \n")
    replay(2, 8, "restore", "begin first second end 7 8 CS_OK")
    replay(3, 11, "restore", "4 5 6 7 8 11 CS_OK")
    replay(14, 0, "restore", "CS_OK")
    replay(0, 7, "writes", "4 5 6 7 CS_OK")
    replay(0, 0, "reject", "begin first CS_ERR_MESSAGE_ERROR")
    for state_index, last in ((0, 5), (0, 15), (15, 0)):
        replay(state_index, last, "restore", "CS_ERR_NOT_EXIST")
    expect(contents(path) == before, "the directory has changed")
    flip(path / "segment-000000000008", 4700)
    replay(0, 0, "restore", f"CS_ERR_MESSAGE_ERROR {path}/segment-000000000008: offset 4608")
    lock = os.open(path, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    replay(0, 0, "restore", "CS_ERR_BUSY")
    os.close(lock)
    path = path / "none"
    replay(0, 0, "restore", "CS_ERR_ACCESS")


def service_sample(args, form):
    path = pathlib.Path(isolate.directory(), form)
    path.mkdir()
    subprocess.run([f"{args.build}/tests/integration/service_sample", path, form], check=True)
    return path


def service(args):
    for path in ROOT / "tests/data/replica/v2", service_sample(args, "image"):
        replica(args, "verify", path, says="is sound")
        entries = dump(args, path)
        expect_equal("the entries", [(entry["kind"], entry["void"]) for entry in entries], [
            ("request", False), ("request", True), ("ack", None), ("request", True),
            ("request", False), ("timer", False), ("timer", True), ("attach", True),
            ("session_end", False), ("request", True)])
        expect_equal("their fields", [base64.b64decode(entries[4]["data"]), entries[5]["tag"],
                                      entries[7]["name"], entries[8]["cause"]],
                     [b"write 8", 42, 'desk "1"', "expired"])
        expect_equal("--from", dump(args, path, "--from", 10), entries[6:])
        expect_replay(args, "begin first end 8 9 12 (ended) CS_OK", path, 0, 0, "restore")
        expect_replay(args, "4 8 9 12 (ended) CS_OK", path, 0, 0, "writes")
        expect_replay(args, "12 (ended) CS_OK", path, 9, 0, "restore")
        expect_replay(args, "12 (ended) CS_OK", path, 9, 0, "no_sessions")
    expect_replay(args, "CS_ERR_INVALID_PARAM The settings' `size`", path, 4, 0, "short")
    path = service_sample(args, "external")
    expect_replay(args, "CS_ERR_INVALID_PARAM", path, 6, 0, "bad_sessions")
    for _ in "with its note", "after a recovery without it":
        expect_equal("void", {entry.get("void") for entry in dump(args, path)}, {None})
        expect_replay(args, f"CS_ERR_NOT_EXIST {path}: it does not tell", path, 6, 0, "restore")
        flip(max(path.glob("snapshot-*")), 100)
        replica(args, "recover", "--yes", path)


def versions_in(args, path):
    return [entry.get("version", 0) for entry in dump(args, path) if "data" in entry]


def upgraded(args):
    for path in sample("3-upgraded"), service_sample(args, "upgraded"):
        replica(args, "verify", path, says="is sound")
        entries = dump(args, path)
        expect_equal("the entries", [(entry["kind"], entry["version"]) for entry in entries], [
            ("request", 1), ("write", 1), ("upgrade", 2), ("request", 2), ("upgrade", 3),
            ("write", 3), ("session_end", 3)])
        expect_equal("the end", (entries[-1]["cause"], entries[-1]["void"]), ("revoked", False))
        expect_replay(args, "begin first end 7 (version 2) 9 (version 3) 10 (version 3) (ended) "
                      "CS_OK", path, 0, 0, "versions")
        expect_replay(args, "CS_ERR_VERSION", path, 0, 0, "restore")


def upgraded_own_state(args):
    """The directory has no image of the sessions, which lists the versions."""
    def lose_snapshot():
        flip(max(path.glob("snapshot-*")), 100)
        replica(args, "recover", "--own-state", "--yes", path)

    path = service_sample(args, "late")
    for _ in "with its note", "after a recovery without it":
        expect_equal("the versions", versions_in(args, path), [0, 0, 1])
        expect_replay(args, "5 7 (version 1) CS_OK", path, 4, 0, "versions")
        expect_replay(args, "5 CS_ERR_VERSION", path, 4, 0, "restore")
        lose_snapshot()
    path = service_sample(args, "early")
    expect_equal("the versions", versions_in(args, path), [1, 1, 1])
    lose_snapshot()
    expect_equal("the lost versions", versions_in(args, path), [None] * 3)
    expect_replay(args, f"CS_ERR_NOT_EXIST {path}: it does not tell the version", path, 4, 0,
                  "versions")


def unfinished_mirror(args):
    path = service_sample(args, "unfinished")
    refused(args, path, "the copy is unfinished", ("verify",))
    replica(args, "recover", "--id=5", "--yes", path, status=2, says="up to index 20")
    replica(args, "recover", "--id=5", path, answer="yes\n", says="Replica 5 is now")
    replica(args, "verify", path, says="voters     5\npromise    epoch 2\n")
    replica(args, "recover", "--id=6", path, status=2, says="belongs to replica 5")


def reused(args):
    """The last segment of version 3's sample has one batch, and then two of its earlier life."""
    path = sample(3)
    last = max(path.glob("segment-*"))
    data = last.read_bytes()
    expect(b"write 2" in data and any(path.glob("spare-*")), "the sample has no reused segment")
    replica(args, "verify", path, says="is sound")
    expect_equal("indexes", [entry["index"] for entry in dump(args, path)], [7, 8, 9, 10])
    flip(last, 9000)
    refused(args, path, f"{last.name}: offset 8704: bad checksum")
    last.write_bytes(data[:4096] + bytes(4096) + data[8192:])
    refused(args, path, "old contents in the place of the entries 10 to 10")


def converted(args):
    """A conversion is killed at each call that changes a file, and is then repeated."""
    kills = 0
    for version, call in itertools.product((1, 2), ("pwritev2", "fdatasync", "fsync")):
        entries = dump(args, sample(version))
        for count in itertools.count(1):
            path = sample(version)
            status = subprocess.run(
                ["strace", "-o/dev/null", f"-einject={call}:signal=KILL:when={count}",
                 "-EASAN_OPTIONS=detect_leaks=0", f"{args.build}/apps/coronet/coronet", "replica",
                 "convert", path], stdout=subprocess.DEVNULL, check=False).returncode
            expect(status in (0, -signal.SIGKILL), f"the conversion ends with {status}")
            replica(args, "verify", path, says="is sound")
            replica(args, "convert", path, says="has version 3" if status else "3 already")
            replica(args, "verify", path, says="version 3\nThe directory is sound")
            expect_equal("the entries", dump(args, path), entries)
            if status == 0:
                break
            kills += 1
    expect(kills >= 12, f"only {kills} conversions were killed")
    return f"{kills} kills"


def keygen(args):
    first, second = (pathlib.Path(isolate.directory(), name) for name in ("first", "second"))
    for path in first, second:
        replica(args, "keygen", path, says="a new key")
    key = first.read_text()
    expect(re.fullmatch("coronet-service-key-1:[0-9a-f]{64}\n", key), key)
    expect(key != second.read_text(), "two keys are equal")
    expect_equal("the mode", first.stat().st_mode & 0o777, 0o600)
    replica(args, "keygen", first, status=2, says="it exists")
    expect_equal("the key", first.read_text(), key)


def wrong_arguments(args):
    for *argv, says in (("usage",), ("grow", "usage"), ("verify", "usage"), ("add", "a", "usage"),
                        ("verify", "a", "b", "usage"), ("verify", "--yes", "a", "usage"),
                        ("add", "a", "0", "ID must be"), ("remove", "a", 1 << 32, "ID must be"),
                        ("add", "--timeout", "soon", "a", "1", "--timeout must be"),
                        ("mirror", "a", "b", "either --key"), ("dump", "--key=k", "a", "either"),
                        ("dump", "--follow", "--key=k", "--cleartext", "a", "either --key"),
                        ("dump", "--follow", "--key=k", "--since=2026-01-01", "a", "not --since"),
                        ("dump", "--from", "-1", "a", "--from must be"),
                        ("dump", "--since", "2026-01-01T00:00x", "a", "needs a time"),
                        ("dump", "--since", "9999-01-01", "a", "needs a time")):
        replica(args, *argv, status=1, says=says)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [(part.__name__, part) for part in (
        sound, damaged, foreign, recovered, replayed, service, upgraded, upgraded_own_state,
        unfinished_mirror, reused, converted, keygen, wrong_arguments)])
