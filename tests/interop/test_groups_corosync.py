#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Native members in a ring with Debian's corosync, and in one group with its libcpg's clients."""

import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import groupcheck  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402


def mixed(args):
    coronet = netns.Coronet.of_build(args.build)
    return vsrun.Run(args.build, kind={1: coronet, 2: coronet, 3: netns.Corosync()},
                     extra=groupcheck.VOTEQUORUM)


def confirmation(args):
    """Messages are confirmed before corosync joins and after it has left, and not in between."""
    with mixed(args) as run:
        run.up(1, 2)
        members = [groupcheck.Member(run, i) for i in (1, 2)]
        for step, safe in ((None, True), (run.up, False), (run.cluster.stop, True)):
            if step:
                step(3)
            for m in members:
                m.reach(2, True, safe=safe)
        return groupcheck.verdict(members)


def one_group(args):
    """Both ways every byte arrives, also of messages in parts, and all see one order."""
    exe = os.path.join(args.build, "apps", "bench", "coronet-bench")
    lines = {1: "integrity --api=native -n 200 -s 16-100K --safe",
             2: "integrity --api=native -n 2 -s 1047552", 3: "integrity -n 3 -s 1M-3M"}
    with mixed(args) as run:
        run.up()
        procs = [run.cluster.popen(i, [exe, *line.split(), "--members=3"], stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True)
                 for i, line in lines.items()]
        for line, proc in zip(lines.values(), procs):
            said = proc.communicate(timeout=120)[0]
            if proc.returncode != 0:
                raise vsrun.Failed(f"{line}: {said}")


def library_kinds(args):
    """Corosync's libcpg hands its client none of the messages that libcoronet sends for itself."""
    with mixed(args) as run:
        run.up()
        watcher = run.cluster.popen(3, [sys.executable, os.path.join(HERE, "cpgwatch.py"), "kinds"],
                                    stdout=subprocess.PIPE)
        said = vsrun.read_until(watcher, "joined\n")
        run.cluster.run(1, [os.path.join(args.build, "tests", "integration", "group_kinds")])
        said += watcher.communicate(timeout=60)[0].decode()
        if said.split() != ["joined", "first", "end"]:
            raise vsrun.Failed(f"the libcpg client got: {said}")


if __name__ == "__main__":
    arguments = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    vsrun.parts(arguments, [("confirmation", confirmation), ("one group", one_group),
                            ("library kinds", library_kinds)])
