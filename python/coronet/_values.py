# SPDX-License-Identifier: BSD-3-Clause
"""What a client gets from the service."""

from __future__ import annotations

import enum
from dataclasses import dataclass, field

OLDEST = 0  # follow or subscribe from the oldest that a replica still has
NEW = 2**64 - 1  # all that is committed after the follower or subscriber has connected


class Kind(enum.Enum):
    """Where a write comes from."""

    PLAIN = 0  # a replica
    REQUEST = 1
    SESSION_END = 2
    TIMER = 3


class Cause(enum.Enum):
    """Why a session has ended."""

    CLOSED = 1
    EXPIRED = 2
    OVERFLOW = 3
    REVOKED = 4


@dataclass(frozen=True, order=True)
class Reply:
    """What the service has sent with coronet_replica_reply()."""

    serial: int  # 1 for the session's first reply, and so on
    data: bytes
    request: int  # the number of the own request that caused it, or 0
    index: int  # of the write that caused it


@dataclass(frozen=True)
class Write:
    """An entry of the log, as the replicas' apply() got it."""

    index: int  # ascending, with gaps
    kind: Kind
    data: bytes
    time_ns: int  # the group's time, since 1970
    session: int  # of a request or a session's end, else 0
    request: int  # its number in that session
    tag: int  # of a timer
    cause: Cause | None  # of a session's end
    # Names this write in this history. Store it, and go on with follow(after=position).
    position: str = field(default="", compare=False)
    version: int = 0  # of the service's logic, by whose rules the write was applied


@dataclass(frozen=True)
class Result:
    """What the service has sent with coronet_replica_publish()."""

    index: int  # of the write that caused it
    number: int  # 1 for that write's first result, and so on
    data: bytes
    # Names this result in this history. Store it, and go on with subscribe(after=position).
    position: str = field(default="", compare=False)


@dataclass(frozen=True)
class Status:
    """Where a client stands."""

    session: int  # 0 if it only reads
    submitted: int  # the number of the last request; right after `resume`, the last one applied
    done: int  # the last request that is no longer open
    connections: int  # 1, and one for each failover
    replica: int  # the id of the one that serves it; 0 while none does
    problem: str  # why it has no replica or has ended; empty if all is well
