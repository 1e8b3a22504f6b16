#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A polling node's poll thread takes no page fault once its clients have joined, and clients cannot
make the node hold more memory for that than ipc.prefault_budget and its control group allow."""

import contextlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

import harness
import netns
import vsrun
from checks import NotRun, Void, expect, expect_equal, outcome
from clusterconf import Knet
from hugepages import reserved

PATIENCE_S = 120
COMPACTION_S = 30
# A compaction costs the nodes a few dozen faults, and a queue that is not prefaulted hundreds.
EXCUSED_MAX = 100
KEY = Knet(crypto="openssl")


def poll_thread(cluster, nodeid):
    """Its file of statistics."""
    tasks = Path(f"/proc/{cluster.nodes[nodeid].daemon.pid}/task")
    return next(str(task / "stat") for task in tasks.iterdir()
                if (task / "comm").read_text(encoding="ascii") == "coronet-poll\n")


def counts(cluster, program, embedded):
    """The faults of each node's poll thread, by node and load."""
    if not embedded:
        cluster.start()
        cluster.wait_ring([1, 2])
    outputs = {nodeid: Path(node.dir, "faults") for nodeid, node in cluster.nodes.items()}
    members = []
    for nodeid, node in cluster.nodes.items():
        words = (["embedded", node.conf, node.kind.engine_dir(node)] if embedded
                 else ["daemon", poll_thread(cluster, nodeid)])
        with outputs[nodeid].open("w", encoding="ascii") as out:
            members.append(cluster.popen(nodeid, [program, *words], stdout=out,
                                         stderr=subprocess.STDOUT))

    def said():
        return {nodeid: path.read_text(encoding="ascii") for nodeid, path in outputs.items()}

    def is_done():
        expect(all(member.poll() is None for member in members), lambda: f"an end: {said()}")
        return all(text.endswith("done\n") for text in said().values())

    vsrun.wait_for(is_done, PATIENCE_S, "the loads do not end")
    return {f"node {nodeid}, {load}": int(count) for nodeid, text in said().items()
            for load, count in re.findall(r"(?m)^(.+): (\d+)$", text)}


def not_zero(found):
    return {load: count for load, count in found.items() if count}


def pages_moved():
    """By the kernel, since the host has started. Each page that it moves is unmapped meanwhile."""
    found = re.search(r"pgmigrate_success (\d+)", Path("/proc/vmstat").read_text(encoding="ascii"))
    return int(found[1]) if found else 0


def wait_for_compaction():
    """Until no page has moved for two seconds. The kernel compacts in steps of half a second."""
    moved, deadline = None, time.monotonic() + COMPACTION_S
    while moved != (moved := pages_moved()) and time.monotonic() < deadline:
        time.sleep(2)


def expect_no_faults(found, moved):
    """moved: pages that the kernel has moved meanwhile. Each can cost a fault that says nothing
    about the node, so the play is void. A fault that a node always takes shows in the next."""
    expect_equal("loads", len(found), 10)
    if 0 < sum(found.values()) <= min(moved, EXCUSED_MAX):
        raise Void(f"the kernel has moved {moved} pages, beside the faults {not_zero(found)}")
    expect_equal(f"page faults, while the kernel moved {moved} pages", not_zero(found), {})


def plain_program(args):
    program = f"{args.build}/tests/integration/page_faults"
    if re.search(r"lib[at]san", subprocess.run(["ldd", program], capture_output=True, text=True,
                                               check=True).stdout):
        raise NotRun("a sanitizer's own memory takes page faults")
    return program


def no_faults(args, embedded, kind=netns.Coronet, transport="udpu", hugepages="no"):
    program = plain_program(args)
    with contextlib.ExitStack() as stack:
        if hugepages == "yes" and not stack.enter_context(reserved(128)):
            raise NotRun("the host does not give hugepages")
        kinds = {nodeid: kind.of_build(args.build) for nodeid in (1, 2)}
        before = pages_moved()
        with netns.Cluster(kinds, transport, totem={"idle": "yield"},
                           extra=f"ipc {{\n\thugepages: {hugepages}\n}}\n") as cluster:
            found = counts(cluster, program, embedded)
        moved = pages_moved() - before
    try:
        expect_no_faults(found, moved)
    except Void:
        wait_for_compaction()
        raise
    return "none in five loads on both nodes"


def planted_faults(_args):
    """A compaction excuses no more faults than it has moved pages, and never hundreds."""
    for faults, moved, wanted in ((0, 50, "ok"), (30, 50, "Void"), (1, 0, "Failed"),
                                  (51, 50, "Failed"), (300, 5000, "Failed")):
        found = dict(enumerate([faults] + [0] * 9))
        expect_equal(f"{faults} faults beside {moved} moved pages",
                     outcome(partial(expect_no_faults, found, moved)), wanted)


def resident_clients(cluster):
    """How many clients' direct queues have pages. Nothing here uses those queues."""
    smaps = Path(f"/proc/{cluster.nodes[1].daemon.pid}/smaps").read_text(encoding="ascii")
    sizes = re.findall(r"memfd:coronet-direct.*\n(?:.*\n)*?Rss: +(\d+)", smaps)
    return sum(int(kib) != 0 for kib in sizes) // 2  # each is mapped twice


@contextlib.contextmanager
def one_node(args, idle, budget_mib, prefix=()):
    with netns.Cluster({1: netns.Coronet.of_build(args.build)}, totem={"idle": idle},
                       extra=f"ipc {{\n\tprefault_budget: {budget_mib}\n}}\n") as cluster:
        cluster.start(prefix=prefix)
        cluster.wait_ring([1])
        yield cluster


def hold(cluster, count):
    """A process with so many handles of libcpg."""
    holder = cluster.popen(1, [sys.executable, f"{harness.LIB}/cpgcall.py", "hold", str(count)],
                           cluster.nodes[1].kind.load_env(), stdin=subprocess.PIPE,
                           stdout=subprocess.PIPE, text=True)
    expect_equal(f"the holder of {count} handles", holder.stdout.readline(), "ready\n")
    return holder


def end(cluster, holder):
    holder.kill()
    holder.wait()
    maps = Path(f"/proc/{cluster.nodes[1].daemon.pid}/maps")
    vsrun.wait_for(lambda: "coronet-direct" not in maps.read_text(encoding="ascii"), PATIENCE_S,
                   "the queues of a dead client stay")


def budget(args):
    with one_node(args, "yield", 17) as cluster:
        for _ in range(2):  # the second holder gets what the first has given back
            holder = hold(cluster, 8)
            expect_equal("resident clients", resident_clients(cluster), 3)
            end(cluster, holder)
        cluster.wait_log(1, "the prefault budget is spent")
        expect_equal("lines", cluster.log_text(1).count("the prefault budget is spent"), 1)
    for idle, budget_mib in ("block", 17), ("yield", 0):
        with one_node(args, idle, budget_mib) as cluster:
            hold(cluster, 2)
            expect_equal(f"resident clients with {idle}", resident_clients(cluster), 0)
    return "3 of 8 clients within 17 MiB; none on a node that sleeps, or without a budget"


def killed_clients(args):
    """Several processes attach without a pause, so that a kill meets some in the node's queue."""
    attach = ("import ctypes\ncpg, handle = ctypes.CDLL('libcpg.so.4'), ctypes.c_uint64()\n"
              "while cpg.cpg_initialize(ctypes.byref(handle), None) == 1:\n"
              "    print(flush=True)\n    cpg.cpg_finalize(handle)\n")
    with one_node(args, "yield", 40) as cluster:
        env = cluster.nodes[1].kind.load_env()
        for _ in range(5):
            clients = [cluster.popen(1, [sys.executable, "-c", attach], env, stdout=subprocess.PIPE)
                       for _ in range(6)]
            for client in clients:
                expect(client.stdout.readline(), "a client cannot attach beside the others")
            for client in clients:
                client.send_signal(signal.SIGKILL)
        end(cluster, hold(cluster, 1))
        hold(cluster, 9)
        expect_equal("resident clients", resident_clients(cluster), 8)
    return "the whole budget has come back after 30 kills"


@contextlib.contextmanager
def memory_group(mib):
    """A new child of this process's control group. Yields the words that run a program in it."""
    groups = Path("/proc/self/cgroup").read_text(encoding="ascii")
    v1 = re.search(r"(?m)^\d+:memory:(.*)$", groups)
    own = f"memory{v1[1]}" if v1 else groups.partition("0::")[2].strip()
    try:
        group = Path(tempfile.mkdtemp(prefix="coronet-", dir=f"/sys/fs/cgroup/{own}"))
    except OSError as e:
        raise NotRun(f"no control group can be made: {e}") from e
    try:
        limit = group / ("memory.limit_in_bytes" if v1 else "memory.max")
        if not limit.exists():
            raise NotRun("a new control group has no memory controller")
        limit.write_text(str(mib << 20), encoding="ascii")
        yield ["sh", "-c", 'echo 0 >"$0" && exec "$@"', str(group / "cgroup.procs")]
    finally:
        procs = group / "cgroup.procs"
        vsrun.wait_for(lambda: not procs.read_text(encoding="ascii"), PATIENCE_S,
                       "processes stay in the control group")
        group.rmdir()


def limited(args, mib, whose):
    """The queues of all these clients would exceed the limit."""
    plain_program(args)
    with memory_group(mib) as prefix, one_node(args, "yield", 1024, prefix) as cluster:
        hold(cluster, 150)
        cluster.wait_log(1, f"The memory of {whose} is not prefaulted.*the control group's")
        expect_equal("lines", cluster.log_text(1).count("is not prefaulted"), 1)
        expect(cluster.alive(1), "the daemon has ended")
        resident = resident_clients(cluster)
    expect_equal("some clients are resident", resident != 0, whose != "the node")
    expect(5 * resident <= mib // 4, f"{resident} clients are resident")
    return f"{resident} of 150 idle clients are resident within {mib} MiB"


def reservations(args):
    plain_program(args)
    kind = netns.Coronet.of_build(args.build)
    with netns.Cluster({1: kind}, totem={"idle": "yield"}) as cluster:
        node = cluster.nodes[1]
        said = cluster.run(1, [f"{args.build}/tests/integration/reservations", node.conf,
                               kind.engine_dir(node)]).stdout
    expect("resident pages: 0\n" in said, said)
    expect("The node's heap is not prefaulted" in said, said)
    return "what another thread maps while a node opens stays untouched"


def main():
    args = vsrun.arguments(__doc__)
    forms = {"udpu": {}, "udp": {"transport": "udp"}, "hugepages": {"hugepages": "yes"},
             "a key": {"transport": KEY},
             "DPDK with a key": {"kind": netns.CoronetDpdk, "transport": KEY},
             "AF_XDP": {"kind": netns.CoronetXdp}}
    parts = {f"{'embedded' if embedded else 'daemon'}, {name}":
             partial(no_faults, embedded=embedded, **form)
             for name, form in forms.items() for embedded in (False, True)}
    parts |= {"planted faults": planted_faults,
              "budget": budget, "killed clients": killed_clients, "reservations": reservations,
              "limit at the start": partial(limited, mib=64, whose="the node"),
              "limit for clients": partial(limited, mib=640, whose="further clients")}
    if vsrun.sanitized(args.build):  # its own memory takes page faults
        parts = {name: parts[name] for name in ("budget", "killed clients")}
    vsrun.parts(args, parts.items())


if __name__ == "__main__":
    main()
