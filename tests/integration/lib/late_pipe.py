# SPDX-License-Identifier: BSD-3-Clause
"""A named pipe whose writer is slow."""

import os
import threading
import time


def late_pipe(path, *pieces, stays_open=None):
    """Makes the pipe. Its writer comes late, and pauses before each piece. It then
    closes the pipe, or first waits for the event `stays_open`. Returns the path."""
    def write():
        with open(path, "wb", buffering=0) as pipe:
            for piece in pieces:
                time.sleep(0.2)
                pipe.write(piece if isinstance(piece, bytes) else piece.encode())
            if stays_open:
                stays_open.wait()

    os.mkfifo(path, 0o600)
    writer = threading.Timer(0.3, write)
    writer.daemon = True
    writer.start()
    return path
