# SPDX-License-Identifier: BSD-3-Clause
"""One ssh connection to the agent on each host; host_agent.py describes what they exchange."""

import json
import os
import select
import subprocess
import tempfile
import time
from contextlib import suppress
from typing import Any

from host_agent import HEARTBEATS, PREFIX


class SuiteError(Exception):
    """The text names the host, the cause and, if there is one, the remedy."""


class Connection:
    def __init__(self, name: str, argv: list[str]) -> None:
        self.name = name
        self.errors = tempfile.TemporaryFile()
        # In a session of its own, ssh outlives a ^C, and close() can wait for the agent's end.
        self.ssh = subprocess.Popen(argv, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                    stderr=self.errors, start_new_session=True)
        assert self.ssh.stdin and self.ssh.stdout
        self.input, self.fileno = self.ssh.stdin, self.ssh.stdout.fileno
        self.unread = b""
        self.heard_at = time.monotonic()

    def send(self, line: str) -> None:
        with suppress(BrokenPipeError):  # receive() reports the cause
            self.input.write(line.encode() + b"\n")

    def receive(self) -> list[dict[str, Any]]:
        """The answers that have come. Heartbeats, and what a login script prints, are skipped."""
        data = os.read(self.fileno(), 1 << 16)
        if not data:
            raise SuiteError(f"{self.name}: {self.cause_of_end()}")
        self.heard_at = time.monotonic()
        *lines, self.unread = (self.unread + data).split(b"\n")
        return [json.loads(line.partition(PREFIX)[2]) for line in lines if PREFIX in line]

    def cause_of_end(self) -> str:
        status = self.ssh.wait()
        self.errors.seek(0)
        said = " ".join(self.errors.read().decode(errors="replace").splitlines()[-3:])
        remedy = {2: "; the host needs a coronet-bench that has the suite",
                  127: "; install Coronet there, or give its path with --remote",
                  255: "; check that ssh logs in without a prompt"}.get(status, "")
        return f"ssh ended with status {status} ({said or 'no message'}){remedy}"


class Hosts:
    def __init__(self, timeout: float) -> None:
        self.timeout = timeout
        self.connections: dict[str, Connection] = {}
        self.heartbeat_at = 0.0

    def connect(self, names: list[str], ssh: list[str], remote: str) -> None:
        for name in names:
            self.connections[name] = Connection(name, [
                *ssh, "-T", "-o", "BatchMode=yes", name, f"{remote} suite --agent {self.timeout}"])

    def ask(self, requests: dict[str, list[Any]], seconds: float = 0) -> dict[str, Any]:
        """Sends hosts a request each, which may take `seconds` and two timeouts. Returns their
        results. The failure of any host, asked or not, is a SuiteError."""
        limit = seconds + 2 * self.timeout
        deadline = time.monotonic() + limit
        results, errors = {}, {}
        for name, request in requests.items():
            self.connections[name].send(json.dumps(request))
        waiting = set(requests)
        while waiting and time.monotonic() < deadline:
            for name, answer in self.poll():
                waiting.discard(name)
                if "error" in answer:
                    errors[name] = answer["error"]
                    # The first host to fail may only have lost a peer, so the others get time.
                    deadline = min(deadline, time.monotonic() + 2)
                else:
                    results[name] = answer["result"]
        if errors or waiting:
            errors = errors or dict.fromkeys(
                sorted(waiting), f"no result within {limit:g} s; the ring is stuck or overloaded")
            raise SuiteError("\n  ".join(f"{name}: {text}" for name, text in errors.items()))
        return {name: results[name] for name in requests}

    def poll(self) -> list[tuple[str, dict[str, Any]]]:
        connections = list(self.connections.values())
        interval = self.timeout / HEARTBEATS
        if time.monotonic() >= self.heartbeat_at:
            self.heartbeat_at = time.monotonic() + interval
            for connection in connections:
                connection.send("")
        ready = select.select(connections, [], [], min(interval, 1))[0]
        answers = [(c.name, answer) for c in ready for answer in c.receive()]
        for connection in connections:
            if time.monotonic() - connection.heard_at > self.timeout:
                raise SuiteError(f"{connection.name}: silent for {self.timeout:g} s; check the "
                                 "host and its network")
        return answers

    def close(self) -> None:
        """Waits until every agent that can be reached has cleaned up."""
        for connection in self.connections.values():
            connection.input.close()
        for connection in self.connections.values():
            with suppress(subprocess.TimeoutExpired):
                connection.ssh.wait(connection.heard_at + self.timeout - time.monotonic())
            connection.ssh.kill()
            connection.ssh.wait()
