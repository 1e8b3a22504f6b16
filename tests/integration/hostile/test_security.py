#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What docs/security.md promises of an encrypted knet ring: packets without the key and replays
change nothing, the key changes by reload, a wrong key is named, the key shows up nowhere, and
AES-GCM is in effect between the nodes that set it."""

import hmac
import json
import os
import random
import re
import signal
import socket
import struct
import subprocess
import threading
import time

import harness  # noqa: F401
import liar
import netns
import vsrun
from checks import expect

KNET = netns.Knet(crypto="openssl")
# With segmentation offload a recording would hold batches instead of datagrams.
RECORDABLE = {"udp_offload": "no"}
GCM = "coronet {\n\tcrypto_gcm: yes\n}\n"
PAGE = os.sysconf("SC_PAGE_SIZE")
LIGHT = ("--rate", 200, "--max", 3000)


def coronet(run, node, *argv):
    done = run.cluster.run(node, [os.path.join(run.build, "apps/coronet/coronet"), *argv],
                           check=False)
    return done.stdout + done.stderr


def ring_of(run):
    return {(r["rep"], r["seq"]) for r in run.wait().values()}


def keep_going(run):
    """Waits until every client has got further messages."""
    run.clients_have(max(c.got() for c in run.running()) + 50, 60)


class Recorder:
    """Records the datagrams that each node sends, and puts datagrams in front of any node."""

    def __init__(self, nodes):
        self.wires = {i: liar.Wire(i) for i in nodes}
        self.recorded = []  # (source, destination, datagram)
        self.running = True
        self.threads = [threading.Thread(target=self._record, args=(w,), daemon=True)
                        for w in self.wires.values()]
        for thread in self.threads:
            thread.start()

    def _record(self, wire):
        while self.running:
            try:
                frame = wire.sock.recv(70000)
            except socket.timeout:
                continue
            if frame[12:14] == b"\x08\0" and frame[23] == 17 and frame[29] == wire.nodeid:
                wire.mac[wire.nodeid] = frame[6:12]
                length = struct.unpack("!H", frame[38:40])[0]
                self.recorded.append((frame[29], frame[33], frame[42:34 + length]))

    def stop(self):
        self.running = False
        for thread in self.threads:
            thread.join()

    def replay(self, nodes):
        """Sends each datagram to these nodes, whoever it was for. Returns how many."""
        pairs = [(i, s, data) for s, _, data in self.recorded for i in nodes if i != s]
        for i, source, data in pairs:
            self.wires[i].send(data, source)
        return len(pairs)


def without_the_key(args, extra=""):
    """Noise, damaged recordings and well-formed clear packets, from the members' addresses."""
    count = 1_000_000 if args.full else 50_000
    rng = random.Random(args.seed)
    began = time.monotonic()
    with vsrun.Run(args.build, quick=False, transport=KNET, totem=RECORDABLE, extra=extra) as run:
        recorder = Recorder(run.nodes)
        run.up()
        for i in run.nodes:
            run.client(i, *LIGHT)
        run.clients_have(100, 60)
        recorder.stop()
        ring = ring_of(run)
        join = liar.join(2, [1], [2, 3], 1 << 40, leave=True)
        packets = []
        for n, (_, _, data) in enumerate(rng.choices(recorder.recorded, k=1000)):
            at = rng.randrange(len(data))
            packets += [rng.randbytes(rng.randrange(1400)), data[:at], data + b"\0",
                        data[:at] + bytes([data[at] ^ 1 << n % 8]) + data[at + 1:],
                        struct.pack("!BBHHH6B", 1, 0, 2, 0, n, 0, 0, 1, 1, 0, 0) + join]
        refused = 0
        for _ in range(20):  # a full socket buffer loses some
            for data in packets * (1 + (count - refused) // len(packets)):
                recorder.wires[1].send(data, 2)
            refused = count_refused(run, [1])
            if refused >= count:
                break
        else:
            raise vsrun.Failed(f"only {refused} packets were refused")
        keep_going(run)
        run.cluster.wait_log(1, "packets were dropped: not sealed")
        lines = re.findall("not sealed|cannot be authenticated", run.cluster.log_text(1))
        if ring_of(run) != ring or len(lines) > 30:  # one a minute
            raise vsrun.Failed(f"the ring has changed, or the log has {len(lines)} lines on it")
        # In 10 s each of the three nodes begins one session.
        derived = run.figures(1)["knet.gcm_keys_derived"]
        expect(derived <= 3 * (2 + (time.monotonic() - began) // 10), f"{derived} keys derived")
        run.finish()
        return f"{refused} refused; {run.verdict()}"


def replay_changes_nothing(run, recorder):
    """Replays the recording to the nodes that run, while their clients send."""
    nodes = [i for i in run.nodes if run.cluster.alive(i)]
    ring = ring_of(run)
    before = {i: run.figures(i)["knet.rx_drop_replay"] for i in nodes}
    sent = recorder.replay(nodes)
    for i in nodes:
        vsrun.wait_for(lambda i=i: run.figures(i)["knet.rx_drop_replay"] > before[i] + 100, 60,
                       f"node {i} has refused no replay")
    keep_going(run)
    if ring_of(run) != ring:
        raise vsrun.Failed(f"a replay to {nodes} has changed the ring:\n"
                           f"{run.cluster.log_text(1)[-2000:]}")
    return sent


def replays(args, extra="", **totem):
    """Records a start, traffic, a crash and a clean stop; replays it all to the same daemons, with
    one of them gone, and after all have restarted."""
    with vsrun.Run(args.build, quick=False, transport=KNET, totem={**RECORDABLE, **totem},
                   extra=extra) as run:
        recorder = Recorder(run.nodes)
        run.up()
        run.client(1, *LIGHT)
        run.clients_have(100, 60)
        for end in (run.kill, run.cluster.stop):
            run.fault()
            end(3)
            run.wait()
            run.up(3)
        run.cluster.wait_log(1, "Node 3 left the ring: its daemon crashed or was killed")
        run.client(2, *LIGHT)
        run.clients_have(100, 60)
        recorder.stop()
        sent = replay_changes_nothing(run, recorder)
        run.fault()
        run.kill(3)
        sent += replay_changes_nothing(run, recorder)
        run.finish()
        run.stop()
        for i in run.nodes:
            run.cluster.forget(i)  # the ring numbers of the recording are then news again
        text = run.verdict()
        run.clients.clear()
        run.up()
        run.client(1, *LIGHT)
        sent += replay_changes_nothing(run, recorder)
        run.finish()
        return f"{sent} replayed; {text}; then {run.verdict()}"


def write_key(path):
    key = os.urandom(256)
    with open(path, "wb") as f:
        f.write(key)
    return key


def set_totem(run, nodes, **keys):
    """Gives these nodes the cluster's file with other values of some keys."""
    for i in nodes:
        text = run.cluster.conf(run.cluster.nodes[i])
        for name, value in keys.items():
            text = re.sub(rf"(?m)^(\s*{name}:) .*", rf"\1 {value}", text)
        run.cluster.set_conf(i, text)


def reload_all(run):
    run.cluster.nodes[1].daemon.send_signal(signal.SIGHUP)


def wait_logged(run, nodes, text, times):
    for i in nodes:
        vsrun.wait_for(lambda i=i: run.cluster.log_text(i).count(text) >= times, 60,
                       lambda i=i: f"node {i} did not log {text!r} {times} times:\n"
                                   f"{run.cluster.log_text(i)[-2000:]}")


def count_refused(run, nodes):
    return sum(figures["knet.rx_drop_auth"] + figures["knet.rx_drop_session"]
               for figures in map(run.figures, nodes))


def await_gcm(run, node, **states):
    """Waits until a node's status has these lists of peers."""
    def shown():
        return json.loads(coronet(run, node, "status", "--json"))["gcm"]

    vsrun.wait_for(lambda: states.items() <= shown().items(), 60,
                   lambda: f"node {node} should have {states}: {shown()}")


def kinds_of(args, corosync):
    try:
        return {i: netns.Corosync() if i in corosync else netns.Coronet.of_build(args.build)
                for i in (1, 2, 3)}
    except netns.NetnsError as e:
        raise vsrun.NotRun(str(e)) from e


def key_change(args, corosync=(), extra=""):
    """Under load: another key, only another cipher, a hash only, nothing, and a key again."""
    ours = [i for i in (1, 2, 3) if i not in corosync]
    kinds = kinds_of(args, corosync)
    steps = (("aes256", "sha256"), ("aes128", "sha256"), ("none", "sha1"), ("none", "none"),
             ("aes192", "sha384"))
    if corosync:
        # A change of the overhead can make libknet's MTU search fail, which disables its links.
        # Three Corosync nodes lose their ring that way too.
        steps = steps[:2]
    with vsrun.Run(args.build, quick=False, transport=KNET, kind=kinds, extra=extra) as run:
        run.up()
        for i in run.nodes:
            run.client(i, *LIGHT)
        run.clients_have(100, 60)
        ring = ring_of(run)
        for n, (cipher, digest) in enumerate(steps, 1):
            if cipher != "aes128" or corosync:
                write_key(run.cluster.keyfile)
            set_totem(run, run.nodes, crypto_cipher=cipher, crypto_hash=digest)
            reload_all(run)
            wait_logged(run, ours, "Key change: this node sends", n)
            if corosync and n < len(steps):
                # Corosync switches at once. A node that still lacks the frames which it refused
                # meanwhile would never get to the next reload.
                wait_logged(run, ours, "Key change: complete", n)
            keep_going(run)
        if args.full or not corosync:  # Corosync has dropped the old key long before
            wait_logged(run, ours, "Key change: complete", len(steps) if corosync else 1)
            keep_going(run)
        if ring_of(run) != ring:
            raise vsrun.Failed(f"the ring has changed:\n{run.cluster.log_text(1)[-3000:]}")
        if extra:
            await_gcm(run, 1, active=ours[1:])
        refused = count_refused(run, ours)
        if refused and not corosync:
            raise vsrun.Failed(f"{refused} packets came under a key that was not accepted")
        run.finish()
        return f"{refused} packets refused; {run.verdict()}"


def diagnoses(run, node, pattern):
    def said():
        return " ".join(coronet(run, node, "diagnose").split())

    vsrun.wait_for(lambda: re.search(pattern, said()), 60,
                   lambda: f"node {node} does not say {pattern!r}: {said()}")


def wrong_key(args):
    """A node with another key, or with none, is named. So is one that a key change waits for."""
    with vsrun.Run(args.build, quick=False, transport=KNET) as run:
        other = os.path.join(run.cluster.dir, "other-key")
        write_key(other)
        set_totem(run, [2], keyfile=other)
        set_totem(run, [3], crypto_cipher="none", crypto_hash="none")
        run.cluster.start()
        for node, others in ((1, "2, 3"), (2, "1, 3"), (3, "1, 2")):
            diagnoses(run, node, f"Packets from nodes? {others} cannot be authenticated.* Copy")
        run.cluster.wait_log(1, "Packets from node 2 cannot be authenticated")
        run.cluster.stop(2, 3)
        set_totem(run, [2, 3])
        run.up(2, 3)
        ring = ring_of(run)
        set_totem(run, [1, 2], keyfile=other)
        reload_all(run)
        diagnoses(run, 1, "A key change waits for node 3")
        set_totem(run, [3], keyfile=other)
        reload_all(run)
        wait_logged(run, run.nodes, "Key change: this node sends", 1)
        if ring_of(run) != ring:
            raise vsrun.Failed("the ring has changed")


def await_gcm_traffic(run, node):
    before = run.figures(node)["knet.rx_gcm"]
    vsrun.wait_for(lambda: run.figures(node)["knet.rx_gcm"] > before + 20, 60,
                   f"node {node} gets nothing with AES-GCM")


def gcm_node_by_node(args):
    """Under load, AES-GCM is turned on and off by one reload for each node."""
    with vsrun.Run(args.build, quick=False, transport=netns.Knet(2, "openssl", "rr")) as run:
        run.up()
        for i in run.nodes:
            run.client(i, *LIGHT)
        run.clients_have(100, 60)
        ring = ring_of(run)
        for nodes in ([1], [1, 2], [1, 2, 3], [2, 3], [3], []):
            for i, node in run.cluster.nodes.items():
                run.cluster.set_conf(i, run.cluster.conf(node) + (GCM if i in nodes else ""))
            reload_all(run)
            for i in run.nodes:
                await_gcm(run, i, wanted=i in nodes,
                          active=[k for k in nodes if k != i and i in nodes],
                          declined=[k for k in run.nodes if k not in nodes and i in nodes])
            if nodes == [1, 2]:
                diagnoses(run, 1, "crypto_gcm is not in effect with node 3: the setting is off")
                expect("AES-GCM: node 2: in effect" in coronet(run, 1, "status"), "no such line")
                expect(run.figures(3)["knet.rx_gcm"] == 0, "node 3 has opened AES-GCM")
            if len(nodes) > 1:
                await_gcm_traffic(run, nodes[-1])
        expect(count_refused(run, run.nodes) == 0, "the changes have cost packets")
        expect(ring_of(run) == ring, f"the ring has changed:\n{run.cluster.log_text(1)[-3000:]}")
        run.finish()
        return run.verdict()


def gcm_beside_corosync(args):
    """Corosync reads the same file, and shares a ring with two nodes that use AES-GCM."""
    with vsrun.Run(args.build, quick=False, transport=KNET, kind=kinds_of(args, (2,)),
                   extra=GCM) as run:
        run.up()
        for i in run.nodes:
            run.client(i, *LIGHT)
        await_gcm(run, 1, active=[3], corosync=[2])
        diagnoses(run, 1, "crypto_gcm is not in effect with node 2: Corosync lacks it")
        await_gcm_traffic(run, 3)
        keep_going(run)
        run.finish()
        return run.verdict()


def session_keys(key, recorded):
    """The AES-GCM keys that the recorded pings offer under this cluster key."""
    extracted = hmac.digest(b"coronet aes-gcm 1", key, "sha256")
    found = set()
    for source, _, data in recorded:
        if len(data) != 160 or hmac.digest(key, data[:-32], "sha256") != data[-32:]:
            continue
        clear = subprocess.run(["openssl", "enc", "-d", "-aes-256-cbc", "-K", key[:32].hex(),
                                "-iv", data[:16].hex()], input=data[16:-32], check=True,
                               capture_output=True).stdout
        if clear[1] == 0x81:
            found |= {hmac.digest(extracted, clear[at:at + 16] + struct.pack("!IBB", source, 32, 1),
                                  "sha256") for at in (36, 60)}
    return found | {extracted}


def memory_of(pid):
    """The written pages of a process: those that a core dump would hold, and the rest."""
    dumped, rest = [], []
    with open(f"/proc/{pid}/smaps", encoding="ascii") as f:
        maps = re.findall(r"(?ms)^(\w+)-(\w+) rw.*?^VmFlags: (.*?)$", f.read())
    with open(f"/proc/{pid}/mem", "rb") as mem, open(f"/proc/{pid}/pagemap", "rb") as pagemap:
        for start, end, flags in maps:
            pages = range(int(start, 16), int(end, 16), PAGE)
            if len(pages) * PAGE > 1 << 30:
                continue  # a sanitizer's shadow
            entries = os.pread(pagemap.fileno(), 8 * len(pages), pages.start // PAGE * 8)
            (rest if "dd" in flags.split() else dumped).extend(
                os.pread(mem.fileno(), PAGE, page)
                for page, (entry,) in zip(pages, struct.iter_unpack("Q", entries))
                if entry >> 62)  # present or swapped out
    return b"".join(dumped), b"".join(rest)


def holds(data, key):
    """Whether any of the key's blocks of 16 bytes is in the data; AES schedules begin with one."""
    return any(key[at:at + 16] in data for at in range(0, len(key) - 15, 16))


def places(run, node):
    """{name: bytes} of everything in which a node's key must not be."""
    at = run.cluster.nodes[node]
    at.daemon.send_signal(signal.SIGUSR2)
    run.cluster.wait_log(node, "Flight recorders written")
    found = {" ".join(argv): coronet(run, node, *argv).encode() for argv in (
        ["status", "--json"], ["stats"], ["diagnose"], ["config", "show", at.conf],
        ["conf", "print", at.conf], ["conf", "check", at.conf],
        ["conf", "diff", at.conf, at.conf + ".old"])}
    found["cmap"] = run.cluster.run(node, ["corosync-cmapctl"],
                                    env=at.kind.load_env()).stdout.encode()
    for folder, _, names in os.walk(at.dir):
        for path in (os.path.join(folder, name) for name in names):
            if os.path.isfile(path) and not path.startswith(at.conf):
                with open(path, "rb") as f:
                    found[path] = f.read()
    with open(f"/proc/{at.daemon.pid}/task/{at.daemon.pid}/children", encoding="ascii") as f:
        found["the watcher"] = b"".join(memory_of(int(f.read())))
    found["a core dump"] = memory_of(at.daemon.pid)[0]
    return found


def configure_key(run, as_text):
    """Gives all nodes a new key, in their configuration or in the key file. Returns it."""
    key = os.urandom(100).hex().encode() if as_text else write_key(run.cluster.keyfile)
    for node in run.cluster.nodes.values():
        text = run.cluster.conf(node)
        os.rename(node.conf, node.conf + ".old")
        run.cluster.set_conf(
            node.id, re.sub("keyfile: .*", f"key: {key.decode()}", text) if as_text else text)
    return key


def secrecy(args):
    """Starts with a key in the configuration, changes to a key file, and back."""
    with vsrun.Run(args.build, nodes=2, quick=False, transport=KNET, totem=RECORDABLE,
                   extra=GCM) as run:
        node = run.cluster.nodes[1]
        keys = [configure_key(run, as_text=True)]
        recorder = Recorder(run.nodes)
        run.up()
        started = memory_of(node.daemon.pid)[0]
        for n in (1, 2):
            keys.append(configure_key(run, as_text=n == 2))
            reload_all(run)
            wait_logged(run, run.nodes, "Key change: this node sends", n)
        wait_logged(run, run.nodes, "Key change: complete", 1)
        found = places(run, 1)
        secret = memory_of(node.daemon.pid)[1]
        recorder.stop()
        derived = session_keys(keys[-1] + b"\0", recorder.recorded)
        expect(any(holds(secret, key) for key in derived), "no derived key is in secret memory")
        found["a core dump after the start"] = started
        found["the wire"] = b"".join(data for _, _, data in recorder.recorded)
        leaks = [name for name, data in found.items()
                 if any(holds(data, key) for key in (*keys, *derived))]
        if leaks:
            raise vsrun.Failed(f"a key is in: {', '.join(leaks)}")
        if b"totem.key (str) = (secret)" not in found["cmap"]:
            raise vsrun.Failed(f"cmap has no totem.key: {found['cmap']}")
        kept = [holds(secret, key) for key in keys]
        if kept != [False, False, True]:
            raise vsrun.Failed(f"secret memory should hold only the last key: {kept}")
        return f"{len(found)} places, {sum(map(len, found.values())) >> 20} MiB"


def secrecy_of_refused_files(args):
    """The daemon outlives a reload that it refuses, and must not keep the key of that file.
    iconv converts a file of UTF-16 by way of UTF-32."""
    with vsrun.Run(args.build, nodes=1, quick=False, transport=KNET, totem=RECORDABLE) as run:
        node, key = run.cluster.nodes[1], os.urandom(100).hex()
        run.up()
        for data, error in ((f"totem {{\nkey = {key}\n}}\n".encode(), "after a key"),
                            (f"totem {{\nkey: {key}\n}}\n".encode("utf-16")[:-1], "nor valid UTF")):
            with open(node.conf, "wb") as f:
                f.write(data)
            reload_all(run)
            wait_logged(run, run.nodes, error, 1)
            dump = memory_of(node.daemon.pid)[0]
            for encoding in ("utf-8", "utf-16-le", "utf-32-le"):
                pieces = (key[at:at + 16].encode(encoding) for at in range(0, len(key) - 15, 16))
                expect(not any(piece in dump for piece in pieces),
                       f"a core dump has the key in {encoding} after {error!r}")


def main():
    args = vsrun.arguments(__doc__)
    parts = [("packets without the key", lambda a: without_the_key(a, GCM)),
             ("replays", lambda a: replays(a, GCM)),
             ("key change", lambda a: key_change(a, extra=GCM)),
             ("key change beside Corosync", lambda a: key_change(a, corosync=(2,))),
             ("wrong key", wrong_key), ("secrecy", secrecy),
             ("secrecy of refused files", secrecy_of_refused_files),
             ("AES-GCM node by node", gcm_node_by_node),
             ("AES-GCM beside Corosync", gcm_beside_corosync)]
    if args.full:
        parts += [("packets without the key, CBC", without_the_key), ("replays, CBC", replays),
                  ("key change, CBC", key_change),
                  ("replays, hash only", lambda a: replays(a, crypto_cipher="none")),
                  ("key change beside two of Corosync", lambda a: key_change(a, corosync=(2, 3)))]
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()
