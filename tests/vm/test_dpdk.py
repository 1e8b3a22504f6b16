#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three daemons over DPDK on three emulated NICs of one segment, with real poll-mode drivers, on
vfio with hugepages: ordered load, a node killed and back, a cable pulled and plugged in again; with
--full and two NICs a node, of two models, pulled cables that cost nothing. And the system
calls of poll threads that spin, and their allocations: none for a packet."""

import os
import re
import signal
import subprocess
import sys
import time

import vmtest
from vmtest import Failed

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import netns      # pylint: disable=wrong-import-position
import polltrace  # pylint: disable=wrong-import-position
import vscheck    # pylint: disable=wrong-import-position

NODES = (1, 2, 3)
HUGEPAGES = 160
TOKEN_MS = 1500
# For a ring to form, where others leave the guest little of the processors [s].
PATIENCE = 180
# Models whose receive interrupt DPDK can sleep on.
INTERRUPTS = ("vmxnet3", "virtio")
# While the first byte of this file of the guest is 1, poll threads may not allocate.
FLAG = "/run/no-malloc"


class Ring:
    """The daemons and their clients in the guest, on the NICs of one model."""

    token_ms = TOKEN_MS

    def __init__(self, g, build, model, pci, second=None, spin=False):
        self.g, self.model, self.pci, self.second, self.spin = g, model, pci, second, spin
        self.kind = netns.Coronet.of_build(build)
        self.client_program = os.path.join(build, "tests", "integration", "vsclient")
        self.coronet = os.path.join(build, "apps", "coronet", "coronet")
        self.dir = os.path.join(g.share_dir, model)
        self.watch = {}  # more variables of the daemons
        self.daemons, self.clients, self.faults, self.paths = {}, [], [], []
        for i in NODES:
            os.makedirs(os.path.join(self.dir, f"n{i}", "engines"))
            for engine in self.kind.engines:
                os.symlink(engine, os.path.join(self.dir, f"n{i}", "engines",
                                                os.path.basename(engine)))
            with open(os.path.join(self.dir, f"n{i}", "conf"), "w", encoding="utf-8") as f:
                f.write(self.conf(i))

    def conf(self, i):
        """The configuration file of a node."""
        # QEMU's own thread, which serves virtio, finds no processor beside threads that poll.
        totem = {"token": TOKEN_MS, "idle": "block" if self.model in INTERRUPTS else "yield"}
        if self.spin:
            totem = {"token": 10 * TOKEN_MS, "idle": "spin", "poll_core": (i - 1) % 2}
        addrs = {n: f"10.77.0.{n}" for n in NODES}
        text = netns.conf_text(addrs, "dpdk", totem)
        ports = (f"\tport {{\n\t\tdevice: {self.pci[i - 1]}\n"
                 f"\t\taddress: 10.77.0.{i}/24\n\t}}\n")
        memory = 64
        if self.second:
            text = re.sub(r"(\t+)ring0_addr: 10\.77\.0\.(\d+)\n",
                          r"\g<0>\1ring1_addr: 10.77.1.\2\n", text)
            # The guest's processors are late by tens of milliseconds now and then.
            ports += (f"\tlink_switch: 50\n\tport {{\n\t\tlinknumber: 1\n"
                      f"\t\tdevice: {self.second[i - 1]}\n\t\tidle: block\n"
                      f"\t\taddress: 10.77.1.{i}/24\n\t}}\n")
            memory = 96
        return text + (f"ipc {{\n\thugepages: no\n}}\ndpdk {{\n\tmemory: {memory}\n"
                       f"\thugepages: yes\n{ports}}}\n")

    def counter(self, i, name):
        """A counter of the node's statistics page."""
        got = self.g.run([self.coronet, "stats", name], env=self.env(i))
        return int(got.text.split()[-1])

    def env(self, i):
        """Of the daemon and of its clients."""
        return {"CORONET_RUNTIME_DIR": f"/run/coronet-{self.model}-{i}",
                "LD_LIBRARY_PATH": self.kind.libdir}

    def argv(self, i):
        """The command line of a daemon."""
        folder = f"/run/share/{self.model}/n{i}"
        return [self.kind.daemon, "-f", "-c", f"{folder}/conf", "-n", str(i), "-E",
                f"{folder}/engines"]

    def start(self, i):
        """A daemon; the next one waits until this one's device is up."""
        self.daemons[i] = self.g.popen(self.argv(i), env={**self.env(i), **self.watch})
        deadline = time.monotonic() + PATIENCE
        while self.members(i) is None:
            if self.daemons[i].poll() is not None or time.monotonic() > deadline:
                raise Failed(f"node {i} does not come up:\n{self.daemons[i].text[-2000:]}")

    def members(self, i):
        """Members of the node's ring; None if it does not answer."""
        got = self.g.run([self.coronet, "stats", "ring.members"], env=self.env(i), check=False)
        words = got.text.split()
        return int(words[-1]) if got.status == 0 and words and words[-1].isdigit() else None

    def sequence(self):
        """Number of the ring, as each node has it."""
        got = [self.g.run([self.coronet, "stats", "ring.seq"], env=self.env(i)) for i in NODES]
        return [p.text.split()[-1] for p in got]

    def shows(self, i, link, words, seconds=60):
        """Waits until `coronet dpdk ports` says one of these of a node's link."""
        deadline = time.monotonic() + seconds
        while True:
            lines = self.g.run([self.coronet, "dpdk", "ports"],
                               env=self.env(i)).text.splitlines()
            if any(f", {w}, MAC" in lines[link] for w in words):
                return
            if time.monotonic() > deadline:
                raise Failed(f"link {link} of node {i} is not {words}: {lines}")
            time.sleep(0.2)

    def wait(self, count, nodes, seconds=PATIENCE):
        """Waits until each of these nodes is in a ring of so many."""
        deadline = time.monotonic() + seconds
        while any(self.members(i) != count for i in nodes):
            if time.monotonic() > deadline:
                logs = "\n".join(f"node {i}: {d.text[-800:]}" for i, d in self.daemons.items())
                raise Failed(f"no ring of {count} within {seconds} s\n{logs}")
            time.sleep(0.2)

    def client(self, i):
        """A client that sends throughout."""
        n = len(self.clients) + 1
        name = f"{self.model}/trace-{n}"
        self.paths.append(os.path.join(self.g.share_dir, name))
        self.clients.append(self.g.popen(
            [self.client_program, "--out", f"/run/share/{name}", "--seed", str(n), "--rate", "40"],
            env=self.env(i)))

    def fault(self):
        """Notes that a fault begins now, by the guest's clock."""
        self.faults.append(float(self.g.run(["cat", "/proc/uptime"]).text.split()[0]))

    def verdict(self):
        """Ends the clients and checks what they have got."""
        for c in self.clients:
            c.signal(signal.SIGTERM)
        for c in self.clients:
            c.wait(60)
        found = vscheck.check(self.paths, self.faults, self.token_ms)
        text = vscheck.summary(self.paths)
        if found:
            raise Failed("\n".join(found + [text]))
        if int(text.split(" and got ")[1].split(",")[0]) < 500:
            raise Failed(f"too little went through to say anything: {text}")
        return text

    def stop(self):
        """Ends all daemons."""
        for d in self.daemons.values():
            if d.poll() is None:
                d.signal(signal.SIGTERM)
        for d in self.daemons.values():
            d.wait(60)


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
        vmtest.parts(args, [
            (m, lambda m=m, k=k: ring(g, args.build, m, pci[m], f"n{3 * k + 2}"))
            for k, m in enumerate(models)]
            + (both if args.full or args.only else [])
            + [("silence", lambda: silence(g, args.build, pci["vmxnet3"],
                                           1000000 if args.full else 100000))])


if __name__ == "__main__":
    main()
