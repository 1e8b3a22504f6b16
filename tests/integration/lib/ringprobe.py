#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Waits until the local node's ring has given members, and prints the ring as a Python literal.

Run by netns.Cluster inside a node, with that node's environment: it loads whichever libcpg.so.4 the
environment leads to, so it asks Corosync and Coronet alike. Uses nothing but libcpg.

usage: ringprobe.py TIMEOUT_SECONDS NODEID,NODEID,...
Exit status 0: the ring has exactly these members. 1: it did not come to that in time.
"""

import ctypes
import os
import select
import sys
import time

CS_OK = 1
CS_DISPATCH_ALL = 2
CPG_MODEL_V1 = 1
DELIVER_INITIAL_TOTEM_CONF = 1


class RingId(ctypes.Structure):
    _fields_ = [("nodeid", ctypes.c_uint32), ("seq", ctypes.c_uint64)]


class Name(ctypes.Structure):
    _fields_ = [("length", ctypes.c_uint32), ("value", ctypes.c_char * 128)]


DELIVER = ctypes.CFUNCTYPE(None, ctypes.c_uint64, ctypes.c_void_p, ctypes.c_uint32,
                           ctypes.c_uint32, ctypes.c_void_p, ctypes.c_size_t)
CONFCHG = ctypes.CFUNCTYPE(None, ctypes.c_uint64, ctypes.c_void_p,
                           ctypes.c_void_p, ctypes.c_size_t, ctypes.c_void_p, ctypes.c_size_t,
                           ctypes.c_void_p, ctypes.c_size_t)
TOTEM = ctypes.CFUNCTYPE(None, ctypes.c_uint64, RingId, ctypes.c_uint32,
                         ctypes.POINTER(ctypes.c_uint32))


class ModelV1(ctypes.Structure):
    _fields_ = [("model", ctypes.c_int), ("deliver", DELIVER), ("confchg", CONFCHG),
                ("totem", TOTEM), ("flags", ctypes.c_uint)]


class Probe:
    """One connection to the local daemon that follows the ring."""

    def __init__(self, lib):
        self.lib = lib
        self.ring = None
        self.handle = ctypes.c_uint64(0)
        # The callbacks must live as long as the handle.
        self.model = ModelV1(CPG_MODEL_V1, DELIVER(lambda *_: None), CONFCHG(lambda *_: None),
                             TOTEM(self._on_ring), DELIVER_INITIAL_TOTEM_CONF)

    def _on_ring(self, _handle, ring, n, members):
        self.ring = {"rep": ring.nodeid, "seq": ring.seq, "members": sorted(members[0:n])}

    def open(self):
        """Connects and joins a group of its own (a join brings the present ring); True if done."""
        if self.lib.cpg_model_initialize(ctypes.byref(self.handle), CPG_MODEL_V1,
                                         ctypes.byref(self.model), None) != CS_OK:
            self.handle.value = 0
            return False
        text = f"ringprobe-{os.getpid()}".encode()
        name = Name(len(text), text)
        if self.lib.cpg_join(self.handle, ctypes.byref(name)) != CS_OK:
            self.close()
            return False
        return True

    def step(self, seconds):
        """Waits at most that long for news; False if the daemon is gone."""
        fd = ctypes.c_int(-1)
        if self.lib.cpg_fd_get(self.handle, ctypes.byref(fd)) != CS_OK:
            return False
        poll = select.poll()
        poll.register(fd.value, select.POLLIN)
        if not poll.poll(seconds * 1000):
            return True
        return self.lib.cpg_dispatch(self.handle, CS_DISPATCH_ALL) == CS_OK

    def close(self):
        if self.handle.value != 0:
            self.lib.cpg_finalize(self.handle)
            self.handle.value = 0


def load():
    lib = ctypes.CDLL("libcpg.so.4")
    handle = ctypes.c_uint64
    lib.cpg_model_initialize.argtypes = [ctypes.POINTER(handle), ctypes.c_int, ctypes.c_void_p,
                                         ctypes.c_void_p]
    lib.cpg_join.argtypes = [handle, ctypes.POINTER(Name)]
    lib.cpg_fd_get.argtypes = [handle, ctypes.POINTER(ctypes.c_int)]
    lib.cpg_dispatch.argtypes = [handle, ctypes.c_int]
    lib.cpg_finalize.argtypes = [handle]
    return lib


def main():
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    deadline = time.monotonic() + float(sys.argv[1])
    want = sorted(int(x) for x in sys.argv[2].split(","))
    probe = Probe(load())
    connected = False
    while time.monotonic() < deadline:
        if not connected:
            connected = probe.open()
            if not connected:
                time.sleep(0.05)
                continue
        if not probe.step(0.1):
            probe.close()
            connected = False
        elif probe.ring is not None and probe.ring["members"] == want:
            print(probe.ring)
            probe.close()
            return 0
    print(probe.ring)
    probe.close()
    return 1


if __name__ == "__main__":
    sys.exit(main())
