# SPDX-License-Identifier: BSD-3-Clause
"""The suite's end on each host, which ssh starts. A request is a line of JSON, [NAME, ARGUMENT...];
its answer is PREFIX and {"result": ...} or {"error": TEXT}. An empty line is a heartbeat, and is
echoed. When the input ends or falls silent, the agent kills its processes and removes its files."""

import json
import os
import select
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from queue import SimpleQueue
from typing import Any

import advice
import inventory
import stages
import stalls

PREFIX = b"coronet-bench-answer "
HEARTBEATS = 10  # in each timeout


class Agent:
    """Works on one request at a time, in a thread beside the one that reads them."""

    def __init__(self, bench: Path) -> None:
        self.bench = bench
        self.requests: SimpleQueue[bytes] = SimpleQueue()
        self.creating = threading.Lock()  # of the process and the directory; close() keeps it
        self.writing = threading.Lock()
        self.process: subprocess.Popen[str] | None = None
        self.flood: subprocess.Popen[str] | None = None  # runs beside the process
        self.directory: str | None = None
        self.environment = dict(os.environ)  # of the process
        self.meter = stalls.Meter()

    def work(self) -> None:
        handlers: dict[str, Callable[..., object]] = {
            "describe": self.describe, "stalls": self.meter.take, "beside": self.run_beside,
            "stages": lambda: stages.read(self.bench), "doctor": self.ask_doctor,
            "bench": self.run_bench, "replica": self.start_replica, "writes": self.time_writes}
        while True:
            try:
                name, *arguments = json.loads(self.requests.get())
                answer = {"result": handlers[name](*arguments)}
            except (OSError, ValueError, LookupError) as error:
                answer = {"error": str(error)}
            with self.creating:  # a process that close() has killed is no failure to report
                self.send(PREFIX + json.dumps(answer).encode())

    def send(self, line: bytes) -> None:
        with self.writing, suppress(BrokenPipeError), open(1, "wb", closefd=False) as output:
            output.write(line + b"\n")

    def describe(self, directory: str | None) -> dict[str, object]:
        host = inventory.describe(self.bench, directory)
        if inventory.is_corosync(host):
            self.environment["LD_LIBRARY_PATH"] = inventory.corosync_libraries()
        return {**host, "can_flood": True, "can_advise": True}

    def ask_doctor(self, seconds: float) -> dict[str, object]:
        doctor = self.spawn(inventory.coronet_tool(self.bench), "doctor", "--speed", "--json")
        return advice.of_doctor(doctor, seconds)

    def spawn(self, program: Path, *arguments: str) -> "subprocess.Popen[str]":
        # The parent-death signal ends the process even if the agent is killed.
        return subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", str(program), *arguments], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env=self.environment)

    def start(self, program: Path, *arguments: str) -> "subprocess.Popen[str]":
        with self.creating:
            self.process = self.spawn(program, *arguments)
            return self.process

    def run_bench(self, *arguments: str) -> Any:
        return self.report_of(self.start(self.bench, "--json", *arguments))

    def run_beside(self, timed: list[str], flood: list[str]) -> dict[str, Any]:
        """Two runs of coronet-bench at once."""
        process = self.start(self.bench, "--json", *timed)
        with self.creating:
            self.flood = self.spawn(self.bench, "--json", *flood)
        return {"timed": self.report_of(process), "flood": self.report_of(self.flood)}

    @staticmethod
    def report_of(process: "subprocess.Popen[str]") -> Any:
        report, said = process.communicate()
        if process.returncode != 0:
            raise OSError(said.strip().removeprefix("coronet-bench: ")
                          or ("messages were lost, damaged or reordered" if report else
                              f"coronet-bench ended with status {process.returncode}"))
        return json.loads(report)

    def start_replica(self, parent: str, group: str, replicas: int) -> None:
        """Returns once the group takes writes."""
        with self.creating:
            self.directory = tempfile.mkdtemp(prefix="coronet-bench-", dir=parent)
        self.start(Path(__file__).with_name("durable-writes"), f"dir={self.directory}",
                   f"group={group}", f"replicas={replicas}")
        self.command_replica("report")

    def command_replica(self, command: str) -> dict[str, int]:
        """A command of writes/writes.c, and the figures since the one before."""
        assert self.process and self.process.stdin and self.process.stdout and self.process.stderr
        with suppress(BrokenPipeError):
            os.write(self.process.stdin.fileno(), command.encode() + b"\n")
        words = self.process.stdout.readline().split()
        if not words:
            said = self.process.stderr.read().strip() or f"status {self.process.wait()}"
            raise OSError(f"the durable replica has ended: {said}")
        return {key: int(value) for key, value in (word.split("=") for word in words)}

    def time_writes(self, size: int, in_flight: int, seconds: float,
                    rate: float = 0) -> dict[str, int]:
        self.command_replica(f"load {size} {in_flight} {rate}")
        time.sleep(seconds / 10)
        self.command_replica("report")  # discards the warm-up
        time.sleep(seconds)
        return self.command_replica("load 0 0")

    def close(self) -> None:
        self.creating.acquire()
        for process in filter(None, (self.process, self.flood)):
            process.kill()
            process.wait()
        if self.directory:
            shutil.rmtree(self.directory)


def serve(bench: Path, timeout: float) -> int:
    agent = Agent(bench)
    threading.Thread(target=agent.work, daemon=True).start()
    unread = b""
    timeout *= 2  # so that the suite names a silent host before the others miss its process
    try:
        while select.select([0], [], [], timeout)[0]:
            data = os.read(0, 1 << 16)
            if not data:
                return 0
            *lines, unread = (unread + data).split(b"\n")
            for line in lines:
                if line:
                    agent.requests.put(line)
                else:
                    agent.send(b"")
        raise TimeoutError(f"the suite was silent for {timeout:g} s")
    except KeyboardInterrupt:
        raise InterruptedError("the agent was stopped by a signal") from None
    finally:
        agent.close()
