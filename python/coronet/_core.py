# SPDX-License-Identifier: BSD-3-Clause
"""What both kinds of client share: the settings, and which reply goes to whom."""

from __future__ import annotations

import contextlib
import copy
import heapq
import itertools
import os
import weakref
from abc import ABC, abstractmethod
from dataclasses import dataclass, replace
from typing import Callable, Iterable, Iterator

from ._errors import Closed, Error, Overflow
from ._handle import Done, Handle, Settings
from ._values import Reply, Status

REPLY_OVERHEAD = 256  # what a Reply takes besides its data [bytes]


def _absolute(path: str | os.PathLike[str] | None) -> str | None:
    """follow() connects later, perhaps in another working directory."""
    if path is None:
        return None
    name = os.fsdecode(path)
    return name if os.path.isabs(name) else os.path.join(os.getcwd(), name)


class BaseClient(ABC):
    """The constructor of Client and AsyncClient."""

    def __init__(self, addresses: str | Iterable[str], *,
                 key_file: str | os.PathLike[str] | None = None, cleartext: bool = False,
                 name: str | None = None, resume: bool = False, read_only: bool = False,
                 session_timeout: float = 10, failover: float = 0.5, connect_timeout: float = 5,
                 max_unread: int = 64 << 20, group: str | None = None,
                 cert_file: str | os.PathLike[str] | None = None,
                 private_key_file: str | os.PathLike[str] | None = None,
                 ca_file: str | os.PathLike[str] | None = None) -> None:
        """Times are in seconds.

        addresses: "HOST:PORT" of the replicas, as a list or separated by commas or white space
        key_file: a copy of the replicas' key; or `cleartext`, if they set that
        name: of the session, so that a later client can take it over with `resume`
        read_only: no session; the client only queries, follows and subscribes
        session_timeout: the session expires after so much silence
        failover: a replica that does not answer for so long is left
        connect_timeout: the longest wait for a replica when connecting and closing
        max_unread: the most bytes of replies that may wait for receive()
        group: the name of the replicas' group; those of any other are passed over
        cert_file, private_key_file, ca_file: PEM files for mutual TLS, instead of `key_file`
        """
        self._settings = Settings(
            addresses if isinstance(addresses, str) else "\n".join(addresses),
            _absolute(key_file), name, cleartext, read_only, resume, session_timeout, failover,
            connect_timeout, group, *map(_absolute, (cert_file, private_key_file, ca_file)))
        # A follower or subscriber has a connection of its own, polled at its consumer's pace.
        self._follower_settings = replace(self._settings, read_only=True, name=None, resume=False)
        self._max_unread = max_unread
        self._setup()

    @abstractmethod
    def _setup(self) -> None:
        """The rest of the constructor."""

    def _core_of(self, handle: Handle) -> Core:
        self._follower_settings = replace(self._follower_settings, group=handle.group)
        return Core(handle, self._max_unread, self._settings.name is not None)


@dataclass
class Call:
    """A request or a query."""

    wake: Callable[[], None] | None = None  # called when it is done, or the client ends
    is_query: bool = False
    number: int = 0  # 0 until it is sent
    reply: Reply | None = None  # the first
    done: Done | None = None
    is_abandoned: bool = False
    has_waited: bool = False  # to be sent

    @property
    def at_index(self) -> int:
        """The answer to a query has all writes up to this one."""
        return self.done.at_index if self.done else 0


class Core:
    """A session. A method that returns None is to be tried again after the next poll()."""

    def __init__(self, handle: Handle, max_unread: int, can_resume: bool) -> None:
        self.handle = handle
        self.error: Error | None = None  # final
        self.takes_calls = True
        self._is_reported = False  # the program has seen `error`
        self._open: dict[tuple[bool, int], Call] = {}
        self._unread: list[Reply] = []  # a heap, since abandon() adds older ones
        self._room = max_unread
        self._can_resume = can_resume
        # By serial, ascending: the first replies that the program can still ask for.
        self._results: weakref.WeakValueDictionary[int, Call] = weakref.WeakValueDictionary()
        self._borrowed: set[int] = set()
        self._interrupted: list[int] = []  # among those

    def _check(self) -> None:
        if self.error:
            self._is_reported = True
            raise copy.copy(self.error)

    def send(self, call: Call, data: bytes) -> int | None:
        """Opens a call, and returns its number."""
        self._check()
        if not self.takes_calls:
            raise Closed("the client is being closed")
        if call.has_waited:  # its greenlet or task may have woken in a child of fork()
            self.handle.check_process()
        number = self.handle.send(data, call.is_query)
        call.has_waited = not number
        if number:
            call.number = number
            self._open[call.is_query, number] = call
        return number

    def result(self, call: Call) -> bytes | None:
        """A request's first reply, or a query's answer."""
        if not call.done:
            self._check()
            return None
        if call.done.failure:
            raise copy.copy(call.done.failure)
        if not call.reply:
            return call.done.answer
        self._results.pop(call.reply.serial, None)
        return call.reply.data

    def abandon(self, call: Call) -> None:
        """Nobody will ask for the call's result, so its reply goes to receive()."""
        call.is_abandoned = True
        reply, call.reply = call.reply, None
        if reply:
            self._queue(reply)
            self._results.pop(reply.serial, None)

    def receive(self, borrows: bool = False) -> Reply | None:
        """The oldest reply that is no call's result. Those come before a final error."""
        while self._interrupted:
            self._borrowed.discard(self._interrupted.pop())
        if not self._unread:
            self._check()
            return None
        if borrows:  # first, since a signal handler may close the client between any two lines
            self._borrowed.add(self._unread[0].serial)
        self._room += len(self._unread[0].data) + REPLY_OVERHEAD
        return heapq.heappop(self._unread)

    def borrow(self) -> Reply | None:
        """As receive(), but the reply counts as unread until handling() ends."""
        return self.receive(borrows=True)

    @contextlib.contextmanager
    def handling(self, reply: Reply) -> Iterator[None]:
        """Around the program's work on a reply of borrow(). Needs no lock. If that is cut short,
        the reply stays unread until the program receives again."""
        try:
            yield
        except BaseException:
            self._interrupted.append(reply.serial)
            raise
        self._borrowed.discard(reply.serial)

    def _keep_unread(self) -> None:
        """A client that resumes the session must get what this program has not seen."""
        if self._can_resume:
            oldest = [*self._borrowed, *itertools.islice(self._results, 1),
                      *(reply.serial for reply in self._unread[:1])]
            self.handle.keep(min(oldest, default=0))

    def status(self) -> Status:
        """Fails after stop(), since another thread may be freeing the handle."""
        if isinstance(self.error, Closed):
            self._check()
        return self.handle.status()

    @property
    def n_open(self) -> int:
        """The calls that are sent and not done."""
        return len(self._open)

    def _queue(self, reply: Reply) -> None:
        self._room -= len(reply.data) + REPLY_OVERHEAD
        heapq.heappush(self._unread, reply)

    def _dispatch(self, event: Reply | Done) -> None:
        if isinstance(event, Reply):
            call = self._open.get((False, event.request))
            if call and not call.reply and not call.is_abandoned:
                call.reply = event
                self._results[event.serial] = call
            else:
                self._queue(event)
        elif call := self._open.pop((event.is_query, event.number), None):
            call.done = event
            if call.wake:
                call.wake()

    def poll(self, survives_fork: bool = True) -> bool:
        """Handles a batch of events, and one more unless replies wait for receive(). That one is
        mostly empty, so the caller can sleep without competing with the program for the GIL.
        Returns whether to call it again before waiting."""
        if self.error:
            return False
        try:
            if survives_fork:  # the caller does, unlike a thread
                self.handle.check_process()
            return self._poll_batch() and (bool(self._unread) or self._poll_batch())
        except Error as error:
            self._end(error)
            return False

    def _poll_batch(self) -> bool:
        self._keep_unread()
        events = self.handle.poll()
        for event in events:
            self._dispatch(event)
        if self._room < 0:
            raise Overflow(f"{len(self._unread)} replies are unread: call receive() more often, or "
                           "raise max_unread")
        return bool(events)

    def _end(self, error: Error) -> None:
        self.error = error
        for call in self._open.values():
            self.abandon(call)
            if call.wake:
                call.wake()
        self._open.clear()

    def stop(self, keep_session: bool) -> Callable[[], None]:
        """Ends polling and all waits. Returns the function that disconnects, which waits, and
        raises an error that the program has not seen yet."""
        earlier, is_reported = self.error, self._is_reported
        if isinstance(earlier, Closed):
            return lambda: None

        def disconnect() -> None:
            failure = self.handle.disconnect(keep_session)
            if (error := earlier or failure) and not is_reported:
                raise error

        self._keep_unread()
        self._end(Closed("the client is closed"))
        return disconnect
