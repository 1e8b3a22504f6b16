# SPDX-License-Identifier: BSD-3-Clause
"""The exceptions, one for each cause."""


class Error(Exception):
    """The base of this package's exceptions."""


class InvalidArgument(Error, ValueError):
    """A setting is out of range, or a message is too long."""


class Unavailable(Error, ConnectionError):
    """No host resolves, or no replica has answered within `connect_timeout`."""


class AccessDenied(Error, PermissionError):
    """A key or certificate cannot be used or is not accepted, the client may only read, or the
    session belongs to another identity."""


class SessionEnded(Error):
    """The session is gone. Each request that was open has been applied once or never."""


class SessionInUse(Error):
    """A session has that name already, or another client has resumed this one."""


class Overflow(Error):
    """More than `max_unread` bytes of replies wait for receive(), so the client has stopped."""


class QueryRefused(Error):
    """The service does not answer this query. The client goes on."""


class QueryTimeout(QueryRefused, TimeoutError):
    """Three times a replica has fallen silent over this query, as in a slow query(). The client
    goes on."""


class Trimmed(Error):
    """No replica has the next write to follow, or a subscriber's next result, any more."""


class HistoryChanged(Error):
    """The group has another history, as after `coronet replica recover`, or is another group."""


class ProtocolError(Error):
    """The peer speaks another version of the protocol, or has sent a malformed frame."""


class Closed(Error):
    """The client is not open in this process."""


class Timeout(Error, TimeoutError):
    """A wait has taken its `timeout`. The client goes on.

    `request` is the number of the request that stays open and will still be applied, or 0.
    """

    request = 0
