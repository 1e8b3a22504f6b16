#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An honest client of cmap, cfg, quorum and votequorum, run inside a node by
test_hostile_client.py: asks each in turn and looks at the answers, until stdin ends. Prints how
often, and the longest that an answer took. Exit status 1: an answer was wrong; the text says which.
"""

import ctypes as c
import select
import sys
import time

CMAP, CFG = c.CDLL("libcmap.so.4"), c.CDLL("libcfg.so.7")
QUORUM, VOTES = c.CDLL("libquorum.so.5"), c.CDLL("libvotequorum.so.8")
U32, U64 = c.c_uint32, c.c_uint64
OK, TRY_AGAIN = 1, 6
KEY = b"honest.key"


def must(what, wanted, got):
    if wanted != got:
        sys.exit(f"{what}: {got}, not {wanted}")


def answered(fn, *args):
    """An answer that is not TRY_AGAIN."""
    until = time.monotonic() + 60
    while True:
        rc = fn(*args)
        if rc != TRY_AGAIN or time.monotonic() > until:
            return rc
        time.sleep(0.001)


class Client:
    """A handle of each service."""

    def __init__(self, node):
        self.node, self.turn = node, 0
        self.cmap, self.cfg, self.quorum, self.votes = (U64() for _ in range(4))
        kind = U32()
        must("cmap_initialize", OK, answered(CMAP.cmap_initialize, c.byref(self.cmap)))
        must("cfg", OK, answered(CFG.corosync_cfg_initialize, c.byref(self.cfg), None))
        must("quorum", OK, answered(QUORUM.quorum_initialize, c.byref(self.quorum), None,
                                    c.byref(kind)))
        must("votequorum", OK, answered(VOTES.votequorum_initialize, c.byref(self.votes), None))

    def ask(self):
        """One question to each; the longest that an answer took [s]."""
        self.turn += 1
        return max(map(timed, (self.ask_cmap, self.ask_cfg, self.ask_quorum, self.ask_votes)))

    def ask_cmap(self):
        value = U32()
        must("cmap_set", OK, answered(CMAP.cmap_set_uint32, self.cmap, KEY, U32(self.turn)))
        must("cmap_get", OK, answered(CMAP.cmap_get_uint32, self.cmap, KEY, c.byref(value)))
        must("value", self.turn, value.value)

    def ask_cfg(self):
        node = c.c_uint()
        must("local_get", OK, answered(CFG.corosync_cfg_local_get, self.cfg, c.byref(node)))
        must("local node", self.node, node.value)

    def ask_quorum(self):
        quorate = c.c_int(-1)
        must("getquorate", OK, answered(QUORUM.quorum_getquorate, self.quorum, c.byref(quorate)))
        must("quorate", 1, quorate.value)

    def ask_votes(self):
        info = (c.c_uint * 128)()
        must("getinfo", OK, answered(VOTES.votequorum_getinfo, self.votes, U32(self.node), info))
        must("node, state, votes", [self.node, 1, 1], list(info[:3]))


def timed(fn):
    started = time.monotonic()
    fn()
    return time.monotonic() - started


def main():
    client, longest = Client(int(sys.argv[1])), 0.0
    while not select.select([sys.stdin], [], [], 0.002)[0]:
        longest = max(longest, client.ask())
    print(f"{client.turn} answers of each service, the longest took {longest * 1000:.0f} ms")


if __name__ == "__main__":
    main()
