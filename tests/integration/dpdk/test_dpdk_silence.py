#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The poll core of a node over DPDK, with `idle: spin`, while the ring orders messages: every
system call of its thread is counted, and one allocation ends the daemon. Over shared memory between
two nodes (vhost and virtio-user), which needs no call of its own, and over packet sockets, which
need one a transmit burst."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import time

import harness  # noqa: F401
import isolate
import netns
import polltrace
import vsrun
from dpdk_ring import has_dpdk


def preload(build):
    """The library that ends a poll thread which allocates."""
    return os.path.join(build, "tests", "integration", "libno_malloc.so")


def poll_thread(pid):
    """Id of the daemon's poll thread."""
    for tid in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{tid}/comm", encoding="ascii") as f:
            if f.read() == "coronet-poll\n":
                return tid
    raise vsrun.Failed("the daemon has no thread coronet-poll")


@contextlib.contextmanager
def traced(cluster, node):
    """The system calls of the node's poll thread meanwhile; yields a list that is filled at the
    end: their lines."""
    calls = []
    path = os.path.join(cluster.dir, f"calls-{node}")
    tid = poll_thread(cluster.nodes[node].daemon.pid)
    tracer = subprocess.Popen(["strace", "-qq", "-o", path, "-p", tid],
                              stderr=subprocess.PIPE, text=True)
    try:
        until = time.monotonic() + 60
        while "TracerPid:\t0\n" in open(f"/proc/{tid}/status", encoding="ascii").read():
            if tracer.poll() is not None or time.monotonic() > until:
                raise vsrun.Failed(f"strace does not attach: {tracer.stderr.read()}")
            time.sleep(0.01)
        yield calls
    finally:
        tracer.send_signal(signal.SIGINT)
        tracer.wait()
        tracer.stderr.close()
    with open(path, encoding="utf-8") as f:
        # strace notes signals too, such as those of a stall.
        calls += [line for line in f.read().splitlines() if not line.startswith("--- ")]


def bursts(run, node):
    """Transmit bursts so far."""
    return run.fresh_figures(node)["dpdk.0.tx_bursts"]


class Pair:
    """Two nodes whose poll threads spin, without a client yet."""

    def __init__(self, args, devices):
        kinds = {}
        self.args = args
        for i, device in devices.items():
            kinds[i] = netns.CoronetDpdk.of_build(args.build)
            kinds[i].device = device
            # The processors are shared with the tests' own programs; the threads stay apart.
            kinds[i].port["poll_core"] = (i - 1) % os.sysconf("SC_NPROCESSORS_ONLN")
        self.run = vsrun.Run(args.build, 2, {"idle": "spin", "token": 3000}, quick=False,
                             kind=kinds)
        self.flag = os.path.join(self.run.cluster.dir, "no-malloc")
        with open(self.flag, "wb") as f:
            f.write(b"\0")
        for kind in kinds.values():
            kind.argv = lambda node, argv=kind.argv: [
                "env", f"LD_PRELOAD={preload(args.build)}",
                f"CORONET_TEST_NO_MALLOC={self.flag}", *argv(node)]

    def forbid(self, on):
        """The poll threads may not allocate from now on."""
        with open(self.flag, "r+b") as f:
            f.write(b"\1" if on else b"\0")


def load(run, count):
    """Orders so many messages; returns what the client, which never sleeps, reports."""
    program = os.path.join(run.build, "apps", "bench", "coronet-bench")
    done = run.cluster.run(1, [program, "throughput", "-n", str(count), "-s", "64", "--spin",
                               "--timeout", "60", "--json"], timeout=300)
    return json.loads(done.stdout)


def judge(calls, messages, bursts):
    """Failed if a poll thread has made calls for packets."""
    try:
        return polltrace.judge(calls, messages, bursts)
    except ValueError as e:
        raise vsrun.Failed(str(e)) from None


def spin(devices, count, share=False):
    """A ring of two over these devices orders messages under the eyes of strace. share: the second
    node connects to a socket that the first one makes."""
    def part(args):
        n = count * (10 if args.full else 1)
        pair = Pair(args, devices)
        with pair.run as run:
            socket = os.path.join(run.cluster.dir, "vhost")
            for i, node in run.cluster.nodes.items():
                with open(node.conf, encoding="utf-8") as f:
                    run.cluster.set_conf(i, f.read().replace("SOCKET", socket))
            run.cluster.start(1)
            if share:
                vsrun.wait_for(lambda: os.path.exists(socket), 60, "node 1 makes no socket")
            run.cluster.start(2)
            run.wait([1, 2], timeout=60)
            load(run, 1000)  # what is done once
            before = {i: bursts(run, i) for i in run.nodes}
            pair.forbid(True)
            with traced(run.cluster, 1) as first, traced(run.cluster, 2) as second:
                load(run, n)
            pair.forbid(False)
            run.check_daemons()
            text = [f"node {i}: " +
                    judge(calls, n, bursts(run, i) - before[i])
                    for i, calls in ((1, first), (2, second))]
            run.stop()
            return f"{n} messages; " + "; ".join(text)
    return part


def watched(args):
    """The watch is one: a thread that allocates under the ban is ended."""
    program = ("import ctypes, sys; libc = ctypes.CDLL(None); libc.prctl(15, b'coronet-poll'); "
               "print('alive')")
    flag = os.path.join(isolate.directory(), "flag")
    ends = []
    for value in (b"\0", b"\1"):
        with open(flag, "wb") as f:
            f.write(value)
        done = subprocess.run([sys.executable, "-c", program], capture_output=True, check=False,
                              env={**os.environ, "LD_PRELOAD": preload(args.build),
                                   "CORONET_TEST_NO_MALLOC": flag})
        ends.append((done.returncode == 0, b"uses the heap" in done.stderr))
    if ends != [(True, False), (False, True)]:
        raise vsrun.Failed(f"{ends}")


def main():
    args = vsrun.arguments(__doc__)
    if not has_dpdk(args.build):
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(77)
    if shutil.which("strace") is None:
        print("strace is not installed")
        sys.exit(77)
    if vsrun.sanitized(args.build):
        print("a sanitizer makes calls and allocates itself")
        raise SystemExit(77)
    vsrun.parts(args, [
        ("the ban on allocations", watched),
        ("shared memory", spin({1: "net_vhost0,iface=SOCKET", 2: "virtio_user0,path=SOCKET"},
                               1000000, share=True)),
        ("packet sockets", spin({i: netns.CoronetDpdk.device for i in (1, 2)}, 100000))])


if __name__ == "__main__":
    main()
