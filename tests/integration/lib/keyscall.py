#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A client of replicated keys, run inside a node by test_shared_keys.py. Uses libcmap and
libcoronet by ctypes.

usage: keyscall.py calls                   reads "OP KEY [VALUE...]" a line, fields between tabs,
                                           and prints the error: set, size, none (a length without
                                           a type), del, inc, swap OLD NEW ("-": none)
       keyscall.py dump                    prints "KEY TYPE HEX" of every key below shared.
       keyscall.py track                   prints "ready", then each change of such a key, the last
                                           one that of shared.end
       keyscall.py write NAME COUNT        sets keys of its own, deletes some, and adds to one that
                                           all writers add to, by inc and by compare-and-set; prints
                                           what was answered with success
"""

import ctypes as c
import json
import select
import sys
import time

CMAP = c.CDLL("libcmap.so.4")
CORONET = c.CDLL("libcoronet.so.1")
U64 = c.c_uint64
OK, TRY_AGAIN, NOT_EXIST, EXIST = 1, 6, 12, 14
UINT32, STRING, BINARY = 6, 11, 12


class Value(c.Structure):
    _fields_ = [("type", c.c_int), ("len", c.c_size_t), ("data", c.c_void_p)]

    def text(self):
        return "-" if self.type == 0 else f"{self.type}:{c.string_at(self.data, self.len).hex()}"


class Own(c.Structure):
    """struct coronet_value."""
    _fields_ = [("type", c.c_uint32), ("len", c.c_size_t), ("data", c.c_char_p)]


NOTIFY = c.CFUNCTYPE(None, U64, U64, c.c_int32, c.c_char_p, Value, Value, c.c_void_p)


def opened(fn):
    h = U64(0)
    until = time.monotonic() + 60
    while True:
        rc = fn(c.byref(h))
        if rc != TRY_AGAIN or time.monotonic() > until:
            break
        time.sleep(0.02)
    if rc != OK:
        sys.exit(f"cannot connect: {rc}")
    return h


def patient(fn, *args):
    """An answer that is not TRY_AGAIN."""
    while True:
        rc = fn(*args)
        if rc != TRY_AGAIN:
            return rc
        time.sleep(0.01)


def swap(h, key, old, new):
    def value(v):
        if v is None:
            return None
        kind, data = v
        return c.byref(Own(kind, len(data), data))
    return CORONET.coronet_compare_and_set(h, key, value(old), value(new))


def calls():
    h, own = opened(CMAP.cmap_initialize), opened(CORONET.coronet_initialize)
    for line in sys.stdin:
        op, key, *args = line.rstrip("\n").split("\t")
        key = key.encode()
        if op == "set":
            rc = CMAP.cmap_set_string(h, key, args[0].encode())
        elif op in ("size", "none"):
            kind = BINARY if op == "size" else 0
            rc = CMAP.cmap_set(h, key, b"x" * int(args[0]), c.c_size_t(int(args[0])), kind)
        elif op == "del":
            rc = CMAP.cmap_delete(h, key)
        elif op == "inc":
            rc = CMAP.cmap_inc(h, key)
        else:
            old, new = (None if a == "-" else (STRING, a.encode() + b"\0") for a in args)
            rc = swap(own, key, old, new)
        print(rc, flush=True)


def dump():
    h = opened(CMAP.cmap_initialize)
    it, name = U64(), c.create_string_buffer(256)
    length, kind = c.c_size_t(), c.c_int()
    CMAP.cmap_iter_init(h, b"shared.", c.byref(it))
    while CMAP.cmap_iter_next(h, it, name, c.byref(length), c.byref(kind)) == OK:
        buf, n = c.create_string_buffer(16384), c.c_size_t(16384)
        CMAP.cmap_get(h, name.value, buf, c.byref(n), None)
        print(name.value.decode(), kind.value, buf.raw[:n.value].hex())


def track():
    h = opened(CMAP.cmap_initialize)
    events = {1: "gone", 2: "changed", 4: "new"}
    seen = []

    def on_change(_h, _t, event, key, new, old, _data):
        print(events[event], key.decode(), old.text(), new.text(), flush=True)
        seen.append(key)

    fn, t, fd = NOTIFY(on_change), U64(), c.c_int()
    if CMAP.cmap_track_add(h, b"shared.", 1 | 2 | 4 | 8, fn, None, c.byref(t)) != OK:
        sys.exit("cannot track")
    CMAP.cmap_fd_get(h, c.byref(fd))
    print("ready", flush=True)
    while b"shared.end" not in seen[-1:]:
        select.select([fd.value], [], [])
        if CMAP.cmap_dispatch(h, 2) != OK:
            return


def add_by_swap(own, h, key):
    """Adds 1 to a number. Another writer may be quicker, again and again."""
    while True:
        now = c.c_uint32(0)
        there = CMAP.cmap_get_uint32(h, key, c.byref(now)) == OK
        rc = swap(own, key, (UINT32, bytes(now)) if there else None,
                  (UINT32, bytes(c.c_uint32(now.value + 1))))
        if rc == OK:
            return
        if rc not in (EXIST, NOT_EXIST, TRY_AGAIN):
            sys.exit(f"compare-and-set: {rc}")


def write(name, count):
    h, own = opened(CMAP.cmap_initialize), opened(CORONET.coronet_initialize)
    added = 0
    for i in range(int(count)):
        key = f"shared.of.{name}.{i % 20}".encode()
        if i % 7 == 6:
            rc = patient(CMAP.cmap_delete, h, key)
            if rc == NOT_EXIST:
                rc = OK
        else:
            rc = patient(CMAP.cmap_set_string, h, key, f"{name} {i} ".encode() * (i % 50 + 1))
        if rc != OK:
            sys.exit(f"write {i}: {rc}")
        if i % 5 == 0:
            add_by_swap(own, h, b"shared.sum")
            added += 1
        elif i % 5 == 1 and patient(CMAP.cmap_inc, h, b"shared.sum") == OK:
            added += 1
    print(json.dumps({"added": added}))


class Cmap:
    """Arguments and results of the calls above that are no int."""

    CMAP.cmap_inc.argtypes = CMAP.cmap_delete.argtypes = [U64, c.c_char_p]
    CMAP.cmap_set_string.argtypes = [U64, c.c_char_p, c.c_char_p]
    CORONET.coronet_compare_and_set.argtypes = [U64, c.c_char_p, c.c_void_p, c.c_void_p]


if __name__ == "__main__":
    {"calls": calls, "dump": dump, "track": track, "write": write}[sys.argv[1]](*sys.argv[2:])
