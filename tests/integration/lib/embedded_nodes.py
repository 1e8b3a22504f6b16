# SPDX-License-Identifier: BSD-3-Clause
"""Embedded nodes in one ring with daemons, and the parts that each transport must pass."""

import os
import signal

import harness  # noqa: F401
import dpdk_ring
import netns
import vsrun

VOTES = "quorum {\n\tprovider: corosync_votequorum\n}\n"


def program(args, *path):
    return os.path.join(args.build, *path)


def kind_of(args, dpdk):
    if dpdk and not dpdk_ring.has_dpdk(args.build):
        raise vsrun.NotRun("this build has no DPDK")
    return (netns.CoronetDpdk if dpdk else netns.Coronet).of_build(args.build)


def three(args, dpdk=False, transport="udpu"):
    """Node 1 is embedded_node, the others are daemons."""
    embedded, daemon = kind_of(args, dpdk), kind_of(args, False)
    embedded.daemon = program(args, "tests", "integration", "embedded_node")
    extra = VOTES + (dpdk_ring.MULTICAST % dpdk_ring.GROUP[4] if transport == "udp" else "")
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
    with netns.Cluster({1: kind}, system={"sched_rr": None, "priority": "max"},
                       extra="logging {\n\tto_logfile: yes\n\tlogfile: /none/log\n}\n") as cluster:
        node = cluster.nodes[1]
        # It writes a file into its working directory, which nsenter sets to the host's root.
        done = cluster.run(1, ["env", "--chdir", node.dir,
                               program(args, "tests", "integration", "embedded_guest"), node.conf,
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


BYPASS_PARTS = [("guest", lambda args: guest(args, True)),
                ("ring", lambda args: ring(args, dpdk=True)),
                ("no RDMA device", no_rdma_device)]
