# SPDX-License-Identifier: BSD-3-Clause
"""Three nodes with replicated keys, and the clients that write and read them."""

import os
import subprocess
import sys
import time

import netns
import vsrun

HERE = os.path.dirname(os.path.abspath(__file__))
CALL = os.path.join(HERE, "keyscall.py")
OK, TRY_AGAIN, INVALID, ACCESS, NOT_EXIST, EXIST = 1, 6, 7, 11, 12, 14


class Ring(netns.Cluster):
    """A cluster with its clients."""

    def __init__(self, args, n=3, kinds=None, **kw):
        kind = netns.Coronet.of_build(args.build)
        self.clients = {}
        super().__init__(kinds or {i: kind for i in range(1, n + 1)}, **kw)

    def call(self, node, *argv, **kw):
        """A keyscall.py in a node."""
        return self.popen(node, [sys.executable, "-S", CALL, *map(str, argv)], text=True,
                          stdout=subprocess.PIPE, env=self.nodes[node].kind.load_env(), **kw)

    def once(self, node, *argv):
        """The error of one call, made by a client that lives as long as the daemon."""
        daemon = self.nodes[node].daemon.pid
        if self.clients.get(node, (0, None))[0] != daemon:
            self.clients[node] = (daemon, self.call(node, "calls", stdin=subprocess.PIPE))
        client = self.clients[node][1]
        client.stdin.write("\t".join(map(str, argv)) + "\n")
        client.stdin.flush()
        return int(client.stdout.readline())

    def must(self, node, *argv):
        """The same until it is no longer "try again"."""
        until = time.monotonic() + 60
        while True:
            rc = self.once(node, *argv)
            if rc != TRY_AGAIN or time.monotonic() > until:
                return rc

    def dump(self, node):
        out, _ = self.call(node, "dump").communicate(timeout=60)
        return out

    def equal(self, *nodes, keys=None):
        """Waits until these nodes have the same keys, returns them."""
        until = time.monotonic() + 60
        while True:
            dumps = [self.dump(i) for i in nodes]
            if all(d == dumps[0] for d in dumps) and (keys is None or keys(dumps[0])):
                return dumps[0]
            if time.monotonic() > until:
                raise vsrun.Unsafe("keys differ:\n" + "\n--\n".join(d[:2000] for d in dumps))
            time.sleep(0.1)

    def tracker(self, node):
        p = self.call(node, "track")
        if p.stdout.readline() != "ready\n":
            raise vsrun.Failed(f"node {node}: no tracker")
        return p

    def file(self, node):
        return os.path.join(self.nodes[node].state_dir, f"shared_keys_{node}")
