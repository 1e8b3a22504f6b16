# SPDX-License-Identifier: BSD-3-Clause
"""cpgwatch.py GROUP: a libcpg member that prints "joined", then each message up to "end"."""

import ctypes
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import cpgcall  # noqa: E402
import ringprobe  # noqa: E402


def main():
    texts = []
    member = cpgcall.Handle(ringprobe.load())
    deliver = ringprobe.DELIVER(lambda *a: texts.append(ctypes.string_at(*a[4:]).decode()))
    member.model.deliver = deliver
    if member.open() != ringprobe.CS_OK:
        return "no daemon"
    while member.join(sys.argv[1].encode()) == cpgcall.CS_ERR_TRY_AGAIN:
        member.ready(0.02)
    while not member.events and member.ready(60):
        member.dispatch()
    print("joined", flush=True)
    while "end" not in texts and member.ready(30) and member.dispatch() == ringprobe.CS_OK:
        pass
    print("\n".join(texts))
    return 0


if __name__ == "__main__":
    sys.exit(main())
