# SPDX-License-Identifier: BSD-3-Clause
"""A folder in which `coronet init` runs, and a ring from the files that it wrote."""

import os
import subprocess
import tempfile

import isolate
import netns
import vsrun
from checks import expect

# Tests must not take real-time priority on the machine that runs them.
UNPRIVILEGED = "system {\n\tsched_rr: no\n\tmove_to_root_cgroup: no\n}\n"
ONE_LINK = ["node1=10.77.0.1", "node2=10.77.0.2", "node3=10.77.0.3"]
TWO_LINKS = [f"node{i}=10.77.0.{i},10.77.1.{i}" for i in (1, 2)]


class Folder:
    """A directory in which `coronet init` runs and writes."""

    def __init__(self, args):
        self.build = args.build
        self.path = tempfile.mkdtemp(dir=isolate.directory())

    def init(self, *argv):
        """(exit status, output, errors)"""
        done = subprocess.run(
            [f"{self.build}/apps/coronet/coronet", "init", "--config", "corosync.conf", *argv],
            cwd=self.path, capture_output=True, text=True, timeout=60, check=False, umask=0)
        return done.returncode, done.stdout, done.stderr

    def files(self):
        """{name: (mode, content)}"""
        found = {}
        for entry in os.scandir(self.path):
            with open(entry.path, "rb") as f:
                found[entry.name] = (entry.stat().st_mode & 0o777, f.read())
        return found

    def written(self, *argv):
        """Runs init, and checks its files with the daemon. Returns (configuration, output)."""
        status, out, err = self.init(*argv)
        expect(status == 0, f"{argv}: status {status}: {err}")
        files = self.files()
        shapes = {name: mode for name, (mode, _) in files.items()}
        expect(shapes == {"corosync.conf": 0o644, "authkey": 0o400}, f"{argv} writes {shapes}")
        key = files["authkey"][1]
        expect(len(key) == 256 and len(set(key)) > 100, f"the key is {key.hex()}")
        done = subprocess.run([f"{self.build}/apps/coronetd/coronetd", "-t", "-n", "1", "-c",
                               f"{self.path}/corosync.conf"], capture_output=True, text=True,
                              env={**os.environ, "CORONET_RUNTIME_DIR": isolate.directory()},
                              timeout=60, check=False)
        expect(done.returncode == 0, f"{argv}: coronetd -t: {done.stdout}{done.stderr}")
        return files["corosync.conf"][1].decode(), out


def ring(args, argv, wanted, kind=None, family=4):
    """A quorate ring from the files, which have the lines that are wanted."""
    text, out = Folder(args).written(*argv)
    for line in wanted:
        expect(line in text + out, f"{argv}: no {line!r} in\n{text}{out}")
    ids = list(range(1, text.count("nodeid:") + 1))
    kind = kind or netns.Coronet.of_build(args.build)
    with netns.Cluster({i: kind for i in ids}, family=family) as c:
        for node in c.nodes.values():
            c.set_conf(node.id, text + UNPRIVILEGED)
            if "ring1_addr" in text:
                node.ip("addr", "add", f"10.77.1.{node.id}/24", "dev", "eth0")
            # Unlike the harness, a user does not tell the daemon which node it is.
            c.run(node.id, [kind.daemon, "-t", "-c", node.conf])
        c.start()
        c.wait_ring(ids)
        status = [f"{args.build}/apps/coronet/coronet", "status"]
        vsrun.wait_for(lambda: "\nquorum: yes" in c.run(1, status, check=False).stdout, 60,
                       f"{argv}: the ring has no quorum")
        if "crypto_cipher" in text:
            # The key is in use: a node that has another one is recognised and kept out.
            other, _ = Folder(args).written(*argv)
            c.stop(2)
            c.set_conf(2, other + UNPRIVILEGED)
            c.start(2)
            c.wait_log(1, "Packets from node 2 cannot be authenticated")
