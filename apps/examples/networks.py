# SPDX-License-Identifier: BSD-3-Clause
"""The virtual networks on which bypass.py runs its nodes. Each can also carry kernel UDP."""

import contextlib
import os
import subprocess
from abc import ABC, abstractmethod
from pathlib import Path

import hugepages
from three_nodes import Failed, Node, say

CPUS = sorted(os.sched_getaffinity(0))
KERNEL_UDP = "kernel UDP"
MEMIF = "DPDK memif"
DPDK_MIB = 96
# The daemon's other buffers, and the queues of its clients.
QUEUES_MIB = 64
DPDK = """dpdk {{
    form: {form}
    memory: {memory}
    hugepages: {hugepages}
    port {{
        device: {device}
        address: {address}/24
    }}
}}
"""


def run(*argv: str) -> str:
    """The output of a command that must succeed."""
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=False)
    if done.returncode != 0:
        raise Failed(f"{' '.join(argv)}: {done.stderr.strip()}")
    return done.stdout


def memif_socket(node: Node) -> Path:
    """The control socket of the node's device. Node 1 is the server."""
    return Path(node.dir, "memif")


class Network(ABC):
    """Three hosts on one bridge."""

    transport: str
    label: str
    caveat: str
    token_ms: int
    idle: str
    polls = False  # whether the measured nodes can have a CPU each

    @property
    def contenders(self) -> list[str]:
        """The labels of what is measured beside kernel UDP."""
        return [self.label]

    @abstractmethod
    def build(self, nodes: list[Node], cleanup: contextlib.ExitStack) -> None:
        """Makes the hosts, and says what they are."""

    @abstractmethod
    def address(self, node: Node) -> str:
        """The node's IPv4 address."""

    @abstractmethod
    def prepare(self, node: Node, label: str, encrypted: bool) -> str:
        """Readies a stopped node for a contender or for KERNEL_UDP. Returns what its
        configuration needs besides."""


class Namespaces(Network):
    """DPDK on veth interfaces. No namespace has a name, so none outlasts its processes."""

    transport = "dpdk"
    caveat = ("A veth is no card: the sender's CPU carries each packet across the bridge and into\n"
              "   the receiver's buffer. memif is a poll-mode device in shared memory: like a\n"
              "   card of the node's own, it takes no system call. It links only two nodes.")
    token_ms = 1000
    # A poll thread may keep its CPU if the three nodes' clients have others.
    idle = "spin" if len(CPUS) >= 6 else "yield"
    polls = len(CPUS) >= 2

    def __init__(self) -> None:
        all_users = Path("/proc/self/uid_map").read_text("ascii").split()[2] == str(2**32 - 1)
        self.is_root = os.geteuid() == 0 and all_users
        self.label = "DPDK af_xdp" if self.is_root else "DPDK af_packet"
        self.has_pages = False

    @property
    def contenders(self) -> list[str]:
        return [self.label, MEMIF] if self.polls else [self.label]

    def _namespace(self, unshare: list[str], cleanup: contextlib.ExitStack) -> int:
        """Returns the id of a process that holds a new network namespace open."""
        holder = cleanup.enter_context(subprocess.Popen(
            [*unshare, "--net", "sh", "-c", "echo && exec cat"], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        assert holder.stdout
        if error := holder.stdout.readline().strip():
            raise Failed(f"no network namespace ({error}): run this as root and outside a "
                         "container, or try --rdma, which needs no privilege")
        return holder.pid

    def _enter(self, pid: int) -> list[str]:
        user = [] if self.is_root else ["--user", "--preserve-credentials"]
        return ["nsenter", f"--target={pid}", "--net", *user]

    def build(self, nodes: list[Node], cleanup: contextlib.ExitStack) -> None:
        switch = self._enter(self._namespace(
            ["unshare"] if self.is_root else ["unshare", "--map-root-user"], cleanup))
        run(*switch, *"ip link add switch up type bridge".split())
        # A switch has no firewall. The setting is the namespace's own, if br_netfilter is loaded.
        run(*switch, "sh", "-c", 'test ! -w "$0" || echo 0 >"$0"',
            "/proc/sys/net/bridge/bridge-nf-call-iptables")
        for node in nodes:
            pid = self._namespace([*switch, "unshare"], cleanup)
            node.enter = self._enter(pid)
            run(*switch, *f"ip link add port{node.number} up master switch type veth "
                          f"peer name eth0 netns {pid}".split())
            run(*node.enter, *"ip link set lo up".split())
            run(*node.enter, *"ip link set eth0 up gso_max_segs 1".split())
        say("three network namespaces on a bridge; the host's own network is not touched")
        if not self.is_root:
            say("an ordinary user gets DPDK's driver af_packet, on normal pages;")
            say("`sudo ./quickstart --dpdk` gets af_xdp and hugepages, which are faster")
            return
        say("AF_XDP takes the ring's packets from eth0; the kernel keeps the rest")
        mib = len(nodes) * (DPDK_MIB + QUEUES_MIB)
        self.has_pages = cleanup.enter_context(hugepages.reserved(mib))
        say(f"{mib} MiB of hugepages are reserved until the end" if self.has_pages else
            f"the kernel cannot reserve {mib} MiB of hugepages, so DPDK gets normal pages")

    def address(self, node: Node) -> str:
        return f"192.0.2.{node.number}"

    def prepare(self, node: Node, label: str, encrypted: bool) -> str:
        run(*node.enter, *"ip -4 address flush dev eth0".split())
        # Beside a packet socket the kernel would answer the ring's packets too.
        if self.is_root or label == KERNEL_UDP:
            run(*node.enter, *f"ip address add {self.address(node)}/24 dev eth0".split())
        if label == KERNEL_UDP:
            return ""
        device = "eth0" if self.is_root else "net_af_packet0,iface=eth0"
        if label == MEMIF:
            memif_socket(node).unlink(missing_ok=True)
            device = (f"net_memif0,role={'server' if node.number == 1 else 'client'},"
                      f"socket={memif_socket(node)},socket-abstract=no")
        return DPDK.format(memory=DPDK_MIB, hugepages="yes" if self.has_pages else "no",
                           form="knet" if encrypted else "udpu", device=device,
                           address=self.address(node))


class SoftRoce(Network):
    """RDMA in the guest of tests/vm/run, the only place that has the command vmctl."""

    transport = "rdma"
    label = "RDMA soft RoCE"
    caveat = "The CPUs are emulated, and soft RoCE itself runs on UDP: this says nothing of a card."
    token_ms = 3000
    idle = "block"  # the devices are software, and need the CPUs too

    def build(self, nodes: list[Node], cleanup: contextlib.ExitStack) -> None:
        run("vmctl", "rxe", str(len(nodes)))
        for node in nodes:
            run(*f"ip link set e{node.number - 1} gso_max_segs 1".split())
        say("three devices of soft RoCE on a bridge, in a guest whose files are in memory")

    def address(self, node: Node) -> str:
        return f"10.9.0.{9 + node.number}"

    def prepare(self, node: Node, label: str, encrypted: bool) -> str:
        # Two busy real-time threads would leave a starting node nothing of the guest's two CPUs.
        system = "system {\n    sched_rr: no\n}\n"
        rdma = f"rdma {{\n    device: rxe{node.number - 1}\n}}\n"
        return system + (rdma if label != KERNEL_UDP else "")
