# SPDX-License-Identifier: BSD-3-Clause
"""Processes of chain_subscriber.c, and the check that each has got every result once."""

import subprocess

import harness  # noqa: F401
import chain_check
import vsrun
from chain import FIRST_HOST, PATIENCE, Chain
from checks import expect, expect_safe


def n_results(index: int) -> int:
    """As in chain_service.c."""
    return index % 3


class Subscriber:
    """It has the read key, and tries these nodes in this order (default: all)."""

    def __init__(self, g: Chain, name: str, *nodes: int, host: int = FIRST_HOST) -> None:
        self.g, self.nodes, self.host = g, nodes, host
        self.trace, self.log = g.dir / f"{name}.results", g.dir / f"{name}.log"
        self.trace.touch()
        self.process = self.spawn(None)

    def spawn(self, after: str | None) -> subprocess.Popen[bytes]:
        with open(self.log, "ab") as log:
            process: subprocess.Popen[bytes] = self.g.cluster.popen(self.host, [
                f"{self.g.build}/tests/integration/chain_subscriber", f"key={self.g.read_key}",
                f"to={self.g.addresses(*self.nodes)}", f"trace={self.trace}",
                *([f"after={after}"] if after is not None else [])], stderr=log)
        return process

    def events(self) -> list[tuple[str, list[int]]]:
        return [(word, list(numbers))
                for word, numbers in chain_check.parse(self.trace.read_text())]

    def positions(self) -> list[str]:
        return [word for word, _ in self.events() if word[0].isdigit()]

    def restart(self, after: str | None = None) -> None:
        """A new process goes on behind a position (default: that of the last result)."""
        self.process.kill()
        self.process.wait()
        self.process = self.spawn(after or self.positions()[-1])

    def reaches(self, index: int) -> None:
        """Waits until it has the last result of the write at this index, or a later one."""
        def is_there() -> bool:
            expect(self.process.poll() is None, lambda: f"it has ended: {self.log.read_text()}")
            return any((n[0], n[1]) >= (index, n_results(index)) for _, n in self.events()[-1:]
                       if n)
        vsrun.wait_for(is_there, PATIENCE, f"{self.trace.name} does not reach index {index}")

    def catches_up(self) -> None:
        self.reaches(max(index for index in self.g.model().hashes if n_results(index)))

    def check(self) -> tuple[int, int]:
        """Returns the number of its results, and how often it was too far behind."""
        events, hashes = self.events(), self.g.model().hashes
        history = [[index, number, hashes[index]] for index in sorted(hashes)
                   for number in range(1, n_results(index) + 1)]
        at = sum(result[0] < events[0][1][0] for result in history)
        for word, numbers in events:
            if word == "answer":
                last = max(index for index in hashes if index <= numbers[0])
                expect_safe(numbers[1:] == [last, hashes[last]], f"another state: {numbers}")
                at = sum(result[0] <= last for result in history)
            elif word != "behind":
                expect_safe([numbers] == history[at:at + 1], f"{word} for {history[at:at + 1]}")
                at += 1
        return len(self.positions()), sum(word == "behind" for word, _ in events)
