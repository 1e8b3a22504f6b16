# SPDX-License-Identifier: BSD-3-Clause
"""Clients that load a service as fast as it answers."""

import subprocess

import harness  # noqa: F401
from chain import FIRST_HOST, PATIENCE
from checks import expect_equal
from console import Console


class Load(Console):
    """A process of load_client.c, once it is connected."""

    def __init__(self, g, **options):
        options = {"to": g.addresses(), "key": g.key, "connect_ms": 1000 * PATIENCE,
                   "timeout_ms": 2000 * PATIENCE, **options}
        super().__init__("a client", g.cluster.popen(
            FIRST_HOST, [f"{g.build}/tests/integration/load_client",
                         *(f"{name}={value}" for name, value in options.items()
                           if value is not None)],
            text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.next_line("its connect")

    def done(self):
        """The failed answers, and the most writes between two replies."""
        return tuple(map(int, self.next_line("its calls").split()[1:]))

    def end(self):
        """Each session still works."""
        self.process.stdin.close()
        expect_equal("the client's status", self.process.wait(PATIENCE), 0)
