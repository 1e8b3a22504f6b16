# SPDX-License-Identifier: BSD-3-Clause
"""The thread that polls a blocking client, and closes it."""

from __future__ import annotations

import contextlib
import os
import threading
import time
from typing import NamedTuple

from ._core import Core
from ._errors import Error
from ._threads import (Latch, after_exit_handlers, has_greenlets, let_others_run, may_wait,
                       wait_readable)


class Closing(NamedTuple):
    """What close() has asked for."""

    keep_session: bool
    deadline: float  # of the wait for open calls, by time.monotonic()


class Poller:
    """Keeps a session alive while the program does something else. Since only the main thread gets
    KeyboardInterrupt, none can strike between a poll and its events' dispatch.

    A signal handler or the garbage collector can call close() in a thread that holds `changed`, and
    cannot release it. Such a thread then does the poller's work itself."""

    def __init__(self, core: Core) -> None:
        self._core = core
        self.changed = threading.Condition()  # guards the core; it is reentrant
        self.latch: Latch | None = Latch()  # set by close(); None once the client is closed
        self._closing: Closing | None = None
        self._serving: set[int] = set()  # the threads within _serve()
        self._disconnecting = threading.RLock()  # taken under `changed`, and held beyond it
        self._failures: list[Error] = []  # of the disconnect, for one caller of close()
        _running.add(self)
        threading.Thread(target=self._run, name="coronet", daemon=True).start()

    def _run(self) -> None:
        try:
            self._serve()
        finally:
            # A caller that a signal handler has interrupted may have begun to wait only now.
            with self.changed:
                _running.discard(self)
                self.changed.notify_all()

    def _serve(self) -> None:
        """Polls until the client is closed."""
        self._serving.add(threading.get_ident())
        try:
            while latch := self.latch:
                if self._step():
                    let_others_run()
                else:
                    self._sleep(latch)
        finally:
            self._serving.discard(threading.get_ident())

    def _step(self) -> bool:
        """Returns whether to go on without waiting."""
        with self.changed:
            has_events = self._core.poll(survives_fork=has_greenlets())
            self.changed.notify_all()
            if not (closing := self._closing) or (
                    self._core.n_open and time.monotonic() < closing.deadline):
                return has_events
        self._disconnect(closing.keep_session)
        return True

    def _disconnect(self, keep_session: bool) -> None:
        with contextlib.ExitStack() as stack:
            with self.changed:
                if not self.latch:
                    return
                stack.enter_context(self._disconnecting)
                disconnect = self._core.stop(keep_session)
                self.latch = None
                self.changed.notify_all()
            try:
                disconnect()
            except Error as error:
                self._failures.append(error)

    def _sleep(self, latch: Latch) -> None:
        fds = () if self._core.error else (self._core.handle.fd,)
        if not self._closing:
            latch.wait(*fds)
        elif fds:
            # The latch stays readable, and a second close() may bring the deadline forward.
            wait_readable(*fds, timeout=0.02)

    def _is_held_here(self) -> bool:
        try:
            self.changed.notify(0)
        except RuntimeError:
            return False
        return True

    def begin_closing(self, keep_session: bool, patience: float) -> None:
        """Takes no lock, and does not wait. The first call decides about the session."""
        closing = Closing(keep_session, time.monotonic() + patience)
        first = self._closing or closing
        self._closing = Closing(first.keep_session, min(first.deadline, closing.deadline))
        self._core.takes_calls = False
        if latch := self.latch:
            latch.set()

    def close(self, keep_session: bool, patience: float) -> None:
        """Waits so long for what is open, and disconnects."""
        if self._core.handle.is_inherited:
            return
        self.begin_closing(keep_session, patience)
        if threading.get_ident() in self._serving or not may_wait():
            return  # it would wait for the code that it has interrupted
        if self._is_held_here():
            self._serve()
        with self.changed:
            self.changed.wait_for(lambda: not self.latch or self not in _running)
        self._serve()  # if the thread has failed
        with self._disconnecting:
            if self._failures:
                raise self._failures.pop()

    def hang_up(self) -> None:
        """For a client that nobody has closed. Its session expires, as after a crash."""
        if not self._core.handle.is_inherited:
            self.begin_closing(keep_session=True, patience=0)


def _hang_up_all() -> None:
    for poller in list(_running):
        with contextlib.suppress(Error):
            poller.close(keep_session=True, patience=0)


_running: set[Poller] = set()
after_exit_handlers(_hang_up_all)
os.register_at_fork(after_in_child=_running.clear)
