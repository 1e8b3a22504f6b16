# SPDX-License-Identifier: BSD-3-Clause
"""One host on which the daemon and `coronet conf` are given configuration files."""

import contextlib
import os
import socket
import subprocess
import tempfile

import netns
import vsrun
from checks import expect
TWO = {1: "127.0.0.1", 2: "127.0.0.2"}


def judge(results):
    """results: {name: None if right, else what happened}."""
    bad = [f"{name}: {what}" for name, what in results.items() if what is not None]
    if bad:
        raise vsrun.Failed(f"{len(bad)} of {len(results)}:\n" + "\n".join(bad))
    return f"{len(results)} cases"


class Host:
    """Node 1 in a directory of its own, on the network of this test's namespace."""

    def __init__(self, args):
        self.dir = tempfile.mkdtemp(prefix="c")
        self.conf, self.log = f"{self.dir}/corosync.conf", f"{self.dir}/log"
        self.run_dir = f"{self.dir}/run"
        kind = netns.Coronet.of_build(args.build)
        os.mkdir(f"{self.dir}/engines")
        for engine in kind.engines:
            os.symlink(engine, f"{self.dir}/engines/{os.path.basename(engine)}")
        self.argv = [kind.daemon, "-c", self.conf, "-n", "1", "-E", f"{self.dir}/engines"]
        self.coronet = os.path.join(args.build, "apps/coronet/coronet")
        self.env = {**os.environ, **kind.env(self)}
        self.preload = kind.load_env()

    def write(self, nodes=None, **more):
        text = netns.conf_text(nodes or TWO, **more)
        with open(self.conf, "w", encoding="utf-8") as f:
            f.write(text)
        return text

    def run(self, *argv):
        """Status, and all that a command prints."""
        env = {**self.env, **(self.preload if argv[0].startswith("corosync-") else {})}
        try:
            done = subprocess.run(argv, env=env, stdout=subprocess.PIPE, text=True,
                                  stderr=subprocess.STDOUT, timeout=30, check=False)
        except subprocess.TimeoutExpired:
            return None, "it does not end"
        return done.returncode, done.stdout

    def logged(self):
        with open(self.log, encoding="utf-8") as f:
            return f.read()

    def listens(self):
        """Whether a client can connect. The socket's file exists a moment earlier."""
        with socket.socket(socket.AF_UNIX) as client:
            return client.connect_ex(f"{self.run_dir}/ipc.sock") == 0

    @contextlib.contextmanager
    def daemon(self, *options, name=None, **env):
        """Runs the daemon, from when it serves clients."""
        with open(self.log, "w", encoding="utf-8") as log:
            proc = subprocess.Popen([name or self.argv[0], *self.argv[1:], "-f", *options],
                                    executable=self.argv[0], env={**self.env, **env}, stderr=log)
        try:
            vsrun.wait_for(lambda: proc.poll() is not None or self.listens(), 60, self.logged)
            expect(proc.poll() is None, f"the daemon has ended: {self.logged()}")
            yield proc
        finally:
            proc.terminate()
            proc.wait(60)
