# SPDX-License-Identifier: BSD-3-Clause
"""The client for asyncio. The event loop polls it whenever coronet_client_fd() is readable."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Any, AsyncGenerator, AsyncIterator, Callable, Generator, TypeVar

from ._core import BaseClient, Call, Core
from ._errors import Closed, Error
from ._handle import in_thread
from ._values import OLDEST, Reply, Status, Write

T = TypeVar("T")


async def _wait(attempt: Callable[[], T | None], changed: asyncio.Event) -> T:
    while (result := attempt()) is None:
        changed.clear()
        await changed.wait()
    return result


async def _wait_readable(fd: int) -> None:
    loop, readable = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(fd, readable.set)
    try:
        await readable.wait()
    finally:
        loop.remove_reader(fd)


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

    @property
    def _core(self) -> Core:
        if not self._connected:
            raise Closed("the client is not connected: use `async with` or `await` on it")
        return self._connected

    async def __aenter__(self) -> AsyncClient:
        if not self._connected:
            self._connected = await asyncio.wrap_future(in_thread(self._connect))
            self._changed = asyncio.Event()
            self._turn = asyncio.Lock()  # keeps the order of tasks that wait to send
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
        has_more = self._core.poll()
        self._changed.set()
        if self._core.error:
            self._loop.remove_reader(self._core.handle.fd)
        elif has_more:
            self._next_poll = self._loop.call_soon(self._poll)

    async def _send(self, call: Call, data: bytes) -> AsyncRequest:
        core = self._core
        async with self._turn:
            await _wait(lambda: core.send(call, data), self._changed)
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
        request = await self._send(Call(is_query=True), data)
        return await request.result()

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

    async def follow(self, start: int = OLDEST) -> AsyncGenerator[Write, None]:
        """The log's writes from an index on, live."""
        handle = await asyncio.wrap_future(in_thread(lambda: self._connect_follower(start)))
        try:
            while True:
                writes = handle.poll_log()
                for write in writes:
                    yield write
                # A long log must not keep the loop from the sessions.
                await (asyncio.sleep(0) if writes else _wait_readable(handle.fd))
        finally:
            handle.disconnect(keep_session=True)

    def status(self) -> Status:
        """Where the client stands, until it is closed."""
        return self._core.status()

    async def close(self, *, keep_session: bool = False) -> None:
        """Waits for what is open, and ends the session, unless it is kept for `resume`."""
        core = self._core
        try:
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(_wait(lambda: core.is_idle() or None, self._changed),
                                       self._settings.connect_timeout)
        finally:
            await self._disconnect(keep_session)

    async def _disconnect(self, keep_session: bool) -> None:
        if not self._core.error:
            self._loop.remove_reader(self._core.handle.fd)
            self._next_poll.cancel()
        self._changed.set()
        await asyncio.wrap_future(in_thread(self._core.stop(keep_session)))
