# SPDX-License-Identifier: BSD-3-Clause
"""Debian systems in containers of systemd-nspawn, for test_packages.py.

A Root is a directory in which single commands run, with the host's network. A Host is booted with
systemd, has a network of its own, and discards its changes. Importing this module makes
tests/integration/lib importable.
"""

import contextlib
import os
import shutil
import signal
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import vsrun  # noqa: E402

NSPAWN = ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--link-journal=no"]
ENV = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "LANG=C.UTF-8",
       "DEBIAN_FRONTEND=noninteractive"]
CGROUPS = "/sys/fs/cgroup"
# Limit of every wait for a condition [s].
PATIENCE = 300
MARK = "CORONET_IN_NAMESPACES"


def enter():
    """Runs this program again in mount and PID namespaces, so that no mount and no container
    outlives it. Exits with 77 where containers cannot run."""
    if MARK in os.environ:
        # Debian 13 boots only on the unified hierarchy, which this machine may not have there.
        call(["mount", "-t", "tmpfs", "none", CGROUPS])
        call(["mount", "-t", "cgroup2", "none", CGROUPS])
        # Control groups outlive the namespaces, so the caller must get to remove them.
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        return
    unshare = ["unshare", "--mount-proc", "--pid", "--fork", "--kill-child"]
    missing = [name for name in ("debootstrap", "git", NSPAWN[0]) if not shutil.which(name)]
    if missing or os.geteuid() != 0 or subprocess.run([*unshare, "true"], check=False).returncode:
        print(f"{missing[0]} is not installed" if missing else "containers need root")
        sys.exit(77)
    # The shell is the first process, which reaps orphans.
    os.execvpe(unshare[0], [*unshare, "sh", "-c", '"$@"; exit', "sh", sys.executable, *sys.argv],
               {**os.environ, MARK: "1"})


def call(argv, check=True, **kw):
    """Runs a command to its end; returns the CompletedProcess, with both outputs in stdout."""
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", check=False, **kw)
    if check and done.returncode != 0:
        raise vsrun.Failed(f"{argv[-1]}: status {done.returncode}\n{done.stdout[-6000:]}")
    return done


class Cgroup:
    """A control group for one container; systemd-nspawn takes the one that it is started in."""

    def __init__(self):
        self.path = f"{CGROUPS}/coronet-{os.urandom(4).hex()}"
        os.mkdir(self.path)

    def command(self, *argv):
        """A command line that runs in this group."""
        return ["sh", "-ec", 'echo $$ >"$0/cgroup.procs"; exec "$@"', self.path, *argv]

    def remove(self):
        """Waits for the end of its processes."""
        def removed(folder):
            try:
                os.rmdir(folder)
            except OSError:
                return False
            return True

        for folder, _, _ in os.walk(self.path, topdown=False):
            vsrun.wait_for(lambda f=folder: removed(f), PATIENCE, f"{folder} is in use")


class Root:
    """A root directory that is kept between runs."""

    def __init__(self, path):
        self.path = path

    def run(self, script, *binds):
        """Output of a shell script that must succeed. binds: `OUTSIDE:INSIDE`, for directories."""
        cgroup = Cgroup()
        proxy = [f"{name}={os.environ[name]}" for name in ("http_proxy",) if name in os.environ]
        try:
            return call(cgroup.command(*NSPAWN, "--pipe", "--as-pid2", "-D", self.path,
                                       *(f"--bind={bind}" for bind in binds),
                                       "env", *ENV, *proxy, "sh", "-ec", script)).stdout
        finally:
            cgroup.remove()


class Host:
    """A booted copy of a root. Its only interface is the loopback, until connect()."""

    def __init__(self, name, root, folder, binds):
        self.name = name
        self._log = os.path.join(folder, name + ".log")
        self._top, upper, work = (os.path.join(folder, name + end) for end in ("", ".up", ".work"))
        for path in (self._top, upper, work):
            os.mkdir(path)
        call(["mount", "-t", "overlay", "none", self._top, "-o",
              f"lowerdir={root.path},upperdir={upper},workdir={work}"])
        with open(f"{self._top}/etc/hostname", "w", encoding="ascii") as f:
            f.write(name + "\n")
        self._cgroup = Cgroup()
        with open(self._log, "w", encoding="utf-8") as log:
            self._nspawn = subprocess.Popen(
                self._cgroup.command(*NSPAWN, "--boot", "--private-network", "--console=read-only",
                                     "--capability=CAP_IPC_LOCK",
                                     f"--machine={os.path.basename(self._cgroup.path)}",
                                     "-D", self._top, *(f"--bind-ro={bind}" for bind in binds)),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.pid = None

    def wait_for_boot(self):
        """Returns when systemd has started all services."""
        def booted():
            if self._nspawn.poll() is not None:
                raise vsrun.Failed(f"{self.name} does not boot:\n{call(['cat', self._log]).stdout}")
            found = call(["pgrep", "-x", "-P", str(self._nspawn.pid), "systemd"], check=False)
            self.pid = found.stdout.strip()
            return self.pid and self.holds(
                "systemctl is-system-running --wait | grep -Ex 'running|degraded'")

        vsrun.wait_for(booted, PATIENCE, f"{self.name} does not finish its boot")

    def _call(self, script, check):
        return call(["nsenter", "--all", "--target", self.pid, "env", "-i", *ENV,
                     "sh", "-ec", script], check=check)

    def run(self, script):
        """Output of a shell script that must succeed."""
        try:
            return self._call(script, True).stdout.strip()
        except vsrun.Failed as e:
            raise vsrun.Failed(f"on {self.name}: {e}\n{self.journal()}") from None

    def holds(self, script):
        """Whether a shell script succeeds."""
        return self._call(script, False).returncode == 0

    def wait_for(self, script):
        """Waits until a shell script succeeds."""
        vsrun.wait_for(lambda: self.holds(f"{script} || {{ sleep 0.5; false; }}"), PATIENCE,
                       lambda: f"on {self.name}, never: {script}\n{self.journal()}")

    def journal(self):
        """The end of the system's log."""
        return self._call("journalctl --no-pager -n 40", False).stdout

    def close(self):
        """Switches the host off."""
        if self._nspawn.poll() is None:
            if not self.pid:  # its systemd would outlive systemd-nspawn
                with contextlib.suppress(vsrun.Failed):
                    self.wait_for_boot()
            os.kill(int(self.pid or self._nspawn.pid), signal.SIGKILL)
        self._nspawn.wait()
        self._cgroup.remove()
        call(["umount", self._top])


def connect(addresses):
    """Joins hosts by a bridge in the first. addresses: {Host: IPv4 address in one /24}."""
    first, *others = addresses
    first.run("ip link add eth0 address 02:00:00:00:00:01 type bridge")
    for host in others:
        call(["ip", "link", "add", host.name, "netns", first.pid, "type", "veth",
              "peer", "name", "eth0", "netns", host.pid])
        first.run(f"ip link set {host.name} master eth0 up")
    for host, address in addresses.items():
        host.run(f"ip address add {address}/24 dev eth0; ip link set eth0 up")
