# SPDX-License-Identifier: BSD-3-Clause
"""The durable order book, and a service, on a ring in the guest, whatever its transport."""

import os
import re
import signal
import sys
import time

from guest_ring import NODES, PATIENCE
from vmtest import Failed

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../integration/replicas"))

import chain_check  # noqa: E402


class Program:
    """A node's client, which takes commands on its input."""

    def __init__(self, ring, node, argv):
        self.process = ring.g.popen(argv, env=ring.env(node), has_input=True)

    def ask(self, command, pattern, repeat=False):
        """Waits until the answer to a command matches, and returns the match."""
        known, deadline = len(self.process.text), time.monotonic() + PATIENCE
        due = True
        while not (found := re.search(pattern, self.process.text[known:])):
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise Failed(f"{command}: no {pattern} in:\n{self.process.text[-1000:]}")
            if due:
                self.process.write(command + "\n")
            due = repeat
            time.sleep(0.25 if repeat else 0.1)
        return found


def start_all(ring, build):
    """The replicas of all nodes, once they are ready."""
    argv = [os.path.join(build, "apps", "examples", "order_book"), len(NODES), "--dir"]
    books = [Program(ring, node, [*argv, f"/run/book-{ring.model}-{node}"]) for node in NODES]
    for book in books:
        book.ask("status", f"state=ready .* current={len(NODES)} ", repeat=True)
    return books


def kill_all(books):
    for book in books:
        book.process.signal(signal.SIGKILL)
    for book in books:
        book.process.wait(PATIENCE)


def check_datagrams(ring, build):
    """A burst of direct datagrams from each node reaches the others whole."""
    argv = [os.path.join(build, "tests", "integration", "layer_member"), "datagrams"]
    members = {node: Program(ring, node, argv) for node in NODES}
    for member in members.values():
        member.ask("status", f"members={len(NODES)} ", repeat=True)
    for node, sender in members.items():
        sender.ask("direct 80 0", "members=")
        for other in set(NODES) - {node}:
            members[other].ask("status", f" wrong=0 .* d{node}=80 ", repeat=True)
    kill_all(members.values())


def check_service(ring, build, meanwhile=lambda wait_served: None, requests=100, pause_ms=20):
    """A client's requests are applied once: during meanwhile(), before it (so many), and after its
    replica is killed (twice as many). meanwhile() gets a function that waits for new requests."""
    def applied():
        return int(replicas[1].ask("state", r"(?m)^(\d+) ", repeat=True)[1])

    def wait_applied(enough):
        deadline = time.monotonic() + PATIENCE
        while applied() < enough:
            if time.monotonic() > deadline:
                raise Failed(f"the client is not served: {client.text}")

    programs, prefix = os.path.join(build, "tests", "integration"), f"/run/chain-{ring.model}"
    addresses, key = {node: f"127.0.0.1:{7100 + node}" for node in NODES}, f"{prefix}.key"
    ring.g.run([os.path.join(build, "apps", "coronet", "coronet"), "replica", "keygen", key])
    replicas = [Program(ring, node, [
        f"{programs}/chain_service", "-", "-", len(NODES), f"dir={prefix}-{node}", f"key={key}",
        f"listen={addresses[node]}", f"trace={prefix}-{node}.trace"]) for node in NODES]
    for replica in replicas:
        replica.ask("status", f"state=ready .* current={len(NODES)} ", repeat=True)
    client = ring.g.popen([
        f"{programs}/chain_client", f"to={','.join(addresses.values())}", f"key={key}", "follow=1",
        f"trace={prefix}-client.trace", f"pause_ms={pause_ms}", "connect_ms=60000",
        "timeout_ms=60000"])
    wait_applied(requests)
    meanwhile(lambda: wait_applied(applied() + 2))
    kill_all(replicas[:1])
    wait_applied(applied() + 2 * requests)
    client.signal(signal.SIGTERM)
    if client.wait(PATIENCE) != 0:
        raise Failed(f"the client has failed: {client.text}")
    kill_all(replicas[1:])
    traces = [chain_check.parse(ring.g.run(["cat", f"{prefix}-{name}.trace"]).text)
              for name in ("client", *NODES)]
    return chain_check.check(chain_check.Model(traces[1:]), traces[:1])


def check(ring, build):
    """Each node's order is acknowledged by progress records, and outlives all replicas."""
    check_datagrams(ring, build)
    books = start_all(ring, build)
    for node, book in zip(NODES, books):
        book.ask(f"buy {node} 7", "done 1 ")
    kill_all(books)
    books = start_all(ring, build)
    for node, book in zip(NODES, books):
        book.ask("book", "volume=0" + "".join(rf" \d+:buy:7@{price}" for price in NODES) + "\n")
        if ring.counter(node, "core.progress_rx") == 0:
            raise Failed(f"node {node} got no progress record outside the order")
    kill_all(books)
