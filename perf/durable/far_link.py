# SPDX-License-Identifier: BSD-3-Clause
"""far_link.py HOST PORT: relays that port of 127.0.0.1 to the host, with a round trip of 40 ms.
It stands in for netem, which not every kernel has."""

import socket
import sys
import threading
import time
from contextlib import suppress

ONE_WAY_S = 0.02


def relay(source: socket.socket, sink: socket.socket) -> None:
    """What arrives during one wait takes the next as well."""
    with suppress(OSError):
        while data := source.recv(1 << 22):
            time.sleep(ONE_WAY_S)
            sink.sendall(data)
        sink.shutdown(socket.SHUT_WR)


def main(host: str, port: int) -> None:
    with socket.create_server(("127.0.0.1", port)) as listener, suppress(ConnectionError):
        while True:
            near, far = listener.accept()[0], socket.create_connection((host, port))
            for ends in ((near, far), (far, near)):
                ends[1].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=relay, args=ends, daemon=True).start()


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
