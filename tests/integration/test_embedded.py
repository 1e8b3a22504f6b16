#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Embedded nodes in one ring with daemons, on kernel UDP: order, sleeping, pause, close
and reopen, other clients and tools; and that the node leaves its process alone."""

import os
import signal
import subprocess
import sys

import harness  # noqa: F401
import netns
import test_dpdk
import vsrun

VOTES = "quorum {\n\tprovider: corosync_votequorum\n}\n"


def program(args, *path):
    return os.path.join(args.build, *path)


def kind_of(args, dpdk):
    if dpdk and not test_dpdk.has_dpdk(args.build):
        raise vsrun.NotRun("this build has no DPDK")
    return (netns.CoronetDpdk if dpdk else netns.Coronet).of_build(args.build)


def three(args, dpdk=False, transport="udpu"):
    """Node 1 is embedded_node, the others are daemons."""
    embedded, daemon = kind_of(args, dpdk), kind_of(args, False)
    embedded.daemon = program(args, "tests", "integration", "embedded_node")
    extra = VOTES + (test_dpdk.MULTICAST % test_dpdk.GROUP[4] if transport == "udp" else "")
    return vsrun.Run(args.build, kind={1: embedded, 2: daemon, 3: daemon}, seed=args.seed,
                     transport=transport, extra=extra)


def said(run, text):
    return run.cluster.log_text(1).count(text)


def answers(run, group):
    """A libcpg member on node 2 sends, and the sleeping application's SAFE answer is confirmed."""
    text = f"own answer in {group} is confirmed"
    before = said(run, text)
    client = run.cluster.popen(2, [run.program, "--group", group, "--rate", "50", "--out",
                                   os.devnull])
    vsrun.wait_for(lambda: said(run, text) > before, 30, f"no answer in {group}")
    client.kill()
    client.wait()


def guest(args, dpdk):
    """The daemon's defaults for scheduling are in the file, and a log file that cannot be made."""
    kind = kind_of(args, dpdk)
    with netns.Cluster({1: kind}, totem=vsrun.QUICK, system={"sched_rr": None, "priority": "max"},
                       extra="logging {\n\tto_logfile: yes\n\tlogfile: /none/log\n}\n") as cluster:
        node = cluster.nodes[1]
        done = cluster.run(1, [program(args, "tests", "integration", "embedded_guest"), node.conf,
                               kind.engine_dir(node)])
        left = set(os.listdir(node.run_dir)) - {"dpdk"}  # DPDK's own directory
        if done.stdout or done.stderr or left:
            raise vsrun.Failed(f"left {left} in /run, said {done.stdout}{done.stderr}")


def ring(args, **how):
    """The application serves its own groups, libcpg clients and the tools, and reopens its node."""
    with three(args, **how) as run:
        run.up()
        for node in run.nodes:
            run.client(node, "--rate", args.rate)
        run.clients_have(50, 60)
        answers(run, "left")
        answers(run, "right")
        run.finish()
        text = run.verdict(least=50)
        status = run.cluster.run(1, [program(args, "apps", "coronet", "coronet"), "status"],
                                 check=False).stdout
        if "member: 3 node3" not in status or "quorum: yes" not in status:
            raise vsrun.Failed(f"coronet status says: {status}")
        timeouts, opened = run.timeouts(2), said(run, "ready to provide service")
        run.cluster.nodes[1].daemon.send_signal(signal.SIGUSR2)
        vsrun.wait_for(lambda: said(run, "ready to provide service") > opened, 30,
                       lambda: "no second start: " + run.cluster.log_text(1)[-1000:])
        run.wait()
        answers(run, "left")
        if run.timeouts(2) != timeouts:
            raise vsrun.Failed("the others waited for a timeout when the node was closed")
        run.stop()
        return text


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


def no_rdma_device(args):
    """The library finds the transport's module, and returns its complaint."""
    if not os.path.exists(program(args, "dataplane", "transport", "coronet-rdma.so")):
        raise vsrun.NotRun("this build has no RDMA")
    kind = kind_of(args, False)
    kind.daemon = program(args, "tests", "integration", "embedded_node")
    with netns.Cluster({1: kind}, transport="rdma", extra="rdma {\n\tdevice: none0\n}\n") as c:
        c.start()
        status = c.nodes[1].daemon.wait(30)
        reason = c.log_text(1).partition("cannot open the node: ")[2].partition("\n")[0]
        if status != 1 or "RDMA" not in reason or "coronet-rdma.so" in reason:
            raise vsrun.Failed(f"status {status}: {c.log_text(1)}")
        return reason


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


PARTS = [("guest", lambda args: guest(args, False)),
         ("udpu", ring),
         ("multicast", lambda args: ring(args, transport="udp")),
         ("pause", pause),
         ("new interface", new_interface),
         ("killed", killed),
         ("bench", bench)]
BYPASS_PARTS = [("guest", lambda args: guest(args, True)),
                ("ring", lambda args: ring(args, dpdk=True)),
                ("no RDMA device", no_rdma_device)]

if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), PARTS)
