# SPDX-License-Identifier: BSD-3-Clause
"""What can slow a ring without being its own congestion. Each lasts for a block."""

import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager

import netns
from cpg_load import finish
from section import Void
from shaping import detoured

TCP_SINK = """import socket
listener = socket.create_server(("", 5001))
print("ready", flush=True)
peer = listener.accept()[0]
while peer.recv(1 << 20, socket.MSG_WAITALL):
    pass"""
# CUBIC fills every buffer, and the machine's default may be another algorithm.
TCP_SOURCE = """import socket, sys
peer = socket.socket()
peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
peer.connect((sys.argv[1], 5001))
print("ready", flush=True)
while True:
    peer.sendall(bytes(1 << 20))"""


@contextmanager
def running(cluster: netns.Cluster, host: int, name: str, argv: list[str]) -> Iterator[None]:
    """Runs a program that prints a line when it is ready, and must last through the block."""
    with cluster.popen(host, argv, stdout=subprocess.PIPE) as process:
        try:
            if not process.stdout.readline():
                raise Void(f"{name} does not start on host {host}")
            yield
            if process.poll() is not None:
                raise Void(f"{name} has ended on host {host}")
        finally:
            finish(process, 0)


@contextmanager
def delayed(cluster: netns.Cluster, program: str, round_trip_ms: int) -> Iterator[None]:
    """The IPv4 packets that a host receives take a detour through delay_line.c."""
    with ExitStack() as stack:
        for host in cluster.nodes:
            stack.enter_context(running(cluster, host, "delay-line",
                                        [program, "delay", str(round_trip_ms * 500)]))
            stack.enter_context(detoured(cluster, host))
        yield


@contextmanager
def periodically(fault: Callable[[bool], object], length_ms: int, period_ms: int) -> Iterator[None]:
    """Turns a fault on for a time in each period."""
    def repeat() -> None:
        while not over.wait((period_ms - length_ms) / 1e3):
            fault(True)
            time.sleep(length_ms / 1e3)
            fault(False)

    over, thread = threading.Event(), threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


def stalling(cluster: netns.Cluster, host: int, stall_ms: int,
             period_ms: int) -> AbstractContextManager[None]:
    """The host's daemon is stopped once in each period."""
    return periodically(lambda on: cluster.pause(host) if on else cluster.resume(host), stall_ms,
                        period_ms)


def outages(cluster: netns.Cluster, host: int, outage_ms: int,
            period_ms: int) -> AbstractContextManager[None]:
    """The host hears nothing once in each period. Changing its filter adds some milliseconds."""
    return periodically(lambda on: cluster.deaf(host, on), outage_ms, period_ms)


@contextmanager
def tcp_flow(cluster: netns.Cluster, source: int, sink: int) -> Iterator[None]:
    """One connection sends as fast as it can."""
    python = [sys.executable, "-S", "-c"]
    with running(cluster, sink, "the TCP sink", [*python, TCP_SINK]), running(
            cluster, source, "the TCP source", [*python, TCP_SOURCE, cluster.nodes[sink].addr]):
        yield
