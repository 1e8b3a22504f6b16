# SPDX-License-Identifier: BSD-3-Clause
"""Where a node's pages lie in a guest with two NUMA nodes. The poll core is on the second, while
the node's other threads and its client run on the first. For test_limits.py."""

import collections
import dataclasses
import re
import signal
import time

import vmtest  # noqa: F401 (it puts tests/integration/lib on the import path)
import netns
import vsrun
from checks import expect

PATIENCE_S = 180
POOL = "/sys/devices/system/node/node{}/hugepages/hugepages-2048kB/nr_hugepages"
DPDK = "dpdk {{\nmemory: 64\nhugepages: {}\nport {{\ndevice: {}\naddress: 10.77.0.1/24\n}}\n}}\n"


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    transport: str = "udpu"
    section: str = ""
    idle: str = "yield"
    hugepages: tuple = (0, 0)  # on each NUMA node
    is_embedded: bool = False
    short: bool = False  # it also runs without --full


def cases(card):
    return (
        Case("sockets", short=True),
        Case("queues that the client touches first", idle="block"),
        Case("an embedded node", is_embedded=True),
        Case("AF_XDP on normal pages", "dpdk", DPDK.format("no", "e0")),
        Case("a card on hugepages", "dpdk", DPDK.format("yes", card), hugepages=(64, 64)),
        Case("hugepages only on the other node", "dpdk", DPDK.format("yes", card),
             hugepages=(64, 0)),
        Case("RDMA", "rdma", "rdma {\ndevice: rxe0\n}\n"))


def qemu_args(memory_mib):
    return [word for n in (0, 1) for word in (
        "-object", f"memory-backend-ram,id=ram{n},size={memory_mib // 2}M",
        "-numa", f"node,nodeid={n},cpus={n},memdev=ram{n}")]


def count_kib(numa_maps):
    """Returns [KiB on node 0, on node 1] of the queues, the hugepages, and the other mappings that
    are large enough to hold frames."""
    found = collections.defaultdict(lambda: [0, 0])
    for line in numa_maps.splitlines():
        fields = dict(word.split("=", 1) for word in line.split() if "=" in word)
        kib = [int(fields.get(f"N{n}", 0)) * int(fields.get("kernelpagesize_kB", 0))
               for n in (0, 1)]
        file = fields.get("file", "/memfd:")
        kind = ("hugepages" if " huge " in line else
                "queues" if re.search("coronet-(submit|deliver)", file) else
                "buffers" if file.startswith("/memfd:") and sum(kib) >= 1024 else None)
        if kind:
            found[kind] = [a + b for a, b in zip(found[kind], kib)]
    return found


def reserve(g, pages):
    g.run(["sh", "-ec", "; ".join(f"echo {n} > {POOL.format(i)}" for i, n in enumerate(pages))])


def observe(g, build, case):
    """Returns count_kib() of the node, once a client has used 2 MiB of its queues."""
    kind = netns.Coronet.of_build(build)
    env = {"CORONET_RUNTIME_DIR": "/run/numa", "LD_LIBRARY_PATH": kind.libdir}
    bench = [f"{build}/apps/bench/coronet-bench", "rate", "--rate=50", "--size=64K", "-d600"]
    if case.is_embedded:
        name = "coronet-bench"
        running = [g.popen(["taskset", "-c", "1", *bench, "--api=embedded", "--node=1",
                            "--config=/run/share/conf", "--engines=/run/share/engines"], env=env)]
    else:
        name = "coronetd"
        daemon = g.popen(["taskset", "-c", "0", kind.daemon, "-f", "-n", "1", "-c",
                          "/run/share/conf", "-E", "/run/share/engines"], env=env)
        vsrun.wait_for(lambda: "ready to provide" in daemon.text or daemon.poll() is not None,
                       PATIENCE_S, lambda: daemon.text)
        running = [daemon, g.popen(["taskset", "-c", "0", *bench], env=env)]
    deadline = time.monotonic() + PATIENCE_S
    found = count_kib("")
    while sum(found["queues"]) < 2048:
        expect(time.monotonic() < deadline and all(p.poll() is None for p in running),
               "\n".join(p.text for p in running))
        time.sleep(0.5)
        found = count_kib(g.run(["sh", "-c", f"cat /proc/$(pgrep -ox {name})/numa_maps"],
                                check=False).text)
    for process in running:
        process.signal(signal.SIGKILL)
        process.wait(60)
    return found


def check(g, build, case):
    if case.transport == "rdma":
        g.run(["modprobe", "-a", "rdma_rxe", "ib_uverbs", "rdma_ucm"])
        g.run(["rdma", "link", "add", "rxe0", "type", "rxe", "netdev", "e0"])
    with open(f"{g.share_dir}/conf", "w", encoding="utf-8") as f:
        f.write(netns.conf_text(
            {1: "10.77.0.1"}, case.transport,
            {"idle": case.idle} | ({} if case.is_embedded else {"poll_core": 1}),
            {"state_dir": "/run/numa"} | ({"helper_cpus": 0} if case.is_embedded else {}))
            + "ipc {\nhugepage_budget: 0\n}\n" + case.section)
    reserve(g, case.hugepages)
    found = observe(g, build, case)
    text = ", ".join(f"{kind} {near} of {far + near} KiB" for kind, (far, near) in found.items())
    for kind in ("queues", "buffers", *(["hugepages"] if case.hugepages[1] else [])):
        far, near = found[kind]
        expect(near > 9 * far, f"at the poll core: {text}")
    return text
