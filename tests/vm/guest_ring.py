# SPDX-License-Identifier: BSD-3-Clause
"""Three daemons over DPDK on the guest's emulated cards."""

import os
import re
import signal
import time

from vmtest import HERE, Failed  # first, because it puts tests/integration/lib on the import path
import netns
import vscheck
from checks import Unsafe

NODES = (1, 2, 3)
TOKEN_MS = 1500
# For a ring to form, where others leave the guest little of the processors [s].
PATIENCE = 180
# Models whose receive interrupt DPDK can sleep on.
INTERRUPTS = ("vmxnet3", "virtio")
# A daemon renews its counters at least so often [s].
COUNTER_LAG = 0.2
# Fewer deliveries than these say nothing about their order.
DELIVERIES_MIN = 500


def counter_reader(g):
    """The guest's process of counters.py. It is started again if a failed part has ended it."""
    argv = ["/usr/bin/python3", "-IS", os.path.join(HERE, "counters.py")]
    running = [p for p in g.processes.values() if p.argv == argv and p.poll() is None]
    return running[0] if running else g.popen(argv, has_input=True, nice=g.nice)


def deliveries(path):
    """How many messages a client has written into its trace so far."""
    if not os.path.exists(path):
        return 0
    with open(path, encoding="ascii") as f:
        return sum(line.startswith("M ") for line in f)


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
        self.killed = []  # traces of clients that were killed on purpose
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
        pause = "\t\tpause_frames: off\n" * (self.model == "e1000e")
        ports = (f"\tport {{\n\t\tdevice: {self.pci[i - 1]}\n{pause}"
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

    def peek(self, i, *names):
        """Counters as the node has last published them; None for each if it does not answer."""
        line = counter_reader(self.g).ask(" ".join([self.env(i)["CORONET_RUNTIME_DIR"], *names]))
        return [None if word == "-" else int(word) for word in line.split()]

    def fresh(self, i, *names):
        """Counters that the node has published after this call has begun; None for each that its
        release lacks."""
        stale, deadline = None, time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            steps, *values = self.peek(i, "core.steps", *names)
            if stale and steps and steps != stale:
                return values
            stale = stale or steps
            time.sleep(COUNTER_LAG)
        raise Failed(f"node {i} publishes no counters:\n{self.daemons[i].text[-2000:]}")

    def counters(self, i, *names):
        """The same, of counters that it must have."""
        if None in (values := self.fresh(i, *names)):
            raise Failed(f"node {i} lacks one of {names}:\n{self.daemons[i].text[-2000:]}")
        return values

    def counter(self, i, name):
        """One such counter."""
        return self.counters(i, name)[0]

    def env(self, i):
        """Of the daemon and of its clients."""
        return {"CORONET_RUNTIME_DIR": f"/run/coronet-{self.model}-{i}",
                "LD_LIBRARY_PATH": self.kind.libdir}

    def argv(self, i):
        """The command line of a daemon."""
        folder = f"/run/share/{self.model}/n{i}"
        return [self.kind.daemon, "-f", "-c", f"{folder}/conf", "-n", str(i), "-E",
                f"{folder}/engines"]

    def start(self, *nodes):
        """Starts daemons together, and waits until their devices are up."""
        for i in nodes:
            self.daemons[i] = self.g.popen(self.argv(i), env={**self.env(i), **self.watch})
        for i in nodes:
            self._wait_started(i)

    def _wait_started(self, i):
        deadline = time.monotonic() + PATIENCE
        while self.members(i) is None:
            if self.daemons[i].poll() is not None or time.monotonic() > deadline:
                raise Failed(f"node {i} does not come up:\n{self.daemons[i].text[-2000:]}")
            time.sleep(0.2)

    def members(self, i):
        """Members of the node's ring; None if it does not answer."""
        return self.peek(i, "ring.members")[0]

    def sequence(self):
        """Number of the ring, as each node has it."""
        return [self.counter(i, "ring.seq") for i in NODES]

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

    def client(self, i, *options):
        """A client that sends throughout; the options are vsclient's."""
        n = len(self.clients) + 1
        name = f"{self.model}/trace-{n}"
        self.paths.append(os.path.join(self.g.share_dir, name))
        self.clients.append(self.g.popen(
            [self.client_program, "--out", f"/run/share/{name}", "--seed", str(n), "--rate", "40",
             *options], env=self.env(i)))

    def kill_last_client(self):
        self.killed.append(self.paths[-1])
        self.clients[-1].signal(signal.SIGKILL)
        self.clients[-1].wait(PATIENCE)

    def fault(self):
        """Notes that a fault begins now, by the guest's clock."""
        self.faults.append(float(self.g.run(["cat", "/proc/uptime"]).text.split()[0]))

    def verdict(self):
        """Ends the clients and checks what they have got."""
        deadline = time.monotonic() + PATIENCE
        while sum(map(deliveries, self.paths)) < DELIVERIES_MIN and time.monotonic() < deadline:
            time.sleep(0.2)
        for c in self.clients:
            c.signal(signal.SIGTERM)
        for c in self.clients:
            c.wait(60)
        killed = [vscheck.Log(path).me[1] for path in self.killed]
        found = vscheck.check(self.paths, self.faults, self.token_ms, killed)
        text = vscheck.summary(self.paths)
        if found:
            raise Unsafe("\n".join(found + [text]))
        if int(text.split(" and got ")[1].split(",")[0]) < DELIVERIES_MIN:
            raise Failed(f"too little went through to say anything: {text}")
        return text

    def stop(self):
        """Ends all daemons."""
        for d in self.daemons.values():
            if d.poll() is None:
                d.signal(signal.SIGTERM)
        for d in self.daemons.values():
            d.wait(60)
