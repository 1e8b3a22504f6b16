#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""libcoronet's groups on real daemons: the calls, and order, views and confirmation under faults.
"""

import itertools
import os
import re
import subprocess
import sys

import harness  # noqa: F401
import groupcheck
import vsrun
from checks import expect, expect_safe, need_programs

SET_EXPECTED = """
import ctypes
lib, handle = ctypes.CDLL("libvotequorum.so.8"), ctypes.c_uint64()
assert lib.votequorum_initialize(ctypes.byref(handle), None) == 1
assert lib.votequorum_setexpected(handle, 1) == 1
"""


def program(args, name):
    return os.path.join(args.build, "tests", "integration", name)


def calls(args):
    normal_pages = "ipc {\n    hugepages: no\n}\n"  # group_calls counts those
    with vsrun.Run(args.build, nodes=1, extra=groupcheck.VOTEQUORUM + normal_pages) as run:
        run.up()
        run.cluster.run(1, [program(args, "group_calls")])
        orphan = run.cluster.popen(1, [program(args, "group_calls"), "orphan"],
                                   stdout=subprocess.PIPE)
        said = vsrun.read_until(orphan, "ready\n")
        run.check_daemons()
        run.cluster.kill(1)
        said += orphan.communicate(timeout=60)[0].decode()
        if orphan.returncode != 0:
            raise vsrun.Failed(f"after the daemon's death: {said}")


def busy(args):
    """Counts allocations, locks and system calls while messages flow."""
    with vsrun.Run(args.build, nodes=1, totem={"idle": "spin"}) as run:
        run.up()
        done = run.cluster.run(1, ["strace", program(args, "group_busy")],
                               env={"ASAN_OPTIONS": "detect_leaks=0"})  # not under ptrace
    messages, allocations, locks = map(int, done.stdout.split())
    lines = re.search(r"^getppid.*?\n(.*)^getppid", done.stderr, re.S | re.M)[1].splitlines()
    # strace notes signals too. After a stop, the kernel continues a poll() as restart_syscall().
    made = [c for c in lines if not c.startswith(("--- ", "restart_syscall("))]
    # It wakes a daemon that has run out of work, and asks whether a silent one lives.
    others = [c for c in made if not re.match(r"write\(\d+, .*, 8\)|p?poll\(", c)]
    text = f"{messages} messages: {allocations} allocations, {locks} locks, {len(made)} calls"
    if allocations or locks or others or len(made) * 1000 > messages:
        raise vsrun.Failed(f"{text}: {(others or made)[:5]}")
    return text


def manual(args):
    """The manual's program and the README's, compiled as C and as C++."""
    root = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    with open(os.path.join(root, "docs", "groups.md"), encoding="utf-8") as f:
        source = re.search(r"```c\n(#include <coronet/coronet.h>.*?)```", f.read(), re.S)[1]
    with open(os.path.join(root, "README.md"), encoding="utf-8") as f:
        short = ("#include <coronet/coronet.h>\n#include <stdio.h>\nint main(void) {\n"
                 "setbuf(stdout, NULL);\n" + re.search(r"```c\n(.*?)```", f.read(), re.S)[1] + "}")
    need_programs("c++")
    with vsrun.Run(args.build, nodes=1, extra=groupcheck.VOTEQUORUM) as run:
        run.up()
        folders = [f"-L{d}" for d in run.kind.libdir.split(":")]
        for (compiler, language), (text, lines) in itertools.product(
                (("cc", "c"), ("c++", "c++")),
                ((source, ("with quorum", "says hi, confirmed\n")), (short, ("node 1: buy\n",)))):
            exe = os.path.join(run.cluster.dir, "first-" + language)
            subprocess.run([compiler, "-Wall", "-Wextra", "-Werror", "-x", language, "-", "-o", exe,
                            f"-I{root}/ipc-shm/include", *folders, "-lcoronet",
                            "-lcorosync_common"], input=text, text=True, check=True)
            first = run.cluster.popen(1, [exe], run.kind.load_env(), stdout=subprocess.PIPE)
            said = vsrun.read_until(first, lines[-1])
            first.kill()
            first.communicate()
            if not all(line in said for line in lines):
                raise vsrun.Failed(f"{language}: {said}")


def hostile(args):
    """A hostile native member shares the group with honest ones."""
    with vsrun.Run(args.build, nodes=2, extra=groupcheck.VOTEQUORUM) as run:
        run.up()
        members = [groupcheck.Member(run, i, "mad") for i in run.nodes]
        members[0].reach(2, True)
        run.cluster.run(1, [program(args, "hostile_client"), "native", "--seconds", "0.5"])
        for m in members:
            m.reach(2, True)
        run.check_daemons()
        for m in members:
            if m.end() != 0:
                raise vsrun.Failed(f"the member of node {m.nodeid} has failed")
            m.events = [e for e in m.events if isinstance(e, groupcheck.View) or
                        e.sender in (members[0].name, members[1].name)]
        return groupcheck.verdict(members)


def bench(args):
    """coronet-bench checks each byte and the order, here with a member of each kind and way."""
    exe = os.path.join(args.build, "apps", "bench", "coronet-bench")
    lines = ["integrity --api=native -n 300 -s 16-200K", "integrity --api=cpg -n 3 -s 1M-3M",
             "pingpong --api=native -n 50 --pause=0.001", "echo --api=native",
             "throughput --api=native -n 5000 --safe --spin"]
    with vsrun.Run(args.build, nodes=2) as run:
        run.up()
        procs = [run.cluster.popen(1 + i % 2, [exe, *line.split(), f"--members={len(lines)}"],
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
                 for i, line in enumerate(lines)]
        for line, proc in zip(lines, procs):
            said = proc.communicate(timeout=120)[0]
            if proc.returncode != 0:
                raise vsrun.Failed(f"{line}: {said}")


def faults(args):
    """A partition and its merge, a node that dies and comes back, and quorum gained in a ring."""
    with vsrun.Run(args.build, totem=vsrun.SHORT, extra=groupcheck.VOTEQUORUM) as run:
        run.up()
        one, two, three = members = [groupcheck.Member(run, i) for i in run.nodes]
        for _ in range(10 if args.full else 1):
            for m in members:
                m.reach(3, True)
            run.cluster.partition([1, 2], [3])
            one.reach(2, True)
            three.reach(1, False)
            run.cluster.merge()
        three.reach(3, True)
        run.cluster.kill(1)
        two.reach(2, True)
        run.cluster.kill(2)
        three.reach(1, False)
        ring = three.view.position[0]
        run.cluster.run(3, [sys.executable, "-c", SET_EXPECTED], env=run.kind.load_env())
        three.reach(1, True)
        # The other two have quorum if they start without it.
        expect_safe(not three.view.confirms, f"quorum by hand confirms: {three.view}")
        expect(three.view.position[0] == ring, f"quorum by hand in ring {ring}: {three.view}")
        run.up(1)
        members.append(groupcheck.Member(run, 1))
        members[-1].reach(2, True)
        expect(members[-1].view.confirms, f"a majority does not confirm: {members[-1].view}")
        run.check_daemons()
        return groupcheck.verdict(members)


def two_quorums(args):
    """With two_node both sides of a partition have quorum, so neither may confirm."""
    extra = groupcheck.VOTEQUORUM.replace("}", "\ttwo_node: 1\n}")
    with vsrun.Run(args.build, nodes=2, extra=extra, quick=True) as run:
        run.up()
        members = [groupcheck.Member(run, i) for i in run.nodes]
        for n_members, change in ((2, lambda: run.cluster.partition([1], [2])),
                                  (1, run.cluster.merge), (2, run.check_daemons)):
            for m in members:
                m.reach(n_members, True)
                confirmed = any(e.confirmed for e in m.messages()[-50:])
                expect_safe(confirmed == (n_members == 2), f"confirmed is {confirmed} in {m.view}")
            change()
        return groupcheck.verdict(members)


def no_provider(args):
    with vsrun.Run(args.build, nodes=2) as run:
        run.up()
        members = [groupcheck.Member(run, i) for i in run.nodes]
        for m in members:
            m.reach(2, False)
        return groupcheck.verdict(members)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__),
                [("calls", calls), ("busy", busy), ("manual", manual), ("hostile", hostile),
                 ("bench", bench), ("faults", faults), ("two quorums", two_quorums),
                 ("no quorum provider", no_provider)])
