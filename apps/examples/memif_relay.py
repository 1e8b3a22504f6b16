# SPDX-License-Identifier: BSD-3-Clause
"""Connects two memif devices so that neither learns of the other's end.

When its peer disconnects, DPDK's memif driver frees the shared rings on the interrupt thread,
without a lock. A node that is polling or closing the device at that moment crashes. So the two
control sockets are joined only for the handshake. Packets never pass through them.
"""

import contextlib
import os
import socket
import time
from collections.abc import Iterator
from pathlib import Path

from three_nodes import Failed

START_SECONDS = 60
MESSAGE_BYTES = 128
# The types of the server's answers: to the client's last message, and to the others.
CONNECTED, ACK = b"\7\0", b"\1\0"


def control_socket() -> socket.socket:
    """Of the kind that memif uses."""
    made = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    made.settimeout(START_SECONDS)
    return made


def forward(source: socket.socket, target: socket.socket) -> bytes:
    """Passes on one message with its file descriptor, and returns it."""
    message, descriptors, _, _ = socket.recv_fds(source, MESSAGE_BYTES, 1)
    if not message:
        raise ConnectionError("a memif device has ended its handshake")
    socket.send_fds(target, [message], descriptors)
    for descriptor in descriptors:
        os.close(descriptor)
    return message


@contextlib.contextmanager
def listening(path: Path) -> Iterator[socket.socket]:
    """The socket to which the client device connects."""
    with control_socket() as listener:
        listener.bind(str(path))
        listener.listen()
        yield listener


def admitted(client: socket.socket, server_path: Path) -> socket.socket:
    """A connection on which the server has accepted the client's first message. The server listens
    before its port is started, and refuses clients until then."""
    deadline = time.monotonic() + START_SECONDS
    first = b""
    while time.monotonic() < deadline:
        with control_socket() as server:
            if server.connect_ex(str(server_path)) == 0:
                hello = server.recv(MESSAGE_BYTES)
                if not first:
                    client.send(hello)
                    first = client.recv(MESSAGE_BYTES)
                server.send(first)
                if server.recv(MESSAGE_BYTES, socket.MSG_PEEK).startswith(ACK):
                    return server.dup()
        time.sleep(0.05)
    raise TimeoutError("the server accepts no client")


@contextlib.contextmanager
def connected(listener: socket.socket, server_path: Path) -> Iterator[None]:
    """Connects the devices, and holds their control sockets open."""
    with contextlib.ExitStack() as sockets:
        try:
            client = sockets.enter_context(listener.accept()[0])
            client.settimeout(START_SECONDS)
            server = sockets.enter_context(admitted(client, server_path))
            while not forward(server, client).startswith(CONNECTED):
                forward(client, server)
        except OSError as error:
            raise Failed(f"memif does not connect the nodes: {error}; see their logs") from error
        yield
