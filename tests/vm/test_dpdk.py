#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three daemons over DPDK on three emulated NICs of one segment, with real poll-mode drivers, on
vfio with hugepages: ordered load, a node killed and back, a cable pulled and plugged in again; with
--full and two NICs a node, of two models, pulled cables that cost nothing. And the system
calls of poll threads that spin, and their allocations: none for a packet."""

import os
import signal
import subprocess
import sys
import time

import vmtest
from guest_ring import INTERRUPTS, NODES, Ring
from vmtest import Failed

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../integration/lib"))
import netns      # pylint: disable=wrong-import-position
import polltrace  # pylint: disable=wrong-import-position

HUGEPAGES = 160
# While the first byte of this file of the guest is 1, poll threads may not allocate.
FLAG = "/run/no-malloc"


def ring(g, build, model, pci, cable):
    """The whole run on one model of NIC; cable: name of the third NIC."""
    r = Ring(g, build, model, pci)
    for i in NODES:
        r.start(i)
    r.wait(3, NODES)
    for i in NODES:
        r.client(i)
    time.sleep(5)
    r.fault()
    r.daemons[2].signal(signal.SIGKILL)
    r.daemons[2].wait(30)
    r.wait(2, (1, 3))
    r.start(2)
    r.wait(3, NODES)
    r.client(2)
    time.sleep(3)
    r.fault()
    g.link(cable, False)
    r.wait(2, (1, 2))
    r.fault()
    g.link(cable, True)
    r.wait(3, NODES)
    time.sleep(3)
    text = r.verdict()
    if model in INTERRUPTS and any(r.counter(i, "dpdk.0.sleeps") < 100 for i in NODES):
        raise Failed("a node does not sleep on its device's interrupt")
    if "refuses dpdk.port.pause_frames" in r.daemons[1].text:
        raise Failed(r.daemons[1].text)
    r.stop()
    return text


def two_ports(g, build, pci, second):
    """Two NICs a node: the cable of either pulled and plugged in under load, in one ring. pci,
    second: addresses of the links' NICs; NIC n2 is the third of link 0, n5 that of link 1."""
    r = Ring(g, build, "two-ports", pci, second)
    for i in NODES:
        r.start(i)
    r.wait(3, NODES)
    for i in NODES:
        r.client(i)
    time.sleep(2)
    before = r.sequence()
    for link, cable in ((0, "n2"), (1, "n5")):
        g.link(cable, False)
        r.shows(3, link, ["silent"])
        r.shows(3, 1 - link, ["used"])
        time.sleep(2)
        g.link(cable, True)
        r.shows(3, link, ["used", "ready"])
        time.sleep(2)
    if r.sequence() != before:
        raise Failed(f"the ring was {before}, and is {r.sequence()}")
    text = r.verdict()
    r.stop()
    return text


def silence(g, build, pci, n):
    """Two nodes that spin on real drivers order n messages: the calls of their poll threads in the
    meantime. One allocation ends a daemon."""
    r = Ring(g, build, "silence", pci, spin=True)
    r.watch = {"LD_PRELOAD": os.path.join(build, "tests", "integration", "libno_malloc.so"),
               "CORONET_TEST_NO_MALLOC": FLAG}
    bench = os.path.join(build, "apps", "bench", "coronet-bench")

    def load(count):
        g.run([bench, "throughput", "-n", str(count), "-s", "64", "--spin", "--timeout", "120"],
              env=r.env(1), timeout=1800)

    def bursts():
        for i, daemon in r.daemons.items():
            if daemon.poll() is not None:
                raise Failed(f"node {i} has ended with {daemon.poll()}:\n{daemon.text[-3000:]}\n"
                             f"the guest's kernel:\n{g.console_tail()}")
        return sum(r.counter(i, "dpdk.0.tx_bursts") for i in (1, 2))

    def forbid(on):
        g.run(["sh", "-c", f"printf '\\{int(on)}' | dd of={FLAG} conv=notrunc status=none"])

    forbid(False)
    for i in (1, 2):
        r.start(i)
    r.wait(2, (1, 2))
    load(1000)  # what is done once
    before = bursts()
    tids = g.run(["sh", "-c", "grep -l coronet-poll /proc/[0-9]*/task/*/comm"]).text.split()
    tids = [path.split("/")[4] for path in tids]
    tracer = g.popen(["strace", "-qq", "-ff", "-o", "/run/share/silence/calls"]
                     + [a for t in tids for a in ("-p", t)])
    deadline = time.monotonic() + 60
    while any("TracerPid:\t0\n" in g.run(["cat", f"/proc/{t}/status"]).text for t in tids):
        if tracer.poll() is not None or time.monotonic() > deadline:
            raise Failed(f"strace does not attach: {tracer.text}")
        time.sleep(0.1)
    forbid(True)
    load(n)
    forbid(False)
    tracer.signal(signal.SIGINT)
    tracer.wait(60)
    calls = []
    for t in tids:
        with open(os.path.join(r.dir, f"calls.{t}"), encoding="utf-8") as f:
            calls += f.read().splitlines()
    try:
        text = polltrace.judge(calls, n, bursts() - before)
    except ValueError as e:
        raise Failed(str(e)) from None
    r.stop()
    return f"{n} messages; {len(tids)} threads: {text}"


def main():
    args = vmtest.arguments(__doc__)
    daemon = netns.Coronet.of_build(args.build).daemon
    said = subprocess.run([daemon, "--version"], capture_output=True, text=True, check=True).stdout
    if "transport dpdk: yes" not in said:
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(vmtest.NOT_RUN)
    models = ["vmxnet3", "e1000e", "virtio"] if args.full or args.only else ["vmxnet3"]
    nics = [f"{m}@{k}" for k, m in enumerate(models) for _ in NODES]
    with vmtest.boot_or_skip(nics=nics, iommu=True, hugepages=HUGEPAGES) as g:
        g.run(["vmctl", "bind", "vfio-pci"])
        rows = [line.split() for line in g.run(["vmctl", "nics"]).text.splitlines()]
        pci = {m: [row[1] for row in rows[3 * k:3 * k + 3]] for k, m in enumerate(models)}
        both = [("two ports", lambda: two_ports(g, args.build, pci["vmxnet3"], pci["e1000e"]))]
        vmtest.parts(g, args, [
            (m, lambda m=m, k=k: ring(g, args.build, m, pci[m], f"n{3 * k + 2}"))
            for k, m in enumerate(models)]
            + (both if args.full or args.only else [])
            + [("silence", lambda: silence(g, args.build, pci["vmxnet3"],
                                           1000000 if args.full else 100000))])


if __name__ == "__main__":
    main()
