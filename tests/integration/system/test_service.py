#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""coronetd as a service of a host: after `coronet enable` systemd, the real one, starts it for a
service that names corosync.service, and starts that service only when the daemon is ready and
serves Corosync's own programs; stopped, it takes the service along and ends in order. Its network
comes later than a start may take.

systemd runs as the first process of namespaces of its own and knows no other units than these.
"""

import contextlib
import http.client
import os
import shutil
import socket
import subprocess
import time

import harness  # noqa: F401
import installed
import isolate
import netns
import vsrun

# What the units name and a host has.
TARGETS = ("basic", "multi-user", "network", "network-online", "shutdown", "sysinit", "time-sync")
ADDRESS = "10.77.0.1"
PEER = "10.77.0.2"  # runs no daemon
ENDED = b"\x05\x11"  # type and kind of the notice that a daemon has ended
START_SECONDS = 5  # that systemd gives the daemon; 90 on other hosts
# In its place where Pacemaker is not installed.
PACEMAKER = """[Unit]
After=corosync.service
Requires=corosync.service
"""
BOOT = """
set -e
echo $$ >"$CGROUP/cgroup.procs"
exec unshare --cgroup --pid --fork --kill-child --mount --uts sh -ec '
    mount -t proc proc /proc
    mount -t cgroup2 none /sys/fs/cgroup
    mount -t tmpfs none /run
    mount -t tmpfs none /var/lib
    mount -t tmpfs none /var/log
    mount --bind "$HOST/etc/systemd/system" /etc/systemd/system
    mount --bind "$HOST/usr/local" /usr/local
    mount --bind "$HOST/etc/corosync" /etc/corosync
    mount --bind "$HOST/etc/group" /etc/group
    mount --bind "$HOST/etc/ld.so.cache" /etc/ld.so.cache
    exec env -i container=coronet PATH="$PATH" SYSTEMD_UNIT_PATH="$UNITS" \\
        /lib/systemd/systemd --system --unit=pacemaker.service --log-target=console \\
        --show-status=no'
"""


class Host:
    """A host that boots for one service."""

    def __init__(self, tree, folder):
        self.root = os.path.join(folder, "host")
        self.told = os.path.join(folder, "told")
        self.log = os.path.join(folder, "systemd.log")
        units = os.path.join(folder, "units")
        for path in (units, self.told, os.path.join(self.root, "etc/corosync")):
            os.makedirs(path)
        installed.make_host(tree, self.root)
        installed.run([tree.bin["coronet"], "enable", "--root", self.root])
        shutil.copy("/etc/group", os.path.join(self.root, "etc"))
        installed.run(["systemd-sysusers", "--root", self.root,
                       os.path.join(tree.prefix, "lib/sysusers.d/coronet.conf")])
        self._write_units(units)
        own = f"{self.root}{installed.ETC}/coronetd.service.d"
        os.mkdir(own)
        with open(os.path.join(own, "start.conf"), "w", encoding="ascii") as f:
            f.write(f"[Service]\nTimeoutStartSec={START_SECONDS}\n"
                    "Environment='CORONETD_OPTIONS=-n 1'\n")  # no address tells which node it is
        with open(os.path.join(self.root, "etc/corosync/corosync.conf"), "w",
                  encoding="ascii") as f:
            f.write(netns.conf_text({1: ADDRESS, 2: PEER}))
        self.units = ":".join((installed.ETC, installed.LOCAL,
                               os.path.join(tree.prefix, "lib/systemd/system"), units))
        self.cgroup = os.path.join(folder, "groups", os.path.basename(folder))
        self.systemd = None

    def _write_units(self, units):
        for name in TARGETS:
            with open(os.path.join(units, name + ".target"), "w", encoding="ascii") as f:
                f.write("[Unit]\nDefaultDependencies=no\n")
        text = PACEMAKER
        if os.path.exists(installed.PACEMAKER):
            with open(installed.PACEMAKER, encoding="utf-8") as f:
                text = f.read().split("[Service]")[0]
        with open(os.path.join(units, "pacemaker.service"), "w", encoding="utf-8") as f:
            f.write(f"{text}\n[Service]\nExecStart=/bin/sh -c '"
                    f"corosync-cmapctl totem.version >{self.told}/part 2>&1; "
                    f"mv {self.told}/part {self.told}/began; exec sleep infinity'\n"
                    f"ExecStopPost=/bin/touch {self.told}/ended\n")

    def make_cgroup(self):
        """The control group that systemd takes for the root of all. An ordinary user gets none."""
        os.makedirs(os.path.dirname(self.cgroup))
        installed.run(["mount", "-t", "cgroup2", "none", os.path.dirname(self.cgroup)])
        os.mkdir(self.cgroup)

    def __enter__(self):
        env = {**os.environ, "CGROUP": self.cgroup, "HOST": self.root, "UNITS": self.units}
        with open(self.log, "w", encoding="utf-8") as log:
            self.systemd = subprocess.Popen(["sh", "-c", BOOT], env=env, stdout=log, stderr=log)
        return self

    def __exit__(self, *exc):
        if self.systemd is not None:
            self.systemd.kill()
            self.systemd.wait()
        for folder, _, _ in os.walk(self.cgroup, topdown=False):
            vsrun.wait_for(lambda f=folder: self._removed(f), 20, f"{folder} is in use")
        installed.run(["umount", os.path.dirname(self.cgroup)])

    @staticmethod
    def _removed(folder):
        try:
            os.rmdir(folder)
        except OSError:
            return False
        return True

    def wait_for(self, name, what):
        """Waits for a file that the service writes."""
        path = os.path.join(self.told, name)
        vsrun.wait_for(lambda: os.path.exists(path) or self.systemd.poll() is not None, 60,
                       lambda: f"{what}:\n{self.text()}")
        if not os.path.exists(path):
            raise vsrun.Failed(f"systemd has ended:\n{self.text()}")
        with open(path, encoding="utf-8") as f:
            return f.read()

    def text(self):
        """What systemd and its services have written."""
        with open(self.log, encoding="utf-8", errors="replace") as f:
            return f.read()

    def systemctl(self, *args):
        """The command, on this host."""
        return self.run("systemctl", *args)

    def run(self, *argv):
        """Any command, on this host."""
        with open(f"/proc/{self.systemd.pid}/task/{self.systemd.pid}/children",
                  encoding="ascii") as f:
            first = f.read().split()[0]
        return subprocess.run(["nsenter", "-t", first, "-m", "-p", *argv],
                              capture_output=True, text=True, check=False, timeout=60)


def serve_reads_the_daemon(host):
    """coronet-serve.service, with its restrictions, as a user that the daemon does not admit."""
    def is_up():
        with contextlib.suppress(OSError), \
                contextlib.closing(http.client.HTTPConnection("127.0.0.1", 9405, timeout=60)) as c:
            c.request("GET", "/metrics")
            return b"\ncoronet_up 1\n" in c.getresponse().read()
        return False
    host.systemctl("start", "coronet-serve")
    vsrun.wait_for(is_up, 60, lambda: f"coronet-serve does not read the daemon:\n{host.text()}")
    pid = host.systemctl("show", "-P", "MainPID", "coronet-serve").stdout.strip()
    if host.run("ps", "-o", "uid=", "-p", pid).stdout.strip() in ("", "0"):
        raise vsrun.Failed("coronet-serve runs as root")
    host.systemctl("stop", "coronet-serve")


def pause_is_no_hang(host, seconds):
    """systemd's watchdog counts the time in which the host stood still, so the unit has none."""
    pid = host.systemctl("show", "-P", "MainPID", "coronetd").stdout.strip()
    host.run("kill", "-STOP", pid)
    time.sleep(seconds)
    host.run("kill", "-CONT", pid)
    time.sleep(2)
    got = host.systemctl("show", "-p", "ActiveState,MainPID,WatchdogUSec", "coronetd").stdout
    if sorted(got.split()) != ["ActiveState=active", f"MainPID={pid}", "WatchdogUSec=0"]:
        raise vsrun.Failed(f"after a pause of {seconds} s:\n{got}{host.text()}")


def kill_is_reported(host):
    """systemd ends the rest of a unit whose main process has died. The watcher reports first."""
    host.systemctl("start", "coronetd")
    pid = host.systemctl("show", "-P", "MainPID", "coronetd").stdout.strip()
    if pid in ("", "0"):
        raise vsrun.Failed(f"the daemon does not start again:\n{host.text()}")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as peer:
        peer.bind((PEER, 5405))
        peer.settimeout(20)
        host.run("kill", "-KILL", pid)
        try:
            while peer.recv(2000)[3:5] != ENDED:
                pass
        except TimeoutError as e:
            raise vsrun.Failed(f"the kill is not reported:\n{host.text()}") from e
    vsrun.wait_for(lambda: host.systemctl("is-active", "coronetd").stdout == "failed\n", 20,
                   "the unit does not end")


def service(args):
    if vsrun.sanitized(args.build):
        raise vsrun.NotRun("sanitized libraries do not stand alone")
    folder = isolate.directory()
    tree = installed.Tree(args.build)
    host = Host(tree, folder)
    try:
        host.make_cgroup()
    except (OSError, vsrun.Failed) as e:
        raise vsrun.NotRun(f"systemd needs a control group: {e}") from e
    with host:
        time.sleep(START_SECONDS + 2)
        installed.run(["ip", "address", "add", f"{ADDRESS}/24", "dev", "lo"])
        said = host.wait_for("began", "the service does not start")
        if said != "totem.version (u32) = 2\n":
            raise vsrun.Failed(f"the service does not reach the daemon: {said}")
        names = host.systemctl("show", "-P", "Names", "coronetd").stdout.split()
        if sorted(names) != ["coronetd.service", "corosync.service"]:
            raise vsrun.Failed(f"coronetd.service is known as {names}")
        pid = host.systemctl("show", "-P", "MainPID", "coronetd").stdout
        found = [host.run(*argv).stdout for argv in (
            ["pgrep", "-x", "corosync"], ["pidof", "corosync"], ["cat", "/run/corosync.pid"])]
        if found != [pid] * 3:
            raise vsrun.Failed(f"pgrep, pidof and the pid file give {found}, not {pid}")
        serve_reads_the_daemon(host)
        pause_is_no_hang(host, 65 if args.full else 1)
        host.systemctl("stop", "corosync")
        host.wait_for("ended", "the service outlives the daemon")
        result = host.systemctl("show", "-P", "Result", "-P", "ActiveState", "coronetd").stdout
        if result.split() != ["success", "inactive"]:
            raise vsrun.Failed(f"the daemon's end: {result}\n{host.text()}")
        kill_is_reported(host)
    return "started, known by both names, paused, stopped, killed"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("started by systemd", service)])


if __name__ == "__main__":
    main()
