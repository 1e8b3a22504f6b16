# SPDX-License-Identifier: BSD-3-Clause
"""The client for asyncio. The event loop polls it whenever coronet_client_fd() is readable."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from collections import OrderedDict
from concurrent.futures import Future
from typing import Any, AsyncGenerator, AsyncIterator, Callable, Generator, Iterator, TypeVar

from ._connecting import Connecting
from ._core import BaseClient, Call, Core
from ._errors import Closed, Error
from ._handle import Handle, Settings
from ._threads import in_thread
from ._values import OLDEST, Reply, Result, Status, Write

T = TypeVar("T")


async def _wait(attempt: Callable[[], T | None], changed: asyncio.Event) -> T:
    while (result := attempt()) is None:
        changed.clear()
        await changed.wait()
    return result


class AsyncRequest:
    """A request that AsyncClient.submit() has sent. `number` is 1 for the session's first."""

    def __init__(self, core: Core, call: Call) -> None:
        self._core, self._call, self._ended = core, call, asyncio.Event()
        self.number = call.number
        call.wake = self._ended.set

    async def result(self) -> bytes:
        """Waits for what call() would return. After a cancellation it may be asked again."""
        return await _wait(lambda: self._core.result(self._call), self._ended)


class AsyncClient(BaseClient):
    """A session with a replicated service, for the tasks of one loop. `async with` or `await`
    connects it. The session expires if the loop is blocked for `session_timeout`."""

    def _setup(self) -> None:
        self._connected: Core | None = None
        self._n_closes = 0
        self._waits: set[asyncio.Event] = set()  # of connects and followers, which close() ends
        self._senders: OrderedDict[asyncio.Event, None] = OrderedDict()  # tasks that wait to send
        self._disconnecting: Future[None] | None = None

    @property
    def _core(self) -> Core:
        if not self._connected:
            raise Closed("the client is not connected: use `async with` or `await` on it")
        return self._connected

    @contextlib.contextmanager
    def _woken_by_close(self) -> Iterator[asyncio.Event]:
        event = asyncio.Event()
        self._waits.add(event)
        try:
            yield event
        finally:
            self._waits.discard(event)

    async def _connect(self, settings: Settings) -> Handle | None:
        """None if close() comes first."""
        def wake(_: object) -> None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(ended.set)

        loop, n_closes = asyncio.get_running_loop(), self._n_closes
        connecting, handle = Connecting(settings), None
        try:
            with self._woken_by_close() as ended:
                connecting.future.add_done_callback(wake)
                await ended.wait()
            handle = connecting.future.result() if self._n_closes == n_closes else None
            return handle
        finally:
            if not handle:
                connecting.abandon()

    async def _wait_readable(self, fd: int) -> None:
        loop = asyncio.get_running_loop()
        with self._woken_by_close() as readable:
            loop.add_reader(fd, readable.set)
            try:
                await readable.wait()
            finally:
                loop.remove_reader(fd)

    async def __aenter__(self) -> AsyncClient:
        if not self._connected:
            if not (handle := await self._connect(self._settings)):
                raise Closed("the client was closed while it connected")
            self._connected = self._core_of(handle)
            self._changed = asyncio.Event()
            self._loop = asyncio.get_running_loop()
            self._loop.add_reader(self._core.handle.fd, self._poll)
            self._next_poll = self._loop.call_soon(self._poll)
        return self

    def __await__(self) -> Generator[Any, None, AsyncClient]:
        return self.__aenter__().__await__()

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is None:
            await self.close()
            return
        with contextlib.suppress(Error):  # it must not hide the program's exception
            await self._disconnect(keep_session=False)

    def _poll(self) -> None:
        self._next_poll.cancel()
        n_open = self._core.n_open
        has_more = self._core.poll()
        self._changed.set()
        self._wake_senders(1 + n_open - self._core.n_open)
        if self._core.error:
            self._loop.remove_reader(self._core.handle.fd)
        elif has_more:
            self._next_poll = self._loop.call_soon(self._poll)

    def _wake_senders(self, n: int) -> None:
        """With one at a time, each call of a long gather() would take a turn of the loop."""
        for turn in itertools.islice(self._senders, n):
            turn.set()

    async def _send(self, call: Call, data: bytes) -> AsyncRequest:
        """Calls leave in the order of their tasks' arrival. A task sends its own, so that none
        leaves for a task that is cancelled while it waits."""
        core = self._core
        core.handle.check_process()
        if self._senders or core.send(call, data) is None:
            call.has_waited = True
            self._senders[turn := asyncio.Event()] = None
            try:
                await _wait(lambda: core.send(call, data)
                            if next(iter(self._senders)) is turn else None, turn)
            finally:
                del self._senders[turn]
                self._wake_senders(1)
        return AsyncRequest(core, call)

    async def call(self, data: bytes) -> bytes:
        """Has a request applied exactly once. Returns its first reply, or b"" if it has none.

        A cancellation does not take the request back; its reply then goes to receive().
        """
        call = Call()
        request = await self._send(call, data)
        try:
            return await request.result()
        except BaseException:
            self._core.abandon(call)
            self._changed.set()
            raise

    async def submit(self, data: bytes) -> AsyncRequest:
        """Sends a request behind the earlier ones. Waits only while too many are open."""
        return await self._send(Call(), data)

    async def send(self, data: bytes) -> int:
        """As submit(), but all replies go to receive(). Returns the request's number."""
        return (await self._send(Call(is_abandoned=True), data)).number

    async def query(self, data: bytes = b"") -> bytes:
        """The service's answer, without a write. It is never stale."""
        return (await self.query_with_index(data))[0]

    async def query_with_index(self, data: bytes = b"") -> tuple[bytes, int]:
        """The answer, and the index up to which it has the writes. Subscribe from the next."""
        request = await self._send(call := Call(is_query=True), data)
        return await request.result(), call.at_index

    async def receive(self) -> Reply:
        """The next reply that is not the result of a request."""
        return await _wait(self._core.receive, self._changed)

    async def replies(self) -> AsyncIterator[Reply]:
        """What receive() gives, until close(). A reply counts as read when the loop goes on."""
        core = self._core
        with contextlib.suppress(Closed):
            while True:
                reply = await _wait(core.borrow, self._changed)
                with core.handling(reply):
                    yield reply

    def follow(self, start: int = OLDEST, *,
               after: str | None = None) -> AsyncGenerator[Write, None]:
        """The log's writes from an index on, or behind an earlier Write.position; live, until
        close()."""
        return self._stream(lambda handle: handle.follow(start, after))

    def subscribe(self, start: int = OLDEST, *,
                  after: str | None = None) -> AsyncGenerator[Result, None]:
        """As follow(), for what the service publishes: each result once, in order. Raises Trimmed
        if no replica has the next one any more."""
        return self._stream(lambda handle: handle.subscribe(start, after))

    async def _stream(self, begin: Callable[[Handle], Callable[[], list[T]]]
                      ) -> AsyncGenerator[T, None]:
        if self._disconnecting:
            raise Closed("the client is closed")
        n_closes = self._n_closes
        if not (handle := await self._connect(self._follower_settings)):
            return
        try:
            poll = begin(handle)
            while self._n_closes == n_closes:
                items = poll()
                for item in items:
                    yield item
                    if self._n_closes != n_closes:
                        return
                # A long log must not keep the loop from the sessions.
                await (asyncio.sleep(0) if items else self._wait_readable(handle.fd))
        finally:
            handle.hang_up()

    def status(self) -> Status:
        """Where the client stands, until it is closed."""
        return self._core.status()

    async def close(self, *, keep_session: bool = False) -> None:
        """Waits for what is open, and ends the session, unless it is kept for `resume`. Ends every
        wait on this client. A task of any loop may call it, also again."""
        core = self._connected
        if core and core.handle.is_inherited:
            return
        is_foreign = core and self._loop is not asyncio.get_running_loop()
        if is_foreign and self._loop.is_running():
            await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(
                self.close(keep_session=keep_session), self._loop))
            return
        try:
            if core and not is_foreign:  # else nobody polls
                with contextlib.suppress(asyncio.TimeoutError):
                    idle = _wait(lambda: self._core.n_open == 0 or None, self._changed)
                    await asyncio.wait_for(idle, self._settings.connect_timeout)
        finally:
            await self._disconnect(keep_session)

    async def _disconnect(self, keep_session: bool) -> None:
        self._n_closes += 1
        for event in self._waits:
            event.set()
        if not self._connected:
            return
        if self._disconnecting:
            with contextlib.suppress(Error):  # the first caller gets it
                await asyncio.wrap_future(self._disconnecting)
            return
        if not self._core.error:
            self._loop.remove_reader(self._core.handle.fd)
            self._next_poll.cancel()
        self._changed.set()
        self._wake_senders(1)
        self._disconnecting = in_thread(self._core.stop(keep_session))
        await asyncio.wrap_future(self._disconnecting)
