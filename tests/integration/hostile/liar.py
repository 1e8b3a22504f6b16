# SPDX-License-Identifier: BSD-3-Clause
"""A liar on the wire of a netns.Cluster: hears every packet that a node gets or sends, and puts
packets of its own in front of nodes, with any source address. Totem's layouts are written out here
once more, independently of the daemon's codecs.

Used by test_hostile_net.py, in the namespace that holds the bridge.
"""

import collections
import socket
import struct

ETH_ALL = 3  # what is meant for the bridge passes sockets of one protocol by
ETH_IP = 0x0800
PORT = 5405
FRAGMENT = 1480
LIARS_MAC = b"\x02\0\0\0\0\x03"

TOKEN, MCAST, MERGE, JOIN, COMMIT, HOLD_CANCEL = range(6)
PARKED, PARKED_ASK = 3, 4  # `enc` of a PARK packet or a parked holder's frame; of one that asks
HOLDER, ASK, ACK, WANT, ROTATE, HANDOVER = (1 << bit for bit in range(6))

Token = collections.namedtuple(
    "Token", "nodeid seq token_seq aru aru_addr rep ring_seq backlog fcc flag n")


def header(kind, nodeid, enc=0, magic=0xC070, version=3, target=0):
    """The 13 bytes that each packet begins with."""
    return struct.pack("<HBBBII", magic, version, kind, enc, nodeid, target)


def token(nodeid, rep, ring_seq, seq, token_seq, aru=None, rtr=(), n=None, flag=0, fcc=0):
    """A token; n: the count that it claims, rtr: numbers of the requests that it has."""
    body = struct.pack("<IIIIIQIIii", seq, token_seq & 0xFFFFFFFF, seq if aru is None else aru, 0,
                       rep, ring_seq, 0, fcc, flag, len(rtr) if n is None else n)
    return header(TOKEN, nodeid) + body + b"".join(
        struct.pack("<IQI", rep, ring_seq, r) for r in rtr)


def mcast(nodeid, rep, ring_seq, seq, payload, enc=2, guarantee=0):
    """A message frame of a ring."""
    return header(MCAST, nodeid, enc) + struct.pack("<IIiIQIi", nodeid, seq & 0xFFFFFFFF, 0, rep,
                                                    ring_seq, 0, guarantee) + payload


def merge(nodeid, rep, ring_seq):
    return header(MERGE, nodeid) + struct.pack("<IIQ", nodeid, rep, ring_seq)


def join(nodeid, procs, failed, ring_seq, claimed=None, leave=False):
    """A JOIN; claimed: the two counts, if they are to be wrong."""
    p, f = claimed or (len(procs), len(failed))
    return (header(JOIN, 0 if leave else nodeid) +
            struct.pack("<IIIQ", nodeid, p & 0xFFFFFFFF, f & 0xFFFFFFFF, ring_seq) +
            struct.pack(f"<{len(procs) + len(failed)}I", *procs, *failed))


def commit(nodeid, members, ring_seq, index=1, claimed=None, entries=None):
    """A commit token of a new ring; index: how many entries are filled in; entries: (old rep, old
    seq, aru, high, received) a member."""
    n = len(members)
    entries = entries or [(0, 0, 0, 0, 0)] * n
    return (header(COMMIT, nodeid) +
            struct.pack("<IIQIii", 1, members[0], ring_seq, 0, index,
                        n if claimed is None else claimed) +
            struct.pack(f"<{n}I", *members) +
            b"".join(struct.pack("<IQIII", *e) for e in entries))


def hold_cancel(nodeid, rep, ring_seq):
    return header(HOLD_CANCEL, nodeid) + struct.pack("<IQ", rep, ring_seq)


def park(nodeid, rep, ring_seq, seq, token_seq, flags=0, target=0, aru=None, stable=None, echo=0,
         missing=(), n=None):
    """A PARK packet; n: the count of missing frames that it claims."""
    numbers = (flags, token_seq, seq, seq if aru is None else aru,
               seq if stable is None else stable, 0, echo, len(missing) if n is None else n,
               *missing)
    return (header(HOLD_CANCEL, nodeid, PARKED, target=target) + struct.pack("<IQ", rep, ring_seq) +
            b"".join(struct.pack("<I", v & 0xFFFFFFFF) for v in numbers))


def nodeinfo(nodeid, votes, expected, flags):
    """What a node says of its votes, or another one of them."""
    return packet(struct.pack("<4I", nodeid, votes, expected, flags), service=5)


def packet(text=b"lie", service=63):
    """The inside of a message frame: one piece, for a service; 63: nobody has it."""
    body = (struct.pack("<HH", 1, 1) + b"a" +
            struct.pack("<i4xi4x", service << 16, 16 + len(text)) + text)
    return struct.pack("<hhBBHH", 0, 0, 0, 0, 1, len(body)) + body


class Wire:
    """The cable of one node, by the bridge's end of it."""

    def __init__(self, nodeid):
        self.nodeid = nodeid
        self.sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_ALL))
        self.sock.bind((f"cnv{nodeid}", ETH_ALL))
        self.sock.settimeout(0.02)
        self.ident = 0
        self.mac = {}   # MAC addresses, by node
        self.latest = None  # the latest token, or what a PARK packet says of it
        self.kinds = collections.defaultdict(lambda: collections.deque(maxlen=40))

    def close(self):
        self.sock.close()

    def listen(self, packets):
        """Takes in so many datagrams, fewer if the cable falls silent."""
        for _ in range(packets):
            try:
                frame = self.sock.recv(70000)
            except socket.timeout:
                return
            self._take(frame)

    def _take(self, frame):
        if len(frame) < 42 or frame[12:14] != b"\x08\0" or frame[23] != 17:
            return  # not UDP over IPv4
        if frame[20] & 0x1F or frame[21]:
            return  # the rest of a fragmented one
        ihl = (frame[14] & 15) * 4
        length = struct.unpack("!H", frame[14 + ihl + 4:14 + ihl + 6])[0]
        data = frame[14 + ihl + 8:14 + ihl + length]
        self.mac[frame[29]] = frame[6:12]
        if len(data) < 13 or data[3] > HOLD_CANCEL:
            return
        self.kinds[data[3]].append(data)
        if data[3] == TOKEN and len(data) >= 57:
            self.latest = Token(struct.unpack("<I", data[5:9])[0],
                                *struct.unpack("<IIIIIQIIii", data[13:57]))
        elif data[3] == HOLD_CANCEL and data[4] == PARKED and len(data) >= 57:
            nodeid, _, rep, ring_seq, _, token_seq, seq, aru = struct.unpack("<IIIQ4I", data[5:41])
            self.latest = Token(nodeid, seq, token_seq, aru, 0, rep, ring_seq, 0, 0, 0, 0)

    def send(self, data, source):
        """Puts a datagram in front of the node, as if node `source` had sent it."""
        udp = struct.pack("!HHHH", PORT, PORT, 8 + len(data), 0) + data
        self.ident = (self.ident + 1) & 0xFFFF
        for at in range(0, len(udp), FRAGMENT):
            piece = udp[at:at + FRAGMENT]
            more = 0x2000 if at + FRAGMENT < len(udp) else 0
            ip = struct.pack("!BBHHHBBH4s4s", 0x45, 0, 20 + len(piece), self.ident, more | at >> 3,
                             64, 17, 0, bytes((10, 77, 0, source)), bytes((10, 77, 0, self.nodeid)))
            total = sum(struct.unpack("!10H", ip))
            total = (total & 0xFFFF) + (total >> 16)
            total = ~(total + (total >> 16)) & 0xFFFF
            ip = ip[:10] + struct.pack("!H", total) + ip[12:]
            self.sock.send(self.mac[self.nodeid] + LIARS_MAC + struct.pack("!H", ETH_IP) + ip +
                           piece)
