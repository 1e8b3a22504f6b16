# SPDX-License-Identifier: BSD-3-Clause
"""The network of a comparison. It is built once, and the systems run on it in turn."""

import os
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import netns
from clusterconf import Knet, conf_text

# The daemons are still synchronising when the first of them reports the ring [s].
SETTLE = 0.2


def datagrams_received(netstat: str, dev: str) -> int:
    """IPv4 datagrams that a host has received from others, by its /proc/net/netstat and dev.

    The UDP and interface counters count an offloaded batch once. Those of the ECN code points count
    each of its datagrams."""
    names, values = (line.split() for line in netstat.splitlines() if line.startswith("IpExt:"))
    counters = dict(zip(names, values))
    total = sum(int(counters[f"In{point}Pkts"]) for point in ("NoECT", "ECT0", "ECT1", "CE"))
    interfaces = (line.partition(":") for line in dev.splitlines())
    return total - sum(int(rest.split()[1]) for name, _, rest in interfaces if name.strip() == "lo")


class Testbed:
    """Hosts on one bridge. A ring of n nodes uses hosts 1 to n; the others stay silent."""

    def __init__(self, hosts: int, link: str | None, loss: float) -> None:
        self.cluster = netns.Cluster({n: netns.Kind() for n in range(1, hosts + 1)})
        self.loss = loss
        if link:
            self.cluster.rate(link)

    def _proc(self, node: int) -> Path:
        holder = self.cluster.nodes[node].holder
        assert holder is not None
        return Path(f"/proc/{holder.pid}")

    def hosts(self, nodes: int) -> list[str]:
        """The first hosts as floor and raw-udp take them."""
        return [f"{self._proc(n)}/ns/net={self.cluster.nodes[n].addr}" for n in range(1, nodes + 1)]

    def datagrams(self) -> int:
        """How many have crossed the bridge so far."""
        return sum(datagrams_received(*((self._proc(n) / "net" / name).read_text(encoding="ascii")
                                        for name in ("netstat", "dev")))
                   for n in self.cluster.nodes)

    @contextmanager
    def ring(self, kind: netns.Kind, nodes: int, transport: str | Knet,
             totem: Mapping[str, object], sched_rr: bool) -> Iterator[None]:
        """Runs fresh daemons. With `sched_rr`, their scheduling is left at its default."""
        cluster = self.cluster
        members = list(range(1, nodes + 1))
        addresses = {n: cluster.nodes[n].addr for n in members}
        system = {"sched_rr": None, "priority": None} if sched_rr else {}
        if isinstance(transport, Knet):
            Path(cluster.keyfile).write_bytes(os.urandom(256))
            os.chmod(cluster.keyfile, 0o600)
            totem = {**transport.totem(cluster.keyfile), **totem}
            transport = "knet"
        for n in members:
            node = cluster.nodes[n]
            node.kind = kind
            cluster.set_conf(n, conf_text(addresses, transport, totem,
                                          {"state_dir": node.state_dir, **system}))
            if os.path.exists(node.log):
                os.remove(node.log)
        cluster.forget(*members)
        try:
            cluster.start(*members)
            cluster.wait_ring(members, nodeids=[1])
            time.sleep(SETTLE)
            if self.loss:
                cluster.loss(self.loss, *members)
            yield
        finally:
            if self.loss:
                cluster.loss(0, *members)
            cluster.stop(*members)

    def require_daemons(self, nodes: int) -> None:
        """Raises NetnsError if a daemon has ended, which makes its ring's other rows pointless."""
        for n in range(1, nodes + 1):
            if not self.cluster.alive(n):
                tail = "\n".join(self.cluster.log_text(n).splitlines()[-8:])
                raise netns.NetnsError(f"the daemon of node {n} has ended; its log ends:\n{tail}")
