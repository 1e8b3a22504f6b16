#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Debian's unmodified corosync-cpgtool, corosync-notifyd and corosync-blackbox, on a ring of either
kind with the kind's libraries: the same output and exit status, but for what is each run's own.
Then our six tools beside Debian's, against one daemon (tool_pairs.py): coronetd, and with --full
all cases, on Corosync too."""

import os
import re
import signal
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import isolate  # noqa: E402
import netns  # noqa: E402
import tool_pairs  # noqa: E402
import vsrun  # noqa: E402
from cfg_ring import PATIENCE, Ring, compare, until  # noqa: E402

# Joins the groups whose names it is given in hexadecimal, says so, and stays until its input ends.
JOINER = """
import ctypes, sys
lib = ctypes.CDLL("libcpg.so.4")
class Name(ctypes.Structure):
    _fields_ = [("length", ctypes.c_uint32), ("value", ctypes.c_char * 128)]
for name in sys.argv[1:]:
    h = ctypes.c_uint64()
    assert lib.cpg_initialize(ctypes.byref(h), None) == 1
    raw = bytes.fromhex(name)
    assert lib.cpg_join(h, ctypes.byref(Name(len(raw), raw))) == 1
print("joined", flush=True)
sys.stdin.read()
"""
NAMES = (b"plain", b"with blank", b"back\\slash", b"\x01\xffbytes", b"colon:in it")


class Joiner:
    """A client of node in those groups."""

    def __init__(self, ring, node, names):
        kind = ring.cluster.nodes[node].kind
        self.proc = ring.cluster.popen(
            node, [sys.executable, "-c", JOINER, *(n.hex() for n in names)], env=kind.load_env(),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        if self.proc.stdout.readline() != "joined\n":
            raise vsrun.Failed("a client cannot join its groups")
        self.pid = str(self.proc.pid)

    def end(self):
        self.proc.communicate("", timeout=PATIENCE)


def cpgtool(kind):
    for argv in ([], ["-h"], ["-n"]):
        env = {**os.environ, **kind.load_env(), "LD_LIBRARY_PATH": kind.libdir,
               "CORONET_RUNTIME_DIR": os.path.join(isolate.directory(), "nowhere")}
        p = subprocess.run(["unshare", "-n", "corosync-cpgtool", *argv], capture_output=True,
                           text=True, env=env, timeout=PATIENCE, check=False)
        yield "without a daemon: " + " ".join(argv), (p.returncode, p.stdout + p.stderr)
    with Ring({1: kind, 2: kind}) as r:
        one, two = Joiner(r, 1, NAMES), Joiner(r, 2, NAMES[:2])
        until("two members", lambda: r.run(1, "corosync-cpgtool")[1].count(two.pid) == 2)
        for argv in ([], ["-n"], ["-d", ":"], ["-d", "\t"], ["-d", ":", "-e"], ["-e"], ["-n", "-e"],
                     ["-n", "-d", ";"], ["-h"], ["-z"], ["-d"]):
            status, out = r.run(1, "corosync-cpgtool", *argv)
            # A number is right-aligned in ten places, or stands between delimiters.
            for pid, name in ((one.pid, "ONE"), (two.pid, "TWO")):
                out = re.sub(rf"(?<!\d)\s*{pid}(?!\d)", f" {name}", out)
            # The order of groups is the daemon's own.
            lines = sorted(out.rstrip("\n").split(";")) if ";" in argv else out.splitlines()
            yield "corosync-cpgtool " + " ".join(argv), (status, "\n".join(sorted(lines)))
        one.end()
        two.end()
        until("no members", lambda: two.pid not in r.run(1, "corosync-cpgtool")[1])
        yield "nobody any more", r.run(1, "corosync-cpgtool")


def events(text):
    """What notifyd says of nodes and quorum: each line's end, without program, host and pid."""
    seen = []
    for line in text.splitlines():
        m = re.search(r"(ip:\S+ (?:joined|left)|is now quorate|has lost quorum)$", line)
        if m:
            seen.append(m[1])
    return seen


def notifyd(kind):
    for argv in (["-h"], ["-z"]):
        p = subprocess.run(["corosync-notifyd", *argv], capture_output=True, text=True,
                           timeout=PATIENCE, check=False)
        yield " ".join(argv), (p.returncode, p.stdout + p.stderr)
    env = {**os.environ, **kind.load_env(), "LD_LIBRARY_PATH": kind.libdir,
           "CORONET_RUNTIME_DIR": os.path.join(isolate.directory(), "nowhere")}
    p = subprocess.run(["unshare", "-n", "corosync-notifyd", "-f", "-o"], capture_output=True,
                       text=True, env=env, timeout=PATIENCE, check=False)
    yield "without a daemon", p.returncode
    extra = "quorum {\n\tprovider: corosync_votequorum\n}\n"
    with Ring({1: kind, 2: kind, 3: kind}, nodes=(1, 2, 3), extra=extra) as r:
        log = os.path.join(isolate.directory(), "notifyd")
        with open(log, "w", encoding="utf-8") as f:
            p = r.cluster.popen(1, ["stdbuf", "-oL", "corosync-notifyd", "-f", "-o", "-n"],
                                stdout=f, stderr=f, stdin=subprocess.DEVNULL, env=kind.load_env())

        def said():
            with open(log, encoding="utf-8") as f:
                return f.read()

        # It says that of its own connection, as soon as it tracks them.
        until("its first word", lambda: "connected" in said() and events(said()))
        time.sleep(0.5)
        r.cluster.stop(3)
        until("the leaving of node 3", lambda: len(events(said())) == 2)
        r.cluster.stop(2)
        until("the loss of quorum", lambda: len(events(said())) == 4)
        r.cluster.start(2)
        until("the quorum", lambda: len(events(said())) == 6)
        # Node and quorum come by different ways.
        yield "events", "\n".join(sorted(events(said())))
        yield "connections are told", "is now connected" in said()
        p.send_signal(signal.SIGTERM)
        yield "end", p.wait(PATIENCE)


# Takes SNMP traps at their port and prints each in hexadecimal.
TRAPS = """
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("127.0.0.1", 162))
print("ready", flush=True)
while True:
    print(s.recv(65536).hex(), flush=True)
"""


def values(ber):
    """What a trap says, in order: (tag, bytes) of all that has no parts."""
    found = []
    while ber:
        tag, length, at = ber[0], ber[1], 2
        if length > 127:
            at += length - 128
            length = int.from_bytes(ber[2:at], "big")
        inner, ber = ber[at:at + length], ber[at + length:]
        found += values(inner) if tag & 0x20 else [(tag, inner)]
    return found


def traps(text):
    """The traps about nodes and quorum, without their numbers and times."""
    seen = []
    for line in text.splitlines()[1:]:
        said = values(bytes.fromhex(line))
        if any(v in (b"joined", b"left", b"quorate", b"not quorate") for _, v in said):
            # Version, community, three numbers of the request; then names and values.
            seen.append(" ".join(v.hex() if tag != 4 else v.decode()
                                 for tag, v in said[:2] + said[5:] if tag != 0x43))
    return sorted(seen)


def notifyd_traps(kind):
    """In the background, to an SNMP manager, and to a message bus that is not there."""
    extra = "quorum {\n\tprovider: corosync_votequorum\n}\n"
    with Ring({1: kind, 2: kind}, nodes=(1, 2), extra=extra) as r:
        log = os.path.join(isolate.directory(), "traps")
        with open(log, "w", encoding="ascii") as f:
            r.cluster.popen(1, [sys.executable, "-c", TRAPS], stdout=f)

        def said():
            with open(log, encoding="ascii") as f:
                return f.read()

        until("a manager", lambda: "ready" in said())
        before = set(r.cluster.processes_of(1))
        yield "start", r.run(1, "corosync-notifyd", "-l", "-s", "-d", "-n", "-c", "crew",
                             "-m", "127.0.0.1")
        until("its first trap", lambda: traps(said()))
        r.cluster.stop(2)
        until("the loss of quorum", lambda: len(traps(said())) == 3)
        yield "traps", "\n".join(traps(said()))
        left = set(r.cluster.processes_of(1)) - before
        yield "it runs on", len(left)
        for pid in left:
            os.kill(pid, signal.SIGTERM)
        until("its end", lambda: not left & set(r.cluster.processes_of(1)))


def blackbox(kind):
    with Ring({1: kind, 2: kind}) as r:
        state = r.cluster.nodes[1].state_dir
        status, out = r.run(1, "sh", "-c", f"mkdir -p /var/lib/corosync && mount --bind {state} "
                                           "/var/lib/corosync && exec corosync-blackbox")
        yield "status", status
        # Lines of records: priority, time, function, number, text.
        records = [line for line in out.splitlines()
                   if re.match(r"(emerg|alert|crit|err|warning|notice|info|debug|trace)\s", line)]
        yield "it prints records", len(records) > 3
        yield "and finds its file", "No such file" not in out


PARTS = [("cpgtool", cpgtool), ("notifyd", notifyd), ("traps of notifyd", notifyd_traps),
         ("blackbox", blackbox)]
PAIRS = [("no daemon", tool_pairs.without_daemon),
         ("no provider", lambda args, kind: tool_pairs.without_provider(
             args, kind, Joiner, NAMES)),
         ("votes", tool_pairs.votes), ("changes", tool_pairs.changes), ("knet", tool_pairs.knet)]
PAIRS_FULL = [*PAIRS, ("derived IDs", tool_pairs.derived_ids)]
NEEDED = ("corosync", "corosync-cpgtool", "corosync-notifyd", "corosync-blackbox", "qb-blackbox")


def main():
    args = vsrun.arguments(__doc__)
    path = os.environ.get("PATH", "") + ":/usr/sbin:/sbin"
    for name in NEEDED:
        if not any(os.path.exists(os.path.join(d, name)) for d in path.split(":")):
            print(f"{name} of Debian is not installed")
            return 77
    ours, theirs = netns.Coronet.of_build(args.build), netns.Corosync()
    parts = [(name, lambda _, f=fn: compare(f, ours, theirs)) for name, fn in PARTS]
    parts += [(f"our tools on {kind.name}, {name}", lambda _, f=fn, k=kind: f(args, k))
              for kind in ((ours, theirs) if args.full else (ours,))
              for name, fn in (PAIRS_FULL if args.full else PAIRS)]
    vsrun.parts(args, parts)
    return 0


if __name__ == "__main__":
    sys.exit(main())
