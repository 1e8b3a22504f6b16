# SPDX-License-Identifier: BSD-3-Clause
"""Drives a running order_book or block_store through the commands of console.h, or a gateway."""

import contextlib
import queue
import subprocess
import threading
import time
from typing import Callable

ANSWER_SECONDS = 60


class ConsoleError(Exception):
    """The program has ended, or does not get where it should."""


def fields(line: str) -> dict[str, str]:
    """The NAME=VALUE words of a line."""
    return dict(word.split("=") for word in line.split() if "=" in word)


class Console:
    """A process that was started with text pipes for standard input and output."""

    def __init__(self, name: str, process: "subprocess.Popen[str]",
                 answer_seconds: float = ANSWER_SECONDS) -> None:
        self._answer_seconds = answer_seconds
        self.name = name
        self.process = process
        # By write number: the line that begins with "done" or "unknown".
        self.outcomes: dict[int, str] = {}
        self._answers: "queue.Queue[str | None]" = queue.Queue()
        self._lock = threading.Lock()
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self) -> None:
        for line in self.process.stdout or ():
            if not line.endswith("\n"):
                break  # killed in the middle of it
            if line.startswith(("done ", "unknown ")):
                self.outcomes[int(line.split()[1])] = line.strip()
            else:
                self._answers.put(line.strip())
        self._answers.put(None)

    def send(self, command: str) -> None:
        """Does not wait. next_line() notices if the process has ended."""
        with contextlib.suppress(BrokenPipeError):
            print(command, file=self.process.stdin, flush=True)

    def next_line(self, what: str) -> str:
        """The next answer. `what` is for the error message."""
        with contextlib.suppress(queue.Empty):
            if (answer := self._answers.get(timeout=self._answer_seconds)) is not None:
                return answer
        self._answers.put(None)
        raise ConsoleError(f"{self.name} does not answer {what!r}")

    def ask(self, command: str) -> str:
        """The answer to a command. Any thread may ask."""
        with self._lock:
            self.send(command)
            return self.next_line(command)

    def status(self) -> dict[str, str]:
        """The fields of the command status."""
        return fields(self.ask("status"))

    def report(self) -> dict[str, int]:
        """The fields of the command report."""
        return {name: int(value) for name, value in fields(self.ask("report")).items()}

    def wait(self, what: str, reached: Callable[[dict[str, str]], bool],
             seconds: float = 60) -> dict[str, str]:
        """The first status that `reached` accepts."""
        until = time.monotonic() + seconds
        while not reached(status := self.status()):
            if time.monotonic() > until:
                raise ConsoleError(f"{self.name} is not {what} after {seconds} s: {status}")
            time.sleep(0.005)
        return status

    def wait_ready(self, replicas: int) -> dict[str, str]:
        """Waits until it is ready among so many replicas, all of which have the state."""
        return self.wait(f"ready among {replicas}", lambda s: (
            s["state"] == "ready" and s["replicas"] == s["current"] == str(replicas)))

    def close(self) -> None:
        """Ends its input, and waits for its end."""
        assert self.process.stdin
        self.process.stdin.close()
        if self.process.wait(self._answer_seconds) != 0:
            raise ConsoleError(f"{self.name} ends with {self.process.returncode}")

    def kill(self) -> None:
        """SIGKILL. Afterwards `outcomes` is complete."""
        self.process.kill()
        self.process.wait()
        self._reader.join()


def final_states(consoles: list[Console], command: str) -> list[str]:
    """Stops the load, and returns each replica's answer to a command, all at the same write."""
    for console in consoles:
        console.ask("load 0")
    until = time.monotonic() + ANSWER_SECONDS
    while time.monotonic() < until:
        before = {console.wait_ready(len(consoles))["index"] for console in consoles}
        answers = [console.ask(command) for console in consoles] if len(before) == 1 else []
        after = {console.status()["index"] for console in consoles}
        if answers and after == before and not any(a.startswith("error") for a in answers):
            return answers
    raise ConsoleError("the replicas do not come to rest at one write")
