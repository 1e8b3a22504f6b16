#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Run in the guest by test_dlm.py: a ring of three coronetds, of which node 1 is in the guest's
first network namespace, where the kernel's lock manager is, the others in namespaces of their own.
Debian's dlm_controld on node 1 makes a lockspace, keeps it while the others die and come back, and
leaves it."""

import os
import re
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../integration/lib"))
import isolate    # pylint: disable=wrong-import-position
import netns      # pylint: disable=wrong-import-position
from checks import Failed  # pylint: disable=wrong-import-position

OTHERS = (2, 3)
PATIENCE = 120
LOCKSPACE = "alpha"


class Dlm:
    """The three nodes and the lock manager of the first."""

    def __init__(self, build, folder):
        self.kind = netns.Coronet.of_build(build)
        self.cluster = netns.Cluster({i: self.kind for i in OTHERS})
        self.run_dir = os.path.join(folder, "run")
        os.mkdir(self.run_dir)
        addrs = {i: f"{netns.PREFIX}.{i}" for i in (1, *OTHERS)}
        subprocess.run(["ip", "addr", "add", f"{addrs[1]}/24", "dev", netns.BRIDGE], check=True)
        self.conf = os.path.join(folder, "conf")
        for i in (1, *OTHERS):
            state = folder if i == 1 else self.cluster.nodes[i].state_dir
            text = netns.conf_text(addrs, totem={"token": 2000, "token_coefficient": 0},
                                   system={"state_dir": state},
                                   extra="quorum {\n\tprovider: corosync_votequorum\n}\n")
            if i != 1:
                self.cluster.set_conf(i, text)
                continue
            with open(self.conf, "w", encoding="ascii") as f:
                f.write(text)
        self.env = {**os.environ, "LD_LIBRARY_PATH": self.kind.libdir,
                    "CORONET_RUNTIME_DIR": self.run_dir}
        self.folder = folder
        self.started = []

    def spawn(self, name, argv):
        """Starts a program on node 1, with a log of its name."""
        with open(os.path.join(self.folder, name + ".log"), "wb") as log:
            p = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                 env=self.env)
        self.started.append(p)
        return p

    def tail(self, name, lines=40):
        """The end of such a log."""
        with open(os.path.join(self.folder, name + ".log"), encoding="utf-8",
                  errors="replace") as f:
            return "".join(f.readlines()[-lines:])

    def tool(self, *argv):
        """Output of dlm_tool."""
        done = subprocess.run(["dlm_tool", *argv], capture_output=True, text=True, env=self.env,
                              timeout=PATIENCE, check=False)
        return done.stdout + done.stderr

    def start(self):
        """The ring, then the lock manager's daemon."""
        node = self.cluster.nodes[OTHERS[0]]
        argv = self.kind.argv(node)
        at = argv.index("-c")
        argv[at + 1], argv[argv.index("-n") + 1] = self.conf, "1"
        self.spawn("coronetd", argv)
        self.cluster.start()
        self.wait("a ring of three", lambda: self.members() == 3)
        # There is no udev here, whose rule links each device of the lock manager.
        os.symlink("/dev", "/dev/misc")
        self.daemon = self.spawn("dlm_controld", ["dlm_controld", "-D", "1", "-f", "0", "-p", "0"])

    def members(self):
        """Members of the ring as node 1 knows them, by Debian's tool."""
        done = subprocess.run(["corosync-quorumtool", "-s"], capture_output=True, text=True,
                              env=self.env, check=False)
        found = re.search(r"Nodes:\s+(\d+)", done.stdout)
        return int(found[1]) if found else None

    def in_order(self, quorate=1):
        """The lock manager's two numbers of the ring are one, and it is the engine's."""
        done = subprocess.run(["corosync-quorumtool", "-s"], capture_output=True, text=True,
                              env=self.env, check=False)
        ring = re.search(r"Ring ID:\s+\d+\.([0-9a-f]+)", done.stdout)
        said = re.search(r"cluster nodeid 1 quorate (\d) ring seq (\d+) (\d+)",
                         self.tool("status"))
        return (ring is not None and said is not None and
                said.groups() == (str(quorate), *[str(int(ring[1], 16))] * 2))

    def has_lockspace(self):
        """The lockspace is there, and its only member is node 1."""
        said = self.tool("ls")
        return re.search(rf"name\s+{LOCKSPACE}\b", said) and \
            re.search(r"change\s+member 1 joined 1", said) and re.search(r"members\s+1\s*$", said)

    def wait(self, what, condition):
        """Waits for it; Failed with what is known if it does not come."""
        until = time.monotonic() + PATIENCE
        while not condition():
            if any(p.poll() is not None for p in self.started) or time.monotonic() > until:
                raise Failed(f"{what}: does not come\n{self.tool('status')}{self.tool('ls')}"
                             f"{self.tail('dlm_controld')}{self.tail('coronetd', 20)}")
            time.sleep(0.2)

    def lose(self, *nodes):
        """Nodes die, and come back."""
        self.cluster.kill(*nodes)
        left = 3 - len(nodes)
        self.wait(f"without {nodes}", lambda: self.members() == left and
                  self.in_order(int(left > 1)) and self.has_lockspace())
        self.cluster.start(*nodes)
        self.wait(f"with {nodes}", lambda: self.members() == 3 and self.in_order() and
                  self.has_lockspace())


def main():
    build = sys.argv[1]
    # The guest is a world of its own already.
    os.environ[isolate.MARK] = tempfile.mkdtemp()
    folder = tempfile.mkdtemp()
    d = Dlm(build, folder)
    try:
        d.start()
        d.wait("dlm_controld", d.in_order)
        said = d.tool("join", LOCKSPACE)
        d.wait(f"a lockspace ({said})", d.has_lockspace)
        for nodes in ((2,), (3,), OTHERS):
            d.lose(*nodes)
        said = d.tool("leave", LOCKSPACE)
        d.wait(f"no lockspace ({said})", lambda: "name" not in d.tool("ls"))
        d.started.remove(d.daemon)
        d.daemon.terminate()
        if d.daemon.wait(PATIENCE) != 0:
            raise Failed(f"dlm_controld ended with {d.daemon.returncode}\n{d.tail('dlm_controld')}")
        print("a lockspace made, kept through 3 losses, left")
    except (Failed, netns.NetnsError) as e:
        print(f"FAILED: {e}")
        sys.exit(1)
    finally:
        d.cluster.close()


if __name__ == "__main__":
    main()
