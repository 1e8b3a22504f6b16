# SPDX-License-Identifier: BSD-3-Clause
"""zero_copy_order.py: sends through several handles of one group, and prints the order of delivery.

Each line of input is a list of HANDLE,CALL,LENGTH, where CALL is zcb or mcast. It sends those until
one is refused, and prints how many were accepted. At an empty line it prints their numbers in the
order of delivery. The daemon takes handle 0 for another process's."""

import ctypes
import os
import sys

import cpgcall
import ringprobe
from long_then_short import GROUP, member

N_HANDLES, BUFFER_LEN = 4, 1 << 20


def send(handle, buffer, data):
    if buffer is None:
        return handle.mcast(data)
    ctypes.memmove(buffer, data, len(data))
    return handle.lib.cpg_zcb_mcast_joined(handle.handle, cpgcall.AGREED, buffer,
                                           ctypes.c_size_t(len(data)))


def serve(lib, handles, order):
    """The last handle has no buffer, and never makes a zero-copy call."""
    buffers, n_sent = [ctypes.c_void_p() for _ in handles[:-1]], 0
    for handle, buffer in zip(handles, buffers):
        assert ringprobe.CS_OK == lib.cpg_zcb_alloc(handle.handle, ctypes.c_size_t(BUFFER_LEN),
                                                    ctypes.byref(buffer))
    print("ready", flush=True)
    for line in sys.stdin:
        for word in line.split():
            which, call, length = word.split(",")
            result = send(handles[int(which)], buffers[int(which)] if call == "zcb" else None,
                          (b"%8d" % n_sent).ljust(int(length)))
            if result != ringprobe.CS_OK:
                assert result == cpgcall.CS_ERR_TRY_AGAIN
                break
            n_sent += 1
        if line.split():
            print(n_sent, flush=True)
            continue
        while len(order) < n_sent and handles[0].ready(60):
            for handle in handles:
                handle.dispatch()
        print(*order, flush=True)
        order.clear()
        n_sent = 0


def main():
    lib, order = ringprobe.load(), []
    first = member(lib, lambda *a: order.append(int(ctypes.string_at(a[4], 8))))
    if os.fork() == 0:
        others = [cpgcall.open_joined(lib, GROUP) for _ in range(N_HANDLES - 1)]
        serve(lib, [first, *others], order)
    else:
        os.wait()


if __name__ == "__main__":
    main()
