#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Whatever holds the disk's clients back shows in every probe: the agent for Pacemaker, the unit's
status, and NBD. The agent fails only if another node would do better."""

import contextlib
import os
import shutil
import socket
import subprocess

import harness
import vsrun
from checks import expect, expect_equal
from nbd_disk import NODES, connect, everywhere, part, released_plugin
from volumes import Volumes

SIZE = 1 << 20
TOTEM = {"token": 3000, "token_coefficient": 0}
AGENT = os.path.join(harness.ROOT, "apps", "disk", "disk-export")


class Probes(contextlib.ExitStack):
    """Starts the disk, with the agent's export on node 1, and plays systemd for that node."""

    def __init__(self, disk, args):
        super().__init__()
        if not shutil.which("socat") or not shutil.which("nbdinfo"):
            raise vsrun.NotRun("needs socat and nbdinfo")
        self.disk, self.tools, self.status = disk, f"{args.build}/apps/coronet", ""
        self.systemd = self.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.systemd.bind(f"{disk.cluster.dir}/notify")
        self.systemd.setblocking(False)
        disk.prefixes[1] = ["env", f"NOTIFY_SOCKET={self.systemd.getsockname()}"]
        disk.start(*NODES)
        connect(disk, 1).write(0, b"data")
        everywhere(disk, 0, b"data")
        disk.cluster.run(1, ["sh", "-ec", f"""mkdir -p /run/coronet-disk/data
            ln -s {disk.socket(1)} /run/coronet-disk/data/socket"""])
        self.callback(self.agent, "stop")
        self.expect_agent("start", 0, "")

    def agent(self, action):
        return self.disk.cluster.run(1, ["sh", AGENT, action], check=False, env={
            "OCF_RESKEY_disk": "data", "OCF_RESKEY_ip": "127.0.0.1", "OCF_RESKEY_cleartext": "true",
            "PATH": f"{self.tools}:{os.environ['PATH']}"})

    def expect_agent(self, action, status, says):
        done = self.agent(action)
        expect(done.returncode == status and says in done.stderr,
               f"{action}: {done.returncode}, {done.stderr!r}; expected {status}, {says!r}")

    def nbdinfo(self, export):
        return subprocess.run(["nbdinfo", "--no-content", self.disk.uri(1, export)], text=True,
                              capture_output=True, timeout=60, check=False)

    def read_status(self):
        with contextlib.suppress(BlockingIOError):
            while True:
                self.status = self.systemd.recv(4096).decode()

    def kill(self):
        """Kills node 1's server. Its last status must not pass for that of the next one."""
        self.disk.kill_servers(1)
        self.read_status()
        self.status = ""

    def expect_condition(self, *phrases):
        """Waits until systemd has been told all this. NBD must then tell it too."""
        def is_told():
            self.read_status()
            return all(phrase in self.status for phrase in ("STATUS=Replica 1 of disk", *phrases))

        vsrun.wait_for(is_told, 30, lambda: f"the unit's status is {self.status!r}")
        said = self.nbdinfo("readonly").stdout
        expect(all(phrase in said for phrase in phrases), said)


def a_barred_node_gives_the_export_up(disk, args):
    """Its writes are exclusive, so a client would wait in the handshake. Its volume is damaged
    before it has a table, and the other nodes have none to correct that."""
    def check():
        return disk.cluster.run(2, [f"{probes.tools}/coronet", "replica", "check", "--timeout=60",
                                    "disk"], check=False).returncode

    disk.plugins = dict.fromkeys(NODES, released_plugin(disk, args))
    with Probes(disk, args) as probes:
        Volumes(disk).await_checkpoints(1)
        probes.kill()
        with disk.file(1, "volume").open("r+b") as f:
            os.pwrite(f.fileno(), b"D", 65536)
        del disk.plugins[1]
        disk.start(1)
        probes.expect_condition("is ready.")
        probes.expect_agent("monitor", 0, "")
        expect_equal("the check", check(), 1)
        vsrun.wait_for(lambda: probes.agent("monitor").returncode == 1, 10, "the monitor passes")
        for action in "monitor", "start":
            probes.expect_agent(action, 1, "ocf-exit-reason:Replica 1 of disk is barred. The")
        probes.expect_condition("is barred.", "differed from the majority's")
        for export in "", "snapshot":
            expect(probes.nbdinfo(export).returncode != 0, f"the export {export!r} takes a client")
        expect("a client is refused: Replica 1" in disk.errors(1), "the log has no cause")
        probes.kill()
        shutil.rmtree(disk.dir(1))
        disk.start(1)
        expect_equal("the check after the repair", check(), 0)
        connect(disk, 1).expect(0, b"data")
        probes.expect_condition("is ready.")
        probes.expect_agent("monitor", 0, "")


def without_a_majority_the_export_stays(disk, args):
    with Probes(disk, args) as probes:
        disk.kill_servers(2, 3)
        probes.expect_condition("is waiting.", "A majority of the replicas cannot be reached")
        for action in "monitor", "start":
            probes.expect_agent(action, 0, "A majority of the replicas cannot be reached")


def a_removed_node_gives_the_export_up(disk, args):
    with Probes(disk, args) as probes:
        disk.cluster.run(2, [f"{probes.tools}/coronet", "replica", "remove", "disk", "1"])
        probes.expect_condition("is waiting.")
        probes.expect_agent("monitor", 1, "Only other nodes are fit. Replica 1 of disk is waiting.")


def a_hung_log_gives_the_export_up(disk, args):
    """The replica is still ready, but applies nothing that it has not logged."""
    def freeze(option):
        disk.cluster.run(1, ["fsfreeze", option, f"{disk.dir(1)}/replica"])

    if not os.access("/dev/loop-control", os.W_OK):
        raise vsrun.NotRun("loop devices need root")
    os.makedirs(f"{disk.dir(1)}/replica")
    disk.cluster.run(1, ["sh", "-ec", f"""mkfs.ext4 -q {disk.cluster.dir}/image 1G
        mount -o loop {disk.cluster.dir}/image {disk.dir(1)}/replica
        rmdir {disk.dir(1)}/replica/lost+found"""])
    with Probes(disk, args) as probes:
        freeze("--freeze")
        try:
            connect(disk, 2).write(0, b"more")
            vsrun.wait_for(lambda: probes.agent("monitor").returncode == 1, 60, "it passes")
            probes.expect_agent("monitor", 1, f"{disk.dir(1)}/replica")
        finally:
            freeze("--unfreeze")
        everywhere(disk, 0, b"more")
        probes.expect_agent("monitor", 0, "")


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [part(function, SIZE, (), totem=TOTEM) for function in (
        a_barred_node_gives_the_export_up, without_a_majority_the_export_stays,
        *[a_removed_node_gives_the_export_up, a_hung_log_gives_the_export_up] * args.full)])


if __name__ == "__main__":
    main()
