#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet top` on a terminal: q quits, and the terminal is restored however the command ends."""

import contextlib
import fcntl
import os
import signal
import subprocess
import termios

import harness  # noqa: F401
import vsrun

TIMEOUT = 60
# A shell with job control. It also goes on when SIGSTOP from outside has stopped a job, so
# `again COMMAND` runs its command for as long as that is how the last one has ended.
JOBS = (f'set -m; again() {{ s=$?; while [ $s = {128 + signal.SIGSTOP} ]; do "$@"; s=$?; done; '
        'return $s; }; ')


class Terminal:
    """A shell script on a pseudo-terminal of its own. $0 is `coronet`."""

    def __init__(self, run, script):
        self.master, self.slave = os.openpty()
        self.initial = termios.tcgetattr(self.slave)
        self.output = b""
        os.set_blocking(self.master, False)
        self.proc = run.cluster.popen(
            1, ["sh", "-c", script, os.path.join(run.build, "apps/coronet/coronet")],
            stdin=self.slave, stdout=self.slave, stderr=subprocess.STDOUT, start_new_session=True,
            preexec_fn=self._become_login)

    @staticmethod
    def _become_login():
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)
        # A test runner in the background hands these down as ignored.
        for signum in (signal.SIGHUP, signal.SIGINT, signal.SIGTSTP):
            signal.signal(signum, signal.SIG_DFL)

    def close(self):
        """Hangs the terminal up."""
        os.close(self.master)
        os.close(self.slave)

    def type(self, keys):
        """Sends bytes as if they were typed."""
        os.write(self.master, keys)

    def _shows(self, text):
        with contextlib.suppress(BlockingIOError):
            self.output += os.read(self.master, 65536)
        return text in self.output

    def wait_output(self, text):
        """Waits until the terminal has shown these bytes."""
        vsrun.wait_for(lambda: self._shows(text), TIMEOUT, lambda: f"no {text} in {self.output}")

    def wait_reading_keys(self):
        """Waits until line editing and echo are off."""
        vsrun.wait_for(
            lambda: not termios.tcgetattr(self.slave)[3] & (termios.ICANON | termios.ECHO),
            TIMEOUT, "top does not read single keys")

    def expect_restored(self):
        """Fails unless the terminal has its initial settings."""
        if termios.tcgetattr(self.slave) != self.initial:
            raise vsrun.Failed("the terminal was not restored")

    def expect_exit(self, status):
        """Fails unless the script ends with this status and a restored terminal."""
        vsrun.wait_for(lambda: self._shows(b"") and self.proc.poll() is not None, TIMEOUT,
                       lambda: f"top does not end: {self.output[-300:]}")
        if self.proc.returncode != status:
            raise vsrun.Failed(f"status {self.proc.returncode}, expected {status}: {self.output}")
        self.expect_restored()


def terminal(run, script='exec "$0" top --interval 3600'):
    """A Terminal as a context manager. By default only a key or a signal can end top in time."""
    return contextlib.closing(Terminal(run, script))


def quit_key(run):
    with terminal(run) as t:
        t.wait_reading_keys()
        t.type(b"q")
        t.expect_exit(0)
    with terminal(run, 'exec "$0" top --interval 0.1') as t:
        t.wait_reading_keys()
        t.type(b"x\n")
        t.output = b""
        t.wait_output(b"Press q to quit.")
        t.type(b"q")
        t.expect_exit(0)


def signals(run):
    with terminal(run) as t:
        t.wait_reading_keys()
        t.type(b"\x03")
        t.expect_exit(-signal.SIGINT)
    for signum in (signal.SIGTERM, signal.SIGHUP):
        with terminal(run) as t:
            t.wait_reading_keys()
            t.proc.send_signal(signum)
            t.expect_exit(-signum)


def suspend(run):
    script = '"$0" top --interval 3600; again fg; echo suspended; read -r _; fg; again fg'
    with terminal(run, JOBS + script) as t:
        t.wait_reading_keys()
        t.type(b"\x1a")
        t.wait_output(b"suspended")
        t.expect_restored()
        t.type(b"\n")
        t.wait_reading_keys()
        t.type(b"q")
        t.expect_exit(0)


def not_its_keyboard(run):
    """In a pipeline or in the background, the q is left for the shell."""
    for command in ("| cat; again fg", "& wait $!; again wait $!"):
        script = f'"$0" top --interval 0.1 --count 1 {command}; read -r l; echo "read $l."'
        with terminal(run, JOBS + script) as t:
            t.type(b"q\n")
            t.wait_output(b"token rotation")
            t.wait_output(b"read q.")
            t.expect_exit(0)


def main():
    args = vsrun.arguments(__doc__)

    def beside_daemon(part):
        def start(_):
            with vsrun.Run(args.build, 1, seed=args.seed) as run:
                run.up()
                part(run)
        return start

    vsrun.parts(args, [(part.__name__.replace("_", " "), beside_daemon(part))
                       for part in (quit_key, signals, suspend, not_its_keyboard)])


if __name__ == "__main__":
    main()
