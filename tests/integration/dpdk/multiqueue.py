# SPDX-License-Identifier: BSD-3-Clause
"""multiqueue.py WIRE TAP QUEUES: a network card with several receive queues, made of a tap.

The interface WIRE is its cable. A real card keeps a flow on one queue; this one moves on every few
packets, so that a single peer reaches all queues.
"""

import fcntl
import itertools
import os
import select
import socket
import struct
import subprocess
import sys

TUNSETIFF, IFF_TAP, IFF_MULTI_QUEUE, IFF_NO_PI = 0x400454ca, 0x2, 0x100, 0x1000
ETH_P_ALL, SO_RCVBUFFORCE = 3, 33
PACKETS_A_QUEUE = 8


def main(wire_name, tap_name, n_queues):
    queues = [os.open("/dev/net/tun", os.O_RDWR) for _ in range(int(n_queues))]
    for queue in queues:
        fcntl.ioctl(queue, TUNSETIFF, struct.pack("16sH22x", tap_name.encode(),
                                                  IFF_TAP | IFF_MULTI_QUEUE | IFF_NO_PI))
    subprocess.run(["ip", "link", "set", tap_name, "up"], check=True)
    wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    wire.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 4 << 20)
    wire.bind((wire_name, ETH_P_ALL))
    turns = itertools.cycle(sorted(queues * PACKETS_A_QUEUE))
    print("ready", flush=True)
    while True:
        for ready in select.select([wire, *queues], [], [])[0]:
            if ready is wire:
                os.write(next(turns), wire.recv(65536))
            else:
                wire.send(os.read(ready, 65536))


if __name__ == "__main__":
    main(*sys.argv[1:])
