#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The Wireshark dissector decodes what clients sent, in stored captures of Corosync and on live
rings, and marks damaged packets without a Lua error."""

import concurrent.futures
import glob
import json
import os
import random
import re
import shutil
import struct
import subprocess
import sys
import zlib

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import isolate  # noqa: E402
import netns  # noqa: E402
import tshark  # noqa: E402
import vsrun  # noqa: E402
from checks import expect_equal as expect  # noqa: E402

DATA = os.path.join(os.path.dirname(HERE), "data")
ENCRYPTED = os.path.join(DATA, "knet", "21-knet-aes256-sha256.pcap")
VERDICTS = (".malformed", ".truncated", ".undecoded", "_ws.malformed")


def values(rows, name):
    """The set of a field's values in all packets."""
    return {value for row in rows for value in row[name]}


def crypto_prefs(keyfile):
    return {"keyfile": keyfile, "crypto_cipher": "aes256", "crypto_hash": "sha256"}


def stored_key():
    """The preferences for the capture ENCRYPTED."""
    path = os.path.join(isolate.directory(), "stored-key")
    with open(ENCRYPTED.replace(".pcap", ".key.hex"), encoding="ascii") as text, \
            open(path, "wb") as key:
        key.write(bytes.fromhex(text.read()))
    return crypto_prefs(path)


def sound_packets(path, names, *options, prefs=None):
    """tshark.fields() of the UDP packets, which must all be decoded as far as they are captured."""
    rows = tshark.fields(path, [*names, *VERDICTS, "frame.protocols", "frame.len", "frame.cap_len"],
                         "-Yudp && !icmp && !icmpv6", *options, prefs=prefs)
    for row in rows:
        allowed = [".truncated"] if row["frame.len"] != row["frame.cap_len"] else []
        verdicts = [name for name in VERDICTS if row[name] and name not in allowed]
        if verdicts or not row["frame.protocols"][0].endswith(":udp:coronet"):
            raise vsrun.Failed(f"{path}, packet {row['frame.number'][0]}: {verdicts} "
                               f"{row['frame.protocols']}")
    return rows


def check_stored(path):
    """Compares a capture with what its clients logged. Returns the payloads that were decoded."""
    with open(path.replace(".pcap", ".json"), encoding="utf-8") as f:
        events = json.load(f)["events"]
    rows = sound_packets(path, [".cpg.payload", ".cpg.part", ".cpg.group"],
                         prefs=stored_key() if path == ENCRYPTED else None)
    payloads = {bytes.fromhex(text) for row in rows if not row[".cpg.part"]
                for text in row[".cpg.payload"]}
    decoded = {(len(p), f"{zlib.crc32(p):08x}") for p in payloads}
    logged = {(e["len"], e["crc32"]) for e in events if "crc32" in e}
    expect(f"{path}: payloads that no client sent", decoded - logged, set())
    if re.search(r"-knet-|^05-", os.path.basename(path)):
        expect(f"{path}: payloads", decoded, logged)
    return payloads


def stored(args):
    paths = [path for folder in ("pcap", "knet")
             for path in sorted(glob.glob(os.path.join(DATA, folder, "*.pcap")))]
    if not args.full:  # each udp capture has a twin over udpu
        paths = [p for p in paths if "-udp-" not in p or "fragments" in p]
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        payloads = [p for found in pool.map(check_stored, paths) for p in found]
    return f"{len(paths)} captures, {len(payloads)} payloads of up to {max(map(len, payloads))} B"


def votes(_):
    """In this capture the expected votes (parameter 1) are set to 5 and 3, and a node's to 2."""
    rows = sound_packets(os.path.join(DATA, "pcap", "13b-udpu-expected-votes.pcap"),
                         [".votequorum.parameter", ".votequorum.value"])
    changes = {pair for row in rows
               for pair in zip(row[".votequorum.parameter"], row[".votequorum.value"])}
    expect("changes", changes, {("1", "5"), ("1", "3"), ("2", "2")})


def encryption(_):
    """Without the key a packet is shown as encrypted; wrong preferences are pointed out."""
    right = stored_key()
    for prefs, hint in (({}, None), ({**right, "keyfile": __file__}, "Decryption failed"),
                        ({**right, "keyfile": "/nonexistent"}, "Cannot read the key"),
                        ({**right, "crypto_hash": "sha1"}, "check the preference crypto_hash")):
        rows = tshark.fields(ENCRYPTED, [".knet.encrypted", ".totem", ".malformed",
                                         "_ws.expert.message"], "-c20", "-Yudp", prefs=prefs)
        for row in rows:
            said = "".join(row["_ws.expert.message"])
            expect(f"{prefs}: encrypted, Totem, malformed, hint in '{said}'",
                   (bool(row[".knet.encrypted"]), row[".totem"], row[".malformed"],
                    hint in said if hint else not said), (True, [], [], True))


def totem(order, kind, subtype, layout, *numbers):
    """A Totem message of node 7."""
    return struct.pack(f"{order}HBBBII{layout}", 0xC070, 3, kind, subtype, 7, 0, *numbers)


def mcast(order, seq, piece, fragmented=0, continuation=0, kind=2):
    return totem(order, 1, kind, "IIIIQII4xBBHH", 7, seq, 0, 7, 42, 0, 0, fragmented, continuation,
                 1, len(piece)) + piece


def service(order, ident, layout, *numbers):
    body = struct.pack(order + layout, *numbers)
    return struct.pack(order + "HHcI4xI4x", 1, 1, b"a", ident, 16 + len(body)) + body


def knet_data(seq, payload, count=1, index=0, flags=0):
    return struct.pack("!BBHxBH3xBBB", 1, 0, 7, flags, seq, count, index, 0) + payload


def samples(order):
    """[(datagram, its Info column)], in the byte order "<" or ">"."""
    token = totem(order, 0, 0, "IIIIIQIIIIIQI", 9, 1, 8, 2, 7, 42, 0, 0, 0, 1, 7, 42, 9)
    token_info = "Token ring=7.2a seq=9 aru=8 requests=1"
    cpg = service(order, 0x20003, "I4x128sI4xI4x16x5s", 5, b"locks", 5, 4711, b"hello")
    cpg_info = "cpg message group=locks pid=4711 length=5"
    vote = service(order, 0x50000, "IIII", 7, 2, 5, 0x5)
    return [
        (token, token_info),
        (totem(order, 3, 0, "IIIQIII", 7, 2, 1, 42, 7, 300, 9), "JOIN members=[7 300] failed=[9]"),
        (totem(order, 4, 0, "IIQIIII24x", 1, 7, 46, 0, 1, 1, 7),
         "Commit token ring=7.2e members=[7]"),
        (totem(order, 5, 3, "IQ9I", 7, 42, 0x21, 1, 9, 8, 7, 0, 0, 1, 9),
         "PARK ring=7.2a seq=9 aru=8 holder handover"),
        (totem(order, 5, 3, "IQ9I", 7, 42, 0x88, 1, 9, 9, 7, 0, 0, 0, len(cpg)) + cpg,
         f"PARK ring=7.2a seq=9 aru=9 want offer; {cpg_info}"),
        (totem(order, 5, 3, "IQ9I", 7, 42, 0x288, 1, 9, 9, 7, 0, 0, 0, len(cpg)) + cpg,
         f"PARK ring=7.2a seq=9 aru=9 want offer safe; {cpg_info}"),
        (totem(order, 5, 3, "IQ8I", 7, 42, 0x104, 1, 9, 9, 7, 0, 0, 0),
         "PARK ring=7.2a seq=9 aru=9 ack to_all"),
        (mcast(order, 13, cpg, kind=8), f"MCAST ring=7.2a seq=13 parked, asks all; {cpg_info}"),
        (mcast(order, 14, cpg, kind=9) + struct.pack(order + "4I", 300, 1, 14, 0),
         f"MCAST ring=7.2a seq=14 parked, asks all; {cpg_info}; handover to=300"),
        (mcast(order, 12, cpg, kind=7), f"MCAST ring=7.2a seq=12 open offer; {cpg_info}"),
        (totem(order, 5, 0x10, "12xQ66xHBBHH2BBHH", 1, 2, 1, 3, 50, 0, 0xAB, 0x02, 3, 50, 0),
         "Heartbeat node=7 hears=[1 300]"),
        (totem(order, 5, 0x10, "12xQ4xH62xBBBBBBHBH4BI", 1, 0xC10, 3, 4, 3, 41, 15, 0, 0, 0,
               9, 1, 23, 1, 0, 77), "Heartbeat node=7 runs=3"),
        (totem(order, 5, 0x30, "12xQQQIIBB6s16s", 42, 2, 9, 7, 4711, 6, 16, b"orders", b"x"),
         "Progress node=7 pid=4711 group=orders"),
        (totem(order, 5, 0x31, "IQQIHHI24s", 7, 42, 9, 2, 3, 0xBEEF, 0, b"x"),
         "Direct node=7 sender=3 len=24"),
        (mcast(order, 1, vote), "MCAST ring=7.2a seq=1; votequorum node info node=7 votes=2 "
                                "expected=5 quorate wait_for_all"),
        (mcast(order, 2, cpg[:50], 1), "MCAST ring=7.2a seq=2; first fragment"),
        (mcast(order, 3, cpg[50:], 0, 1), f"MCAST ring=7.2a seq=3; {cpg_info}"),
        (mcast(order, 9, cpg, kind=5) + struct.pack(order + "4I", 300, 1, 9, 0),
         f"MCAST ring=7.2a seq=9 parked; {cpg_info}; handover to=300"),
        # An interleaved frame leaves the unfinished message alone.
        (mcast(order, 20, cpg[:50], 1), "MCAST ring=7.2a seq=20; first fragment"),
        (mcast(order, 21, cpg), f"MCAST ring=7.2a seq=21; interleaved; {cpg_info}"),
        (mcast(order, 22, cpg[50:], 0, 1), f"MCAST ring=7.2a seq=22; {cpg_info}"),
        # Frame 5 is missing, so frame 6 must not be joined to frame 4.
        (mcast(order, 4, cpg[:50], 1), "MCAST ring=7.2a seq=4; first fragment"),
        (mcast(order, 6, cpg[50:], 0, 1), "MCAST ring=7.2a seq=6; last fragment"),
        (totem(order, 1, 1, "IIIIQII", 7, 1, 0, 7, 46, 0, 0) + mcast(order, 7, cpg),
         f"MCAST ring=7.2e seq=1 recovery; MCAST ring=7.2a seq=7; {cpg_info}"),
        (totem(order, 5, 0x15, "12xIHHH", 1, len(token), 40, 1) + token[40:], "Segment 2 of 2"),
        (totem(order, 5, 0x15, "12xIHHH", 1, len(token), 40, 0) + token[:40],
         f"Segment 1 of 2; {token_info}"),
        (knet_data(1, token), token_info),
        (knet_data(2, token[40:], 2, 2), "knet fragment 2 of 2"),
        (knet_data(2, token[:40], 2, 1), f"knet fragment 1 of 2; {token_info}"),
        (knet_data(4, token + bytes(16), flags=0x80), token_info),  # with replay protection
        # Batches of segmentation offload.
        (token * 2, f"{token_info}; {token_info}"),
        (knet_data(3, token[:40], 2, 1) + knet_data(3, token[40:], 2, 2),
         f"knet fragment 1 of 2; knet fragment 2 of 2; {token_info}"),
    ]


def infos(path, *options):
    """The Info column of each packet."""
    return tshark.run(path, '-ogui.column.format:"Info","%i"', *options).splitlines()


def byte_orders(_):
    """In one pass and in two, as the GUI reads a file."""
    for order, options in (("<", ["-2"]), (">", [])):
        datagrams, wanted = zip(*samples(order))
        path = tshark.write("orders", datagrams)
        sound_packets(path, [])
        for got, info in zip(infos(path, *options), wanted, strict=True):
            expect(f"byte order {order}", got, info)


def preferences(_):
    """Another port, and knet with a hash but no cipher."""
    token, _ = samples("<")[0]
    path = tshark.write("hashed", [knet_data(1, token) + bytes(20)], port=7000)
    rows = sound_packets(path, [".knet.hmac", ".totem.aru"],
                         prefs={"ports": "7000", "crypto_hash": "sha1"})
    expect("HMAC and aru", (rows[0][".knet.hmac"], rows[0][".totem.aru"]), (["00" * 20], ["8"]))
    rows = tshark.fields(path, [".undecoded"], "-dudp.port==7000,coronet")
    expect("a warning without crypto_hash", bool(rows[0][".undecoded"]), True)


def ciphers(_):
    """The shorter keys, on a batch of two fragments that OpenSSL has encrypted."""
    token, _ = samples("<")[0]
    prefs = stored_key()
    with open(prefs["keyfile"], "rb") as f:
        key = f.read()
    for bits in (128, 192):
        batch = b""
        for index, part in ((1, token[:40]), (2, token[40:])):
            iv = bytes([0x40 + index]) * 16
            batch += iv + subprocess.run(
                ["openssl", "enc", f"-aes-{bits}-cbc", "-K", key[:bits // 8].hex(), "-iv",
                 iv.hex()], input=knet_data(1, part, 2, index), capture_output=True,
                check=True).stdout + bytes(32)
        rows = sound_packets(tshark.write("batch", [batch]), [".knet.fragment", ".totem.aru"],
                             prefs={**prefs, "crypto_cipher": f"aes{bits}"})
        expect(f"aes{bits}", (rows[0][".knet.fragment"], rows[0][".totem.aru"]),
               (["1", "2"], ["8"]))


def gcm(_):
    """A datagram with AES-GCM is named, with the key and without; so is the offer in a ping."""
    sealed = b"GC" + bytes.fromhex("0002 89abcdef 00000007 00000009") + bytes(range(60))
    for prefs in ({}, stored_key()):
        rows = sound_packets(tshark.write("gcm", [sealed]), [".knet.node", ".knet.gcm_counter"],
                             prefs=prefs)
        expect("sender and counter", (rows[0][".knet.node"], rows[0][".knet.gcm_counter"]),
               (["2"], ["7"]))
    ping = bytes.fromhex("018100020080") + bytes(20) + b"\1" * 66 + bytes(16)
    rows = sound_packets(tshark.write("offer", [ping]), [".knet.gcm_offer"])
    expect("offers", len(rows[0][".knet.gcm_offer"]), 1)


def damaged(args):
    """Every prefix of the samples, cut by the capture or by the sender, and random damage."""
    whole = [datagram for datagram, _ in samples("<")]
    rows = tshark.fields(tshark.write("cut", [(d, n) for d in whole for n in range(1, len(d))]),
                         VERDICTS)
    for row in rows:
        expect(f"cut by the capture, packet {row['frame.number'][0]}",
               [name for name in VERDICTS if row[name]], [".truncated"])
    # A direct datagram has no length field, so only a cut in its header shows.
    single = [d[:-24] if info.startswith("Direct") else d for d, info in samples("<")
              if "knet" not in info and info.count("Token") < 2]
    rows = tshark.fields(tshark.write("short", [d[:n] for d in single for n in range(1, len(d))]),
                         VERDICTS)
    expect("short packets that are not marked",
           [row["frame.number"] for row in rows if not row["_ws.malformed"]], [])
    rng = random.Random(args.seed)
    mutants = [bytearray(rng.choice(whole)) for _ in range(50000 if args.full else 3000)]
    for mutant in mutants:
        for _ in range(rng.randint(1, 4)):
            mutant[rng.randrange(len(mutant))] = rng.choice((0, 1, 0xC5, 0xFF, rng.randrange(256)))
    tshark.fields(tshark.write("mutants", mutants), [], prefs=stored_key())
    return f"{len(rows)} short packets, {len(mutants)} damaged ones"


def live(args, transport):
    """Three nodes form a ring. One client sends, so that the token parks, and then all do."""
    path = os.path.join(isolate.directory(), "live.pcapng")
    with vsrun.Run(args.build, 3, quick=False, seed=args.seed, transport=transport) as run:
        with tshark.capture(netns.BRIDGE, path):
            run.up()
            run.client(1, "--group", "alone", "--count", 100, "--rate", 0, "--max", 100)
            run.clients_have(100, 60)
            for i in run.nodes:
                run.client(i, "--count", 10, "--await", 3, "--max", 8000)
            run.clients_have(30, 60)
            run.finish()
            run.cluster.stop(3)
        prefs = crypto_prefs(run.cluster.keyfile) if getattr(transport, "crypto", None) else None
        rows = sound_packets(path, [".detector.kind", ".totem.park", ".cpg.short",
                                    ".service.name"], prefs=prefs)
        # A message of vsclient begins with its number, shifted by two bits of flags.
        decoded = {(node, pid, group, int.from_bytes(data[:4], sys.byteorder) >> 2, len(data))
                   for node, pid, group, data in tshark.cpg_messages(path, prefs=prefs)}
        sent = {(c.nodeid, str(c.proc.pid), "alone" if c is run.clients[0] else "vs",
                 *map(int, line.split()[2:4]))
                for c in run.clients for line in c.lines() if line.startswith("S ")}
    expect("messages only sent or only decoded", sent ^ decoded, set())
    expect("missing packets of the detector",
           {"0x10", "0x11", "0x13", "0x14"} - values(rows, ".detector.kind"), set())
    expect("short headers", values(rows, ".cpg.short"), {"0"})
    expect("missing service messages", {"sync barrier", "feature announcement", "cpg join",
                                        "cpg leave"} - values(rows, ".service.name"), set())
    parks = sum(len(row[".totem.park"]) for row in rows)
    return f"{len(rows)} packets, {len(sent)} messages, {parks} PARK packets"


def main():
    args = vsrun.arguments(__doc__)
    if shutil.which("tshark") is None:
        print("tshark is not installed")
        sys.exit(77)
    tshark.install(args.build)
    transports = ["udpu", netns.Knet(), netns.Knet(crypto="openssl")]
    vsrun.parts(args, [
        ("stored captures", stored), ("votes", votes), ("encryption", encryption),
        ("byte orders", byte_orders), ("preferences", preferences), ("ciphers", ciphers),
        ("AES-GCM", gcm), ("damaged", damaged),
        *((f"live, {t}", lambda args, t=t: live(args, t)) for t in transports)])


if __name__ == "__main__":
    main()
