#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Small clients that check or hold one thing, run inside a node by test_clients.py and
test_daemon.py. Uses nothing but libcpg, by ctypes.

usage: cpgcall.py initialize     prints the cs_error_t of cpg_initialize()
       cpgcall.py hold N         opens N handles, prints "ready", holds them until stdin ends
       cpgcall.py members N      lets N processes join; prints the cs_error_t and the count of
                                 cpg_membership_get()
       cpgcall.py descriptor     checks the rules of cpg_fd_get(); prints what breaks one
       cpgcall.py hang-up        joins, prints "ready", waits for the daemon's death; prints how the
                                 descriptor and the calls showed it
"""

import ctypes
import os
import resource
import select
import socket
import struct
import sys
import time

from ringprobe import (CONFCHG, CS_DISPATCH_ALL, CS_OK, DELIVER, DELIVER_INITIAL_TOTEM_CONF,
                       CPG_MODEL_V1, TOTEM, ModelV1, Name, load)

CS_ERR_LIBRARY = 2
CS_ERR_TRY_AGAIN = 6
CS_DISPATCH_ONE_NONBLOCKING = 4
AGREED = 2


class Iovec(ctypes.Structure):
    _fields_ = [("base", ctypes.c_char_p), ("len", ctypes.c_size_t)]


class Handle:
    """One handle; counts what it is told."""

    def __init__(self, lib):
        self.lib = lib
        self.events = 0
        self.handle = ctypes.c_uint64(0)

        def count(*_):
            self.events += 1

        self.model = ModelV1(CPG_MODEL_V1, DELIVER(count), CONFCHG(count), TOTEM(count),
                             DELIVER_INITIAL_TOTEM_CONF)

    def open(self, seconds=10):
        """Returns the last answer of cpg_model_initialize()."""
        until = time.monotonic() + seconds
        while True:
            rc = self.lib.cpg_model_initialize(ctypes.byref(self.handle), CPG_MODEL_V1,
                                               ctypes.byref(self.model), None)
            if rc != CS_ERR_TRY_AGAIN or time.monotonic() > until:
                return rc
            time.sleep(0.02)

    def join(self, group):
        return self.lib.cpg_join(self.handle, ctypes.byref(Name(len(group), group)))

    def fd(self):
        fd = ctypes.c_int(-1)
        if self.lib.cpg_fd_get(self.handle, ctypes.byref(fd)) != CS_OK:
            return -1
        return fd.value

    def dispatch(self, how=CS_DISPATCH_ALL):
        return self.lib.cpg_dispatch(self.handle, how)

    def mcast(self, data):
        iov = Iovec(data, len(data))
        return self.lib.cpg_mcast_joined(ctypes.c_uint64(self.handle.value), AGREED,
                                         ctypes.byref(iov), 1)

    def ready(self, seconds=0):
        """The descriptor's poll flags after at most so long."""
        poll = select.poll()
        poll.register(self.fd(), select.POLLIN)
        return sum(flags for _, flags in poll.poll(seconds * 1000))


def open_joined(lib, group):
    """A process is in a group only once, so a child joins in its place."""
    handle = Handle(lib)
    assert handle.open() == CS_OK
    if (pid := os.fork()) == 0:
        while (result := handle.join(group)) == CS_ERR_TRY_AGAIN:
            time.sleep(0.02)
        os._exit(result)
    assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == CS_OK
    return handle


def initialize(lib):
    print(Handle(lib).open(0))
    return 0


def hold(lib, n):
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    handles = [Handle(lib) for _ in range(n)]
    for i, h in enumerate(handles):
        rc = h.open()
        if rc != CS_OK:
            print(f"handle {i}: {rc}", flush=True)
            return 1
    print("ready", flush=True)
    sys.stdin.read()
    return 0


def members(lib, n):
    group, entries = ctypes.byref(Name(4, b"many")), ctypes.c_int(0)
    handles = [open_joined(lib, b"many") for _ in range(n)]
    while not handles[-1].events and handles[-1].ready(60):
        handles[-1].dispatch()
    print(lib.cpg_membership_get(handles[0].handle, group, ctypes.create_string_buffer(4096),
                                 ctypes.byref(entries)), entries.value)
    for handle in handles:
        lib.cpg_finalize(handle.handle)
    return 0


def descriptor(lib):
    """Readable exactly while events wait; a socket whose peer is the daemon."""
    bad = []

    def check(true, text):
        if not true:
            bad.append(text)

    h = Handle(lib)
    check(h.open() == CS_OK, "initialize")
    # Rings may still change: from here on only what is ours is expected.
    check(h.join(b"descriptor") == CS_OK, "join")
    check(h.ready(60) == select.POLLIN, "not readable with the own join to come")
    while h.ready(0.3):
        check(h.dispatch() == CS_OK, "dispatch")
    fd = h.fd()
    check(fd >= 0 and h.fd() == fd, "another descriptor at the second call")
    check(h.dispatch(CS_DISPATCH_ONE_NONBLOCKING) == CS_ERR_TRY_AGAIN, "TRY_AGAIN when empty")
    for i in range(200):
        check(h.ready() == 0, f"round {i}: readable with nothing there")
        n = 1 + i % 4
        for _ in range(n):
            while h.mcast(b"x" * (1 + i * 50)) == CS_ERR_TRY_AGAIN:
                time.sleep(0.001)
        check(h.ready(60) == select.POLLIN, f"round {i}: not readable")
        before = h.events
        while h.events < before + n and h.ready(60):
            check(h.dispatch(CS_DISPATCH_ONE_NONBLOCKING) == CS_OK,
                  f"round {i}: readable, and nothing there")
        check(h.events == before + n, f"round {i}: {h.events - before} of {n} events")
        if bad:
            break
    node = ctypes.c_uint()
    check(lib.cpg_local_get(h.handle, ctypes.byref(node)) == CS_OK and h.ready() == 0,
          "an answer made it readable")
    with socket.socket(fileno=os.dup(fd)) as s:
        check(s.family == socket.AF_UNIX, "no UNIX socket")
        pid, uid, gid = struct.unpack("3i", s.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
        print(f"peer {pid} {uid} {gid}")
    print("; ".join(bad))
    return 1 if bad else 0


def hang_up(lib):
    h = Handle(lib)
    if h.open() != CS_OK or h.join(b"hang-up") != CS_OK:
        print("no connection")
        return 1
    while h.ready(0.3):
        h.dispatch()
    print("ready", flush=True)
    flags = h.ready(60)
    seen = time.monotonic()
    rc = h.dispatch()
    node = ctypes.c_uint()
    rest = (lib.cpg_local_get(h.handle, ctypes.byref(node)), h.mcast(b"x"), h.join(b"other"))
    good = (flags & select.POLLHUP and rc == CS_ERR_LIBRARY and
            all(r == CS_ERR_LIBRARY for r in rest))
    lib.cpg_finalize(h.handle)
    print(f"{seen} {'' if good else f'poll {flags:x}, dispatch {rc}, others {rest}'}")
    return 0 if good else 1


def main():
    lib = load()
    handle = ctypes.c_uint64
    lib.cpg_local_get.argtypes = [handle, ctypes.POINTER(ctypes.c_uint)]
    action = sys.argv[1] if len(sys.argv) > 1 else ""
    if action in ("hold", "members"):
        return (hold if action == "hold" else members)(lib, int(sys.argv[2]))
    actions = {"initialize": initialize, "descriptor": descriptor, "hang-up": hang_up}
    if action not in actions:
        print(__doc__, file=sys.stderr)
        return 2
    return actions[action](lib)


if __name__ == "__main__":
    sys.exit(main())
