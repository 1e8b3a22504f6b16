#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Embedded nodes in one ring with daemons, on kernel UDP: order, sleeping, pause, close
and reopen, other clients and tools; and that the node leaves its process alone."""

import argparse
import signal
import subprocess
import sys

import harness  # noqa: F401
import netns
import vsrun
from embedded_nodes import answers, guest, kind_of, program, ring, said, three


def pause(args):
    """A node that is not polled is left out, and merges when it is; its clients see it so."""
    with three(args) as run:
        run.up()
        for node in run.nodes:
            run.client(node, "--rate", args.rate)
        run.clients_have(20, 60)
        application = run.cluster.nodes[1].daemon
        run.fault()
        application.send_signal(signal.SIGUSR1)
        run.wait([2, 3])
        run.cluster.wait_log(1, "The application has not polled")
        run.cluster.run(1, [program(args, "apps", "coronet", "coronet"), "stats"])
        run.fault()
        application.send_signal(signal.SIGUSR1)
        run.cluster.wait_log(1, "The application is polling again")
        run.wait()
        answers(run, "right")
        run.finish()
        text = run.verdict(least=20)
        run.stop()
        return text


def new_interface(args):
    """The node replaces its sockets, and the descriptor of the sleeping application follows."""
    with three(args) as run:
        run.up()
        run.cluster.nodes[1].replug(same_station=True)
        run.cluster.nodes[1].ip("link", "set", "eth0", "down")
        run.cluster.wait_log(1, "The network interface is down")
        run.cluster.nodes[1].ip("link", "set", "eth0", "up")
        run.wait()
        answers(run, "left")
        run.stop()


def killed(args):
    """Where the daemon would exit, the application gets an error and goes on."""
    with three(args) as run:
        run.up()
        run.cluster.run(2, [sys.executable, "-c", KILL_NODE_1], env=run.kind[2].load_env())
        status = run.cluster.nodes[1].daemon.wait(30)
        if status != 3 or not said(run, "coronet_poll: error 2"):
            raise vsrun.Failed(f"status {status}: {run.cluster.log_text(1)[-1000:]}")


KILL_NODE_1 = """
import ctypes, time
cfg, handle = ctypes.CDLL("libcfg.so.7"), ctypes.c_uint64()
assert cfg.corosync_cfg_initialize(ctypes.byref(handle), None) == 1
while cfg.corosync_cfg_kill_node(handle, 1, b"test") == 6:
    time.sleep(0.01)
"""


def bench(args):
    """Two embedded nodes and a daemon's libcpg client send at once, and agree on every byte."""
    kind = kind_of(args, False)
    with netns.Cluster({n: kind for n in (1, 2, 3)}) as cluster:
        cluster.start(3)
        argv = [program(args, "apps", "bench", "coronet-bench"), "integrity", "--members", "3",
                "--count", "2000", "--size", "64-5000"]
        procs = []
        for n, node in cluster.nodes.items():
            own = ["--api", "embedded", "--config", node.conf, "--node", str(n), "--engines",
                   kind.engine_dir(node)]
            procs.append(cluster.popen(n, argv + own * (n != 3), stdout=subprocess.PIPE,
                                       stderr=subprocess.STDOUT, text=True))
        outputs = [proc.communicate(timeout=120)[0] for proc in procs]
        if any(proc.returncode != 0 for proc in procs):
            raise vsrun.Failed("".join(outputs))


def many_groups(args: argparse.Namespace) -> None:
    """A process's 1,024 groups are joined on its node, and sleep in one epoll set."""
    kind = kind_of(args, False)
    with netns.Cluster({1: kind}) as cluster:
        node = cluster.nodes[1]
        done = cluster.run(1, [program(args, "tests", "integration", "embedded_groups"), node.conf,
                               kind.engine_dir(node)], check=False)
        if done.returncode != 0:
            raise vsrun.Failed(f"status {done.returncode}: {done.stdout}{done.stderr}")


PARTS = [("guest", lambda args: guest(args, False)),
         ("many groups", many_groups),
         ("udpu", ring),
         ("multicast", lambda args: ring(args, transport="udp")),
         ("pause", pause),
         ("new interface", new_interface),
         ("killed", killed),
         ("bench", bench)]

if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), PARTS)
