#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What `./quickstart --dpdk` runs as root, on the given build: the daemons have af_xdp, hugepages
and pinned poll threads, and the host is as before after the end, a signal or a failure."""

import argparse
import contextlib
import functools
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

import harness  # noqa: F401
import netns
from checks import expect, expect_equal, run_parts
from quickstart_output import ROOT, RUN_SECONDS, compares


def host():
    return Path("/proc/sys/vm/nr_hugepages").read_text(), socket.if_nameindex()


def pgrep(*options):
    return subprocess.run(["pgrep", *options], capture_output=True, text=True,
                          check=False).stdout.split()


@contextlib.contextmanager
def running(build, demo):
    netns.CoronetXdp.of_build(build)  # NotRun without root
    before = host()
    with tempfile.TemporaryDirectory() as folder, subprocess.Popen(
            [sys.executable, "-B", f"{ROOT}/apps/examples/bypass.py", "dpdk", demo,
             "--rounds=1", f"--build={build}"], env={**os.environ, "TMPDIR": folder}, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as run:
        late = threading.Timer(RUN_SECONDS, run.terminate)
        late.start()
        try:
            yield run
        finally:
            late.cancel()
            run.terminate()
    expect_equal("hugepages and interfaces", host(), before)
    expect_equal("processes left", pgrep("-s", str(run.pid), "-r", "S,T"), [])


def daemons(run):
    """Waits for the ring, and checks what its daemons have. Returns their process ids."""
    said = ""
    while "node 3 sees" not in said:
        line = run.stdout.readline()
        expect(line, said)
        said += line
    run.send_signal(signal.SIGSTOP)  # so that the demonstration does not kill a daemon meanwhile
    try:
        pids = pgrep("-P", str(run.pid), "-x", "coronetd")
        expect_equal("daemons", len(pids), 3)
        for pid in pids:
            threads = [path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/status")]
            poll = next(status for status in threads if "coronet-poll" in status)
            expect(re.search(r"Cpus_allowed_list:\s+\d+\n", poll), poll)
            expect(re.search(r"HugetlbPages:\s+[1-9]", poll) or "cannot reserve" in said, poll)
            links = subprocess.check_output(["nsenter", "-t", pid, "-n", "ip", "link"], text=True)
            expect("xdp" in links, links)
    finally:
        run.send_signal(signal.SIGCONT)
    return [int(pid) for pid in pids]


def order_book(build):
    with running(build, "three_books") as run:
        said = run.stdout.read()
        expect(run.wait() == 0 and "three equal books" in said and "polls on a CPU" in said
               and compares(said, "DPDK af_xdp")
               and compares(said, "DPDK memif"), said)


def ended(build, act, status):
    with running(build, "three_nodes") as run:
        act(run, daemons(run))
        said = run.stdout.read()
        expect(run.wait() == status and "Traceback" not in said, f"{run.returncode}: {said}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true", help="no difference")
    parser.add_argument("--only")
    args = parser.parse_args()
    end = functools.partial(ended, args.build)
    run_parts([
        ("the order book", lambda: order_book(args.build)),
        ("^C", lambda: end(lambda run, _: os.killpg(run.pid, signal.SIGINT), 130)),
        ("SIGTERM", lambda: end(lambda run, _: run.terminate(), 143)),
        ("a daemon dies", lambda: end(lambda _, pids: os.kill(pids[0], signal.SIGKILL), 1))
    ], args.only)


if __name__ == "__main__":
    main()
