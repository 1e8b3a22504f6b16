# SPDX-License-Identifier: BSD-3-Clause
"""The contenders for durable writes, each on three hosts, behind the commands of writes.c."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Self

import netns
from console import Console, ConsoleError, fields
from testbed import configure_by_init, init_command, split_batches

HOSTS = (1, 2, 3)
CLIENT = 4  # a host without a daemon
ETCD_LEADS = """import urllib.request as u
page = u.build_opener(u.ProxyHandler({})).open("http://127.0.0.1:2379/metrics").read()
print(int(b"\\netcd_server_is_leader 1" in page))"""
# The longest wait for a process's answer. One that connects 10,000 sessions can take a minute.
ANSWER_S = 180


class System:
    """Three processes of one contender, with their directories in `folder`; a context manager."""

    program = ""
    nodes: tuple[int, ...] = HOSTS  # those beyond HOSTS have no replica
    daemon: type[netns.Coronet] = netns.Coronet

    def __init__(self, build: str, folder: str, **options: object) -> None:
        self.build, self.options = build, options
        self.tool = os.path.join(build, "apps", "coronet", "coronet")
        kind = self.daemon.of_build(build)
        self.base = tempfile.mkdtemp(prefix="coronet-durable-", dir=folder)
        # As by default, the daemons have real-time priority if they may.
        self.cluster = netns.Cluster({host: kind for host in self.nodes},
                                     system={"sched_rr": None, "priority": None})
        self.running: dict[int, Console] = {}
        self.tools: dict[int, list[str]] = {}  # what a host's process runs under

    def __enter__(self) -> Self:
        try:
            split_batches(self.cluster)
            self.prepare()
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        for console in self.running.values():
            console.kill()
        self.cluster.close()
        shutil.rmtree(self.base)
        os.sync()  # or the next contender would pay for this one's files

    def directory(self, host: int, group: str = "") -> str:
        """Where a host keeps its log."""
        path = os.path.join(self.base, f"{group}{host}")
        os.makedirs(path, mode=0o700, exist_ok=True)
        return path

    def prepare(self) -> None:
        """Starts the servers that the processes need."""

    def options_of(self, host: int) -> dict[str, object]:
        """The command line of a host's process."""
        return {"dir": self.directory(host), "host": host, **self.options}

    def spawn(self, host: int, **options: object) -> Console:
        """Starts a process. It answers once it takes writes, and ends with the cluster."""
        program = str(options.pop("program", self.program))
        argv = [*self.tools.get(host, ()), os.path.join(self.build, "perf", program),
                *(f"{name}={value}" for name, value in (self.options_of(host) | options).items())]
        return Console(f"{program} on host {host}", self.cluster.popen(
            host, argv, {"CORONET_NODEID": str(host)}, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE), ANSWER_S)

    def start(self) -> None:
        """Starts the processes, and waits until they take writes."""
        for host in HOSTS:
            self.running[host] = self.spawn(host)
        for console in self.running.values():
            console.report()

    def replace_client(self, console: Console) -> None:
        """Makes this the process of the host CLIENT, once it is connected."""
        if CLIENT in self.running:
            self.running[CLIENT].kill()
        self.running[CLIENT] = console
        console.report()

    def leader(self) -> int:
        """The host where writes are fastest."""
        return next(host for host, console in self.running.items() if console.report()["leads"])

    def pid(self, host: int) -> int:
        """The process that has the host's log."""
        return self.running[host].process.pid

    def kill(self, host: int) -> None:
        """SIGKILL for the process that has the host's log."""
        self.running.pop(host).kill()

    def load(self, host: int, size: int, window: int) -> dict[str, int]:
        """Sets a host's load. Returns its figures until then."""
        answer = self.running[host].ask(f"load {size} {window}")
        return {name: int(value) for name, value in fields(answer).items()}

    def settle(self) -> None:
        """Brings the logs into the state that they have after long use."""

    def measure(self, size: int, window: int, seconds: float) -> dict[str, int]:
        """The figures of the leader's writes, after a warm-up."""
        return self.measure_at([self.leader()], size, window, seconds)

    def measure_at(self, hosts: list[int], size: int, window: int,
                   seconds: float) -> dict[str, int]:
        """The same for these hosts' writes, as their mean."""
        for pause in (seconds / 4, seconds):
            for host in hosts:
                self.load(host, size, window)
            time.sleep(pause)
        reports = [self.load(host, size, 0) for host in hosts]
        if any(report["failed"] or not report["writes"] for report in reports):
            raise ConsoleError(f"{self.program}: writes have failed: {reports}")
        time.sleep(0.2)  # for the writes in flight
        return {name: sum(report[name] for report in reports) // len(hosts) for name in reports[0]}


class Replicas(System):
    """Coronet's durable replicas."""

    program = "writes-coronet"

    def settle(self) -> None:
        """Writes until every log is trimmed twice. The first snapshot leaves it all retained."""
        left, until = dict.fromkeys(HOSTS, 3), time.monotonic() + 120
        self.load(1, 65536, 64)
        while max(left.values()) > 0:
            if time.monotonic() > until:
                raise ConsoleError(f"{self.program}: the logs are not trimmed")
            time.sleep(0.05)
            for host in HOSTS:
                left[host] -= self.running[host].report()["snapshots"]
        self.load(1, 65536, 0)
        time.sleep(1)  # after a full load, threads do not busy-poll for so long


class Coronet(Replicas):
    """Durable replicas beside daemons."""

    def prepare(self) -> None:
        self.cluster.start()
        self.cluster.wait_ring(self.nodes)


class FourNodes(Coronet):
    """The same in a ring with a fourth node."""

    nodes = (*HOSTS, 4)

    def leader(self) -> int:
        """The sequencer's host; any host if the group has none."""
        groups = json.loads(self.cluster.run(1, [self.tool, "groups", "--json"]).stdout)
        return next((group["sequencer"] for group in groups["replica_groups"]
                     if group["group"] == "writes" and group.get("mode") == "direct"), 1)


class Service(Coronet):
    """Replicas that listen, with TLS. Clients try host 1 first."""

    PORT = 7100
    nodes = (*HOSTS, CLIENT)

    @property
    def key(self) -> str:
        return os.path.join(self.base, "key")

    def prepare(self) -> None:
        subprocess.run([self.tool, "replica", "keygen", self.key], check=True, capture_output=True)
        self.options |= {"listen": f":{self.PORT}", "key": self.key}
        for host in HOSTS:
            self.cluster.start(host)
        self.cluster.wait_ring(HOSTS)

    def start_group(self, name: str, port: int) -> None:
        """A second group on the same hosts."""
        for console in [self.spawn(host, group=name, dir=self.directory(host, name),
                                   listen=f":{port}") for host in HOSTS]:
            console.report()

    def client(self, port: int = PORT, **options: object) -> Console:
        addresses = ",".join(f"{self.cluster.nodes[host].addr}:{port}" for host in HOSTS)
        defaults: dict[str, object] = {"program": "writes-client", "addresses": addresses}
        return self.spawn(CLIENT, **(defaults | options))

    def connect(self, port: int = PORT, **options: object) -> None:
        self.replace_client(self.client(port, **options))


class OnXdp(Coronet):
    """Durable replicas beside daemons on AF_XDP."""

    daemon = netns.CoronetXdp


class Default(Coronet):
    """Durable replicas on the ring that `coronet init` configures."""

    init_options: tuple[str, ...] = ()

    def prepare(self) -> None:
        configure_by_init(self.cluster, HOSTS, init_command(self.build, *self.init_options))
        super().prepare()


class LatencyProfile(Default):
    """The same with `--profile latency`."""

    init_options = ("--profile", "latency")


class Embedded(Replicas):
    """Durable replicas, each with its node in its process."""

    def options_of(self, host: int) -> dict[str, object]:
        node = self.cluster.nodes[host]
        return {**super().options_of(host), "conf": node.conf,
                "engines": node.kind.engine_dir(node)}


class EmbeddedOnXdp(Embedded):
    """The same on AF_XDP."""

    daemon = netns.CoronetXdp


class Raft(System):
    """libraft, in the writer's process."""

    program = "writes-raft"


class Etcd(System):
    """etcd with its defaults, and a client on each host."""

    program = "writes-etcd"
    listening: tuple[str, ...] = ("--listen-client-urls", "http://127.0.0.1:2379")

    def __init__(self, build: str, folder: str, **options: object) -> None:
        super().__init__(build, folder, **options)
        self.servers: dict[int, "subprocess.Popen[bytes]"] = {}

    def prepare(self) -> None:
        urls = {host: f"http://{self.cluster.nodes[host].addr}:2380" for host in HOSTS}
        for host, url in urls.items():
            self.servers[host] = self.cluster.popen(host, [
                "etcd", "--name", f"n{host}", "--data-dir", self.directory(host),
                "--listen-peer-urls", url, "--initial-advertise-peer-urls", url,
                *self.listening,
                "--advertise-client-urls", "http://127.0.0.1:2379",
                "--initial-cluster", ",".join(f"n{h}={u}" for h, u in urls.items())],
                stderr=subprocess.DEVNULL)
        self.leader()

    def leader(self) -> int:
        until = time.monotonic() + 60
        while time.monotonic() < until:
            said = {host: self.cluster.run(host, [sys.executable, "-c", ETCD_LEADS],
                                           check=False).stdout.strip() for host in HOSTS}
            if sorted(said.values()) == ["0", "0", "1"]:
                return max(said, key=said.__getitem__)
        raise ConsoleError("etcd elects no leader")

    def pid(self, host: int) -> int:
        return self.servers[host].pid

    def kill(self, host: int) -> None:
        super().kill(host)
        self.servers[host].kill()


class EtcdService(Etcd):
    """The same with a client on a further host."""

    nodes = (*HOSTS, CLIENT)
    listening = ("--listen-client-urls", "http://0.0.0.0:2379,https://0.0.0.0:2378", "--auto-tls")

    def connect(self, host: int, tls: bool, **options: object) -> None:
        self.replace_client(self.spawn(CLIENT, server=self.cluster.nodes[host].addr,
                                       **options | ({"tls": 1} if tls else {})))


class Floor(System):
    """Three bare processes that append in lockstep: the limit of a replicated log."""

    program = "writes-floor"

    def start(self) -> None:
        self.running[1] = self.spawn(1)
        self.running[1].report()


class Disk(System):
    """Three processes that write to the disk at once. The figures are those of one."""

    program = "writes-disk"
