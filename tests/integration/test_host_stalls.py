#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The meter notices a stall. The injector stops daemons and nothing else, continues them, and
leaves alone what a test has stopped itself. Copies of `sleep` stand for the daemons."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import time

import harness  # noqa: F401
import host_stalls
import isolate
import vsrun
from checks import expect, subject_is_a_pause


@contextlib.contextmanager
def sleeper(name):
    subject_is_a_pause("it has an injector of its own")
    program = shutil.copy(shutil.which("sleep"), os.path.join(isolate.directory(), name))
    with subprocess.Popen([program, "600"]) as process:
        try:
            yield process
        finally:
            process.kill()


def is_stopped(process):
    """At two looks, since a paused container stops every process for a moment."""
    def look():
        status = pathlib.Path(f"/proc/{process.pid}/status").read_text(encoding="ascii")
        return "\nState:\tT" in status

    if not look():
        return False
    time.sleep(host_stalls.STOP_S / 4)
    return look()


def meter(_args):
    with host_stalls.Meter() as watcher:
        def is_noticed():
            began = time.monotonic()
            watcher.process.send_signal(signal.SIGSTOP)
            time.sleep(0.3)
            watcher.process.send_signal(signal.SIGCONT)
            return watcher.since(began, 0.25)

        vsrun.wait_for(is_noticed, 60, "no stall is noted")


def injector(_args):
    with sleeper("coronetd") as daemon, sleeper("client") as client:
        with host_stalls.Injector("1") as stalls:
            for wanted in (True, False, True):
                vsrun.wait_for(lambda w=wanted: is_stopped(client) or is_stopped(daemon) == w, 60,
                               "the daemon is not stopped and continued")
                expect(not is_stopped(client), "a client is stopped")
        expect(not is_stopped(daemon), "the daemon stays stopped after the injector's end")
        expect(len(stalls.since(0)) >= 2, f"the stalls are noted as {stalls.since(0)}")


def own_pause(_args):
    with sleeper("coronetd") as daemon:
        with host_stalls.Injector("1"):
            vsrun.wait_for(lambda: is_stopped(daemon), 60, "the daemon is not stopped")
            daemon.send_signal(signal.SIGSTOP)
            time.sleep(host_stalls.STOP_S)
        expect(is_stopped(daemon), "the injector has ended the test's own pause")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("meter", meter), ("injector", injector),
                                           ("a test's own pause", own_pause)])
