#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three durable replicas of an order book on one host: one dies under its gateways, one under
full load, and then all do.

Started by ./quickstart --orderbook, on the nodes of three_nodes.py.
"""
import hashlib
import itertools
import os
import subprocess
import sys
import time
from pathlib import Path

import outsiders
from console import Console, ConsoleError, fields, final_states
from three_nodes import Failed, Node, main, say, title

TOKEN_MS = 150
FULL_LOAD = "load 1000000000"
SECONDS = 2


def start_book(node: Node) -> Console:
    """Starts a replica once its daemon is in a ring."""
    node.watch()
    node.change(lambda _: True, 0)
    return Console(f"the book of node {node.number}", subprocess.Popen(
        [os.path.join(node.build, "apps/examples/order_book"), "3",
         "--dir", os.path.join(node.dir, "book"), *outsiders.book_options(node)], env=node.env,
        text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))


def latency(us: int) -> str:
    """The histogram of console.c ends at 100 ms, which an emulated CPU can exceed."""
    return f"{us} or more" if us >= 100000 else str(us)


def show_load(books: list[Console]) -> None:
    """Rate and latency of all books' orders, over the next seconds."""
    for book in books:
        book.ask(FULL_LOAD)
    # On an emulated CPU, a replica that has just returned can lag by more than one interval.
    for _ in range(60 // SECONDS):
        time.sleep(SECONDS)
        reports = [book.report() for book in books]
        if all(report["writes"] for report in reports):
            break
    else:
        raise Failed("a book has had no order acknowledged")
    say(f"acknowledged orders per second: {sum(report['per_second'] for report in reports)}")
    for number, report in enumerate(reports, 1):
        say(f"node {number}: latency until an order is acknowledged, us: "
            f"p50 {latency(report['p50_us'])}, p99 {latency(report['p99_us'])}")


def show_pause(books: list[Console]) -> None:
    """The longest time without an acknowledgement, since the last report."""
    for number, book in enumerate(books, 1):
        say(f"node {number}: longest pause {book.report()['pause_us'] / 1000:.1f} ms")


def place_orders(books: list[Console]) -> list[dict[int, int]]:
    """Places orders that are too low to be matched, each with a quantity of its own, for a second.
    Returns each book's quantities by write number. The last orders are still under way."""
    placed: list[dict[int, int]] = [{} for _ in books]
    began = time.monotonic()
    for quantity, i in enumerate(itertools.cycle(range(len(books))), 1):
        answer = books[i].ask(f"buy {1 + quantity % 900} {quantity}").split()
        if answer[0] == "sent":
            placed[i][int(answer[1])] = quantity
        if time.monotonic() > began + 1 and all(book.outcomes for book in books):
            break
        if time.monotonic() > began + 60:
            raise Failed("a book has had no order acknowledged")
    return placed


def kill_all(nodes: list[Node], conf: str, books: list[Console]) -> None:
    """Kills everything under load, starts it again, and looks for what was acknowledged."""
    placed = place_orders(books)
    applied = max(int(book.status()["index"]) for book in books)
    for process in [book.process for book in books] + [n.daemon for n in nodes if n.daemon]:
        process.kill()
    for node, book in zip(nodes, books):
        node.kill()
        book.kill()
    marked = {f"{fields(line)['id']}:buy:{quantities[number]}"
              for book, quantities in zip(books, placed)
              for number, line in book.outcomes.items() if line.startswith("done")}
    acknowledged = max(applied, *(int(order.split(":")[0]) for order in marked))
    books.clear()

    began = time.monotonic()
    for node in nodes:
        node.start(conf)
    books.extend(start_book(node) for node in nodes)
    there = min(int(book.wait_ready(3)["index"]) for book in books)
    recovery = time.monotonic() - began
    found = marked & {order.split("@")[0] for order in books[0].ask("book").split()}
    say(f"orders acknowledged before the kill: {acknowledged}; there now: {there}")
    say(f"of the last ones, {len(marked)} were noted as they were acknowledged; "
        f"in the book: {len(found)}")
    say(f"all three are ready {recovery * 1000:.0f} ms after the start of the daemons")
    if there < acknowledged or found != marked:
        raise Failed("acknowledged orders are lost")


def trade(nodes: list[Node], conf: str, books: list[Console]) -> None:
    """The demonstration. `books` has the replicas that run."""
    title("Three nodes start, each with a replica of the book")
    for node in nodes:
        node.start(conf)
    books.extend(start_book(node) for node in nodes)
    for book in books:
        book.wait_ready(3)

    def kill_first() -> None:
        books[0].kill()
        nodes[0].kill()

    outsiders.demonstrate(nodes, kill_first)
    nodes[0].start(conf)
    books[0] = start_book(nodes[0])
    for book in books:
        book.wait_ready(3)

    title("Node 1 is back. Each book makes up orders, 64 at a time; two disks must have each")
    show_load(books)

    title("Node 3 is killed (SIGKILL) under that load")
    say("Unless its end is reported (totem.failure_detection: heartbeat), the others wait for")
    token_ms = Path(conf).read_text("ascii").split("token:")[1].split()[0]
    say(f"totem.token, {token_ms} ms here and 3,000 ms by default, and then 1.2 times as long.")
    nodes[2].kill()
    books.pop().kill()
    for book in books:
        book.wait_ready(2)
    time.sleep(0.5)
    show_pause(books)

    title("Node 3 returns, reads its directory, and gets the rest while the others trade")
    began = time.monotonic()
    nodes[2].start(conf)
    books.append(start_book(nodes[2]))
    index = books[2].wait_ready(3)["index"]
    say(f"node 3 is ready at order {index}, {(time.monotonic() - began) * 1000:.0f} ms "
        "after its start")
    show_pause(books[:2])

    title("All three take orders again")
    show_load(books)

    title("All three nodes are killed (SIGKILL) under that load, and started again")
    kill_all(nodes, conf, books)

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
