# SPDX-License-Identifier: BSD-3-Clause
"""A coronet_client_t with Python's values and exceptions. No pointer leaves this module."""

from __future__ import annotations

import os
from dataclasses import dataclass
from typing import Any, Callable, NamedTuple, TypeVar

from . import _errors as errors
from ._library import ffi, load
from ._threads import blocking
from ._values import NEW, OLDEST, Cause, Kind, Reply, Result, Status, Write

T = TypeVar("T")
BATCH = 256
ERRORS: dict[str, type[errors.Error]] = {
    "CS_ERR_ACCESS": errors.AccessDenied,
    "CS_ERR_EXIST": errors.SessionInUse,
    "CS_ERR_FAILED_OPERATION": errors.HistoryChanged,
    "CS_ERR_INVALID_PARAM": errors.InvalidArgument,
    "CS_ERR_MESSAGE_ERROR": errors.ProtocolError,
    "CS_ERR_NAME_NOT_FOUND": errors.Unavailable,
    "CS_ERR_NO_SECTIONS": errors.Trimmed,
    "CS_ERR_NOT_EXIST": errors.SessionEnded,
    "CS_ERR_SECURITY": errors.AccessDenied,
    "CS_ERR_TIMEOUT": errors.Unavailable,
    "CS_ERR_VERSION": errors.ProtocolError,
}


@dataclass(frozen=True)
class Settings:
    """struct coronet_client_config, with times in seconds."""

    addresses: str
    key_file: str | None
    name: str | None
    cleartext: bool
    read_only: bool
    resume: bool
    session_timeout: float
    failover: float
    connect_timeout: float
    group: str | None
    cert_file: str | None
    private_key_file: str | None
    ca_file: str | None


class Done(NamedTuple):
    """The end of a request or a query."""

    is_query: bool
    number: int
    answer: bytes = b""
    failure: errors.QueryRefused | None = None
    at_index: int = 0  # of an answer


def _error(code: int, sentence: str) -> errors.Error:
    name = ffi.string(ffi.cast("cs_error_t", code))
    return ERRORS.get(name, errors.Error)(f"{sentence} ({name})".lstrip())


def _bytes(holder: Any) -> bytes:
    return bytes(ffi.buffer(holder.data, holder.len))


def _string(what: str, text: str) -> Any:
    if "\0" in text:
        raise errors.InvalidArgument(f"{what} contains a null character")
    return ffi.new("char[]", os.fsencode(text))


def _config(settings: Settings) -> dict[str, Any]:
    """The members of the C struct. The result owns their strings."""
    members = {"size": ffi.sizeof("struct coronet_client_config")}
    for key, value in vars(settings).items():
        if key in ("session_timeout", "failover", "connect_timeout"):
            if not 1 <= value * 1000 < 2**32:
                raise errors.InvalidArgument(f"{key} of {value} s is out of range")
            members[f"{key}_ms"] = round(value * 1000)
        elif isinstance(value, str):
            members[key] = _string(key, value)
        elif value is not None:
            members[key] = value
    return members


class Handle:
    """For one thread at a time. Only connecting and disconnect() wait.

    A signal handler may disconnect in the middle of any method, so the library's client is freed
    only with the last reference to `_pointer`."""

    def __init__(self, settings: Settings) -> None:
        self._lib = lib = load()
        self._pid = pid = os.getpid()
        self._events = ffi.new("struct coronet_client_event[]", BATCH)
        members = _config(settings)
        client, why, fd = ffi.new("coronet_client_t *"), ffi.new("char[1024]"), ffi.new("int *")
        config = ffi.new("struct coronet_client_config *", members)
        code = blocking(lambda: int(lib.coronet_connect(config, client, why, len(why))))
        if code != lib.CS_OK:
            raise _error(code, os.fsdecode(ffi.string(why)))

        def free(pointer: Any) -> None:
            if os.getpid() == pid:
                lib.coronet_disconnect(pointer, True)

        self._pointer = ffi.gc(client[0], free)
        self._check(lib.coronet_client_fd(self._client, fd))
        self.fd: int = fd[0]
        self.group = os.fsdecode(ffi.string(lib.coronet_client_group(self._client)))

    @property
    def is_inherited(self) -> bool:
        """Whether this process is a child of the one that has connected."""
        return os.getpid() != self._pid

    def check_process(self) -> None:
        """Raises Closed in a child of fork(). It costs a system call, so send(), keep() and poll()
        leave it to their callers."""
        if self.is_inherited:
            raise errors.Closed("the client belongs to the parent process")

    @property
    def _client(self) -> Any:
        if (pointer := self._pointer) is None:
            raise errors.Closed("the client is closed")
        return pointer

    def _check(self, code: int) -> None:
        if code != self._lib.CS_OK:
            raise _error(code, self.status().problem)

    def status(self) -> Status:
        """Works also after a final error."""
        self.check_process()
        client, info = self._client, ffi.new("struct coronet_client_info *")
        self._lib.coronet_client_status(client, info)
        return Status(info.session, info.submitted, info.done, info.connections, info.replica,
                      os.fsdecode(ffi.string(self._lib.coronet_client_explain(client))))

    def send(self, data: bytes, is_query: bool) -> int | None:
        """Returns the number of the request or query; None while too many are open."""
        lib, number, buffer = self._lib, ffi.new("uint64_t *"), ffi.from_buffer(memoryview(data))
        function = lib.coronet_query if is_query else lib.coronet_submit
        code = function(self._client, buffer, len(buffer), number)
        if code == lib.CS_ERR_TRY_AGAIN:
            return None
        if code == lib.CS_ERR_TOO_BIG:
            raise errors.InvalidArgument(
                f"the message has {len(buffer)} bytes; the limit is {lib.CORONET_REQUEST_MAX}")
        if code == lib.CS_ERR_BAD_OPERATION:
            raise errors.AccessDenied("a client with read_only cannot submit requests")
        self._check(code)
        return int(number[0])

    def _begin_stream(self, start: int, after: str | None, from_index: Any, behind: Any,
                      item: str) -> None:
        if not 0 <= start <= NEW or not isinstance(after, (str, type(None))):
            raise errors.InvalidArgument(f"`start` takes an index, and `after` a {item}.position")
        if after is None:
            self._check(from_index(self._client, start))
            return
        if start != OLDEST:
            raise errors.InvalidArgument("give either `start` or `after`")
        code = behind(self._client, _string("after", after))
        if code == self._lib.CS_ERR_INVALID_PARAM:
            raise errors.InvalidArgument(f"{after!r} is no {item}.position")
        self._check(code)

    def follow(self, start: int, after: str | None) -> Callable[[], list[Write]]:
        """Returns the poll for the writes from this index on, or else behind this position."""
        lib = self._lib
        self._begin_stream(start, after, lib.coronet_follow, lib.coronet_follow_after, "Write")
        return lambda: self._poll_stream(self._write_of)

    def subscribe(self, start: int, after: str | None) -> Callable[[], list[Result]]:
        """The same for the results."""
        lib = self._lib
        self._begin_stream(start, after, lib.coronet_subscribe, lib.coronet_subscribe_after,
                           "Result")
        return lambda: self._poll_stream(self._result_of)

    def keep(self, serial: int) -> None:
        """The replies from this one on do not count as read; 0: all that were polled do."""
        self._lib.coronet_client_keep(self._client, serial)

    def _poll(self) -> Any:
        n = ffi.new("size_t *")
        self._check(self._lib.coronet_client_poll(self._client, 0, self._events, BATCH, n))
        return self._events[0:n[0]]

    def _poll_stream(self, convert: Callable[[Any, Any], T]) -> list[T]:
        """The next writes or results. If there are none, wait for `fd`."""
        self.check_process()
        text = ffi.new("char[]", self._lib.CORONET_RESULT_POSITION_MAX)
        return [convert(event, text) for event in self._poll()]

    def _result_of(self, event: Any, text: Any) -> Result:
        self._check(self._lib.coronet_result_position(ffi.addressof(event), text))
        return Result(event.index, event.number, _bytes(event), ffi.string(text).decode())

    def _write_of(self, event: Any, text: Any) -> Write:
        self._check(self._lib.coronet_client_position(ffi.addressof(event), text))
        w = event.write
        return Write(w.index, Kind(w.kind), _bytes(w), w.time_ns, w.session, w.request, w.tag,
                     Cause(w.cause) if w.cause else None, ffi.string(text).decode(), w.version)

    def poll(self) -> list[Reply | Done]:
        """The next events, for a handle without a stream. If there are none, wait for `fd`."""
        return [self._convert(event) for event in self._poll()]

    def _convert(self, event: Any) -> Reply | Done:
        if event.type == self._lib.CORONET_CLIENT_REPLY:
            return Reply(event.serial, _bytes(event), event.number, event.index)
        if event.type == self._lib.CORONET_CLIENT_DONE:
            return Done(False, event.number)
        if event.result == self._lib.CS_OK:
            return Done(True, event.number, _bytes(event), at_index=event.index)
        if event.result == self._lib.CS_ERR_TIMEOUT:
            return Done(True, event.number, failure=errors.QueryTimeout(
                "the replicas fall silent over this query; make query() faster, or raise "
                "`failover`"))
        return Done(True, event.number, failure=errors.QueryRefused(
            "the service has no query()" if event.result == self._lib.CS_ERR_NOT_SUPPORTED
            else "the service's query() has refused"))

    def hang_up(self) -> None:
        """Frees a handle that has no session."""
        self._pointer = None

    def disconnect(self, keep_session: bool) -> errors.Error | None:
        """Ends the handle in any case. Returns what went wrong."""
        self.check_process()
        client, self._pointer = self._client, None
        code = blocking(lambda: int(self._lib.coronet_client_shutdown(client, keep_session)))
        if code == self._lib.CS_OK:
            return None
        return _error(code, "no replica has confirmed the end of the session")
