# SPDX-License-Identifier: BSD-3-Clause
"""Large clusters of real daemons on encrypted knet. All share this machine's CPUs, so the figures
show the work of the whole cluster."""

import time
from pathlib import Path

import faults
import netns
from clusterconf import Knet
from faults import Sender, Subject
from results import Figures
from section import CORONET, COROSYNC, DAEMONS, Columns, Run, Section

SIZES = (16, 32, 64, 128)
START, PAUSE = "from a common start to the ring [s]", "pause after a kill [s]"
IDLE_CPU, IDLE_SENT = "idle CPU of all daemons [% of a core]", "an idle node sends [Mbit/s]"
# A peer whose ring takes longer is tried with no more nodes [s].
START_LIMIT_S = 30
IDLE_S = 3


def of(nodes: int) -> str:
    return f"{nodes} nodes"


def bytes_sent(node: netns.Node) -> int:
    assert node.holder is not None
    counters = Path(f"/proc/{node.holder.pid}/net/dev").read_text(encoding="ascii")
    return int(counters.partition("eth0:")[2].split()[8])


def idle(cluster: netns.Cluster) -> Figures:
    """Traffic is the mean of the nodes, with Ethernet headers."""
    def totals() -> tuple[float, float, int]:
        return time.monotonic(), cluster.cpu_seconds(), sum(map(bytes_sent, cluster.nodes.values()))

    time.sleep(IDLE_S)
    before = totals()
    time.sleep(IDLE_S)
    seconds, cpu, sent = (now - then for now, then in zip(totals(), before))
    return {IDLE_CPU: 100 * cpu / seconds, IDLE_SENT: sent * 8e-6 / seconds / len(cluster.nodes)}


def start(subject: Subject, cluster: netns.Cluster) -> float | None:
    """From the launch of the daemons to a delivery in the whole ring [s]; None: too long."""
    cluster.start_paused()
    began = time.monotonic()
    cluster.resume()
    try:
        cluster.wait_ring(list(cluster.nodes), nodeids=[1], timeout=START_LIMIT_S)
    except netns.NetnsError:
        return None
    sender = Sender(subject, cluster)
    sender.wait_ring(len(cluster.nodes))
    sender.process.terminate()
    return time.monotonic() - began


def life(subject: Subject, nodes: int) -> Figures:
    """A start, an idle time and a kill. Empty if no ring forms."""
    with faults.cluster_of(subject, nodes, Knet(1, "openssl")) as cluster:
        cluster.unfilter_bridge()
        if (started := start(subject, cluster)) is None:
            return {}
        resting = idle(cluster)
        sender = Sender(subject, cluster)
        sender.begin(nodes)
        cluster.kill(nodes)
        sender.wait_ring(nodes - 1)
        time.sleep(faults.SETTLE_S)
        return {START: started, PAUSE: sender.figures()["ms"] / 1e3, **resting}


def large(run: Run) -> None:
    run.program("perf/steady-sender")
    sizes = (4,) if run.options.quick else SIZES
    for system, kind in run.daemons().items():
        # A storm among real-time Corosync daemons would starve this program.
        subject = Subject(kind, run.options.build, alone=system != COROSYNC)
        for nodes in (n for n in sizes if run.wants(of(n), system)):
            figures: Figures = {}
            with run.attempt([of(nodes)], system):
                for _ in run.turns(3 if system == CORONET else 1):
                    if not (figures := life(subject, nodes)):
                        run.note(f"{DAEMONS[system]} formed no ring of {nodes} nodes within "
                                 f"{START_LIMIT_S} s.")
                        break
                    run.sheet.add(of(nodes), system, figures)
            if not figures:
                break


LARGE = Section("large", "start, idle cost and a kill, on up to 128 nodes", large, 430, DAEMONS,
                columns=Columns.FIGURES)
