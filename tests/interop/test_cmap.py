#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The configuration and statistics database, beside that of Debian's corosync: every function of
libcmap, every option of Debian's unmodified corosync-cmapctl, and the keys and statistics of a ring
of two. Each is run on a ring of either kind, by the same program with the kind's library, and must
say the same."""

import os
import re
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import isolate  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402
from transcripts import equal, fine, same  # noqa: E402

CALLS = os.path.join(HERE, "cmapcalls.py")
CTL = "corosync-cmapctl"

# Keys of services and of their options that are not loaded on both sides, and what is only ours.
OTHER_SERVICES = re.compile(
    r"(internal_configuration\.service\.(?!0\.|2\.)|"
    r"runtime\.services\.(?!cmap|cpg)|runtime\.votequorum|resources\.|runtime\.coronet\.)")
# Values that are each ring's own.
OWN_VALUES = re.compile(
    r"runtime\.services\..*\.(tx|rx)|runtime\.config\.totem\.(window_size|max_messages)|"
    r"runtime\.members\.\d+\.join_count|system\.state_dir|logging\.|runtime\.blackbox\.")
# What our transports of one link do not have, what there is only after a pause, and a client's own
# keys, whose names differ.
OTHER_STATS = re.compile(r"stats\.(knet|schedmiss)\.|stats\.ipcs\.service")


class Ring:
    """A ring of two nodes of one kind."""

    bench = None  # the program that loads it

    def __init__(self, kind):
        self.kind = kind
        self.cluster = netns.Cluster({1: kind, 2: kind})

    def __enter__(self):
        self.cluster.__enter__()
        self.cluster.start()
        self.cluster.wait_ring([1, 2])
        return self

    def __exit__(self, *exc):
        self.cluster.__exit__(*exc)

    def run(self, argv, stdin=None, timeout=60):
        """(exit status, output) of a program on node 1."""
        p = self.cluster.popen(1, argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, text=True, env=self.kind.load_env())
        try:
            out, _ = p.communicate(stdin, timeout=timeout)
        except subprocess.TimeoutExpired as e:
            p.kill()
            raise vsrun.Failed(f"{self.kind.name}: {' '.join(argv)} does not end") from e
        return p.returncode, out

    def ctl(self, *argv, stdin=None):
        return self.run([CTL, *argv], stdin)

    def tracker(self, option, name):
        """A program that tracks until it reads a q, and its first words: it tracks by then."""
        p = self.cluster.popen(1, ["stdbuf", "-oL", CTL, option, name], stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                               env=self.kind.load_env())
        return p, vsrun.read_until(p, "to finish\n")


# Each part is a function of one ring that yields what it saw: (what, text) or (what, (status,
# text)). It runs on both rings, one after the other, and must see the same; a part may have a
# function of its own that compares.

def calls(r):
    yield "libcmap", fine(r.run([sys.executable, "-S", CALLS]))


def without_daemon(r):
    for argv in ([sys.executable, "-S", CALLS, "without"], [CTL], [CTL, "-g", "totem.version"],
                 [CTL, "-s", "a.b", "u8", "1"]):
        env = {**os.environ, "LD_LIBRARY_PATH": r.kind.libdir,
               "CORONET_RUNTIME_DIR": os.path.join(isolate.directory(), "nowhere")}
        p = subprocess.run(["unshare", "-n", *argv], capture_output=True, text=True, env=env,
                           timeout=60, check=False)
        yield os.path.basename(" ".join(argv)), (p.returncode, p.stdout + p.stderr)


def dump(text, leave, own):
    """{key and type: value} of a dump."""
    out = {}
    for line in text.splitlines():
        name, _, value = line.partition(" = ")
        if not leave.match(name):
            out[name] = "" if own.match(name) else value
    return out


def keys(r):
    until = time.monotonic() + 60
    while "runtime.members.2.config_version" not in r.ctl()[1] and time.monotonic() < until:
        time.sleep(0.1)
    for name, value in sorted(dump(r.ctl()[1], OTHER_SERVICES, OWN_VALUES).items()):
        yield name, value


def statistics(r):
    names = dump(r.ctl("-m", "stats")[1], re.compile("$^"), re.compile(""))
    for name in sorted(names):
        if not OTHER_STATS.match(name):
            yield name, ""
    clients = [n for n in names if n.startswith("stats.ipcs.service0.")]
    for name in sorted({n.rsplit(".", 1)[1] for n in clients}):
        yield "of a client: " + name, ""
    for what in ("knet", "ipc", "totem", "schedmiss", "all", "nonsense"):
        yield f"-C {what}", r.ctl("-C", what)


def has_all(theirs, ours):
    """Every statistic of corosync's; there may be more."""
    ours = dict(ours)
    for what, seen in theirs:
        same(what, seen, ours.get(what, "is not there"))


def stats_until(r, wanted):
    """{name: (type, value)} of all statistics, once wanted(them) is true."""
    until = time.monotonic() + 60
    while True:
        lines = re.findall(r"^(\S+) \((\w+)\) = (.*)$", r.ctl("-m", "stats")[1], re.M)
        seen = {name: (kind, value) for name, kind, value in lines}
        if wanted(seen) or time.monotonic() > until:
            return seen
        time.sleep(0.1)


def backlog(r):
    """Messages that wait for the token, while somebody sends as fast as he can."""
    p = r.cluster.popen(1, [r.bench, "throughput", "--members=1", "--size=1000", "--duration=60"],
                        stdout=subprocess.DEVNULL, env=r.kind.load_env())
    seen = stats_until(r, lambda s: s["stats.srp.avg_backlog_calc"][1] != "0")
    yield "what waits is told", str(seen["stats.srp.avg_backlog_calc"][1] != "0")
    p.kill()
    p.wait()


def movement(r):
    """Figures that only move if something happens: events, a pause; and are cleared."""
    p, _ = r.tracker("-T", "tr.")
    mine = f"stats.ipcs.service0.{p.pid}."

    def told(stats):
        return sum(int(v) for n, (_, v) in stats.items()
                   if n.startswith(mine) and n.endswith(".dispatched"))

    def misses(stats):
        return {n: v for n, v in stats.items() if n.startswith("stats.schedmiss.")}

    stats_until(r, lambda s: any(n.startswith(mine) for n in s))
    for i in range(100):
        r.ctl("-s", "tr.one", "u32", str(i))
        if told(stats_until(r, lambda s: True)) != 0:
            break
    yield "events of a client are counted", str(told(stats_until(r, told)) != 0)
    r.ctl("-C", "ipc")
    yield "and cleared", str(told(stats_until(r, lambda s: told(s) == 0)))
    p.communicate("q\n", timeout=60)
    r.ctl("-C", "schedmiss")  # those of a busy machine
    yield "no pause yet", str(misses(stats_until(r, lambda s: True)))
    r.cluster.pause(1)
    time.sleep(3)  # the pause itself: three token timeouts
    r.cluster.resume(1)
    seen = misses(stats_until(r, misses))
    yield "of a pause", str(sorted((n, kind) for n, (kind, _) in seen.items() if ".0." in n))
    delay = float(seen.get("stats.schedmiss.0.delay", ("", "0"))[1])
    at = int(seen.get("stats.schedmiss.0.timestamp", ("", "0"))[1])
    yield "its length", str(delay > 1000)
    yield "its time", str(abs(time.time() * 1000 - at) < 600000)
    r.ctl("-C", "schedmiss")
    yield "pauses are cleared", str(misses(stats_until(r, lambda s: not misses(s))))
    r.cluster.wait_ring([1, 2])


def options(r):
    script = os.path.join(isolate.directory(), "settings")
    binary = os.path.join(isolate.directory(), "binary")
    with open(binary, "wb") as f:
        f.write(b"\x00\x01text\xff\\")
    with open(script, "w", encoding="utf-8") as f:
        f.write("file.one u32 11\nfile.two str some text\n# no such line\nfile.three flt 1.5\n"
                "^file.one\nmany.a u8 1\nmany.b u8 2\n^^many.\nsystem.x u8 1\n")
    table = [
        ["-h"], ["-z"], ["-s"], ["-s", "a.b"], ["-s", "a.b", "u32"],
        *(["-s", f"set.{t}", t, "-7" if t[0] == "i" else "7"] for t in
          ("i8", "u8", "i16", "u16", "i32", "u32", "i64", "u64", "flt", "dbl", "str")),
        ["-s", "set.bin", "bin", binary], ["-s", "set.bin", "bin", "/nowhere/at/all"],
        ["-s", "set.x", "nonsense", "1"], ["-s", "set.u8", "u8", "300"],
        ["-s", "set.u8", "u8", "word"], ["-s", "s", "u8", "1"], ["-s", "a b c", "u8", "1"],
        ["-s", "totem.version", "u32", "3"], ["-s", "nodelist.local_node_pos", "u32", "3"],
        ["set."], ["-b", "set."], ["-g", "set.u8"], ["-g", "set.u8", "set.str", "set.none"],
        ["-b", "-g", "set.bin"], ["-g", "set.bin"], ["-q", "-g", "set.u8"],
        ["-q", "-g", "set.str", "set.dbl"], ["-q", "-b", "-g", "set.bin"], ["-g", "set.none"],
        ["-g"], ["no.such.prefix"], ["set.u", "set.i"], ["-d", "set.u8"], ["-d", "set.u8"],
        ["-d", "set.i8", "set.i16"], ["-d", "totem.version"], ["-d"], ["-D", "set.u"], ["set."],
        ["-D", "set."], ["set."], ["-D", "no.such."], ["-p", script], ["file."], ["many."],
        ["-p", "/nowhere/at/all"], ["-m", "nonsense"], ["-m", "icmap", "-g", "totem.version"],
        ["-m", "stats", "-s", "stats.srp.mcast_tx", "u64", "1"],
        ["-m", "stats", "-d", "stats.srp.mcast_tx"], ["-m", "stats", "-g", "stats.none"],
    ]
    for i, argv in enumerate(table):
        yield f"{i}: {' '.join([CTL, *argv])}", r.ctl(*argv)
    yield "value from the terminal", r.ctl("-s", "in.bin", "bin", "-", stdin="ab")
    yield "value from the terminal, read", r.ctl("-b", "-g", "in.bin")


def track(r, option, name, last):
    p, out = r.tracker(option, name)
    for argv in (["-s", "tr.one", "u8", "1"], ["-s", "tr.one", "u8", "2"],
                 ["-s", "tr.two", "str", "x"], ["-d", "tr.one"], ["-d", "tr.two"]):
        r.ctl(*argv)
    out += vsrun.read_until(p, f"delete> {last} ")
    out += p.communicate("q\n", timeout=60)[0]
    return p.returncode, out


def tracking(r):
    yield "-t", track(r, "-t", "tr.one", "tr.one")
    yield "-T", track(r, "-T", "tr.", "tr.two")


def dies(r):
    """The daemon dies under a program that tracks."""
    p, out = r.tracker("-T", "tr.")
    r.cluster.kill(1)
    out += p.communicate(timeout=60)[0]
    yield "death of the daemon", (p.returncode, out)


PARTS = [("without a daemon", without_daemon, equal), ("keys", keys, equal),
         ("every function", calls, equal), ("statistics", statistics, has_all),
         ("movement", movement, equal), ("backlog", backlog, equal),
         ("options", options, equal),
         ("tracking", tracking, equal), ("death of the daemon", dies, equal)]


def observe(kind, picked):
    """{part: what it saw} on a ring of this kind."""
    with Ring(kind) as r:
        return {name: list(fn(r)) for name, fn, _ in picked}


def main():
    args = vsrun.arguments(__doc__)
    if not os.path.exists("/usr/sbin/corosync") or not os.path.exists("/usr/sbin/" + CTL):
        print("Debian's corosync is not installed")
        return 77
    Ring.bench = os.path.join(os.path.abspath(args.build), "apps", "bench", "coronet-bench")
    picked = [p for p in PARTS if not args.only or args.only in p[0]]
    theirs = observe(netns.Corosync(), picked)
    ours = observe(netns.Coronet.of_build(args.build), picked)
    vsrun.parts(args, [(name, lambda _, n=name, f=compare: f(theirs[n], ours[n])
                        or f"{len(theirs[n])} things seen") for name, _, compare in picked])


if __name__ == "__main__":
    sys.exit(main())
