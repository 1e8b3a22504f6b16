# SPDX-License-Identifier: BSD-3-Clause
"""Programs that use the Python package, each for a process of its own: run(g, "NAME", ...).

They run under Debian's interpreter, for which python3-cffi and python3-gevent are installed.
"""

import atexit
import contextlib
import itertools
import os
import signal
import subprocess
import sys
import time

import harness  # noqa: F401
from checks import expect, expect_equal

PYTHON, PATIENCE = "/usr/bin/python3", 60


def run(g, name, *arguments):
    """Returns the output of a program, which must succeed and complain of nothing."""
    libraries = ":".join(f"{g.build}/ipc-shm/lib/{folder}" for folder in ("common", "coronet"))
    done = subprocess.run(
        ["timeout", "--signal=ABRT", str(PATIENCE), PYTHON, "-B", "-Xfaulthandler", __file__, name,
         g.addresses(), g.key, *map(str, arguments)],
        env={**os.environ, **g.cluster.nodes[1].kind.load_env(), "LD_LIBRARY_PATH": libraries},
        capture_output=True, text=True, check=False)
    expect(done.returncode == 0 and not done.stderr,
           f"status {done.returncode}: {done.stdout[-1000:]}{done.stderr[-4000:]}")
    return done.stdout.strip()


def package():
    """Some programs must do something before the import."""
    return __import__("coronet")


def connect(kind="Client", to=None, **settings):
    patient = {"connect_timeout": PATIENCE, "session_timeout": 2 * PATIENCE, "failover": 5}
    return getattr(package(), kind)(to or sys.argv[2], key_file=sys.argv[3],
                                    **{**patient, **settings})


@contextlib.contextmanager
def frozen(pid):
    os.kill(int(pid), signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(int(pid), signal.SIGCONT)


def next_after(position):
    async def in_loop():
        async with connect("AsyncClient", read_only=True, group="ledger") as client:
            return await anext(client.follow(after=position))

    import asyncio
    for attempt in (lambda: next(connect(read_only=True).follow(after=position)),
                    lambda: asyncio.run(in_loop())):
        try:
            print(attempt().position)
        except package().HistoryChanged as error:
            print(error)


def follower_of_own_group(other):
    """Once the client has connected, its first address begins to lead to another group."""
    import socket
    import threading

    def relay(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)

    def forward():
        while True:
            ends = (first.accept()[0], socket.create_connection(other.split(":")))
            for pair in (ends, ends[::-1]):
                threading.Thread(target=relay, args=pair, daemon=True).start()

    with connect(to=f"127.0.0.1:7102,{sys.argv[2]}") as client:
        index = int.from_bytes(client.call(b"own")[:8], sys.byteorder)
        first = socket.create_server(("127.0.0.1", 7102))
        threading.Thread(target=forward, daemon=True).start()
        expect_equal("the followed write", next(client.follow(index)).data, b"own")


def unanswered_query():
    """A replica of this program's own greets, and then says nothing."""
    import socket
    import struct
    import threading

    def greet():
        while True:
            peers.append(port.accept()[0])
            welcome = struct.pack("=IIQQ272s", 1, 1, 1, 1, b"silent")
            peers[-1].sendall(struct.pack("=IHH24x", len(welcome), 32, 0) + welcome)

    port, peers = socket.create_server(("127.0.0.1", 0)), []
    threading.Thread(target=greet, daemon=True).start()
    with package().Client(f"127.0.0.1:{port.getsockname()[1]}", cleartext=True, read_only=True,
                          failover=0.05, session_timeout=0.2, connect_timeout=PATIENCE) as client:
        try:
            client.query()
        except package().QueryTimeout:
            print("timed out")


def signal_at_each_line(stride):
    """A handler closes the client at the Nth line that the main thread runs, for each N. The next
    client takes the same name, so the session must have ended."""
    def work(client):
        client.call(b"")
        client.send(b"")
        index = next(client.replies()).index
        client.status()
        next(client.follow(index))
        client.close()

    def trace(_frame, event, _argument):
        if event == "line" and next(lines) == n:
            signal.raise_signal(signal.SIGTERM)
        return trace

    signal.signal(signal.SIGTERM, lambda *_: client.close())
    for n in itertools.count(0, int(stride)):
        client, lines = connect(name="signalled"), itertools.count()
        with contextlib.suppress(package().Closed, StopIteration):
            sys.settrace(trace)
            work(client)
        sys.settrace(None)
        if next(lines) <= n:
            print(f"{n} lines")
            return


def signal_and_exit(number):
    """As a service is stopped: the handler closes and exits, amid calls."""
    def stop(*_):
        client.close()
        sys.exit(0)

    client = connect(name="stopped")
    signal.signal(signal.SIGALRM, stop)
    signal.setitimer(signal.ITIMER_REAL, 0.01 + int(number) / 1000)
    while True:
        client.submit(b"")
        client.status()


def close_ends_waits(pid):
    import concurrent.futures

    client = connect()
    client.call(b"")
    following = client.follow()
    next(following)
    with concurrent.futures.ThreadPoolExecutor(8) as pool, frozen(pid):
        waits = [pool.submit(list, wait) for wait in (following, client.follow(), client.replies())]
        waits.append(pool.submit(client.receive))
        time.sleep(0.1)
        for closed in [pool.submit(client.close, keep_session=True) for _ in range(3)]:
            closed.result()
        for wait in waits:
            with contextlib.suppress(package().Closed):
                wait.result()


def close_in_collector():
    """The collector runs in the thread that allocates, here the client's own."""
    import gc
    import threading

    class Owner:
        def __init__(self, client):
            self.client, self.cycle = client, self

        def __del__(self):
            self.client.close()
            print(threading.current_thread().name)

    client = connect(name="collected")
    gc.disable()
    Owner(client)
    with contextlib.suppress(package().Closed):
        client._core.poll = lambda poll=client._core.poll, **kw: (gc.collect(), poll(**kw))[1]
        client.query()  # wakes that thread
        list(client.replies())
    client.close()
    connect(name="collected").close()


def close_at_exit():
    """The handler is older than the package."""
    def finish():
        clients[0].call(b"")
        clients[0].close()

    atexit.register(finish)
    clients = [connect(name="exiting"), connect(read_only=True)]


def async_close(pid):
    """It ends a connect and followers, and works from another loop."""
    import asyncio

    async def drain(writes):
        return [write async for write in writes]

    async def main():
        client, late = await connect("AsyncClient"), connect("AsyncClient")
        await client.call(b"")
        following = client.follow()
        await anext(following)
        with frozen(pid):
            waits = asyncio.gather(drain(following), drain(client.follow()), late, client.receive(),
                                   return_exceptions=True)
            await asyncio.sleep(0.1)
            await late.close()
            await asyncio.to_thread(asyncio.run, client.close(keep_session=True))
            expect_equal("the waits", [type(outcome).__name__ for outcome in await waits],
                         ["list", "list", "Closed", "Closed"])
        await client.close()
        return await connect("AsyncClient", name="outliving")

    asyncio.run(asyncio.run(main()).close())
    connect(name="outliving").close()


def cancelled_connect(pid):
    import asyncio

    async def main():
        with frozen(pid):
            for _ in range(3):
                with contextlib.suppress(asyncio.TimeoutError):
                    await asyncio.wait_for(connect("AsyncClient", name="cancelled"), 0.05)
            again = asyncio.ensure_future(connect("AsyncClient", name="cancelled"))
            await asyncio.sleep(0.05)
        await (await again).close()

    asyncio.run(main())
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    with frozen(pid), contextlib.suppress(KeyboardInterrupt):
        signal.setitimer(signal.ITIMER_REAL, 0.05)
        connect(name="interrupted")
    connect(name="interrupted").close()


def forks(count):
    """Children connect while the parent's threads do, from the package's first use on."""
    import threading

    def churn():
        while not done.is_set():
            connect(read_only=True).close()

    package()
    done = threading.Event()
    threads = [threading.Thread(target=churn) for _ in range(4)]
    for thread in threads:
        thread.start()
    children = []
    for _ in range(int(count)):
        if (child := os.fork()) == 0:
            try:
                signal.alarm(PATIENCE // 2)
                connect(read_only=True).query()
                os._exit(0)
            finally:
                os._exit(1)
        children.append(child)
        time.sleep(0.002)
    done.set()
    expect_equal("failed children", sum(os.waitpid(child, 0)[1] != 0 for child in children), 0)


def inherited():
    """A child that closes its parent's client, and exits, leaves the connection alone."""
    client = connect()
    if (child := os.fork()) == 0:
        client.close()
        sys.exit(0)
    expect_equal("the child's status", os.waitpid(child, 0)[1], 0)
    client.call(b"")
    expect_equal("connections", client.status().connections, 1)
    client.close()


def greenlets(pid):
    """A connect that waits lets other greenlets run; one of those ends its wait."""
    from gevent import joinall, monkey, sleep, spawn
    monkey.patch_all()
    client = connect(name="green")
    joinall([spawn(client.call, b"") for _ in range(20)], raise_error=True)
    with frozen(pid):
        other = spawn(connect)
        sleep(0.1)
    other.get().close()
    following = client.follow()
    next(following)  # a stream that begins behind the close would raise Closed
    signal.signal(signal.SIGALRM, lambda *_: client.close())
    signal.setitimer(signal.ITIMER_REAL, 0.05)
    list(following)
    client.close()
    connect(name="green").close()


def greenlet_waits_at_fork():
    """A greenlet that waits for room is woken together with one that forks. It must not send on
    the parent's connection from the child."""
    from gevent import monkey, sleep, spawn
    monkey.patch_all()
    client, parent = connect(), os.getpid()

    def upload():
        with contextlib.suppress(package().Closed):
            for _ in range(150):
                client.submit(bytes(60000))
                if os.getpid() != parent:
                    os._exit(1)

    for _ in range(4):
        first, uploading = client.submit(bytes(120000)), spawn(upload)
        first.result()
        if (child := os.fork()) == 0:
            sleep(0.1)
            os._exit(0)
        expect_equal("the child's status", os.waitpid(child, 0)[1], 0)
        uploading.get()
        client.call(b"")
    client.close()


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[4:])
