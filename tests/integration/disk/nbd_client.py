# SPDX-License-Identifier: BSD-3-Clause
"""An NBD client that can leave a request open, and shows the server's error numbers."""

import os
import socket
import struct

import vsrun
from checks import expect_equal, expect_safe

READ, WRITE, DISCONNECT, TRIM, ZERO = 0, 1, 2, 4, 6
NO_HOLE = 2
REQUEST_MAGIC, FIXED_NEWSTYLE_NO_ZEROES, OPT_EXPORT_NAME = 0x25609513, 3, 1


class Client:
    """One connection to a Unix socket."""

    def __init__(self, path, export=b""):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(120)
        # The file appears a moment before nbdkit listens.
        vsrun.wait_for(lambda: self.socket.connect_ex(os.fspath(path)) == 0, 10,
                       f"nobody listens at {path}")
        self._receive(18)
        self.socket.sendall(struct.pack(">I8sII", FIXED_NEWSTYLE_NO_ZEROES, b"IHAVEOPT",
                                        OPT_EXPORT_NAME, len(export)) + export)
        self.size = struct.unpack(">QH", self._receive(10))[0]

    def _receive(self, length):
        data = bytearray()
        while len(data) < length:
            if not (more := self.socket.recv(length - len(data))):
                raise ConnectionResetError("the server has closed the connection")
            data += more
        return bytes(data)

    def send(self, command, offset=0, length=0, data=b"", flags=0):
        """Sends a request, and does not wait."""
        self.socket.sendall(struct.pack(">IHHQQI", REQUEST_MAGIC, flags, command, 0, offset,
                                        length or len(data)) + data)

    def error(self):
        """The error number of the next reply."""
        return struct.unpack(">IIQ", self._receive(16))[1]

    def request(self, command, offset, error=0, **fields):
        """Sends a request, which must end with this error number."""
        self.send(command, offset, **fields)
        expect_equal(f"the error of command {command} at {offset}", self.error(), error)

    def write(self, offset, data, error=0):
        self.request(WRITE, offset, error, data=data)

    def read(self, offset, length, may_fail=0):
        """Returns None if it ends with the error number `may_fail`."""
        self.send(READ, offset, length)
        if (error := self.error()) != 0:
            expect_equal(f"the error of a read at {offset}", error, may_fail)
            return None
        return self._receive(length)

    def expect(self, offset, data):
        """Reads, and compares."""
        found = self.read(offset, len(data))
        expect_safe(found == data,
                    f"at {offset}: {found[:8]}...{found[-8:]}, expected {data[:8]}...")
