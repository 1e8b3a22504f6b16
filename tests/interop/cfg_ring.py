# SPDX-License-Identifier: BSD-3-Clause
"""A ring of either kind of daemon for libcfg and the tools, and the comparison of the two."""

import os
import re
import subprocess
import sys
import time

import netns
import vsrun
from transcripts import equal

HERE = os.path.dirname(os.path.abspath(__file__))
CALLS = os.path.join(HERE, "cfgcalls.py")
CTL = "corosync-cfgtool"
PATIENCE = 60
# Keys that say how a service of one side does, or what differs between two runs.
OTHER_KEYS = re.compile(
    r"runtime\.services\.|runtime\.votequorum\.|internal_configuration\.|resources\.|"
    r"runtime\.config\.totem\.(window_size|max_messages)|runtime\.coronet\.|runtime\.blackbox\.|"
    # Corosync renews these one reload later.
    r"runtime\.config\.totem\.interface\.\d+\.knet_ping|runtime\.members\.\d+\.join_count")


class Ring:
    """A ring of nodes; the third is in the list and does not run, unless it is asked for."""

    def __init__(self, kinds, nodes=(1, 2), transport="udpu", extra=""):
        self.cluster = netns.Cluster(kinds, transport=transport,
                                     totem={"config_version": 1, "token": 1000}, extra=extra)
        self.nodes = nodes

    def __enter__(self):
        self.cluster.__enter__()
        self.cluster.start(*self.nodes)
        self.cluster.wait_ring(list(self.nodes))
        return self

    def __exit__(self, *exc):
        self.cluster.__exit__(*exc)

    def popen(self, node, argv):
        return self.cluster.popen(node, argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True,
                                  errors="backslashreplace",
                                  env=self.cluster.nodes[node].kind.load_env())

    def run(self, node, *argv, timeout=PATIENCE):
        """(exit status, output) of a program on a node."""
        p = self.popen(node, list(argv))
        try:
            out, _ = p.communicate(timeout=timeout)
        except subprocess.TimeoutExpired as e:
            p.kill()
            raise vsrun.Failed(f"{' '.join(argv)} does not end") from e
        return p.returncode, out

    def ctl(self, node, *argv):
        return self.run(node, CTL, *argv)

    def tracker(self, node, answer):
        """A program that tracks shutdowns and answers so; it does by now."""
        p = self.popen(node, [sys.executable, "-S", CALLS, "tracker", str(answer)])
        first = p.stdout.readline()
        if first != "tracks 1\n":
            raise vsrun.Failed(f"tracker says {first!r}")
        return p

    def status(self, node):
        """Exit status of a daemon that ends."""
        daemon = self.cluster.nodes[node].daemon
        try:
            return daemon.wait(PATIENCE)
        except subprocess.TimeoutExpired as e:
            raise vsrun.Failed(f"the daemon of node {node} does not end") from e

    def keys(self, node):
        """{key and type: value} of a node."""
        text = self.run(node, "corosync-cmapctl")[1]
        pairs = (line.split(" = ", 1) for line in text.splitlines() if " = " in line)
        return {k: v for k, v in pairs if not OTHER_KEYS.match(k) and
                not k.startswith("config.reload_error_message")}  # newer than Debian's Corosync

    def edit(self, change, *nodes):
        """Replaces text in the configuration file of nodes."""
        for node in nodes or self.nodes:
            with open(self.cluster.nodes[node].conf, encoding="utf-8") as f:
                text = f.read()
            new = change(text)
            if new == text:
                raise vsrun.Failed("this edit changes nothing")
            self.cluster.set_conf(node, new)


def until(what, fn):
    """The first true answer of fn."""
    end = time.monotonic() + PATIENCE
    while time.monotonic() < end:
        got = fn()
        if got:
            return got
        time.sleep(0.05)
    raise vsrun.Failed(f"{what} does not come")


def compare(fn, ours, theirs):
    b = list(fn(ours))
    a = list(fn(theirs))
    equal(a, b)
    return f"{len(a)} things seen"
