#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Resident memory of coronetd and Debian's corosync: alone, with idle handles, after clients have
come and gone, after load.

Resident means VmRSS and HugetlbPages of /proc/PID/status. A handle is a cpg_initialize() and a
cpg_join() to a group of its own, by one process that then does nothing. A client that comes and
goes is a cpg_initialize(), a cpg_join() and a cpg_finalize(). The load is coronet-bench with
messages of 64 B and of 64 KiB. A new ring of one node for each row, because memory that was used
once is not always given back.

Exit status 1: an idle handle costs coronetd more than --limit, or a client that is gone more than
--remains. Pages that a daemon shares with its clients count for it as soon as it has touched them.
"""

import argparse
import ctypes
import os
import resource
import sys
import time

import isolate
import netns

CS_OK, CS_ERR_TRY_AGAIN = 1, 6
KIB = 1024
PATIENCE = 60


class Name(ctypes.Structure):
    """struct cpg_name."""
    _fields_ = [("length", ctypes.c_uint32), ("value", ctypes.c_char * 128)]


def insist(call, *args):
    """Calls until the answer is another than CS_ERR_TRY_AGAIN; it must be CS_OK."""
    until = time.monotonic() + PATIENCE
    while (err := call(*args)) == CS_ERR_TRY_AGAIN and time.monotonic() < until:
        time.sleep(0.002)
    if err != CS_OK:
        raise SystemExit(f"{call.__name__}: error {err}")


def hold(count):
    """The process that has the handles: says "ready" once all are members, ends with its input."""
    cpg = ctypes.CDLL("libcpg.so.4")
    handles = []
    for i in range(count):
        handle = ctypes.c_uint64()
        insist(cpg.cpg_initialize, ctypes.byref(handle), None)
        text = f"idle {i}".encode()
        insist(cpg.cpg_join, handle, ctypes.byref(Name(len(text), text)))
        handles.append(handle)
    for handle in handles:
        insist(cpg.cpg_dispatch, handle, 2)
    print("ready", flush=True)
    sys.stdin.read()


def come_and_go(count):
    """The process whose handles do not last: a tenth of them ahead, "ready", a line of
    input, then all of them, "ready" again."""
    cpg = ctypes.CDLL("libcpg.so.4")
    name = Name(4, b"pass")
    for n in (max(count // 10, 1), count):
        for _ in range(n):
            handle = ctypes.c_uint64()
            insist(cpg.cpg_initialize, ctypes.byref(handle), None)
            insist(cpg.cpg_join, handle, ctypes.byref(name))
            insist(cpg.cpg_finalize, handle)
        print("ready", flush=True)
        sys.stdin.readline()


def settled(cluster):
    """Resident memory once it no longer changes [bytes]: one look may meet a daemon that does not
    run."""
    last, same = cluster.memory(1), 0
    for _ in range(50):
        time.sleep(0.2)
        now = cluster.memory(1)
        same = same + 1 if now == last else 0
        if same == 3:
            break
        last = now
    return last


def idle(kind, transport, count):
    """Memory of a daemon before and with so many idle handles, less the hugepages that are
    within its budget [bytes]."""
    with netns.Cluster({1: kind}, transport=transport) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        before, huge = settled(cluster), cluster.hugepages(1)
        if count == 0:
            return before, before
        holder = cluster.popen(1, [sys.executable, os.path.abspath(__file__), "--hold", str(count)],
                               kind.load_env(), stdin=-1, stdout=-1, text=True)
        if holder.stdout.readline() != "ready\n":
            raise netns.NetnsError(f"{kind.name} does not take {count} handles")
        after = settled(cluster) - cluster.budgeted(1, huge)
        holder.stdin.close()
        holder.wait(60)
        return before, after


def passed(kind, transport, count):
    """Memory of a daemon before and after so many clients came and went [bytes]. It has seen a few
    before, so that what it takes once for the first ones does not count."""
    with netns.Cluster({1: kind}, transport=transport) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        passer = cluster.popen(1, [sys.executable, os.path.abspath(__file__), "--pass", str(count)],
                               kind.load_env(), stdin=-1, stdout=-1, text=True)
        sizes = []
        for _ in range(2):
            if passer.stdout.readline() != "ready\n":
                raise netns.NetnsError(f"{kind.name} does not take {count} clients in turn")
            sizes.append(settled(cluster))
            passer.stdin.write("\n")
            passer.stdin.flush()
        passer.wait(60)
        return sizes


def loaded(kind, transport, bench, seconds):
    """Memory of a daemon after load, its clients gone [bytes]."""
    with netns.Cluster({1: kind}, transport=transport) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        for size in ("64", "64K"):
            cluster.run(1, [bench, "throughput", "-m", "1", "-s", size, "-d", str(seconds)])
        return settled(cluster)


def table(systems, args):
    """Measures everything; prints a line a row. Returns what is wrong with coronetd's."""
    bad = []
    print(f"{'':24}" + "".join(f"{kind.name:>28}" for kind in systems), flush=True)
    for count in args.handles:
        cells = []
        for kind in systems:
            before, after = idle(kind, args.transport, count)
            each = (after - before) / count if count else 0
            cells.append(f"{after // KIB:,} KiB" + (f" ({each / KIB:,.1f} each)" if count else ""))
            if kind.name == "coronet" and each > args.limit * KIB:
                bad.append(f"with {count} idle handles coronetd uses {each / KIB:.1f} KiB for "
                           f"each, more than {args.limit}")
        print(f"{count:>6} idle handles     " + "".join(f"{cell:>28}" for cell in cells),
              flush=True)
    cells = []
    for kind in systems if args.passing else ():
        # Each costs Corosync tens of milliseconds.
        count = args.passing if kind.name == "coronet" else max(args.passing // 10, 1)
        before, after = passed(kind, args.transport, count)
        each = (after - before) / count
        cells.append(f"{after // KIB:,} KiB ({count} x {each:,.1f} B)")
        if kind.name == "coronet" and each > args.remains:
            bad.append(f"of each of {args.passing} clients that came and went {each:.1f} B remain, "
                       f"more than {args.remains:g}")
    if cells:
        print(f"{'came and went':24}" + "".join(f"{cell:>28}" for cell in cells),
              flush=True)
    cells = [loaded(kind, args.transport, args.bench, args.seconds) for kind in systems]
    print(f"{'after load':24}" + "".join(f"{cell // KIB:>24,} KiB" for cell in cells), flush=True)
    return bad


def parse():
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--build", metavar="DIR", help="meson build folder")
    p.add_argument("--handles", default="0,25,300,1000", metavar="N,...",
                   help="idle handles of each row (0,25,300,1000)")
    p.add_argument("--limit", type=float, default=64, metavar="KIB",
                   help="most that an idle handle may cost coronetd (64)")
    p.add_argument("--passing", type=int, default=20000, metavar="N",
                   help="clients that come and go, a tenth of them for corosync; 0: leave it "
                        "out (20000)")
    p.add_argument("--remains", type=float, default=16, metavar="BYTES",
                   help="most that may remain of each of them in coronetd (16)")
    p.add_argument("--seconds", type=float, default=3, help="length of each load (3)")
    p.add_argument("--transport", default="udpu", choices=["udpu", "udp"])
    p.add_argument("--only", choices=["coronet", "corosync"], help="one system")
    p.add_argument("--hold", type=int, help=argparse.SUPPRESS)
    p.add_argument("--pass", type=int, dest="come_and_go", help=argparse.SUPPRESS)
    args = p.parse_args()
    args.handles = [int(n) for n in args.handles.split(",")]
    return args


def main():
    args = parse()
    # Each handle takes a few descriptors, of the client as of the daemon.
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65536), hard))
    if args.hold is not None:
        return hold(args.hold)
    if args.come_and_go is not None:
        return come_and_go(args.come_and_go)
    args.build = os.path.abspath(args.build)
    args.bench = f"{args.build}/apps/bench/coronet-bench"
    isolate.enter_or_skip()
    systems = []
    if args.only != "coronet":
        systems.append(netns.Corosync())
    if args.only != "corosync":
        systems.append(netns.Coronet.of_build(args.build))
    bad = table(systems, args)
    print("\n".join(bad))
    return 1 if bad else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except netns.NetnsError as e:
        print(f"memory: {e}", file=sys.stderr)
        sys.exit(1)
