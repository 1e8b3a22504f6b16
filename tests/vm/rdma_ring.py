# SPDX-License-Identifier: BSD-3-Clause
"""Three daemons on the guest's soft RoCE devices, which `vmctl rxe 3` makes."""

import functools
import os
import re
import time

import guest_ring
from guest_ring import NODES, PATIENCE
from vmtest import Failed
import netns

TOKEN_MS = 3000  # the default
TOKEN_BYTES = 57
SANITIZERS = {"ASAN_OPTIONS": "detect_leaks=1:detect_stack_use_after_return=1",
              "UBSAN_OPTIONS": "halt_on_error=1:print_stacktrace=1"}
HOP_ROUNDS = 2000


def address(i, link=0):
    """Of node i; its device is rxe<i-1>, its network device e<i-1>, its bridge port b<i-1>.
    On link 1 those numbers are higher by 10."""
    return f"10.9.{10 * link}.{9 + i}"


@functools.cache
def add_fabric(g, link):
    """Makes the devices of a link, once in a guest."""
    g.run(["vmctl", "rxe", len(NODES), "--fabric", link], timeout=2 * PATIENCE)


class Ring(guest_ring.Ring):
    """The daemons and their clients in the guest, over soft RoCE."""

    token_ms = TOKEN_MS

    def __init__(self, g, build, data, idle, name=None, **totem):
        self.data, self.totem = data, {"idle": idle, **totem}
        if idle == "yield":
            # Idle poll threads would take most of both CPUs from the programs that have work.
            self.totem["poll_core"] = 1
        super().__init__(g, build, name or f"{data}-{idle}", None)

    def conf(self, i):
        """The configuration file of a node."""
        text = netns.conf_text({n: address(n) for n in NODES}, "rdma", self.totem)
        return text + (f"ipc {{\n\thugepages: no\n}}\nrdma {{\n\tdata: {self.data}\n"
                       f"\tdevice: rxe{i - 1}\n}}\n")

    def env(self, i):
        """The same; sanitizers stop at the first finding."""
        return {**super().env(i), **{k: os.environ.get(k, v) for k, v in SANITIZERS.items()}}

    def stat(self, i, name):
        """A counter of node i; None if its release has none of that name."""
        return self.fresh(i, f"rdma.{name}")[0]

    def timeouts(self, i):
        """How often node i has lost the token, or waited out the consensus or a silence."""
        lost, detected, consensus, silent = self.counters(
            i, "memb.operational_token_lost", "memb.failures_detected", "memb.consensus_timeouts",
            "detector.silent")
        return [lost - detected, consensus, silent]

    def wait_stat(self, i, name, wanted, seconds=PATIENCE):
        """Waits until a counter has a value."""
        deadline = time.monotonic() + seconds
        while self.peek(i, f"rdma.{name}") != [wanted]:
            if time.monotonic() > deadline:
                raise Failed(f"node {i}: rdma.{name} is {self.stat(i, name)}, not {wanted}:\n"
                             + "".join(self.story(n) for n in NODES)
                             + self.g.run(["rdma", "res", "show", "cm_id"]).text)
            time.sleep(0.2)

    def story(self, i):
        """What node i says of itself."""
        said = [self.g.run([self.coronet, "rdma", what], env=self.env(i), check=False).text
                for what in ("status", "stats")]
        return f"node {i}:\n" + "".join(said) + self.daemons[i].text[-1000:]

    def up(self):
        """Starts all daemons, and waits for their ring."""
        self.start(*NODES)
        self.form()

    def form(self, count=3, nodes=NODES):
        """Waits for a ring, all of whose nodes are connected to each other."""
        self.wait(count, nodes)
        for i in nodes:
            self.wait_stat(i, "connected", count - 1)

    def without(self, node, since):
        """How long after the time `since` the other nodes' clients saw a ring without this one
        [ms]. They write it down soon after."""
        deadline = time.monotonic() + 60
        while True:
            first = self.first_without(node, since)
            if len(first) == len(NODES) - 1:
                return max(first.values()) * 1000
            if time.monotonic() > deadline:
                raise Failed(f"only clients of {list(first)} saw a ring without node {node}")
            time.sleep(0.2)

    def first_without(self, node, since):
        """{other node: how long after that its clients saw such a ring [s]}, as written so far."""
        first = {}
        for path in self.paths:
            times, own = [], None
            with open(path, encoding="ascii") as f:
                for line in f:
                    w = line.split()
                    own = w[2] if w and w[0] == "H" else own
                    if w and w[0] == "T" and int(w[1]) / 1e6 >= since:
                        if str(node) not in w[4].split(","):
                            times.append(int(w[1]) / 1e6 - since)
            if own != str(node) and times:
                first[own] = max(first.get(own, 0), times[0])
        return first


class Patient(Ring):
    """The default retries end a connection when the host stops a guest's CPU for 0.4 s."""

    def conf(self, i):
        return super().conf(i).replace("rdma {\n", "rdma {\n\tack_timeout: 19\n")


def resources(g):
    """{device: what the kernel counts of its queue pairs, identifiers, memory regions...}."""
    lines = [line.split(": ") for line in g.run(["rdma", "res", "show"]).text.splitlines()]
    return {words[1]: words[2].strip() for words in lines}


def stuck_connections(g):
    """Queue pairs that are ready to send, but for two seconds neither retransmit what their peer
    lacks nor fail. Soft RoCE of Linux 6.1 leaves one so if its port goes down while it waits for
    an acknowledgement. Returns their devices and numbers."""
    def unacknowledged():
        found = re.findall(r"link (\S+) lqpn (\d+) rqpn (\d+) type RC state RTS "
                           r"rq-psn (\d+) sq-psn (\d+)", g.run("rdma res show qp".split()).text)
        expected = {(own, peer, psn) for _, own, peer, psn, _ in found}
        return {(device, own, psn) for device, own, peer, _, psn in found
                if (peer, own, psn) not in expected
                and any(end[:2] == (peer, own) for end in expected)}

    before = unacknowledged()
    time.sleep(2)
    return [f"{device} {own}" for device, own, _ in sorted(before & unacknowledged())]


def receives_no_requests(g, device, peer):
    """For five seconds both devices send connection requests, but the kernel of the first receives
    no request and no answer. Soft RoCE of Linux 6.1 can stay in that state after a port was down
    and without its address, whichever program uses it next."""
    def counts():
        names = [(device, "cm_tx_msgs/req"), (peer, "cm_tx_msgs/req"),
                 *((device, f"cm_rx_msgs/{kind}") for kind in ("req", "rep", "rej"))]
        paths = [f"/sys/class/infiniband/{owner}/ports/1/{name}" for owner, name in names]
        return [int(word) for word in g.run(["cat", *paths]).text.split()]

    before = counts()
    time.sleep(5)
    sent, peer_sent, *received = (now - then for now, then in zip(counts(), before))
    return sent > 0 and peer_sent > 0 and not any(received)


def nothing_left(g, before, devices):
    """Waits until devices have no more than they had before."""
    deadline = time.monotonic() + 30
    while True:
        now = resources(g)
        if all(now[d] == before[d] for d in devices):
            return
        if time.monotonic() > deadline:
            text = "".join(g.run(["rdma", "res", "show", what]).text
                           for what in ("qp", "cm_id", "cq", "mr", "pd", "srq", "ctx"))
            raise Failed(f"left behind: {now}, before {before}:\n{text}")
        time.sleep(0.5)


def ended_well(r):
    """Each daemon that was not killed left with status 0, and no sanitizer has found anything."""
    for i, d in r.daemons.items():
        if d.status != 0 or "Sanitizer" in d.text or "runtime error:" in d.text:
            raise Failed(f"node {i}: status {d.status}:\n{d.text[-8000:]}")
    for c in r.clients:
        if "Sanitizer" in c.text or "runtime error:" in c.text:
            raise Failed(f"a client:\n{c.text[-8000:]}")


def perftest(g, program, rounds):
    """Median of one way by perftest [us], a process on a processor each, as rdma-hop has it."""
    common = [program, "-x", "1", "-s", str(TOKEN_BYTES), "-n", str(rounds), "-F"]
    server = g.popen(["taskset", "-c", "1"] + common + ["-d", "rxe1"])
    deadline = time.monotonic() + 60
    while True:
        client = g.run(["taskset", "-c", "0"] + common + ["-d", "rxe0", address(2)], check=False)
        rows = re.findall(rf"^ {TOKEN_BYTES} +\d+ +(.*)$", client.text, re.M)
        if client.status == 0 and rows:
            server.wait(60)
            return float(rows[0].split()[2])
        if time.monotonic() > deadline or server.poll() is not None:
            raise Failed(f"{program}: {client.text}\n{server.text}")
        time.sleep(0.2)
