# SPDX-License-Identifier: BSD-3-Clause
"""The part of three_books.py that plays outside the ring: two gateways and a drop copy."""

import contextlib
import functools
import importlib.util
import socket
import subprocess
import sys
import time
from pathlib import Path
from typing import Callable

from console import Console
from three_nodes import Failed, Node, say, title

HERE = Path(__file__).resolve().parent
# Debian's python3-cffi serves Debian's interpreter, which need not be the first on the PATH.
PYTHON = sys.executable if importlib.util.find_spec("cffi") else "/usr/bin/python3"
ORDERS = 200
# Python starts slowly on the emulated CPUs of ./quickstart --rdma.
ANSWER_SECONDS = 300


@functools.cache
def address(node: Node) -> str:
    """A free port for the node's book."""
    with socket.create_server((f"127.0.0.{10 + node.number}", 0)) as probe:
        return "{}:{}".format(*probe.getsockname())


def key(node: Node, name: str) -> str:
    """The path of a key that all nodes share. The first call makes it."""
    path = Path(node.dir).with_name(f"{name}.key")
    if not path.exists():
        subprocess.run([f"{node.build}/apps/coronet/coronet", "replica", "keygen", path],
                       env=node.env, stdout=subprocess.DEVNULL, check=True)
    return str(path)


def book_options(node: Node) -> list[str]:
    """What makes an order_book serve clients."""
    return ["--listen", address(node), "--key", key(node, "trade"), "--read-key", key(node, "read")]


def start(name: str, script: str, key_name: str, nodes: list[Node]) -> Console:
    """A client, which knows of no daemon. It tries the first node first."""
    env = dict(nodes[0].env, PYTHONPATH=str(HERE.parents[1] / "python"))
    del env["CORONET_RUNTIME_DIR"]
    return Console(name, subprocess.Popen(
        [PYTHON, "-B", HERE / script, ",".join(map(address, nodes)), key(nodes[0], key_name)],
        env=env, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE), ANSWER_SECONDS)


class Market:
    """The clients, and the ids of the orders that they have seen accepted."""

    def __init__(self, nodes: list[Node], cleanup: contextlib.ExitStack) -> None:
        self.alice = start("alice", "gateway.py", "trade", nodes)
        self.bob = start("bob", "gateway.py", "trade", nodes)
        self.drop_copy = start("the drop copy", "drop_copy.py", "read", nodes)
        for client in (self.alice, self.bob, self.drop_copy):
            cleanup.callback(client.kill)
        self.accepted: list[int] = []
        self.copied: list[int] = []

    def _expect(self, gateway: Console, beginning: str) -> str:
        line = gateway.next_line(beginning)
        if not line.startswith(beginning):
            raise Failed(f"{gateway.name} gets {line!r} instead of {beginning!r}")
        if beginning == "accepted":
            self.accepted.append(int(line.split()[1]))
        return line

    def _show(self, gateway: Console, request: str | None, *replies: str) -> None:
        if request:
            say(f"{gateway.name:>5} > {request}")
            gateway.send(request)
        for beginning in replies:
            say(f"{gateway.name:>5} < {self._expect(gateway, beginning)}")

    def _copy_until(self, text: str) -> list[str]:
        lines = [self.drop_copy.next_line(text)]
        while text not in lines[-1]:
            lines.append(self.drop_copy.next_line(text))
        self.copied += [int(line.split()[0]) for line in lines if " sends " in line]
        return lines

    def trade(self) -> None:
        """A fill, an expiry and a query."""
        title("Two gateways in Python trade from outside the ring, over TLS")
        self._show(self.alice, "sell 1000 10", "accepted")
        self._show(self.bob, "buy 1001 4", "accepted", "filled")
        self._show(self.alice, None, "filled")
        say("an order that is good for 200 ms:")
        self._show(self.bob, "buy 990 5 200", "accepted", "expired")
        self._show(self.bob, "book", f"volume=4 {self.accepted[0]}:sell:6@1000")
        title("A drop copy follows the log, with a key that only reads")
        for line in self._copy_until("lifetime"):
            say(line)

    def fail_over(self, kill: Callable[[], None]) -> None:
        """Orders are under way at the kill, and more follow it."""
        title("Node 1, their first choice, is killed (SIGKILL) amid a burst of alice's orders")
        began = time.monotonic()
        for n in range(ORDERS):
            self.alice.send(f"sell {2000 + n} 1")
            if n == ORDERS // 2:
                self._expect(self.alice, "accepted")
                kill()
        for _ in range(ORDERS - 1):
            self._expect(self.alice, "accepted")
        took = time.monotonic() - began
        resting = self.bob.ask(f"book 2000 {2000 + ORDERS}").count(":sell:")
        say(f"{ORDERS} orders are accepted in {took * 1000:.0f} ms; bob sees {resting} in the book")
        if resting != ORDERS:
            raise Failed("orders are lost or doubled")

    def disconnect(self) -> None:
        """Cancel on disconnect, and the verdict on the drop copy."""
        title("Alice disconnects, which cancels her orders")
        self.alice.close()
        say(self._copy_until(" ends: ")[-1])
        book = self.bob.ask("book")
        say(f"bob sees {len(book.split()) - 1} orders in the book")
        self.bob.close()
        if book != "volume=4" or self.copied != self.accepted:
            raise Failed(f"the book is {book}; accepted: {self.accepted}; copied: {self.copied}")
        say(f"the drop copy has each of the {len(self.copied)} accepted orders once, in order")


def demonstrate(nodes: list[Node], kill_first: Callable[[], None]) -> None:
    """Begins and ends with an empty book."""
    with contextlib.ExitStack() as cleanup:
        market = Market(nodes, cleanup)
        market.trade()
        market.fail_over(kill_first)
        market.disconnect()
