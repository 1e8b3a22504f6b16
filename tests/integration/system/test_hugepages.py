#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Clients' rings on hugepages: the host's pages for real, what happens when they run out, and a
host that has none.

The first part reserves hugepages of the host for its time, if it may (vm.nr_hugepages); it cannot
run where they cannot be had. The second part holds those that the host has.
"""

import contextlib
import json
import mmap
import os
import re
import sys
import time

import harness
import hot_ring
import netns
import vsrun

CALL = os.path.join(harness.LIB, "cpgcall.py")
POOL = "/proc/sys/vm/nr_hugepages"
COMPACT = "/proc/sys/vm/compact_memory"
MAP_HUGETLB = 0x40000
HUGEPAGE = 2 << 20
CS_OK, CS_ERR_NO_MEMORY = 1, 8
# What the test reserves: frames of a daemon, and rings of a few clients, two pages each.
RESERVE, EACH = 32, 2
HELD = 3
OTHER_HANDLES = """
import ctypes, sys
for library, call in (("cmap.so.4", "cmap"), ("cfg.so.7", "corosync_cfg"),
                      ("quorum.so.5", "quorum")):
    initialize = ctypes.CDLL("lib" + library)[call + "_initialize"]
    for _ in range(10):
        assert initialize(ctypes.byref(ctypes.c_uint64()), None, ctypes.byref(ctypes.c_int())) == 1
print("ready", flush=True)
sys.stdin.read()
"""


def pool(count=None):
    """Hugepages of the host; sets their number first, if one is given."""
    if count is not None:
        with open(POOL, "w", encoding="ascii") as f:
            f.write(str(count))
    with open(POOL, encoding="ascii") as f:
        return int(f.read())


def room():
    """Hugepages that neither are used nor promised."""
    with open("/proc/meminfo", encoding="ascii") as f:
        values = dict(re.findall(r"HugePages_(Free|Rsvd): +(\d+)", f.read()))
    return int(values["Free"]) - int(values["Rsvd"])


@contextlib.contextmanager
def reserved(count):
    """So many free hugepages for the time being. Yields whether they could be had."""
    added = 0
    # A host that has been in use for long has free memory, but little of it in one piece.
    with contextlib.suppress(OSError), open(COMPACT, "w", encoding="ascii") as f:
        f.write("1")
    with contextlib.suppress(PermissionError):
        # Pages that others have beyond the pool's size count first.
        for _ in range(3):
            lack = max(count - room(), 0)
            pool(pool() + lack)
            added += lack
    try:
        yield room() >= count
    finally:
        if added:
            pool(max(pool() - added, 0))


@contextlib.contextmanager
def used_up():
    """No free hugepage for the time being: all are promised to this process, which uses none."""
    held = []
    try:
        while room() > 0:
            held.append(mmap.mmap(-1, room() * HUGEPAGE, flags=mmap.MAP_PRIVATE |
                                  mmap.MAP_ANONYMOUS | MAP_HUGETLB))
        yield
    finally:
        for pages in held:
            pages.close()


def ring_pages(pid):
    """Sizes of the pages of all clients' rings that a process has mapped [KiB]."""
    sizes, of_ring = [], False
    with open(f"/proc/{pid}/smaps", encoding="ascii", errors="replace") as f:
        for line in f:
            if re.match(r"[0-9a-f]+-[0-9a-f]+ ", line):
                of_ring = "coronet-submit" in line or "coronet-deliver" in line
            elif of_ring and line.startswith("KernelPageSize:"):
                sizes.append(int(line.split()[1]))
    return sizes


def hold(cluster, count):
    """A process with so many handles."""
    proc = cluster.popen(1, [sys.executable, CALL, "hold", str(count)],
                         cluster.nodes[1].kind.load_env(), stdin=-1, stdout=-1, text=True)
    if proc.stdout.readline() != "ready\n":
        raise vsrun.Failed(f"no {count} handles; the daemon's log:\n{cluster.log_text(1)}")
    return proc


def told(cluster, pattern):
    """How often the daemon has said it."""
    return len(re.findall(pattern, cluster.log_text(1)))


def expect(cluster, what, is_so):
    """Fails with the daemon's log unless it is so, or will be: a line is written soon after what it
    tells of."""
    until = time.monotonic() + 10
    while not is_so() and time.monotonic() < until:
        time.sleep(0.02)
    if not is_so():
        raise vsrun.Failed(f"{what}; the daemon's log:\n{cluster.log_text(1)}")


def make(kind, want, budget_mib=65536):
    """A ring of one node with this ipc.hugepages."""
    cluster = netns.Cluster({1: kind}, extra=f"ipc {{\n\thugepages: {want}\n"
                            f"\thugepage_budget: {budget_mib}\n}}\n")
    cluster.start()
    return cluster


def initialize(cluster):
    """What cpg_initialize() answers one more client."""
    return int(cluster.run(1, [sys.executable, CALL, "initialize"],
                           env=cluster.nodes[1].kind.load_env()).stdout)


def load(cluster, args):
    """Messages of several sizes, wrapping and in parts, through hugepages: whole and in order."""
    bench = os.path.join(args.build, "apps", "bench", "coronet-bench")
    for size in ("64", "64K", "3M"):
        cluster.run(1, [bench, "integrity", "-m", "1", "-s", size, "-n", "100"])


def with_pages(kind, args):
    """Frames and rings on hugepages, then more clients than there are pages."""
    with make(kind, "auto") as cluster:
        cluster.wait_ring([1])
        pid = cluster.nodes[1].daemon.pid
        expect(cluster, "the frames are not on hugepages",
               lambda: told(cluster, "KiB of hugepages"))
        holder = hold(cluster, HELD)
        # Each ring is mapped twice.
        expect(cluster, "rings are not on hugepages",
               lambda: ring_pages(pid) == [2048] * (4 * HELD))
        load(cluster, args)
        holders = [holder]
        for _ in range(9):  # others may give pages back meanwhile
            holders.append(hold(cluster, room() // EACH + 1))
            if told(cluster, "no hugepages are left"):
                break
        expect(cluster, "more clients than pages, and no word", lambda: 4 in ring_pages(pid))
        holders.append(hold(cluster, 2))
        expect(cluster, "not told once that pages are short",
               lambda: told(cluster, "no hugepages are left") == 1)
        for proc in holders:
            proc.kill()
            proc.wait()
        expect(cluster, "rings of the dead are still mapped", lambda: not ring_pages(pid))
        # Those of the dead serve the next.
        holder = hold(cluster, HELD)
        expect(cluster, "pages of the dead are lost",
               lambda: ring_pages(pid) == [2048] * (4 * HELD))


def only_with_pages(kind, args):
    """ipc.hugepages: yes. A client for whom none are left is refused, with the reason."""
    with make(kind, "yes") as cluster:
        cluster.wait_ring([1])
        held = room() // EACH
        hold(cluster, held)
        answers = [initialize(cluster) for _ in range(3)]
        expect(cluster, f"one client too many is answered {answers}",
               lambda: answers[-1] == CS_ERR_NO_MEMORY and told(cluster, "no hugepages are free"))
        return held


def present(args):
    with reserved(RESERVE) as there:
        if not there:
            raise vsrun.NotRun("the host does not give hugepages")
        kind = netns.Coronet.of_build(args.build)
        with_pages(kind, args)
        held = only_with_pages(kind, args)
    return f"{HELD} clients on hugepages; with {held} of them the pages were used up"


def within_budget(cluster, args):
    def status(*options):
        return cluster.run(1, [f"{args.build}/apps/coronet/coronet", "status", *options]).stdout

    def uses(mib):
        """Each page is mapped twice, so there is a mapping for each MiB."""
        return (ring_pages(cluster.nodes[1].daemon.pid).count(2048) == mib
                and json.loads(status("--json"))["client_hugepage_bytes"] == mib << 20)

    cluster.wait_ring([1])
    others = cluster.popen(1, [sys.executable, "-c", OTHER_HANDLES],
                           cluster.nodes[1].kind.load_env(), stdin=-1, stdout=-1, text=True)
    ready = others.stdout.readline()
    expect(cluster, "handles without a group take hugepages", lambda: ready and uses(0))
    for _ in range(2):
        holder = hold(cluster, 5)
        expect(cluster, "not two clients within the budget", lambda: uses(8))
        expect(cluster, "the status lacks the budget", lambda: "clients: 8 of 10 MiB" in status())
        holder.kill()
        expect(cluster, "the budget is not refunded", lambda: uses(0))
    expect(cluster, "not one notice", lambda: told(cluster, "hugepage budget is spent") == 1)


def budget(args):
    with reserved(RESERVE) as there:
        if not there:
            raise vsrun.NotRun("the host does not give hugepages")
        for want in ("auto", "yes"):
            with make(netns.Coronet.of_build(args.build), want, 10) as cluster:
                within_budget(cluster, args)


def absent(args):
    """auto: normal pages, and one warning however many clients come. yes: no start."""
    with used_up():
        return without_pages(netns.Coronet.of_build(args.build))


def without_pages(kind):
    """The forms of ipc.hugepages on a host that has none to give."""
    with make(kind, "auto") as cluster:
        cluster.wait_ring([1])
        hold(cluster, 5)
        expect(cluster, "not one warning", lambda: told(cluster, "warning .*hugepages") == 1)
        expect(cluster, "not normal pages",
               lambda: set(ring_pages(cluster.nodes[1].daemon.pid)) == {4})
    with make(kind, "no") as cluster:
        cluster.wait_ring([1])
        hold(cluster, 5)
        expect(cluster, "a warning that nobody wants",
               lambda: told(cluster, "warning .*hugepages") == 0)
    with make(kind, "yes") as cluster:
        status = cluster.nodes[1].daemon.wait(30)
        expect(cluster, f"it ended with {status}",
               lambda: status != 0 and told(cluster, "crit .*hugepages"))
    return "one warning; none where normal pages are asked for; no start where hugepages are"


def hot(args):
    with reserved(192) as granted:
        if not granted:
            raise vsrun.NotRun("the host does not give hugepages")
        return hot_ring.transport(args, extra="ipc {\n\thugepages: yes\n}\n")


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("a host with hugepages", present), ("the budget", budget),
                       ("a hot ring", hot), ("a host without", absent)])


if __name__ == "__main__":
    main()
