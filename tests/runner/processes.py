# SPDX-License-Identifier: BSD-3-Clause
"""Starts the commands of a test run, each in a session of its own, and stops them on demand."""

import contextlib
import os
import select
import signal
import subprocess
import threading

from builds import ROOT

# Niceness beside real daemons, and of checks that only use the CPU time that others leave.
NICE, NICE_SPARE = 5, 10
# A command that was told to stop gets this long to remove its namespaces and files [s].
GRACE = 10


class _Process(subprocess.Popen):
    """Once it has ended, `cpu` is the time that it and the children it waited for have used [s]."""

    cpu = 0.0

    def wait(self, timeout=None):
        if self.returncode is None:
            with open(os.pidfd_open(self.pid), "rb", buffering=0) as end:
                if not select.select([end], [], [], timeout and max(timeout, 0))[0]:
                    raise subprocess.TimeoutExpired(self.args, timeout)
            _, status, used = os.wait4(self.pid, 0)
            self.returncode = os.waitstatus_to_exitcode(status)
            self.cpu = used.ru_utime + used.ru_stime
        return self.returncode


def _signal_group(process, signum):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signum)


def _lower_priority(process, nice):
    """With autogroup scheduling the kernel weighs sessions, whatever their processes' niceness."""
    with contextlib.suppress(OSError), \
            open(f"/proc/{process.pid}/autogroup", "w", encoding="ascii") as f:
        f.write(str(nice))


def _stop(process):
    """Ends a command and its process group; returns its output."""
    for signum in (signal.SIGTERM, signal.SIGKILL):
        _signal_group(process, signum)
        try:
            return process.communicate(timeout=GRACE)[0]
        except subprocess.TimeoutExpired as e:
            output = e.output or b""  # a process outside the group still holds the pipe
    return output


class Processes:
    """The commands that are running. Any thread may call run()."""

    def __init__(self):
        self._running = set()
        self._stopped = False
        self._lock = threading.Lock()

    def run(self, command, env, timeout, nice=0):
        """(exit status, output, CPU time) of a command; no status if it did not start or end.
        nice: its niceness, to leave the CPUs to other tests' daemons, which have timeouts."""
        if nice:
            command = ["nice", "-n", str(nice), *command]
        with self._lock:
            if self._stopped:
                return None, "the run was interrupted", 0.0
            try:
                process = _Process(command, env=env, cwd=ROOT, stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   start_new_session=True)
            except OSError as e:
                return None, f"cannot be started: {e}", 0.0
            self._running.add(process)
        if nice:
            _lower_priority(process, nice)
        try:
            output = process.communicate(timeout=timeout)[0]
            status = process.returncode
        except subprocess.TimeoutExpired:
            status, output = None, _stop(process) + f"\ntimed out after {timeout} s".encode()
        with self._lock:
            self._running.remove(process)
        return status, output.decode(errors="replace"), process.cpu

    def stop_all(self):
        """Terminates what is running and refuses new commands: ^C does not reach other sessions."""
        with self._lock:
            self._stopped = True
            for process in self._running:
                _signal_group(process, signal.SIGTERM)
