# SPDX-License-Identifier: BSD-3-Clause
"""Waiting that is safe in signal handlers, in exit handlers and under gevent."""

from __future__ import annotations

import atexit
import os
import select
import sys
import threading
import time
from concurrent.futures import Future
from typing import Any, Callable, TypeVar

T = TypeVar("T")


def _gevent() -> Any:
    """The module, if it has turned threads into greenlets."""
    monkey = sys.modules.get("gevent.monkey")
    return sys.modules["gevent"] if monkey and monkey.is_module_patched("threading") else None


def has_greenlets() -> bool:
    """Whether threads are greenlets, which also run in a child of fork()."""
    return bool(_gevent())


def may_wait() -> bool:
    """gevent runs signal handlers in its event loop, which cannot wait for a greenlet."""
    return not (gevent := _gevent()) or gevent.getcurrent() is not gevent.get_hub()


def let_others_run() -> None:
    """For a loop that may never wait. Only greenlets need it."""
    if _gevent():
        time.sleep(1e-6)  # 0 would not let gevent look at its sockets


def blocking(function: Callable[[], T]) -> T:
    """Runs a call of the library that waits. Under gevent it would stop every greenlet."""
    if not (gevent := _gevent()):
        return function()
    future: Future[T] = Future()
    settle = gevent.get_hub().threadpool.apply(_attempt, (function, future))
    settle()
    return future.result()


def _attempt(function: Callable[[], T], future: Future[T]) -> Callable[[], None]:
    """Returns what hands the outcome to the future."""
    try:
        result = function()
    except Exception as error:
        failure = error
        return lambda: future.set_exception(failure)
    return lambda: future.set_result(result)


def in_thread(function: Callable[[], T]) -> Future[T]:
    """Runs a function that waits, so that it holds up neither Ctrl-C nor an event loop."""
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()
    threading.Thread(target=lambda: _attempt(function, future)(), name="coronet",
                     daemon=True).start()
    return future


class Latch:
    """An event that poll() can wait for. Unlike threading.Event it has no lock, which a signal
    handler could find taken by its own thread. Its pipe is open while anybody refers to it."""

    def __init__(self) -> None:
        self._fds: tuple[int, ...] = ()
        self._fds = os.pipe()
        self.fd = self._fds[0]  # readable once it is set
        self.is_set = False

    def __del__(self, close: Callable[[int], None] = os.close) -> None:
        for fd in self._fds:
            close(fd)

    def set(self) -> None:
        """Ends all waits, now and later."""
        self.is_set = True
        os.write(self._fds[1], b"\0")

    def wait(self, *fds: int, timeout: float | None = None) -> None:
        """Waits until it is set, or one of these is readable."""
        wait_readable(self.fd, *fds, timeout=timeout)


def wait_readable(*fds: int, timeout: float | None = None) -> None:
    """Waits until one of these is readable."""
    poller = select.poll()
    for fd in fds:
        poller.register(fd, select.POLLIN)
    poller.poll(None if timeout is None else timeout * 1000)


def after_exit_handlers(function: Callable[[], None]) -> None:
    """Calls it behind all of atexit's handlers, also those that were registered before this
    package was imported: atexit drops the handlers' arguments when the last has returned."""
    class Argument:
        def __del__(self) -> None:
            function()

    atexit.register(id, Argument())
