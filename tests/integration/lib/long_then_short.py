# SPDX-License-Identifier: BSD-3-Clause
"""long_then_short.py N THEN: a child sends N long messages and does THEN. After that its parent
sends a short one to the same group, and prints the order of delivery, such as LLs."""

import ctypes
import os
import sys
import time

import cpgcall
import ringprobe

GROUP = b"long then short"


def member(lib, on_message=lambda *_: None):
    """A handle whose join has been delivered."""
    handle = cpgcall.Handle(lib)
    handle.model.deliver = ringprobe.DELIVER(on_message)
    assert handle.open() == ringprobe.CS_OK
    while handle.join(GROUP) == cpgcall.CS_ERR_TRY_AGAIN:
        time.sleep(0.02)
    while not handle.events and handle.ready(60):
        handle.dispatch()
    return handle


def send(handle, data):
    while (result := handle.mcast(data)) == cpgcall.CS_ERR_TRY_AGAIN:
        time.sleep(0.001)
    assert result == ringprobe.CS_OK


def fill(handle):
    """Fills the submit queue. Returns more calls than its reserve has room for."""
    while handle.mcast(b"-" * 1000) == ringprobe.CS_OK:
        pass
    return 400


def child(lib, n_long, then, done):
    sender = member(lib)
    handle, name = sender.handle, ctypes.byref(ringprobe.Name(len(GROUP), GROUP))
    result, entries = ctypes.create_string_buffer(4096), ctypes.byref(ctypes.c_int(128))
    other, long = cpgcall.Handle(lib), b"L" * 200000
    assert other.open() == ringprobe.CS_OK
    for _ in range(n_long - (then == "zcb")):
        send(sender, long)
    assert ringprobe.CS_OK == {
        "local_get": lambda: lib.cpg_local_get(handle, result),
        "membership_get": lambda: lib.cpg_membership_get(handle, name, result, entries),
        "iteration": lambda: lib.cpg_iteration_initialize(handle, 2, name, result),
        "other handle": lambda: lib.cpg_local_get(other.handle, result),
        "zcb": lambda: lib.cpg_zcb_mcast_joined(handle, cpgcall.AGREED, long,
                                                ctypes.c_size_t(len(long))),
        "polls": lambda: max(lib.cpg_membership_get(handle, name, result, entries)
                             for _ in range(fill(sender))),
        "leave": lambda: lib.cpg_leave(handle, name),
        "finalize": lambda: lib.cpg_finalize(handle),
        "exit": lambda: os._exit(0),
        "pause": lambda: time.sleep(0.005) or ringprobe.CS_OK}[then]()
    os.write(done, b".")
    time.sleep(60)


def main():
    n_long, then, lib, order = int(sys.argv[1]), sys.argv[2], ringprobe.load(), []
    reader = member(lib, lambda *a: order.append(ctypes.string_at(a[4], 1).decode()))
    done = os.pipe()
    pid = os.fork()
    if pid == 0:
        child(lib, n_long, then, done[1])
    os.close(done[1])
    if not os.read(done[0], 1):
        # The daemon accepts a new client only after it has seen the old one's end.
        os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
        assert cpgcall.Handle(lib).open() == ringprobe.CS_OK
    send(reader, b"s")
    while len(order) - order.count("-") <= n_long and reader.ready(60):
        reader.dispatch()
    os.kill(pid, 9)
    os.waitpid(pid, 0)
    print("".join(order).replace("-", ""))


if __name__ == "__main__":
    main()
