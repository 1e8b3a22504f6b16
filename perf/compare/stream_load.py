# SPDX-License-Identifier: BSD-3-Clause
"""The contenders of perf/stream: Coronet, Aeron and the bare devices, under one load loop."""

import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import TypeVar

import isolate
import netns
import vsrun
from console import fields
from cpg_load import MESSAGES, PATIENCE_S, finish
from paths import ROOT
from results import Figures
from section import P50, P99, Run, Skipped, Void
from testbed import Setup, Testbed

# The case of round trips. The others are floods, named by their message size.
ANSWER = "answer"
Words = dict[str, object]
KindT = TypeVar("KindT", bound=netns.Coronet)

# Aeron's settings that differ from its defaults. The smallest terms that take a message of 64 KB
# stay in the CPU's cache, and give its highest rates here. The environment overrides them.
AERON_SETTINGS = {
    "AERON_TERM_BUFFER_LENGTH": "512k", "AERON_TERM_BUFFER_SPARSE_FILE": "false",
    "AERON_RCV_INITIAL_WINDOW_LENGTH": "256k",
    "AERON_SOCKET_SO_RCVBUF": "4m", "AERON_SOCKET_SO_SNDBUF": "4m",
    "AERON_NETWORK_PUBLICATION_MAX_MESSAGES_PER_SEND": "16",
    "AERON_SENDER_IO_VECTOR_CAPACITY": "16", "AERON_RECEIVER_IO_VECTOR_CAPACITY": "16",
    "AERON_THREADING_MODE": "SHARED", "AERON_SHARED_IDLE_STRATEGY": "yield",
    "AERON_DIR": "/dev/shm/aeron", "AERON_DIR_DELETE_ON_START": "true"}
# Aeron's datagrams fill one packet of MTU 1500, or are cut into IP fragments [bytes].
AERON_PACKET, AERON_FRAGMENTED = 1472, 65504


def spinning(host: int, n_hosts: int) -> Words:
    """A loop spins if each host can have a CPU of its own, and yields otherwise."""
    cpus = sorted(os.sched_getaffinity(0))
    return {"idle": "spin", "cpu": cpus[host - 1]} if n_hosts <= len(cpus) else {"idle": "yield"}


def embedded_kind(kind: type[KindT], build: str) -> KindT:
    """With it, the program of any build runs this build's node."""
    made: KindT = kind.of_build(build)
    made.libdir += f":{build}/controlplane/embedded"
    return made


def pin(pid: int, host: int) -> None:
    """Moves all threads of a process to the CPU on which the host's loop would spin."""
    for thread in os.listdir(f"/proc/{pid}/task"):
        os.sched_setaffinity(int(thread), [sorted(os.sched_getaffinity(0))[host - 1]])


def schedule(seed: int) -> Words:
    """The options for one start of cases at random times; see perf/stream/arrivals.h."""
    path = Path(isolate.directory(), "schedule")
    path.write_bytes(b"")
    return {"schedule": path, "seed": seed}


@dataclass
class Contender:
    """A program of perf/stream, and what it needs around it."""

    bed: Testbed
    program: str
    more: Words = field(default_factory=dict, kw_only=True)  # options for every host

    @contextmanager
    def prepared(self, hosts: Sequence[int]) -> Iterator[None]:
        yield

    def words(self, host: int, n_hosts: int) -> Words:
        """The options of a host's program."""
        raise NotImplementedError

    def environment(self) -> dict[str, str]:
        return {}

    def started(self, host: int) -> None:
        """Returns when the next host's program may start. Host 1 comes last."""

    def lines(self, n_hosts: int, cases: Sequence[str], seconds: float,
              tool: Sequence[str] = (), peers_tool: Sequence[str] = ()) -> list[dict[str, str]]:
        """What host 1, which runs under the tool, prints for each case. The hosts are prepared."""
        with ExitStack() as stack:
            out, errors = (stack.enter_context(tempfile.TemporaryFile("a+")) for _ in range(2))
            for host in range(n_hosts, 0, -1):
                words = {"host": host, "hosts": n_hosts, "cases": ",".join(cases),
                         "ms": round(seconds * 1e3), **self.words(host, n_hosts), **self.more}
                process = self.bed.cluster.popen(
                    host, [*(tool if host == 1 else peers_tool), self.program,
                           *(f"{name}={value}" for name, value in words.items())],
                    self.environment(), stdout=out, stderr=errors)
                stack.callback(finish, process, 0)
                self.started(host)
            finish(process, time.monotonic() + PATIENCE_S + 2 * seconds * len(cases))
            out.seek(0)
            errors.seek(0)
            if process.returncode != 0:
                raise Void(f"status {process.returncode}: {errors.read().strip()[-500:]}")
            lines = list(map(fields, out))
        return [line for line in lines if "sent" in line]

    def measure(self, n_hosts: int, cases: Sequence[str], seconds: float) -> list[Figures]:
        """The figures of each case, from one start."""
        with self.prepared(range(1, n_hosts + 1)):
            lines = self.lines(n_hosts, cases, seconds)
        return [{P50: int(line["p50_ns"]) / 1e3, P99: int(line["p99_ns"]) / 1e3} if case == ANSWER
                else {MESSAGES: float(line["per_second"])} for case, line in zip(cases, lines)]


class Socket(Contender):
    """The bare socket, between two hosts."""

    def words(self, host: int, n_hosts: int) -> Words:
        return {**spinning(host, n_hosts), "own": self.bed.address(host),
                "peer": self.bed.address(3 - host)}


@dataclass
class Embedded(Contender):
    """Coronet, with each node in the loop's thread."""

    setup: Setup

    @contextmanager
    def prepared(self, hosts: Sequence[int]) -> Iterator[None]:
        self.bed.configure(self.setup, hosts)
        with self.bed.linked(self.setup.link):
            yield

    def words(self, host: int, n_hosts: int) -> Words:
        node = self.bed.cluster.nodes[host]
        return {**spinning(host, n_hosts), "conf": node.conf, "engines": node.kind.engine_dir(node)}


@dataclass
class Native(Contender):
    """Coronet's groups through the daemons."""

    setup: Setup
    idle: str = "sleep"
    pinned: bool = False  # a host's daemon and client share a CPU

    @contextmanager
    def prepared(self, hosts: Sequence[int]) -> Iterator[None]:
        with self.bed.ring(self.setup, hosts):
            for node in self.bed.cluster.nodes.values():
                if self.pinned and node.daemon:
                    pin(node.daemon.pid, node.id)
            yield

    def words(self, host: int, n_hosts: int) -> Words:
        return {**(spinning(host, n_hosts) if self.pinned else {}), "idle": self.idle}


@dataclass(frozen=True)
class AeronBuild:
    """The Aeron that --aeron names."""

    client: str  # stream_aeron.c, compiled against it
    driver: str
    environment: dict[str, str]

    @classmethod
    def of(cls, run: Run) -> "AeronBuild | None":
        """Compiles the client, and notes the version. None without --aeron."""
        if run.options.aeron is None:
            run.note("Aeron was not measured: `--aeron` named no build.")
            return None
        top = run.options.aeron

        def find(name: str) -> Path:
            for path in top.rglob(name):
                return path
            raise Skipped(f"the folder of `--aeron` has no {name}")

        libraries = [find("libaeron_driver.so"), find("libaeron.so")]
        client, driver = os.path.join(isolate.directory(), "stream-aeron"), str(find("aeronmd"))
        if os.path.isdir(driver):  # an installation has a folder of headers by that name
            driver = str(find("bin/aeronmd"))
        subprocess.run(["cc", "-O3", "-D_GNU_SOURCE", f"-I{ROOT}", "-o", client,
                        *(f"-I{find(header).parent}" for header in ("aeronc.h", "aeronmd.h")),
                        *(ROOT / "perf/stream" / name
                          for name in ("arrivals.c", "background.c", "stream.c", "stream_aeron.c")),
                        *libraries, "-lm"], check=True)
        environment = {"LD_LIBRARY_PATH": ":".join(str(path.parent) for path in libraries)}
        said = subprocess.run([driver, "-v"], env=environment, capture_output=True, text=True,
                              check=False).stdout
        for version in re.findall(r"major (\d+) minor (\d+) patch (\d+)", said):
            run.note(f"Aeron is version {'.'.join(version)}.")
        return cls(client, driver, environment)


@dataclass
class Aeron(Contender):
    """Aeron's transport. Its media driver runs in the loop's thread, or as a process."""

    build: AeronBuild
    datagram: int = AERON_PACKET
    multicast: bool = False
    invoker: bool = True
    pinned: bool = False  # a host's driver process and client share a CPU

    def environment(self) -> dict[str, str]:
        return {**AERON_SETTINGS, "AERON_MTU_LENGTH": str(self.datagram), **self.build.environment,
                **{name: value for name, value in os.environ.items() if name.startswith("AERON_")}}

    @contextmanager
    def prepared(self, hosts: Sequence[int]) -> Iterator[None]:
        with ExitStack() as stack:
            for host in hosts:
                # A client would attach to the files of a driver that was killed.
                shutil.rmtree(f"{self.bed.proc(host)}/root{AERON_SETTINGS['AERON_DIR']}",
                              ignore_errors=True)
                if not self.invoker:
                    driver = self.bed.cluster.popen(host, [self.build.driver], self.environment())
                    stack.callback(finish, driver, 0)
                    if self.pinned:
                        pin(driver.pid, host)
            yield

    def words(self, host: int, n_hosts: int) -> Words:
        def endpoint(of: int, port: int = 20000) -> str:
            return f"aeron:udp?endpoint={self.bed.address(of)}:{port}"

        # The slowest receiver sets the pace, as it does in a ring, so that none loses anything.
        paced = f"fc=min,g:/{n_hosts - 1}"
        words: Words = {**(spinning(host, n_hosts) if self.pinned else {}), "idle": "yield"}
        if self.invoker:
            words = {"invoker": 1, **spinning(host, n_hosts)}
        if self.multicast:
            out = f"aeron:udp?endpoint=239.77.0.1:20001|interface={self.bed.address(host)}|{paced}"
        elif host == 1 and n_hosts > 2:
            out = f"aeron:udp?control-mode=manual|{paced}"
            words["destinations"] = ",".join(map(endpoint, range(2, n_hosts + 1)))
        else:
            out = endpoint(max(host, 2))
        if "background" in self.more:
            # On one socket, short messages would queue behind the long ones.
            words |= {"background_publish": endpoint(3 - host, 20002),
                      "background_subscribe": endpoint(host, 20002)}
        publish, subscribe = (out, endpoint(1)) if host == 1 else (endpoint(1), out)
        return {**words, "publish": publish, "subscribe": subscribe}


@dataclass
class Memif(Contender):
    """Two hosts on DPDK's shared-memory device: bare, or embedded nodes if there is a setup."""

    setup: Setup | None = None
    socket: Path = field(default_factory=lambda: Path(isolate.directory(), "memif"))
    buffer: int = 2048  # of the device [bytes]

    def device(self, host: int) -> str:
        role = "client" if host == 1 else "server"
        return f"net_memif0,role={role},socket={self.socket},socket-abstract=no,bsize={self.buffer}"

    @contextmanager
    def prepared(self, hosts: Sequence[int]) -> Iterator[None]:
        self.socket.unlink(missing_ok=True)
        if self.setup:
            self.bed.configure(self.setup, hosts)
            for host in hosts:
                conf = Path(self.bed.cluster.nodes[host].conf)
                self.bed.cluster.set_conf(host, conf.read_text(encoding="utf-8").replace(
                    netns.CoronetDpdk.device, self.device(host)))
        yield

    def words(self, host: int, n_hosts: int) -> Words:
        node = self.bed.cluster.nodes[host]
        return {**spinning(host, n_hosts), **(
            {"conf": node.conf, "engines": node.kind.engine_dir(node), "node": host} if self.setup
            else {"device": self.device(host)})}

    def started(self, host: int) -> None:
        vsrun.wait_for(self.socket.exists, PATIENCE_S, "memif makes no socket")


def one_turn(run: Run, contenders: Mapping[str, Contender], n_hosts: int, cases: Mapping[str, str],
             seconds: float) -> None:
    """Each contender starts afresh, and goes through the cases, which are given by their names."""
    for system, contender in contenders.items():
        todo = {name: case for name, case in cases.items() if run.wants(name, system)}
        if todo:
            with run.attempt(todo, system):
                found = contender.measure(n_hosts, list(todo.values()), run.seconds(seconds))
                for name, figures in zip(todo, found):
                    run.sheet.add(name, system, figures)
