#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A member of a group that reads and sends as it is told; run in a node by test_slow_reader.py.

usage: pacedclient.py GROUP

It takes one command a line, and answers each with its state as one line of JSON:

    read N         dispatch N more events and then none; -1: all (as at the start)
    send N SIZE    send N numbered messages, trying again after TRY_AGAIN; -1: no end
    echo           answer each message of another process from the callback, until it is accepted
    local, leave   call cpg_local_get(), cpg_leave(); "result" is what it returned
    state          nothing else

If sending or dispatching fails, the exit status is the cs_error_t.
"""

import ctypes
import json
import os
import select
import struct
import sys
import time

from cpgcall import CS_DISPATCH_ONE_NONBLOCKING, CS_ERR_TRY_AGAIN, Handle
from ringprobe import CONFCHG, CS_OK, DELIVER, load

# Events dispatched, and messages sent, between two polls of the standard input.
BURST = 64


class Member:
    """One handle, and what it has sent and received."""

    def __init__(self, group):
        self.cpg = Handle(load())
        self.cpg.model.deliver = DELIVER(self.on_message)
        self.cpg.model.confchg = CONFCHG(self.on_change)
        self.to_read, self.to_send, self.size = -1, 0, 0
        self.echo = False
        self.state = {"sent": 0, "refused": False, "got": {}, "holes": 0, "members": 0,
                      "result": None}
        if self.cpg.open() != CS_OK:
            sys.exit("no connection")
        while self.cpg.join(group) == CS_ERR_TRY_AGAIN:
            time.sleep(0.02)

    def on_message(self, _handle, _group, _node, pid, data, size):
        number, length = struct.unpack("II", ctypes.string_at(data, 8))
        self.state["holes"] += number != self.state["got"].get(pid, 0) or length != size
        self.state["got"][pid] = number + 1
        if self.echo and pid != os.getpid():
            self.size = size
            while not self.send():
                time.sleep(0.001)

    def on_change(self, _handle, _group, _members, n_members, *_):
        self.state["members"] = n_members

    def read(self):
        """Whether there was an event."""
        result = self.cpg.dispatch(CS_DISPATCH_ONE_NONBLOCKING)
        if result not in (CS_OK, CS_ERR_TRY_AGAIN):
            sys.exit(result)
        self.to_read -= result == CS_OK and self.to_read > 0
        return result == CS_OK

    def send(self):
        """Whether a message was accepted."""
        result = self.cpg.mcast(struct.pack("II", self.state["sent"], self.size).ljust(self.size))
        if result not in (CS_OK, CS_ERR_TRY_AGAIN):
            sys.exit(result)
        self.state["refused"] = result != CS_OK
        self.state["sent"] += result == CS_OK
        self.to_send -= result == CS_OK and self.to_send > 0
        return result == CS_OK

    def work(self):
        """Whether anything was read or sent."""
        done = 0
        while done < BURST and self.to_read != 0 and self.read():
            done += 1
        while done < 2 * BURST and self.to_send != 0 and self.send():
            done += 1 + self.size // 65536
        return done != 0

    def obey(self, command, *numbers):
        lib, handle = self.cpg.lib, self.cpg.handle
        if command == "read":
            self.to_read = int(numbers[0])
        elif command == "send":
            self.to_send, self.size = map(int, numbers)
        elif command == "echo":
            self.echo = True
        elif command == "local":
            self.state["result"] = lib.cpg_local_get(handle, ctypes.byref(ctypes.c_uint()))
        elif command == "leave":
            self.state["result"] = lib.cpg_leave(handle, None)
        print(json.dumps(self.state), flush=True)


def main():
    member = Member(sys.argv[1].encode())
    while True:
        if select.select([sys.stdin], [], [], 0 if member.work() else 0.01)[0]:
            words = sys.stdin.readline().split()
            if not words:
                return
            member.obey(*words)


if __name__ == "__main__":
    main()
