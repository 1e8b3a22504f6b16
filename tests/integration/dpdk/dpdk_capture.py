# SPDX-License-Identifier: BSD-3-Clause
"""Runs `coronet dpdk capture` on a ring under load, and reads its pcapng without any library."""

import collections
import contextlib
import os
import re
import signal
import struct
import subprocess

import harness  # noqa: F401
import vsrun
from checks import expect, expect_equal

# Each message of a flood is this text.
TEXT = b"the-plain-text-of-a-flood-" * 8
IN, OUT = 1, 2
Packet = collections.namedtuple("Packet", "port time direction length data")
File = collections.namedtuple("File", "ports packets seen dropped is_complete")


def options(body):
    """{code: value} of a block's options."""
    found = {}
    while body:
        code, length = struct.unpack_from("=HH", body)
        found[code] = body[4:4 + length]
        body = body[4 + (length + 3) // 4 * 4:]
    return found


def parse(data):
    """The File of a capture's bytes. Failed unless they are whole blocks."""
    ports, packets, statistics, at = [], [], {}, 0
    expect_equal("first block", data[:4], b"\n\r\r\n")
    while at < len(data):
        kind, length = struct.unpack_from("=II", data, at)
        expect(data[at + length - 4:at + length] == data[at + 4:at + 8], f"cut block at {at}")
        body, at = data[at + 8:at + length - 4], at + length
        if kind == 1:
            ports.append(options(body[8:])[2].decode())
        elif kind == 5:
            statistics[body[:4]] = options(body[12:])
        elif kind == 6:
            port, high, low, kept, whole = struct.unpack_from("=5I", body)
            flags = struct.unpack("=I", options(body[20 + (kept + 3) // 4 * 4:])[2])[0]
            packets.append(Packet(ports[port], (high << 32 | low) / 1e9, flags & 3, whole,
                                  body[20:20 + kept]))
    seen, dropped = (sum(struct.unpack("=Q", s[code])[0] for s in statistics.values())
                     for code in (4, 5))
    last = [s for s in statistics.values() if s[1].startswith(b"In all")]
    return File(ports, packets, seen, dropped, len(last) == len(ports))


def read(path):
    with open(path, "rb") as f:
        return parse(f.read())


def argv(run, *args):
    return [os.path.join(run.build, "apps", "coronet", "coronet"), "dpdk", "capture",
            *map(str, args)]


def threads(run):
    """How many threads of node 1 serve a capture."""
    folder, n = f"/proc/{run.cluster.nodes[1].daemon.pid}/task", 0
    for task in os.listdir(folder):
        with contextlib.suppress(OSError), open(f"{folder}/{task}/comm", encoding="ascii") as f:
            n += f.read() == "coronet-capture\n"
    return n


def wait_until_over(run):
    vsrun.wait_for(lambda: threads(run) == 0, 30, "the capture goes on")


def start(run, *args, **popen):
    """Starts a capture at node 1. Returns its process once the daemon has admitted it."""
    wait_until_over(run)
    proc = run.cluster.popen(1, argv(run, *args), stderr=subprocess.PIPE, **popen)
    text = f"Process {proc.pid} of user 0 has asked for a capture"
    vsrun.wait_for(lambda: text in run.cluster.log_text(1), 30,
                   lambda: f"no capture begins: {proc.poll() is not None and proc.stderr.read()}")
    return proc


def start_file(run, *args):
    """Starts a capture into a file. Returns the process and the path once the tap runs."""
    path = os.path.join(run.cluster.dir, "ring.pcapng")
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    proc = start(run, "-w", path, *args)
    vsrun.wait_for(lambda: os.path.exists(path) and os.path.getsize(path), 30, "no file")
    return proc, path


def end(proc, status=0, interrupt=False):
    """Waits for the command. Returns the packets captured and dropped, and all that it said."""
    if interrupt:
        proc.send_signal(signal.SIGINT)
    vsrun.wait_for(lambda: proc.poll() is not None, 60, "the command does not end")
    said = proc.stderr.read().decode()
    counts = re.match(r"(\d+) packets captured, (?:at least )?(\d+) dropped\n", said)
    expect(counts and proc.returncode == status, f"status {proc.returncode}: {said}")
    return int(counts[1]), int(counts[2]), said


def finish(proc, path, interrupt=False):
    """Waits for a capture that ends well. Its File must agree with what the command reports."""
    captured, dropped, _ = end(proc, interrupt=interrupt)
    got = read(path)
    expect_equal("packets, seen, dropped and completeness of the file",
                 (len(got.packets), got.seen, got.dropped, got.is_complete),
                 (captured, captured + dropped, dropped, True))
    return got


def passed(run):
    """Packets that the ports of node 1 have received and sent."""
    return sum(v for k, v in run.figures(1).items() if re.fullmatch(r"dpdk\.\d\.[rt]x_packets", k))


def let_pass(run, n):
    goal = passed(run) + n
    vsrun.wait_for(lambda: passed(run) >= goal, 120, "the flood has stopped")


@contextlib.contextmanager
def flood(run, nodes=(1, 2)):
    """These nodes send TEXT as fast as the ring takes it."""
    procs = []
    try:
        for node in nodes:
            procs.append(run.cluster.popen(node, ["yes", TEXT.decode()], stdout=subprocess.PIPE))
            procs.append(run.cluster.popen(
                node, [os.path.join(run.build, "apps", "examples", "hello_cpg")],
                stdin=procs[-1].stdout, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        let_pass(run, 2000)
        yield
    finally:
        for proc in procs:
            proc.kill()
            proc.wait()


def losses(run):
    """Each node's counters of frames that were missed, or for which there was no buffer."""
    names = r"srp\.mcast_requested|.*nobuf|.*dev_rx_missed|.*tx_given_up"
    return {(node, k): v for node in run.nodes for k, v in run.figures(node).items()
            if re.fullmatch(names, k)}


@contextlib.contextmanager
def costs_no_frame(run):
    ring, before = run.wait(), losses(run)
    yield
    expect_equal("losses", {k: v - before[k] for k, v in losses(run).items() if v != before[k]}, {})
    expect_equal("the ring", run.wait(), ring)
