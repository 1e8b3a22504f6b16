#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three replicas of an order book on one host: one dies under load, returns and catches up.

Started by ./quickstart --orderbook, on the nodes of three_nodes.py.
"""
import hashlib
import os
import subprocess
import sys
import time

from console import Console, ConsoleError, final_states
from three_nodes import Failed, Node, main, say, title

TOKEN_MS = 150
FULL_LOAD = "load 1000000000"
SECONDS = 2


def start_book(node: Node) -> Console:
    """Starts a replica once its daemon is in a ring."""
    node.watch()
    node.change(lambda _: True, 0)
    return Console(f"the book of node {node.number}", subprocess.Popen(
        [os.path.join(node.build, "apps/examples/order_book"), "3"], env=node.env, text=True,
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))


def show_load(books: list[Console]) -> None:
    """Rate and latency of all books' orders, over the next seconds."""
    for book in books:
        book.ask(FULL_LOAD)
    time.sleep(SECONDS)
    reports = [book.report() for book in books]
    if not all(report["writes"] for report in reports):
        raise Failed("a book has had no order acknowledged")
    say(f"acknowledged orders per second: {sum(report['per_second'] for report in reports)}")
    for number, report in enumerate(reports, 1):
        say(f"node {number}: latency until an order is acknowledged, us: "
            f"p50 {report['p50_us']}, p99 {report['p99_us']}")


def show_pause(books: list[Console]) -> None:
    """The longest time without an acknowledgement, since the last report."""
    for number, book in enumerate(books, 1):
        say(f"node {number}: longest pause {book.report()['pause_us'] / 1000:.1f} ms")


def trade(nodes: list[Node], conf: str, books: list[Console]) -> None:
    """The demonstration. `books` has the replicas that run."""
    title("Three nodes start, each with a replica of the book")
    for node in nodes:
        node.start(conf)
    books.extend(start_book(node) for node in nodes)
    for book in books:
        book.wait_ready(3)

    title("Each takes orders, 64 at a time; an order is acknowledged once all nodes have it")
    show_load(books)

    title("Node 3 is killed (SIGKILL) under that load")
    say("Unless its end is reported (totem.failure_detection: heartbeat), the others wait for")
    say(f"totem.token, {TOKEN_MS} ms here and 3,000 ms by default, and then 1.2 times as long.")
    nodes[2].kill()
    books.pop().kill()
    for book in books:
        book.wait_ready(2)
    time.sleep(0.5)
    show_pause(books)

    title("Node 3 returns with an empty book, and gets a snapshot while the others trade")
    began = time.monotonic()
    nodes[2].start(conf)
    books.append(start_book(nodes[2]))
    index = books[2].wait_ready(3)["index"]
    say(f"node 3 is ready at order {index}, {(time.monotonic() - began) * 1000:.0f} ms "
        "after its start")
    show_pause(books[:2])

    title("All three take orders again")
    show_load(books)

    title("The books")
    texts = final_states(books, "book")
    for number, text in enumerate(texts, 1):
        say(f"node {number}: {len(text.split()) - 1} resting orders, "
            f"SHA-256 {hashlib.sha256(text.encode()).hexdigest()}")
    if len(set(texts)) != 1:
        raise Failed("the books differ")
    say(f"three equal books after {books[0].status()['index']} orders")


def demonstrate(nodes: list[Node], conf: str) -> None:
    """Runs the demonstration, and leaves no replica behind."""
    books: list[Console] = []
    try:
        trade(nodes, conf, books)
    except ConsoleError as e:
        raise Failed(str(e)) from e
    finally:
        for book in books:
            book.kill()


if __name__ == "__main__":
    sys.exit(main(demonstrate, token=TOKEN_MS, coefficient=0))
