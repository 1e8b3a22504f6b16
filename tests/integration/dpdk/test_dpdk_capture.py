#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet dpdk capture` under a flood: what its file holds on a DPDK port, on AF_XDP, on two
encrypted links and in an embedded node, and that no fault of its reader or its disk harms the ring.

tests/interop/test_wireshark_dpdk.py opens a capture in tshark. The long form also has a reader that
stalls through Ctrl-C, and AF_XDP with a key.
"""

import os
import signal
import socket
import struct
import subprocess
import sys
import time

import harness  # noqa: F401
import dpdk_capture as capture
import embedded_nodes
import isolate
import netns
import users
import vsrun
from checks import expect, expect_equal
from dpdk_ring import has_dpdk

# More packets than a capture can hold for a reader that stalls.
OVERFLOW = 25000
# A window that the packet sockets' queues hold, so that a busy host loses no frame.
TOTEM = {"idle": "block", "window_frames": 128}


def pair(args, kind=None, **cluster):
    """Node 1 bypasses the kernel, node 2 does not."""
    kinds = {1: kind or netns.CoronetDpdk.of_build(args.build),
             2: netns.Coronet.of_build(args.build)}
    return vsrun.Run(args.build, 2, TOTEM, seed=args.seed, kind=kinds, **cluster)


def refuses(run, node, text, *args, prefix=(), status=2):
    done = run.cluster.run(node, [*prefix, *capture.argv(run, *args)], check=False)
    expect(done.returncode == status and text in done.stderr,
           f"{args}: status {done.returncode}: {done.stderr}")


def shows_the_wire(run):
    """Each packet has its direction, its time and all its bytes, and none appears twice."""
    began = time.time()
    with capture.costs_no_frame(run):
        proc, path = capture.start_file(run)
        capture.let_pass(run, 3000)
        got = capture.finish(proc, path, interrupt=True)
    times = [p.time for p in got.packets]
    expect(began <= times[0] < times[-1] <= time.time() and times == sorted(times),
           f"times from {times[0]} to {times[-1]} in a capture that began at {began}")
    expect(all(len(p.data) == p.length for p in got.packets), "a packet is cut")
    own = socket.inet_aton(run.cluster.nodes[1].addr)
    for direction, at in ((capture.IN, 30), (capture.OUT, 26)):
        data = [p.data for p in got.packets if p.direction == direction and capture.TEXT in p.data]
        expect(len(data) > 10 and {d[at:at + 4] for d in data} == {own},
               f"{len(data)} packets of the flood in direction {direction}")
    sent = [p.data for p in got.packets if p.direction == capture.OUT and capture.TEXT in p.data]
    expect_equal("distinct packets sent", len(set(sent)), len(sent))
    expect_equal("the file's mode", os.stat(path).st_mode & 0o777, 0o600)
    return f"{len(got.packets)} packets, {got.dropped} dropped"


def limits(run):
    got = capture.finish(*capture.start_file(run, "-c", 500, "-s", 61, "--port", 0))
    expect_equal("packets", len(got.packets), 500)
    expect(all(len(p.data) == min(p.length, 61) for p in got.packets) and
           any(p.length > 1000 for p in got.packets), "the snap length is not kept")
    expect(capture.finish(*capture.start_file(run, "--duration", 0.2)).packets, "no packet")


def stalled_reader(run):
    """The copies that nobody reads are dropped, and the file and the command count them."""
    proc = capture.start(run, "-w", "-", stdout=subprocess.PIPE)
    capture.let_pass(run, OVERFLOW)
    refuses(run, 1, "another capture is running", "-w", os.devnull)
    proc.send_signal(signal.SIGINT)
    got = capture.parse(proc.stdout.read())
    expect_equal("captured and dropped", capture.end(proc)[:2], (len(got.packets), got.dropped))
    expect(got.dropped and got.seen == len(got.packets) + got.dropped, f"{got.dropped} dropped")


def full_disk(run):
    folder = os.path.join(run.cluster.dir, "small")
    os.mkdir(folder)
    script = (f'mount -t tmpfs -o size=256k small {folder} && "$@" -w {folder}/f; status=$?; '
              f"cp {folder}/f {folder}.pcapng; exit $status")
    capture.wait_until_over(run)
    captured, _, said = capture.end(run.cluster.popen(
        1, ["unshare", "-m", "sh", "-c", script, "sh", *capture.argv(run)],
        stderr=subprocess.PIPE), status=2)
    expect("No space left" in said, said)
    expect_equal("packets on the disk", len(capture.read(folder + ".pcapng").packets), captured)


def faults(args):
    with pair(args) as run:
        run.up()
        with capture.flood(run):
            text = shows_the_wire(run)
            with capture.costs_no_frame(run):
                limits(run)
                stalled_reader(run)
                full_disk(run)
                proc = capture.start(run, "-w", "-", stdout=subprocess.PIPE)
                proc.stdout.read(100000)
                proc.stdout.close()
                capture.end(proc)
                capture.start(run, "-w", os.devnull).kill()
                if args.full:
                    proc = capture.start(run, "-w", "-", stdout=subprocess.PIPE)
                    capture.let_pass(run, OVERFLOW)
                    expect("stalled" in capture.end(proc, 2, interrupt=True)[2], "no reason")
                proc, path = capture.start_file(run, "-s", 64)
                run.cluster.nodes[1].daemon.send_signal(signal.SIGHUP)
                run.cluster.wait_log(1, "(?i)reload")
                capture.let_pass(run, 1000)
                capture.finish(proc, path, interrupt=True)
            proc = capture.start(run, "-w", "-", stdout=subprocess.PIPE)
            capture.let_pass(run, OVERFLOW)
            run.stop()
        got = capture.parse(proc.stdout.read())
        captured, _, said = capture.end(proc, status=2)
        expect(captured == len(got.packets) and "last packets are missing" in said, said)
        expect("capture.sock" not in os.listdir(run.cluster.nodes[1].run_dir), "a socket is left")
        return text


def bad_request(run, request):
    """The error with which the daemon answers."""
    capture.wait_until_over(run)
    with socket.socket(socket.AF_UNIX) as s:
        s.settimeout(30)
        s.connect(os.path.join(run.cluster.nodes[1].run_dir, "capture.sock"))
        s.send(request)
        return struct.unpack("=II", s.recv(8))[1]


def refusals(args):
    with pair(args) as run:
        run.up()
        path = os.path.join(run.cluster.dir, "earlier")
        with open(path, "w", encoding="ascii") as f:
            f.write("kept")
        refuses(run, 1, "no port 1", "-w", path, "--port", 1)
        refuses(run, 2, "tcpdump", "-w", path)
        expect_equal("size of the file after refusals", os.path.getsize(path), 4)
        refuses(run, 1, "cannot open /none/f", "-w", "/none/f")
        for bad in (("-c", 0), ("-c", -1), ("-s", 13), ("--duration", "nan"), ("--port", "x")):
            refuses(run, 1, f'not "{bad[1]}"', "-w", path, *bad, status=1)
        for request in (b"x", bytes(24), struct.pack("=4IQ", 0x31504e43, 0, 1, 0, 0)):
            expect_equal("error", bad_request(run, request), 71)
        # Without its socket the daemon is what an older one is.
        os.unlink(os.path.join(run.cluster.nodes[1].run_dir, "capture.sock"))
        refuses(run, 1, "mirror port", "-w", path)
        run.stop()


def other_user(args):
    """A client of a uidgid section may not capture, even if the socket's mode lets it connect."""
    if not users.can_change_user():
        raise vsrun.NotRun("a second user needs root")
    with pair(args, extra=f"uidgid {{\n\tuid: {users.NOBODY}\n}}\n") as run:
        run.up(1)
        os.chmod(isolate.directory(), 0o755)
        nobody = users.as_user(users.NOBODY, [])
        run.cluster.run(1, [*nobody, capture.argv(run)[0], "dpdk", "ports"])
        for mode in (0o600, 0o666):
            path = os.path.join(run.cluster.nodes[1].run_dir, "capture.sock")
            expect_equal("the socket's mode", os.stat(path).st_mode & 0o777, 0o600)
            os.chmod(path, mode)
            refuses(run, 1, "only root and the daemon's user", "-w", os.devnull, prefix=nobody)
        run.stop()


def af_xdp(args):
    """A capture also goes on through a reset of the port, and ends whole when the daemon stops."""
    with pair(args, netns.CoronetXdp.of_build(args.build)) as run:
        run.up()
        with capture.flood(run):
            before = run.figures(1)["dpdk.0.rx_bypass"]
            text = shows_the_wire(run)
            expect(run.figures(1)["dpdk.0.rx_bypass"] > before + 100, "nothing was bypassed")
        proc, path = capture.start_file(run)
        run.cluster.nodes[1].replug(same_station=True)
        vsrun.wait_for(lambda: run.figures(1)["dpdk.0.resets"], 60, "the port is not reset")
        run.wait()
        reset_at = time.time()
        with capture.flood(run):
            run.stop()
        expect(any(p.time > reset_at and capture.TEXT in p.data
                   for p in capture.finish(proc, path).packets), "no packet after the reset")
        return text


def sealed_ways(run):
    """The ports and directions of the long packets in a capture, which must have no plaintext. The
    reader stalls, so that late copies would be plaintext."""
    proc = capture.start(run, "-w", "-", "-c", 6000, stdout=subprocess.PIPE)
    capture.let_pass(run, 6000)
    data = proc.stdout.read()
    capture.end(proc)
    expect(capture.TEXT[:16] not in data, "the capture has plaintext")
    return {(p.port, p.direction) for p in capture.parse(data).packets if p.length > 1000}


def keyed(cls, gcm):
    """knet opens and seals in place."""
    def part(args):
        kind = cls.of_build(args.build)
        kind.second["idle"] = "block"
        kind.dpdk["memory"] = 192 if kind.xdp else 96
        with pair(args, kind, extra=f"coronet {{\n\tcrypto_gcm: {gcm}\n}}\n",
                  transport=netns.Knet(links=2, crypto="openssl", mode="active")) as run:
            run.up()
            vsrun.wait_for(lambda: run.figures(1)["dpdk.1.rx_packets"] > 10, 60, "no second link")
            with capture.flood(run):
                # A few milliseconds may have the messages of one sender only.
                unseen = {(f"port{n}", d) for n in (0, 1) for d in (capture.IN, capture.OUT)}
                vsrun.wait_for(lambda: unseen.difference_update(sealed_ways(run)) or not unseen,
                               60, "a port or a direction of the flood is never captured")
                got = capture.finish(*capture.start_file(run, "--port", 1, "-c", 100))
                expect_equal("ports", got.ports, ["port1"])
            expect_equal("AES-GCM is used", run.figures(1)["knet.rx_gcm"] > 0, gcm == "yes")
            run.stop()
    return part


def embedded(args):
    """The node is closed during a capture, and the one that opens next serves another."""
    ready = "ready to provide service"
    with embedded_nodes.three(args, dpdk=True) as run:
        run.up()
        for _ in range(2):
            proc, path = capture.start_file(run)
            embedded_nodes.answers(run, "left")
            opened = embedded_nodes.said(run, ready)
            run.cluster.nodes[1].daemon.send_signal(signal.SIGUSR2)
            expect_equal("directions", {p.direction for p in capture.finish(proc, path).packets},
                         {capture.IN, capture.OUT})
            vsrun.wait_for(lambda n=opened: embedded_nodes.said(run, ready) > n,
                           30, "no second start")
            run.wait()
        run.stop()


def main():
    args = vsrun.arguments(__doc__)
    if not has_dpdk(args.build):
        print("this build has no DPDK")
        sys.exit(77)
    parts = [("faults", faults), ("refusals", refusals), ("another user", other_user),
             ("AF_XDP", af_xdp), ("key, AES-GCM", keyed(netns.CoronetDpdk, "yes")),
             ("key, CBC", keyed(netns.CoronetDpdk, "no")), ("embedded", embedded)]
    if args.full:
        parts.append(("key, AF_XDP", keyed(netns.CoronetXdp, "yes")))
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()
