# SPDX-License-Identifier: BSD-3-Clause
"""The hosts and links on which the systems run, and the configuration of their rings."""

import os
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import netns
from clusterconf import conf_text

# The daemons are still synchronising when the first of them reports the ring [s].
SETTLE_S = 0.2


@dataclass(frozen=True)
class Link:
    """What a host's interface does to the packets that it sends.

    A veth hands an offloaded batch to the receiver in one piece, which no wire can. A link that
    `splits` has the sending kernel cut each batch into packets, and nothing joins them again. A
    network card would take the cutting off the CPU, and join some of what it receives, so this link
    is the harder one for a system that uses offload."""

    splits: bool = True
    rate: str | None = None  # as tc takes it
    loss: float = 0  # [%]


WIRE, VETH = Link(), Link(splits=False)


@dataclass(frozen=True)
class Setup:
    """What runs on the hosts of a ring, and its configuration."""

    kind: netns.Kind
    transport: str = "udpu"
    totem: Mapping[str, object] = field(default_factory=dict)
    realtime: bool = True  # the daemons' default, where it is allowed
    link: Link = WIRE
    # A command `coronet init` without its nodes. Its file then takes the place of the above.
    init: Sequence[str] = ()
    extra: str = ""  # more sections


def init_command(build: str, *options: str) -> list[str]:
    """The published pauses are those of the short patience. Corosync ignores that key."""
    return [os.path.join(build, "apps", "coronet", "coronet"), "init", "--patience", "short",
            *options]


def configure_by_init(cluster: netns.Cluster, hosts: Sequence[int], command: Sequence[str],
                      extra: str = "") -> None:
    """Gives hosts 1 to n the file and key of `coronet init`, but their own state and log."""
    path = Path(cluster.dir, "init.conf")
    cluster.run(1, [*command, "--force", "--config", str(path), "--key", cluster.keyfile,
                    *(f"node{host}={cluster.nodes[host].addr}" for host in hosts)])
    text = path.read_text(encoding="utf-8").replace("to_syslog: yes",
                                                    "to_syslog: no\n\tto_stderr: yes")
    for host in hosts:
        cluster.set_conf(host, f"{text}{extra}system {{\n\tmove_to_root_cgroup: no\n"
                               f"\tstate_dir: {cluster.nodes[host].state_dir}\n}}\n")


def memberships(cluster: netns.Cluster) -> int:
    """How many host 1 has installed."""
    return int(cluster.log_text(1).count("A new membership"))


def split_batches(cluster: netns.Cluster, splits: bool = True) -> None:
    """See Link."""
    for node in cluster.nodes.values():
        node.ip("link", "set", "eth0", "gso_max_segs", "1" if splits else "65535")


def datagrams_received(netstat: str, dev: str) -> int:
    """IPv4 datagrams that a host has received from others, by its /proc/net/netstat and dev.

    The UDP and interface counters count an offloaded batch once. Those of the ECN code points count
    each of its datagrams."""
    names, values = (line.split() for line in netstat.splitlines() if line.startswith("IpExt:"))
    counters = dict(zip(names, values))
    total = sum(int(counters[f"In{point}Pkts"]) for point in ("NoECT", "ECT0", "ECT1", "CE"))
    interfaces = (line.partition(":") for line in dev.splitlines())
    return total - sum(int(rest.split()[1]) for name, _, rest in interfaces if name.strip() == "lo")


class Bare(netns.Kind):
    """What a host runs until it is configured: no daemon, and programs that need none."""

    def env(self, node: netns.Node) -> dict[str, str]:
        return {}


class Testbed:
    """Hosts 1 to n on one bridge, with links like WIRE; a context manager."""

    def __init__(self, n_hosts: int) -> None:
        self.cluster = netns.Cluster({host: Bare() for host in range(1, n_hosts + 1)})
        split_batches(self.cluster)

    def __enter__(self) -> "Testbed":
        return self

    def __exit__(self, *_: object) -> None:
        self.cluster.close()

    def address(self, host: int) -> str:
        return str(self.cluster.nodes[host].addr)

    def proc(self, host: int) -> Path:
        """The folder in /proc of a process on the host."""
        holder = self.cluster.nodes[host].holder
        assert holder is not None
        return Path(f"/proc/{holder.pid}")

    def datagrams(self, hosts: Sequence[int]) -> int:
        """How many these hosts have received so far."""
        return sum(datagrams_received(*((self.proc(host) / "net" / name).read_text(encoding="ascii")
                                        for name in ("netstat", "dev"))) for host in hosts)

    @contextmanager
    def linked(self, link: Link) -> Iterator[None]:
        """All hosts have this link for a while."""
        cluster = self.cluster
        if link.loss:
            cluster.loss(link.loss)
        if link.rate:
            cluster.rate(link.rate)
        if not link.splits:
            split_batches(cluster, False)
        try:
            yield
        finally:
            if link.loss:
                cluster.loss(0)
            for node in cluster.nodes.values() if link.rate else ():
                subprocess.run(node.enter_argv("tc qdisc del dev eth0 root".split()), check=True)
            if link != WIRE:
                split_batches(cluster)

    def configure(self, setup: Setup, hosts: Sequence[int]) -> None:
        """Prepares these hosts for a ring without a past."""
        addresses = {host: self.address(host) for host in hosts}
        system = {"sched_rr": None, "priority": None} if setup.realtime else {}
        for host in hosts:
            node = self.cluster.nodes[host]
            node.kind = setup.kind
            text = conf_text(addresses, setup.transport, setup.totem,
                             {"state_dir": node.state_dir, **system}, setup.extra)
            self.cluster.set_conf(host, setup.kind.conf(node, text))
            Path(node.log).unlink(missing_ok=True)
        if setup.init:
            configure_by_init(self.cluster, hosts, setup.init, setup.extra)
        self.cluster.forget(*hosts)

    @contextmanager
    def ring(self, setup: Setup, hosts: Sequence[int]) -> Iterator[None]:
        """Runs fresh daemons. They get the setup's link once their ring stands."""
        self.configure(setup, hosts)
        try:
            self.cluster.start(*hosts)
            self.cluster.wait_ring(hosts, nodeids=hosts[:1])
            time.sleep(SETTLE_S)
            with self.linked(setup.link):
                yield
            self.require_daemons(hosts)
        finally:
            self.cluster.stop(*hosts)

    def require_daemons(self, hosts: Sequence[int]) -> None:
        """Raises NetnsError if a daemon has ended, which makes its ring's other cases pointless."""
        for host in hosts:
            if not self.cluster.alive(host):
                tail = "\n".join(self.cluster.log_text(host).splitlines()[-8:])
                raise netns.NetnsError(f"the daemon of host {host} has ended; its log:\n{tail}")

    def detach_xdp(self) -> None:
        """The XDP program of a killed contender would slow the next one's sockets."""
        for node in self.cluster.nodes.values():
            node.ip("link", "set", "eth0", "xdp", "off")


class Pair(Testbed):
    """Two hosts on one veth pair, without a bridge between them."""

    def __init__(self) -> None:
        super().__init__(2)
        nodes = self.cluster.nodes
        for node in nodes.values():
            node.ip("link", "del", "eth0")
        nodes[1].ip(*"link add eth0 type veth peer name eth0 netns".split(), self.proc(2).name)
        for node in nodes.values():
            node.ip("link", "set", "eth0", "addrgenmode", "none")
            node.ip("addr", "add", f"{node.addr}/24", "dev", "eth0")
            node.ip("link", "set", "eth0", "up")
        split_batches(self.cluster)

    def __enter__(self) -> "Pair":
        return self
