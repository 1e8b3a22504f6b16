#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Programs of one side on the other: built with Debian's headers and libraries and run on coronetd
and our libraries, and built with ours and run on Debian's corosync.

The programs: every_call.c, which uses all of libcpg and libcorosync_common; the hello_cpg example;
coronet-bench. Also compares what the two sides' libraries export.
"""
import os
import re
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import isolate  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402

LIBRARIES = ("libcpg.so.4", "libcorosync_common.so.4")
NODE = "COROSYNC_CPG_1.0"
# What Debian's libcpg has in its node, and what it exports without one: a program has both kinds.
VERSIONED, UNVERSIONED = {"cpg_join", "cpg_dispatch"}, {"cpg_local_get", "cpg_iteration_next"}


def run(argv, **kw):
    """Output of a command that must succeed."""
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False, **kw)
    if done.returncode != 0:
        raise vsrun.Failed(f"{' '.join(argv)}: status {done.returncode}\n{done.stdout}")
    return done.stdout


def exports(path):
    """{name: version node or "Base"} of a shared library."""
    result = {}
    for line in run(["objdump", "-T", path]).splitlines():
        m = re.match(r"[0-9a-f]+ g .{5} (\S+)\s+[0-9a-f]+\s+(?:(\S+)\s+)?(\S+)$", line)
        if m and m[1] != "*UND*":
            result[m[3]] = m[2] or "Base"
    return result


def undefined(path):
    """{name: version node or ""} of what a program wants of libraries."""
    result = {}
    for line in run(["readelf", "-W", "--dyn-syms", path]).splitlines():
        m = re.search(r" UND (\w+)(?:@(\S+))?", line)
        if m:
            result[m[1]] = m[2] or ""
    return result


class Sides:
    """Where the two sides' headers and libraries are, and what is built against them."""

    def __init__(self, build):
        self.coronet = netns.Coronet.of_build(build)
        self.corosync = netns.Corosync()
        self.build = build
        self.dir = os.path.join(isolate.directory(), "built")
        os.makedirs(self.dir)
        self.made = {}

    def library(self, name, ours):
        folders = self.coronet.libdir.split(":") if ours else [self.corosync.libdir]
        for folder in folders:
            if os.path.exists(os.path.join(folder, name)):
                return os.path.join(folder, name)
        raise vsrun.Failed(f"{name} is not there")

    def flags(self, ours):
        if not ours:
            return run(["pkg-config", "--cflags", "--libs", "libcpg", "libcorosync_common"]).split()
        libs = [self.library(name, True) for name in LIBRARIES]
        return ["-I" + os.path.join(ROOT, "ipc-shm", "include"), *libs]

    def program(self, name, ours):
        """Path of a program built against one side, compiled once."""
        if (name, ours) in self.made:
            return self.made[name, ours]
        bench = os.path.join(ROOT, "apps", "bench")
        sources = {
            "every_call": [os.path.join(HERE, "every_call.c")],
            "hello_cpg": [os.path.join(ROOT, "apps", "examples", "hello_cpg.c")],
            "coronet-bench": [os.path.join(ROOT, "apps", "assert_abort.c")] +
                             sorted(os.path.join(bench, f) for f in os.listdir(bench)
                                    if f.endswith(".c")),
        }[name]
        out = os.path.join(self.dir, f"{name}-{'coronet' if ours else 'debian'}")
        run(["gcc", "-std=gnu17", "-D_GNU_SOURCE", "-O1", "-Wall", "-Werror", "-I" + ROOT,
             # Behind Debian's headers: coronet-bench needs only libcoronet's from here.
             "-idirafter", os.path.join(ROOT, "ipc-shm", "include"),
             '-DCN_VERSION="test"', *sources, "-o", out, *self.flags(ours), "-lm"])
        self.made[name, ours] = out
        return out


def symbols(sides):
    """Every name that Debian's libraries export is in ours, in the same node where it is in one."""
    count = 0
    for name in LIBRARIES:
        theirs, ours = exports(sides.library(name, False)), exports(sides.library(name, True))
        if not theirs:
            raise vsrun.Failed(f"{name}: objdump found no names")
        for symbol, node in theirs.items():
            if symbol not in ours:
                raise vsrun.Failed(f"{name}: {symbol} is missing")
            if node != "Base" and ours[symbol] != node:
                raise vsrun.Failed(f"{name}: {symbol} is in {ours[symbol]}, not in {node}")
        if name == "libcorosync_common.so.4" and set(ours.values()) != {"Base"}:
            raise vsrun.Failed(f"{name}: has a version node")
        extra = {s for s in ours if s not in theirs}
        if extra:
            raise vsrun.Failed(f"{name}: exports {sorted(extra)} besides")
        count += len(theirs)
    return f"{count} names"


def mixture(sides):
    """What Debian's linker makes: some references carry the node, some none."""
    theirs = undefined(sides.program("every_call", False))
    for names, node in ((VERSIONED, NODE), (UNVERSIONED, "")):
        for name in names:
            if theirs.get(name) != node:
                raise vsrun.Failed(f"{name} is {theirs.get(name)!r}, not {node!r}: this Debian's "
                                   "library is another one than is meant here")
    every = {s for s in exports(sides.library("libcpg.so.4", True)) if s.startswith("cpg_")}
    if every - set(theirs):
        raise vsrun.Failed(f"every_call does not call {sorted(every - set(theirs))}")
    with_node = sum(n.startswith("cpg_") and v == NODE for n, v in theirs.items())
    without = sum(n.startswith("cpg_") and v == "" for n, v in theirs.items())
    return f"{with_node} references with the node, {without} without"


def programs(sides, ours, on_ours):
    """Runs the programs built against one side on a daemon of the other (or the same)."""
    kind = sides.coronet if on_ours else sides.corosync
    with netns.Cluster({1: kind}) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        loaded = cluster.run(1, ["ldd", sides.program("every_call", ours)]).stdout
        wanted = os.path.realpath(sides.library("libcpg.so.4", on_ours))
        if wanted not in [os.path.realpath(w) for w in loaded.split()]:
            raise vsrun.Failed(f"the program does not load {wanted}:\n{loaded}")
        cluster.run(1, [sides.program("every_call", ours), "1"])
        # It ends at the end of its input.
        said = cluster.run(1, ["sh", "-c", f"sleep 1 | {sides.program('hello_cpg', ours)} "
                                           "'hello from the other side'"])
        if "says hello from the other side" not in said.stdout:
            raise vsrun.Failed(f"hello_cpg says {said.stdout}")
        bench = sides.program("coronet-bench", ours)
        cluster.run(1, [bench, "integrity", "-m", "1", "-s", "16-100K", "-n", "300",
                        "--timeout", "60"])
        cluster.run(1, [bench, "integrity", "-m", "1", "-s", "1500K", "-n", "3",
                        "--timeout", "60"])
        if not cluster.alive(1):
            raise vsrun.Failed(f"the daemon has ended:\n{cluster.log_text(1)}")
    return "every_call, hello_cpg, coronet-bench"


def main():
    args = vsrun.arguments(__doc__)
    try:
        sides = Sides(args.build)
        sides.flags(ours=False)
    except (netns.NetnsError, vsrun.Failed, FileNotFoundError) as e:
        print(f"Debian's corosync and its development packages are not installed: {e}")
        return 77
    vsrun.parts(args, [
        ("exported names", lambda _: symbols(sides)),
        ("mixed references", lambda _: mixture(sides)),
        ("Debian's programs on Debian's corosync", lambda _: programs(sides, False, False)),
        ("Debian's programs on coronetd", lambda _: programs(sides, False, True)),
        ("our programs on coronetd", lambda _: programs(sides, True, True)),
        ("our programs on Debian's corosync", lambda _: programs(sides, True, False)),
    ])
    return 0


if __name__ == "__main__":
    sys.exit(main())
