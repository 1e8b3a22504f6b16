# SPDX-License-Identifier: BSD-3-Clause
"""misdirect.py ID: makes the redirects of a test daemon's XDP program fail, as some drivers do.

Queue 0 gets a socket that is bound to no device, for as long as this process runs.
"""

import ctypes
import signal
import socket
import struct
import sys

AF_XDP, SOL_XDP, XDP_RX_RING, BPF_MAP_TYPE_XSKMAP = 44, 283, 2, 17
MAPS_MAX = 64  # the kernel's limit for one program
libbpf = ctypes.CDLL("libbpf.so.1")


def info(fd, request):
    buffer, length = ctypes.create_string_buffer(request), ctypes.c_uint32(len(request))
    assert libbpf.bpf_obj_get_info_by_fd(fd, buffer, ctypes.byref(length)) == 0
    return buffer.raw


def main(program):
    ids = (ctypes.c_uint32 * MAPS_MAX)()
    # nr_map_ids and map_ids of struct bpf_prog_info
    info(libbpf.bpf_prog_get_fd_by_id(program),
         struct.pack("52xIQ", MAPS_MAX, ctypes.addressof(ids)))
    sockets = next(fd for fd in map(libbpf.bpf_map_get_fd_by_id, ids)
                   if struct.unpack_from("I", info(fd, bytes(4)))[0] == BPF_MAP_TYPE_XSKMAP)
    unbound = socket.socket(AF_XDP, socket.SOCK_RAW)
    unbound.setsockopt(SOL_XDP, XDP_RX_RING, 64)
    assert libbpf.bpf_map_update_elem(sockets, bytes(4), struct.pack("i", unbound.fileno()),
                                      ctypes.c_uint64(0)) == 0
    print("ready", flush=True)
    signal.pause()


if __name__ == "__main__":
    main(int(sys.argv[1]))
