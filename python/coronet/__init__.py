# SPDX-License-Identifier: BSD-3-Clause
"""Clients of Coronet's replicated services. They need libcoronet, but no daemon.

    with coronet.Client("a:7100,b:7100,c:7100", key_file="orders.key") as client:
        print(client.call(b"buy 100 5"))

AsyncClient is the same for asyncio.
"""

from ._asyncio import AsyncClient, AsyncRequest
from ._blocking import Client, Request
from ._errors import (AccessDenied, Closed, Error, HistoryChanged, InvalidArgument, Overflow,
                      ProtocolError, QueryRefused, QueryTimeout, SessionEnded, SessionInUse,
                      Timeout, Trimmed, Unavailable)
from ._values import NEW, OLDEST, Cause, Kind, Reply, Result, Status, Write

__all__ = [
    "AsyncClient", "AsyncRequest", "Client", "Request",
    "NEW", "OLDEST", "Cause", "Kind", "Reply", "Result", "Status", "Write",
    "AccessDenied", "Closed", "Error", "HistoryChanged", "InvalidArgument", "Overflow",
    "ProtocolError", "QueryRefused", "QueryTimeout", "SessionEnded", "SessionInUse", "Timeout",
    "Trimmed", "Unavailable",
]
