# SPDX-License-Identifier: BSD-3-Clause
"""Stalls beside a test: a meter for those of the host, and an injector that stops daemons.

Each is a process of its own, so that a script that computes does not look like a stall, and has no
threads that would keep it from entering namespaces. Each ends when its standard input does.
"""

import contextlib
import os
import random
import select
import signal
import subprocess
import sys
import tempfile
import threading
import time

# The seed of the injector; without it nothing is injected. `--stalls` sets it.
VARIABLE = "CORONET_TEST_STALLS"
# How often the meter's sleepers wake, and the shortest gap that they note [s].
TICK_S, NOTED_S = 0.02, 0.06
# An injected stall, and the mean time from its start to that of the next [s].
STOP_S, EVERY_S = 0.6, 2.0
DAEMONS = ("coronetd", "corosync", "embedded_node")


def add_option(parser):
    """Gives a script's command line `--stalls`."""
    def ask(seed):
        os.environ[VARIABLE] = str(int(seed))
        return int(seed)

    parser.add_argument("--stalls", type=ask, nargs="?", const="1", metavar="SEED",
                        help=f"stop a random daemon for {STOP_S} s about every {EVERY_S:g} s")


class _Watcher:
    """A child that writes a line for each stall: when it was noted, and its length."""

    def __init__(self, *argv):
        self._file = tempfile.TemporaryFile()
        self.process = subprocess.Popen([sys.executable, "-BS", os.path.abspath(__file__), *argv],
                                        stdin=subprocess.PIPE, stdout=self._file)

    def noted(self):
        """(time.monotonic() of the note, length) of each stall [s]."""
        time.sleep(2 * TICK_S)  # one that has just ended may not be noted yet
        fd = self._file.fileno()
        lines = os.pread(fd, os.fstat(fd).st_size, 0).split(b"\n")[:-1]
        return [tuple(map(float, line.split())) for line in lines]

    def since(self, moment, at_least=0.0):
        """The lengths of the stalls since this time.monotonic() [s]."""
        return [length for when, length in self.noted() if when >= moment and length >= at_least]

    def stop(self):
        """Afterwards no daemon is held any more; since() still answers."""
        with contextlib.suppress(OSError):
            if not self.process.stdin.closed:
                # A line as well, because a forked child of the script may hold the pipe open.
                os.write(self.process.stdin.fileno(), b"\n")
        self.process.stdin.close()
        self.process.wait()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()


class Meter(_Watcher):
    """Notes when a CPU has not run a sleeper. The daemons' own count of pauses would also excuse a
    daemon that blocks by its own fault."""

    def __init__(self):
        super().__init__("measure")


class Injector(_Watcher):
    """Stops random daemons of this PID namespace, which must be the test's own."""

    def __init__(self, seed):
        if os.getpid() != 1:
            raise RuntimeError("stalls are injected only inside isolate.enter()")
        super().__init__("inject", seed)


def _note(seconds):
    os.write(1, f"{time.monotonic()} {seconds}\n".encode())


def _is_ended_within(seconds):
    return bool(select.select([0], [], [], seconds)[0])


def _measure():
    def watch(cpu):
        os.sched_setaffinity(0, {cpu})
        last = time.monotonic()
        while True:
            time.sleep(TICK_S)
            if (now := time.monotonic()) - last >= NOTED_S:
                _note(now - last)
            last = now

    for cpu in os.sched_getaffinity(0):
        threading.Thread(target=watch, args=(cpu,), daemon=True).start()
    _is_ended_within(None)


def _status(pid):
    with open(f"/proc/{pid}/status", encoding="utf-8", errors="replace") as f:
        return {name: value.strip() for name, _, value in (line.partition(":") for line in f)}


def _running_daemons():
    """Not those that the test has stopped or traces, nor those of a nested PID namespace."""
    for pid in sorted(map(int, filter(str.isdigit, os.listdir("/proc")))):
        with contextlib.suppress(OSError):
            status = _status(pid)
            if (status["Name"] in DAEMONS and status["State"][0] in "RSD"
                    and status["TracerPid"] == "0" and status["NSpid"] == str(pid)):
                yield pid


def _stall(pid):
    """The test may stop the daemon too meanwhile. Its SIGSTOP then stays pending, and the daemon
    is left for the test to continue."""
    os.kill(pid, signal.SIGSTOP)
    _note(STOP_S)
    until, was_stopped = time.monotonic() + STOP_S, False
    while not _is_ended_within(TICK_S / 2) and time.monotonic() < until:
        is_stopped = _status(pid)["State"][0] == "T"
        if was_stopped and not is_stopped:
            return  # the test has continued it
        was_stopped = is_stopped
    if not (was_stopped and int(_status(pid)["ShdPnd"], 16) >> (signal.SIGSTOP - 1) & 1):
        os.kill(pid, signal.SIGCONT)


def _inject(seed):
    if os.getppid() != 1:
        sys.exit("host_stalls.py: the parent must be the first process of a test's PID namespace")
    rng = random.Random(seed)
    pause = rng.uniform(0, EVERY_S - STOP_S)  # so that short parts are met too
    while not _is_ended_within(pause):
        pause = rng.uniform(0.5, 1.5) * (EVERY_S - STOP_S)
        if daemons := list(_running_daemons()):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                _stall(rng.choice(daemons))


if __name__ == "__main__":
    {"measure": _measure, "inject": _inject}[sys.argv[1]](*sys.argv[2:])
