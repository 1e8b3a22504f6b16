# SPDX-License-Identifier: BSD-3-Clause
"""The client whose calls wait."""

from __future__ import annotations

import contextlib
import threading
import time
import weakref
from typing import Callable, Generator, Iterator, TypeVar

from ._connecting import Connecting
from ._core import BaseClient, Call
from ._errors import Closed, Error, Timeout
from ._handle import Handle
from ._poller import Poller
from ._threads import Latch
from ._values import OLDEST, Reply, Result, Status, Write

T = TypeVar("T")


class Deadline:
    """One timeout for several waits."""

    def __init__(self, timeout: float | None) -> None:
        self._timeout, self._began = timeout, time.monotonic()

    def left(self, handle: Handle, request: int = 0) -> float | None:
        """The seconds until it passes; raises Timeout if it has."""
        if self._timeout is None:
            return None
        if (left := self._began + self._timeout - time.monotonic()) > 0:
            return left
        error = Timeout("; ".join(filter(None, (
            f"timed out after {self._timeout} s",
            f"request {request} stays open" if request else "", handle.status().problem))))
        error.request = request
        raise error


class Request:
    """A request that Client.submit() has sent. `number` is 1 for the session's first."""

    def __init__(self, client: Client, call: Call) -> None:
        self._client, self._call = client, call
        self.number = call.number

    def result(self, timeout: float | None = None) -> bytes:
        """Waits for what call() would return. After a Timeout it may be asked again."""
        self._client._core.handle.check_process()
        return self._client._result(self._call, Deadline(timeout))


class Client(BaseClient):
    """A session with a replicated service. The constructor connects. Threads may share it."""

    def _setup(self) -> None:
        connecting = Connecting(self._settings)
        try:
            self._core = self._core_of(connecting.future.result())
        except BaseException:
            connecting.abandon()
            raise
        self._poller = Poller(self._core)
        weakref.finalize(self, self._poller.hang_up).atexit = False

    def __enter__(self) -> Client:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is None:
            self.close()
            return
        with contextlib.suppress(Error):  # it must not hide the program's exception
            self._poller.close(keep_session=False, patience=0)

    @property
    def _changed(self) -> threading.Condition:
        """For the first wait of a call. In a child of fork() its lock might be taken for good."""
        self._core.handle.check_process()
        return self._poller.changed

    def _wait(self, changed: threading.Condition, attempt: Callable[[], T | None],
              deadline: Deadline, request: int = 0) -> T:
        with changed:
            while (result := attempt()) is None:
                changed.wait(deadline.left(self._core.handle, request))
            return result

    def _result(self, call: Call, deadline: Deadline) -> bytes:
        return self._wait(self._poller.changed, lambda: self._core.result(call), deadline,
                          0 if call.is_query else call.number)

    @contextlib.contextmanager
    def _sending(self, call: Call, data: bytes, deadline: Deadline) -> Iterator[Call]:
        changed = self._changed
        try:
            self._wait(changed, lambda: self._core.send(call, data), deadline)
            yield call
        except BaseException:
            with changed:
                self._core.abandon(call)
            raise

    def call(self, data: bytes, timeout: float | None = None) -> bytes:
        """Has a request applied exactly once. Returns its first reply, or b"" if it has none.

        A Timeout or Ctrl-C does not take the request back; its reply then goes to receive().
        """
        deadline = Deadline(timeout)
        with self._sending(Call(), data, deadline) as call:
            return self._result(call, deadline)

    def submit(self, data: bytes, timeout: float | None = None) -> Request:
        """Sends a request behind the earlier ones. Waits only while too many are open."""
        with self._sending(Call(), data, Deadline(timeout)) as call:
            return Request(self, call)

    def send(self, data: bytes, timeout: float | None = None) -> int:
        """As submit(), but all replies go to receive(). Returns the request's number."""
        with self._sending(Call(is_abandoned=True), data, Deadline(timeout)) as call:
            return call.number

    def query(self, data: bytes = b"", timeout: float | None = None) -> bytes:
        """The service's answer, without a write. It is never stale."""
        return self.query_with_index(data, timeout)[0]

    def query_with_index(self, data: bytes = b"",
                         timeout: float | None = None) -> tuple[bytes, int]:
        """The answer, and the index up to which it has the writes. Subscribe from the next."""
        deadline = Deadline(timeout)
        with self._sending(Call(is_query=True), data, deadline) as call:
            return self._result(call, deadline), call.at_index

    def receive(self, timeout: float | None = None) -> Reply:
        """The next reply that is not the result of a request."""
        return self._wait(self._changed, self._core.receive, Deadline(timeout))

    def replies(self) -> Iterator[Reply]:
        """What receive() gives, until close(). A reply counts as read when the loop goes on."""
        with contextlib.suppress(Closed):
            while True:
                reply = self._wait(self._changed, self._core.borrow, Deadline(None))
                with self._core.handling(reply):
                    yield reply

    def follow(self, start: int = OLDEST, timeout: float | None = None, *,
               after: str | None = None) -> Generator[Write, None, None]:
        """The log's writes from an index on, or behind an earlier Write.position; live, until
        close(). `timeout` limits the wait for each."""
        return self._stream(lambda handle: handle.follow(start, after), timeout)

    def subscribe(self, start: int = OLDEST, timeout: float | None = None, *,
                  after: str | None = None) -> Generator[Result, None, None]:
        """As follow(), for what the service publishes: each result once, in order. Raises Trimmed
        if no replica has the next one any more."""
        return self._stream(lambda handle: handle.subscribe(start, after), timeout)

    def _stream(self, begin: Callable[[Handle], Callable[[], list[T]]],
                timeout: float | None) -> Generator[T, None, None]:
        with self._changed:
            if not (closed := self._poller.latch):
                raise Closed("the client is closed")
        if not (handle := self._connect_follower(closed)):
            return
        try:
            poll = begin(handle)
            deadline = Deadline(timeout)
            while not closed.is_set:
                if not (items := poll()):
                    closed.wait(handle.fd, timeout=deadline.left(handle))
                    continue
                for item in items:
                    yield item
                    if closed.is_set:
                        return
                deadline = Deadline(timeout)
        finally:
            handle.hang_up()

    def _connect_follower(self, closed: Latch) -> Handle | None:
        connected = Latch()
        future = Connecting(self._follower_settings).future
        future.add_done_callback(lambda _: connected.set())
        closed.wait(connected.fd)
        return None if closed.is_set else future.result()

    def status(self) -> Status:
        """Where the client stands, until it is closed."""
        with self._changed:
            return self._core.status()

    def close(self, *, keep_session: bool = False) -> None:
        """Waits for what is open, and ends the session, unless it is kept for `resume`. Ends every
        wait on this client. Any thread, signal handler or exit handler may call it, also again."""
        try:
            self._poller.close(keep_session, self._settings.connect_timeout)
        except (KeyboardInterrupt, SystemExit):
            with contextlib.suppress(Error):
                self._poller.close(keep_session, patience=0)
            raise
