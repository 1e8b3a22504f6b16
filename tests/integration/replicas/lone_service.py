# SPDX-License-Identifier: BSD-3-Clause
"""One replica of chain_service.c, and clients of client_probe.c that run beside the test."""

import functools
import os
import pathlib
import subprocess

import harness  # noqa: F401
import netns
import vsrun
from chain import PATIENCE, Chain
from checks import expect, expect_equal, run_parts
from console import Console


class Probe(Console):
    """settings: NAME=VALUE of client_probe.c. The first line is the outcome of its connect."""

    def __init__(self, g, env=None, **settings):
        settings = {"to": g.addresses(), "key": g.key, "connect_ms": 1000 * PATIENCE,
                    "timeout_ms": 2000 * PATIENCE, **settings}
        argv = [g.probe_program, *(f"{name}={value}" for name, value in settings.items()
                                   if value is not None)]
        super().__init__(f"the client with {settings}", subprocess.Popen(
            argv, env={**os.environ, **(env or {})}, cwd=g.dir, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, text=True, errors="replace"))

    def says(self, *words):
        line = self.next_line(str(words))
        expect(all(word in line for word in words), f"{self.name} says {line!r}, not {words}")
        return self

    def works(self):
        expect_equal(f"a request of {self.name}", self.ask("call"), "applied")
        return self

    def explains(self, words):
        vsrun.wait_for(lambda: words in self.ask("why"), PATIENCE,
                       lambda: f"{self.name} explains {self.ask('why')!r}, not {words!r}")


class LoneService(Chain):
    def __init__(self, args):
        super().__init__(args, nodes=1, rate=0)
        self.full = args.full
        self.probe_program = f"{self.build}/tests/integration/client_probe"
        for change in (["addr", "add", f"{netns.PREFIX}.200/24", "dev", netns.BRIDGE],
                       ["link", "set", "lo", "up"]):
            subprocess.run(["ip", *change], check=True)
        self.admin(1, "create", "ledger", self.directory(1))

    def restart(self, **options):
        """Returns when the replica is ready."""
        self.kill(*self.running)
        self.start(**options)
        self.running[1].wait_ready(1)

    def connect(self, **settings):
        return Probe(self, **settings).says("success")

    def refuses(self, *words, **settings):
        Probe(self, **settings).says(*words).close()

    def secret(self, name, content):
        """Writes a file for the owner alone, in place. Returns its path."""
        path = pathlib.Path(self.dir, name)
        path.touch(0o600)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return path


def main(doc, *parts, full=()):
    """Each part(g) begins with a replica that has just started with the usual settings."""
    def run(part):
        g.restart()
        return part(g)

    args = vsrun.arguments(doc)
    parts += tuple(full) if args.full else ()
    with LoneService(args) as g:
        run_parts([(part.__name__, functools.partial(run, part)) for part in parts], args.only)
