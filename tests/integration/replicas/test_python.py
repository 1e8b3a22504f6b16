#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""The Python package, and the order book as a service, on three real replicas.

Runs under Debian's interpreter, for which python3-cffi is installed. Each part ends its sessions,
and so leaves an empty book to the next.
"""

import asyncio
import base64
import concurrent.futures
import contextlib
import ctypes
import functools
import gc
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading

import harness  # noqa: F401
import coronet
import isolate
import netns
import python_declarations
import vsrun
from checks import Failed, expect, expect_equal, run_parts
from console import Console

NODES = (1, 2, 3)
PATIENCE = 60
MANY = 5000  # more than can be open


class Books:
    """The replicas. This process reaches them through the cluster's bridge."""

    def __init__(self, build, cluster):
        self.build, self.cluster, self.running = build, cluster, {}
        self.addresses = [f"{cluster.nodes[node].addr}:7100" for node in NODES]
        self.keys = {name: f"{isolate.directory()}/{name}.key" for name in ("all", "read", "wrong")}
        for path in self.keys.values():
            self.command("keygen", path)
        own = cluster.nodes[1].addr.rsplit(".", 1)[0] + ".200/24"
        subprocess.run(["ip", "address", "add", own, "dev", netns.BRIDGE], check=True)
        cluster.start()
        cluster.wait_ring(NODES)
        self.start()

    def command(self, *words):
        return self.cluster.run(1, [f"{self.build}/apps/coronet/coronet", "replica", *words])

    def directory(self, node):
        return f"{self.cluster.nodes[node].dir}/book"

    def start(self):
        """Starts those that do not run."""
        for node in set(NODES) - set(self.running):
            self.running[node] = Console(f"book {node}", self.cluster.popen(
                node, [f"{self.build}/apps/examples/order_book", "3", "--dir", self.directory(node),
                       "--listen", ":7100", "--key", self.keys["all"],
                       "--read-key", self.keys["read"]],
                text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        for book in self.running.values():
            book.wait_ready(len(NODES))

    def kill(self, node):
        self.running.pop(node).kill()

    @contextlib.contextmanager
    def frozen(self):
        for book in self.running.values():
            book.process.send_signal(signal.SIGSTOP)
            os.waitpid(book.process.pid, os.WUNTRACED)
        try:
            yield
        finally:
            for book in self.running.values():
                book.process.send_signal(signal.SIGCONT)

    def client(self, kind=coronet.Client, key="all", **settings):
        patient = {"connect_timeout": PATIENCE, "session_timeout": PATIENCE, "failover": 5}
        return kind(self.addresses, key_file=self.keys[key], **{**patient, **settings})


@contextlib.contextmanager
def raises(kind, text=""):
    try:
        yield
    except kind as error:
        expect(text in str(error), f"{error!r} does not say {text!r}")
    else:
        raise Failed(f"no {kind.__name__}")


def order_id(reply):
    expect(reply.startswith(b"accepted "), reply)
    return int(reply.split()[1])


def resting(book):
    return [int(word.split(b":")[0]) for word in book.split()[1:]]


def trading(books):
    with books.client() as alice, books.client() as bob:
        ask = order_id(alice.call(b"sell 100 10"))
        bid = order_id(bob.call(bytearray(b"buy 101 4")))
        expect_equal("the maker's fill", alice.receive(),
                     coronet.Reply(2, b"filled %d 4@100" % ask, 0, bid))
        expect_equal("the taker's fill", bob.receive(),
                     coronet.Reply(2, b"filled %d 4@100" % bid, 1, bid))
        bob.send(b"buy 90 5 50")
        brief = order_id(bob.receive().data)
        expect_equal("the expiry", bob.receive().data, b"expired %d 5@90" % brief)
        for bad in (b"cancel 100 %d" % ask, b"", b"buy 0 1", b"buy 1 1\0", b"x" * 131072):
            expect(bob.call(bad).startswith(b"rejected: "), bad[:20])
        kept = order_id(alice.call(b"sell 200 1"))
        expect_equal("a range", resting(bob.query(b"book 100 199")), [ask])
        expect_equal("a cancel", alice.call(b"cancel 100 %d" % ask), b"cancelled %d 6@100" % ask)
        expect_equal("the book", resting(bob.query(b"book")), [kept])
        session, last = alice.status().session, alice.submit(b"sell 300 1")
        alice.close()
        expect_equal("the book without alice", resting(bob.query(b"book")), [])
        end = next(bob.follow(order_id(last.result()) + 1))
        expect_equal("her last write", (end.kind, end.session, end.cause),
                     (coronet.Kind.SESSION_END, session, coronet.Cause.CLOSED))


def failover(books):
    with books.client() as client:
        log = client.follow(order_id(client.call(b"buy 1 1")))
        first = next(log).index
        with books.frozen():
            requests = [client.submit(b"buy 1 1") for _ in range(MANY // 2)]
        requests[0].result()
        books.kill(client.status().replica)
        requests += [client.submit(b"buy 1 1") for _ in range(MANY // 2)]
        ids = [order_id(request.result()) for request in requests]
        expect_equal("the book", resting(client.query(b"book")), [first, *ids])
        expect_equal("the log", [write.index for write in itertools.islice(log, MANY)], ids)
        expect(client.status().connections > 1, "no failover")


def trade(client, quantity):
    """Two trades in one write. Returns its index, and the results."""
    for price in 100, 101:
        client.call(b"sell %d %d" % (price, quantity))
    index = order_id(client.call(b"buy 101 %d" % (2 * quantity)))
    return [coronet.Result(index, n, b"trade %d@%d" % (quantity, 99 + n)) for n in (1, 2)]


def results(books):
    """Python, the manual's program and the command get each trade once, while replicas die."""
    def start(*words, **env):
        process = stack.enter_context(subprocess.Popen(words, stdout=subprocess.PIPE, text=True,
                                                       env={**os.environ, **env}))
        stack.callback(process.kill)
        return process

    kind = netns.Coronet.of_build(books.build)
    page = pathlib.Path(harness.ROOT, "docs", "service.md").read_text("utf-8")
    command = [f"{books.build}/apps/coronet/coronet", "replica", "results", "--key",
               books.keys["read"], ",".join(books.addresses)]
    with books.client() as client, contextlib.ExitStack() as stack:
        trade(client, 1)
        answer, index = client.query_with_index(b"book 0 0")
        stream, printer = client.subscribe(index + 1), start(*command, f"--from={index + 1}")
        manual = start(sys.executable, "-c", page.split("```python\n")[1].split("```")[0],
                       command[-1], books.keys["read"], LD_LIBRARY_PATH=kind.libdir,
                       PYTHONPATH=f"{harness.ROOT}/python", PYTHONDONTWRITEBYTECODE="1",
                       **kind.load_env())
        volume = int(answer.split(b"=")[1])
        expect_equal("the first line", manual.stdout.readline(), f"volume {volume}\n")
        for node in NODES:
            for wanted in trade(client, node):
                found, volume = next(stream), volume + node
                expect_equal("the result", found, wanted)
                expect_equal("the line", json.loads(printer.stdout.readline()), {
                    "index": found.index, "number": found.number, "length": len(found.data),
                    "data": base64.b64encode(found.data).decode(), "position": found.position})
                expect_equal("the manual's line", manual.stdout.readline(),
                             f"{found.data.decode()} volume {volume}\n")
            books.kill(node)
            books.start()
        wanted = trade(client, 7)[0]
        expect_equal("behind a position", next(client.subscribe(after=found.position)), wanted)
        printer = start(*command, f"--after={found.position}")
        expect_equal("the command's", json.loads(printer.stdout.readline())["index"], wanted.index)
        with raises(coronet.InvalidArgument, "no Result.position"):
            next(client.subscribe(after=found.position.replace(".", "")))
        for bad in {"start": -1}, {"after": found}:
            with raises(coronet.InvalidArgument, "takes an index"):
                next(client.subscribe(**bad))
        refusal = subprocess.run([*command, "--after=1"], capture_output=True, check=False)
        expect(refusal.returncode != 0 and b"a line's position" in refusal.stderr, refusal.stderr)


async def async_results(books):
    async with books.client(coronet.AsyncClient) as client:
        stream = client.subscribe((await client.query_with_index(b"book"))[1] + 1)
        with books.client() as trader:
            wanted = trade(trader, 3)
        expect_equal("the results", [await anext(stream) for _ in wanted], wanted)


def threads(books):
    with books.client() as client, concurrent.futures.ThreadPoolExecutor(8) as pool:
        listener = pool.submit(list, client.replies())
        replies = list(pool.map(client.call, (b"buy 1 %d" % n for n in range(1, 200))))
        client.close()
        expect_equal("replies", [reply.split()[2] for reply in replies],
                     [b"%d@1" % n for n in range(1, 200)])
        expect_equal("other replies", listener.result(), [])


def interruptions(books):
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with books.client() as client:
        with raises(coronet.Timeout):
            next(client.follow(coronet.NEW, timeout=0.05))
        with books.frozen():
            with raises(coronet.Timeout, "request 1 stays open"):
                client.call(b"buy 1 1", timeout=0.05)
            for wait in (lambda: client.call(b"buy 2 1"), lambda: books.client(read_only=True)):
                with raises(KeyboardInterrupt):
                    threading.Timer(0.3, os.kill, (os.getpid(), signal.SIGINT)).start()
                    wait()
            request = client.submit(b"buy 3 1")
            with raises(TimeoutError):
                request.result(0)
            with raises(coronet.Timeout):
                for _ in range(MANY):
                    client.submit(b"", timeout=0)
        late = [client.receive(), client.receive()]
        expect_equal("late replies", [reply.request for reply in late], [1, 2])
        expect_equal("the book", resting(client.query(b"book")),
                     [*(reply.index for reply in late), order_id(request.result())])


def resuming(books):
    first = books.client(name="gateway")
    ask = order_id(first.call(b"sell 100 2"))
    with raises(coronet.SessionInUse):
        books.client(name="gateway")
    first.close(keep_session=True)
    with books.client() as other:
        other.call(b"buy 100 1")
    with books.client(name="gateway", resume=True) as second:
        expect_equal("applied requests", second.status().submitted, 1)
        missed = next(reply for reply in second.replies() if reply.serial > 1)
        expect_equal("the reply in between", missed.data, b"filled %d 1@100" % ask)
        with books.client(name="gateway", resume=True), raises(coronet.SessionInUse):
            second.call(b"buy 1 1")
    with raises(coronet.SessionEnded):
        books.client(name="gateway", resume=True)


def unread_at_crash(books):
    """A later request would tell the replicas that reply 2 is read, had the program seen it."""
    def in_loop(client):
        client.send(b"")
        loop = client.replies()
        next(loop)
        return loop

    for leave_unread in (lambda c: c.send(b""), lambda c: c.submit(b""), in_loop,
                         lambda c: in_loop(c).close()):
        old = books.client(name="gateway")
        old.submit(b"")  # nobody can ask for this result
        holder = leave_unread(old)
        for _ in range(3):
            old.call(b"")
        with books.client(name="gateway", resume=True) as new:
            expect_equal(f"the first reply with {holder}", new.receive().serial, 2)


def slow_reader(books):
    with books.client(max_unread=4096) as client:
        for _ in range(30):
            client.send(b"")
            client.receive()
        with raises(coronet.Overflow, "max_unread"):
            for _ in range(30):
                client.send(b"")
                client.query(b"book")
        serials = []
        with raises(coronet.Overflow):
            serials.extend(reply.serial for reply in client.replies())
        expect_equal("the replies before the error", serials[:10], list(range(31, 41)))
    with raises(coronet.Overflow), books.client(max_unread=0) as client:
        client.send(b"")


def errors(books):
    for kind, text, settings in ((coronet.AccessDenied, "key", {"key": "wrong"}),
                                 (coronet.AccessDenied, "read", {"key": "read"}),
                                 (ValueError, "name", {"name": "n" * 65}),
                                 (ValueError, "null", {"name": "a\0b"}),
                                 (ValueError, "failover", {"failover": -1})):
        with raises(kind, text):
            books.client(**settings)
    with raises(coronet.Unavailable, "refused"):
        coronet.Client(books.addresses[0][:-1], cleartext=True, connect_timeout=0.3)
    with books.client(key="read", read_only=True) as client:
        for kind, act in ((coronet.AccessDenied, lambda: client.call(b"buy 1 1")),
                          (coronet.QueryRefused, lambda: client.query(b"weather")),
                          (coronet.InvalidArgument, lambda: client.query(bytes(131073))),
                          (TypeError, lambda: client.query("book"))):
            with raises(kind):
                act()
        if (child := os.fork()) == 0:
            try:
                client.query(b"book")
            except coronet.Closed:
                os._exit(0)
            finally:
                os._exit(1)
        expect_equal("the child's status", os.waitpid(child, 0)[1], 0)
        expect_equal("the book", resting(client.query(b"book")), [])
    for act in (client.query, client.status, client.receive):
        with raises(coronet.Closed):
            act()


async def async_failover(books):
    async with books.client(coronet.AsyncClient) as client:
        log = client.follow(order_id(await client.call(b"buy 1 1")))
        first = (await anext(log)).index
        calls = [asyncio.create_task(client.call(b"buy 1 1")) for _ in range(MANY)]
        await calls[0]
        books.kill(client.status().replica)
        followed = [(await anext(log)).index for _ in calls]
        ids = list(map(order_id, await asyncio.gather(*calls)))
        expect_equal("the book", resting(await client.query(b"book")), [first, *ids])
        expect_equal("the log", followed, ids)
        expect(client.status().connections > 1, "no failover")


async def async_cancellation(books):
    """A call is cancelled before its reply has come, and one after."""
    client = await books.client(coronet.AsyncClient)
    with books.frozen():
        request = await client.submit(b"buy 1 1")
        for wait in (request.result(), client.call(b"buy 2 1"), client.receive()):
            with raises(asyncio.TimeoutError):
                await asyncio.wait_for(wait, 0.05)
    order_id(await request.result())
    call = asyncio.create_task(client.call(b"buy 3 1"))
    while client.status().done < 3:
        await asyncio.sleep(0)
    expect(call.cancel(), "the call has returned already")
    await client.send(b"buy 4 1")
    await client.close()
    expect_equal("late replies", [reply.request async for reply in client.replies()], [2, 3, 4])


async def async_queue(books):
    """Calls beyond those that can be open keep their order. A cancelled one is never sent, and
    close() ends the others."""
    client = await books.client(coronet.AsyncClient)
    with books.frozen():
        tasks = [asyncio.create_task(client.submit(b"cancel 1")) for _ in range(2 * MANY)]
        await asyncio.sleep(0)
        for task in tasks[MANY::2]:
            expect(task.cancel(), "a call beyond the limit has not waited")
    sent = await asyncio.gather(*tasks[:MANY], *tasks[MANY + 1::2])
    expect_equal("the numbers", [request.number for request in sent], list(range(1, len(sent) + 1)))
    await sent[-1].result()
    expect_equal("the requests", client.status().submitted, len(sent))
    with books.frozen():
        tasks = [asyncio.create_task(client.submit(b"cancel 1")) for _ in range(MANY)]
        await asyncio.sleep(0)
        closing = asyncio.create_task(client.__aexit__(KeyError))
        with raises(coronet.Closed):
            await tasks[-1]
    await asyncio.gather(closing, *tasks, return_exceptions=True)


async def expiry(books):
    """A blocked loop loses its session, and its order. An idle Client outlasts it."""
    with books.client(session_timeout=2) as idle:
        kept = order_id(idle.call(b"buy 1 1"))
        async with books.client(coronet.AsyncClient, session_timeout=2.5) as blocked:
            end = next(idle.follow(order_id(await blocked.call(b"buy 2 1")) + 1))
            expect_equal("the end", (end.session, end.cause),
                         (blocked.status().session, coronet.Cause.EXPIRED))
            with raises(coronet.SessionEnded):
                await blocked.call(b"buy 3 1")
        expect_equal("the book", resting(idle.query(b"book")), [kept])


def snapshot(books):
    """The log is trimmed, so an emptied replica loads a snapshot, of several chunks."""
    with books.client() as client:
        for request in [client.submit(b"buy 1 1000000000 600000") for _ in range(2 * MANY)]:
            order_id(request.result())
        with raises(coronet.QueryRefused):  # too long
            client.query(b"book")
        with raises(coronet.Trimmed):
            for _ in range(30):
                for request in [client.submit(bytes(131072)) for _ in range(100)]:
                    request.result()
                next(client.follow(1))
        books.kill(3)
        shutil.rmtree(books.directory(3))
        books.start()
        books.command("check", "order_book")
    vsrun.wait_for(lambda: ":" not in books.running[3].ask("book"), PATIENCE, "orders are left")


def leftovers(books):
    """Neither the parts before nor a client that is just dropped leave a thread or a socket."""
    def is_clean():
        gc.collect()
        sockets = subprocess.check_output(["ss", "-Ht", "state", "established"])
        return not sockets and all(thread.name != "coronet" for thread in threading.enumerate())

    books.client(read_only=True).query(b"book")
    vsrun.wait_for(is_clean, PATIENCE, lambda: f"left: {threading.enumerate()}")


def run(part, books):
    """Most waits here have no timeout, as in a user's program."""
    def give_up(*_):
        raise RuntimeError("the part hangs")

    signal.signal(signal.SIGALRM, give_up)
    signal.alarm(2 * PATIENCE)
    books.start()
    return asyncio.run(part(books)) if asyncio.iscoroutinefunction(part) else part(books)


def preload_sanitizer(env):
    """Starts the interpreter again with these variables. The programs that it starts get the former
    ones, so their leaks are still found."""
    if former := os.environ.get("CORONET_TEST_ENVIRONMENT"):
        os.environ.clear()
        os.environ.update(json.loads(former))
    elif env:
        former = {"CORONET_TEST_ENVIRONMENT": json.dumps(dict(os.environ))}
        os.execve(sys.executable, sys.orig_argv, {**os.environ, **env, **former})


def main():
    args = vsrun.arguments(__doc__)
    kind = netns.Coronet.of_build(args.build)
    preload_sanitizer(kind.load_env())
    # By their sonames, the package then gets the build's libraries.
    for library in ("common/libcorosync_common.so.4", "coronet/libcoronet.so.1"):
        ctypes.CDLL(f"{args.build}/ipc-shm/lib/{library}")
    parts = (trading, failover, results, threads, interruptions, resuming, unread_at_crash,
             slow_reader, errors, async_failover, async_results, async_cancellation, async_queue,
             expiry, snapshot, leftovers)
    with netns.Cluster(dict.fromkeys(NODES, kind)) as cluster:
        books = Books(args.build, cluster)
        run_parts([("declarations", python_declarations.check),
                   *((part.__name__, functools.partial(run, part, books)) for part in parts)],
                  args.only)


if __name__ == "__main__":
    main()
