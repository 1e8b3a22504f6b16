#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The order book and the block store on real daemons, under load, through a late join, kills,
partitions and merges: all replicas end equal, and no acknowledged write is lost.

Beside the examples' own load, a thread sends marked writes to every replica. Each mark that was
acknowledged must be in the final state. With --full the faults are repeated in random order. With
a directory, all replicas are killed as well.
"""

import os
import random
import subprocess
import threading
import time

import harness  # noqa: F401
import netns
import vsrun
from checks import expect_equal
from console import Console, ConsoleError, fields, final_states

QUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
NODES = (1, 2, 3)


class OrderBook:
    """A mark is an order that is too low to be matched, with the mark as its quantity."""

    argv = ["order_book", "3"]
    load = "load 5000"
    state = "book"
    marks = 100000

    @staticmethod
    def command(mark):
        return f"buy {1 + mark % 900} {mark}"

    @staticmethod
    def missing(_console, book, acked):
        resting = {word.split("@")[0] for word in book.split()}
        return [mark for mark, line in acked.items()
                if f"{fields(line)['id']}:buy:{mark}" not in resting]


class BlockStore:
    """A mark is a block of its own among those that the load leaves alone."""

    argv = ["block_store", "3", "24"]
    load = "load 1000"
    state = "checksum"
    marks = 1023

    @staticmethod
    def command(mark):
        return f"write {mark} {mark}"

    @staticmethod
    def missing(console, _checksum, acked):
        return [mark for mark in acked if console.ask(f"read {mark}") != str(mark)]


class Service:
    """One example on a cluster, with its load and its marks."""

    def __init__(self, args, cluster, example):
        self.build, self.cluster, self.example = args.build, cluster, example
        self.running = {}
        self.durable = False
        self.sent = []  # (console, write number, mark)
        self.stopping = threading.Event()
        self.marker = threading.Thread(target=self.send_marks, args=(0.3 if args.full else 0.06,),
                                       daemon=True)

    def program(self, node, argv):
        path = os.path.join(self.build, "apps", "examples", argv[0])
        return Console(f"{argv[0]} on node {node}", self.cluster.popen(
            node, [path, *argv[1:]], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE))

    def start(self, node, *options):
        if self.durable:
            options = ("--dir", os.path.join(self.cluster.nodes[node].dir, "replica"))
        self.running[node] = self.program(node, [*self.example.argv, *options])
        self.running[node].ask(self.example.load)

    def send_marks(self, period):
        while not self.stopping.wait(period):
            for console in list(self.running.values()):
                mark = len(self.sent) + 1
                try:
                    answer = mark <= self.example.marks and console.ask(self.example.command(mark))
                except ConsoleError:
                    answer = "sent 0"  # it was killed, perhaps after sending
                if answer and answer.startswith("sent "):
                    self.sent.append((console, int(answer.split()[1]), mark))

    def working(self, *nodes):
        """Waits until exactly these replicas are ready, and each has writes acknowledged."""
        for node in nodes:
            self.running[node].wait_ready(len(nodes))
            self.running[node].report()
        time.sleep(0.3)
        for node in nodes:
            vsrun.wait_for(lambda n=node: self.running[n].report()["writes"] > 0, 60,
                           f"node {node} acknowledges nothing")

    def waiting(self, *nodes):
        """Waits until these replicas have given up, and checks that they acknowledge nothing."""
        for node in nodes:
            self.running[node].wait("waiting", lambda status: status["state"] == "waiting")
            self.running[node].report()
        time.sleep(0.2)
        for node in nodes:
            if self.running[node].report()["writes"] != 0:
                raise vsrun.Unsafe(f"node {node} acknowledges writes without a majority")

    def verdict(self):
        self.stopping.set()
        self.marker.join()
        consoles = list(self.running.values())
        states = final_states(consoles, self.example.state)
        if len(set(states)) != 1:
            raise vsrun.Unsafe(f"the states differ: {[state[:80] for state in states]}")
        acked = {mark: console.outcomes[number] for console, number, mark in self.sent
                 if console.outcomes.get(number, "").startswith("done")}
        lost = self.example.missing(consoles[0], states[0], acked)
        statuses = [console.status() for console in consoles]
        if lost or any(s["refused"] + s["rollbacks"] != "00" for s in statuses):
            raise vsrun.Unsafe(f"of {len(acked)} acknowledged marks, lost: {lost}; {statuses}")
        if len(acked) < 50:
            raise vsrun.Failed(f"only {len(acked)} marks were acknowledged")
        return (f"equal after {statuses[0]['index']} writes; {len(acked)} of {len(self.sent)} "
                "marks acknowledged, none lost")


def others(node):
    return [n for n in NODES if n != node]


def kill_replica(service, node):
    service.running.pop(node).kill()
    service.working(*others(node))
    service.start(node)


def kill_daemon(service, node):
    service.cluster.kill(node)
    service.working(*others(node))
    service.running.pop(node).kill()
    service.cluster.start(node)
    service.cluster.wait_ring(NODES)
    service.start(node)


def cut_off(service, node):
    service.cluster.partition(others(node))
    service.working(*others(node))
    service.waiting(node)
    service.cluster.merge()


def stale_majority(service, node):
    """The replica that was cut off meets a restarted one. The ring has quorum, but only the third
    has the latest writes, so they must wait for it."""
    restarted, latest = others(node)
    service.cluster.partition([restarted, latest])
    service.working(restarted, latest)
    service.running.pop(restarted).kill()
    service.cluster.partition([node, restarted])
    service.cluster.wait_ring(sorted([node, restarted]))
    service.start(restarted)
    time.sleep(0.4)  # an election would have ended
    service.waiting(*NODES)
    service.cluster.merge()


def shatter(service, _node):
    service.cluster.partition()
    service.waiting(*NODES)
    service.cluster.merge()


FAULTS = [(kill_replica, 1), (cut_off, 1), (kill_daemon, 2), (stale_majority, 3), (shatter, 1)]


def on_cluster(args, example, body, totem=None):
    kind = netns.Coronet.of_build(args.build)
    with netns.Cluster({n: kind for n in NODES}, totem=totem, extra=QUORUM) as cluster:
        cluster.start()
        cluster.wait_ring(NODES)
        try:
            return body(Service(args, cluster, example))
        except ConsoleError as e:
            raise vsrun.Failed(str(e)) from e


def faults(args, example):
    dice = random.Random(args.seed)
    plan = FAULTS + [(dice.choice(FAULTS)[0], dice.choice(NODES)) for _ in range(30 * args.full)]

    def body(service):
        service.start(2, "--bootstrap")
        service.start(3, "--bootstrap")
        service.marker.start()
        service.working(2, 3)
        service.start(1)
        service.working(*NODES)
        for fault, node in plan:
            fault(service, node)
            service.working(*NODES)
        return service.verdict()

    # Stalls must not reach the token timeout: a node that is lost every few seconds is rightly held
    # down for ever longer, and a replica in memory needs the ring.
    return on_cluster(args, example, body, vsrun.SHORT)


def with_directory(service):
    service.durable = True
    service.marker.start()
    for _ in range(3):
        for node in NODES:
            if node in service.running:
                service.running.pop(node).kill()
        for node in NODES:
            service.start(node)
        service.working(*NODES)
        kill_replica(service, 1)
        service.working(*NODES)
    vsrun.wait_for(lambda: len(service.sent) > 100, 60, "too few marks are sent")
    return service.verdict()


def matching(service):
    """Price before time, partial fills, cancels and bad commands; then replicas that do not fit."""
    book = service.program(1, ["order_book", "1"])
    book.wait_ready(1)
    for line, outcome in (("sell 101 5", "id=1 quantity=0"), ("sell 100 5", "id=2 quantity=0"),
                          ("sell 100 7", "id=3 quantity=0"), ("buy 99 4", "id=4 quantity=0"),
                          ("buy 101 6", "id=5 quantity=6"), ("cancel 100 2", "id=2 quantity=0"),
                          ("cancel 100 3", "id=3 quantity=6"), ("buy 102 8", "id=8 quantity=5"),
                          ("sell 99 4", "id=9 quantity=4")):
        number = int(book.ask(line).split()[1])
        vsrun.wait_for(lambda n=number: n in book.outcomes, 60, f"no outcome of {line}")
        expect_equal(line, book.outcomes[number], f"done {number} {outcome}")
    expect_equal("the book", book.ask("book"), "volume=15 4:buy:3@99")
    for line in ("buy 0 1", "buy 10000 1", "buy -1 1", "buy 5", "buy 5 5 5", "hold"):
        expect_equal(line, book.ask(line), f"error: no such command, or a bad argument: {line}")
    for replicas, error in (("1", "CS_ERR_NO_SPACE"), ("3", "CS_ERR_INVALID_PARAM")):
        misfit = service.program(2, ["order_book", replicas]).process
        expect_equal("the misfit", (misfit.wait(60), misfit.stderr.read().split(": ")[:2]),
                     (1, ["order_book", error]))
    expect_equal("the book", book.ask("book"), "volume=15 4:buy:3@99")
    return service.cluster.run(1, [os.path.join(service.build, "tests", "integration",
                                                "replica_calls")]).stdout.strip()


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("matching and misuse", lambda a: on_cluster(a, OrderBook, matching)),
                       ("order book", lambda a: faults(a, OrderBook)),
                       ("block store", lambda a: faults(a, BlockStore)),
                       ("durable book", lambda a: on_cluster(a, OrderBook, with_directory)),
                       ("durable store", lambda a: on_cluster(a, BlockStore, with_directory))])


if __name__ == "__main__":
    main()
