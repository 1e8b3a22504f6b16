#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet serve` follows a cluster through faults, keeps names as text, refuses bad requests
without involving the daemon, and needs no privileges."""

import contextlib
import os
import re
import select
import socket
import subprocess
import sys
import time

import harness  # noqa: F401
import isolate
import served
import vsrun
from checks import expect
from clusterconf import Knet
from served import NAME, NAME_SHOWN, ROOT, Server
from users import can_change_user

PEER2 = '{peer="2",peer_name="<b>\\"\\\\?"}'
PEER3 = '{peer="3",peer_name="node3"}'
NOBODY, MONITOR = 65534, 4711


def positive(value):
    return value > 0


def check_series(run, server):
    """Every series has a help text, and is either one of `coronet stats` or in the reference."""
    text = server.get("/metrics")[1]
    families = set(re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M))
    stats = run.cluster.run(1, [served.program(run.build), "stats", "--prometheus"]).stdout
    old = set(re.findall(r"^# TYPE (\w+) (\w+)$", stats, re.M))
    with open(os.path.join(ROOT, "docs/reference/metrics.md"), encoding="utf-8") as f:
        documented = set(re.findall(r"^\| `(coronet_\w+)[^`]*` \| (\w+) \|", f.read(), re.M))
    expect(families == old | documented, f"series that differ: {families ^ (old | documented)}")
    explained = set(re.findall(r"^# HELP (\w+) \S+ \S", text, re.M))
    expect(explained == {name for name, _ in families},
           f"no help text: {sorted({name for name, _ in families} - explained)}")


def healthy(run, server):
    run.client(1, "--rate", 200)
    served.start_slow_reader(run, 2)
    group = served.GROUP_SHOWN.replace("\\", "\\\\").replace('"', '\\"')
    server.wait_metrics({
        "coronet_up": 1, "coronet_quorate": 1, "coronet_members": 3, "coronet_votes": 3,
        f"coronet_peer_member{PEER2}": 1, f"coronet_peer_rtt_seconds{PEER3}": positive,
        f"coronet_peer_messages_total{PEER2}": positive,
        f'coronet_link_up{PEER3[:-1]},link="0",address="10.77.0.3"}}': 1,
        f'coronet_slow_readers{{group="{group}"}}': 1,
        "coronet_delivery_latency_seconds_count": lambda n: n > 20,
        "coronet_token_interval_seconds_count": positive})
    status = server.json()
    expect(status["member"][1]["name"] == NAME_SHOWN and
           status["slow_readers"][0]["group"] == served.GROUP_SHOWN, f"names: {status}")
    vsrun.wait_for(lambda: any(point["sent"] > 0 and point["latency_mean_us"]
                               for point in server.json("/timeline.json")["points"]), 60,
                   "the timeline shows no messages")
    check_series(run, server)


def faults(args):
    """It starts before the daemon, and outlives it."""
    with served.cluster(args) as run, Server(args.build, run.cluster.nodes[1].run_dir) as server:
        served.rename(run, 2, NAME)
        expect(server.metrics() == {"coronet_up": 0}, f"without a daemon: {server.metrics()}")
        expect(server.get("/status.json")[0].status == 503 and
               "no daemon" in server.json()["error"], f"without a daemon: {server.json()}")
        run.up()
        healthy(run, server)
        run.cluster.kill(2, 3)
        server.wait_metrics({"coronet_quorate": 0, "coronet_members": 1, "coronet_healthy": 0,
                             f"coronet_peer_member{PEER3}": 0,
                             'coronet_findings{kind="missing"}': 2})
        changes = server.json()["changes"]
        # A ring of one can form within one turn of the control loop, and so in no time.
        expect({2, 3} <= {node for change in changes for node in change["failed"]} and
               changes[0]["members"] == 1 and
               0 < max(change["formation_us"] for change in changes) < 60e6 and
               abs(changes[0]["time_ms"] / 1000 - time.time()) < 120, f"changes: {changes}")
        run.cluster.kill(1)
        server.wait_metrics({"coronet_up": 0})
        run.cluster.start(1)
        server.wait_metrics({"coronet_up": 1, "coronet_members": 1})
        if args.full:
            run.cluster.pause(1)
            server.wait_metrics({"coronet_up": 0})
            expect("does not answer" in server.json()["error"], f"paused: {server.json()}")


def links(args):
    """One of knet's two links fails."""
    def series(name, link):
        return f'coronet_link_{name}{{peer="2",peer_name="node2",link="{link}",' \
               f'address="10.77.{link}.2"}}'
    with served.cluster(args, 2, transport=Knet(links=2)) as run:
        run.up()
        with Server(args.build, run.cluster.nodes[1].run_dir) as server:
            server.wait_metrics({series("active", 0): 1, series("up", 1): 1,
                                 series("rtt_seconds", 1): positive})
            check_series(run, server)
            run.cluster.silence(2, 0)
            server.wait_metrics({series("up", 0): 0, series("failures_total", 0): positive,
                                 series("active", 1): 1})


def answer(connection):
    """The status of a response; None if the server hangs up without one."""
    with connection, contextlib.suppress(ConnectionError):
        line = connection.makefile("rb").readline()
        return int(line.split()[1]) if line else None
    return None


def ask(server, request):
    connection = socket.create_connection(server.address, timeout=60)
    with contextlib.suppress(ConnectionError):  # it may refuse before it has read all
        connection.sendall(request.encode())
    return answer(connection)


def bad_requests(server):
    def request(line="GET /metrics", host="localhost:1", headers=""):
        return f"{line} HTTP/1.1\r\nHost: {host}\r\n{headers}\r\n"
    cases = [
        (request(), {200}),
        (request("HEAD /", host="[::1]:1"), {200}),
        (request("GET /../../etc/passwd"), {404}),
        (request("POST /metrics"), {405}),
        (request(headers="Content-Length: 1000000000\r\n"), {413}),
        (request(headers="Transfer-Encoding: chunked\r\n"), {413}),
        (request(host="127.0.0.1.example.org"), {421}),
        (request("GET http://localhost/metrics", host="example.org"), {200}),
        (request("GET HTTP://127.0.0.1:1"), {200}),
        (request("GET http://example.org/metrics"), {421}),
        (request(headers=f"X: {'x' * 8192}\r\n"), {431}),
        (request(headers=f"X: {'x' * 1000000}\r\n"), {431, None}),
        (request(f"GET /{'x' * 1000000}"), {414, None}),
        ("nonsense\r\n\r\n", {400, None}),
    ]
    for text, wanted in cases:
        got = ask(server, text)
        expect(got in wanted, f"{text[:80]!r}: {got}, not {wanted}")


def slow_requests(server):
    """More idle connections than it keeps lock nobody out, and dripping bytes gains no time."""
    idle = [socket.create_connection(server.address, timeout=60) for _ in range(200)]
    expect(server.get("/metrics")[0].status == 200, "idle connections lock others out")
    dripping = socket.create_connection(server.address, timeout=60)
    dripping.sendall(b"GET / HTTP/1.1\r\nX: ")
    for _ in range(300):
        if select.select([dripping], [], [], 0.1)[0]:
            break
        with contextlib.suppress(ConnectionError):
            dripping.sendall(b"x")
    else:
        raise vsrun.Failed("a request that drips is not refused")
    expect(answer(dripping) in (408, None), "a request that drips is answered")
    expect({answer(connection) for connection in idle} == {408}, "idle connections stay open")


def limits(args):
    """A stand-in for the daemon counts connections: one a second, whatever is requested."""
    folder = os.path.join(isolate.directory(), "c-limits")
    os.mkdir(folder)
    with socket.socket(socket.AF_UNIX) as daemon:
        daemon.bind(os.path.join(folder, "status.sock"))
        os.chmod(daemon.getsockname(), 0o666)
        daemon.listen(1000)
        began = time.monotonic()
        with Server(args.build, folder) as server:
            bad_requests(server)
            slow_requests(server)
            page, _ = server.get("/")
            expect("default-src 'none'" in page.headers["Content-Security-Policy"], page.headers)
            for address, status in (("%s:%d" % server.address, 2), ("127.0.0.1:65536", 1),
                                    ("127.0.0.1", 1), (":80", 1), ("::1:80", 1), ("[]:1", 1)):
                done = subprocess.run([served.program(args.build), "serve", "--listen", address],
                                      capture_output=True, text=True, timeout=60, check=False)
                expect(done.returncode == status and address in done.stderr, f"{done}")
        seconds, connections = time.monotonic() - began, 0
        while select.select([daemon], [], [], 0)[0]:
            daemon.accept()[0].close()
            connections += 1
    expect(1 <= connections <= seconds + 1, f"{connections} connections in {seconds:.1f} s")


# As nobody in one group: prints what the status socket and the clients' socket grant.
PROBE = """
import os, socket, struct, sys
os.setgroups([int(sys.argv[2])]); os.setgid(65534); os.setuid(65534)
for name in ("status.sock", "ipc.sock"):
    with socket.socket(socket.AF_UNIX) as s:
        if s.connect_ex(os.path.join(sys.argv[1], name)) != 0:
            print("closed")
            continue
        fds = s.recvmsg(64, 1024)[1]
        fds = [fd for _, _, data in fds for fd, in struct.iter_unpack("i", data)]
        print("pages" if fds else "refused")
        for fd in fds:
            try:
                os.pwrite(fd, b"x", 0)
                print("writable")
            except PermissionError:
                pass
"""


def privileges(args):
    """Root turns into nobody. The group gives the read-only pages, and no client's rights."""
    if not can_change_user():
        raise vsrun.NotRun("only one user in this namespace")
    groups = os.path.join(isolate.directory(), "group")
    with open(groups, "w", encoding="ascii") as f:
        f.write(f"root:x:0:\ncoronet-monitor:x:{MONITOR}:\n")
    subprocess.run(["mount", "--bind", groups, "/etc/group"], check=True)
    with served.cluster(args, 1) as run:
        run.up()
        folder = run.cluster.nodes[1].run_dir
        with Server(args.build, folder) as server:
            server.wait_metrics({"coronet_up": 1})
            with open(f"/proc/{server.proc.pid}/status", encoding="ascii") as f:
                fields = dict(re.findall(r"^(\w+):\t(\S+)", f.read(), re.M))
            got = [int(fields[key]) for key in ("Uid", "Gid", "CapPrm", "NoNewPrivs")]
            expect(got == [NOBODY, MONITOR, 0, 1], f"user, group, capabilities: {got}")
        for group, wanted in ((MONITOR, "pages\nrefused\n"), (MONITOR + 1, "closed\nrefused\n")):
            done = subprocess.run([sys.executable, "-c", PROBE, folder, str(group)],
                                  capture_output=True, text=True, timeout=60, check=False)
            expect(done.stdout == wanted, f"group {group}: {done.stdout}{done.stderr}")


if __name__ == "__main__":
    os.umask(0o022)
    vsrun.parts(vsrun.arguments(__doc__),
                [("faults", faults), ("links", links), ("limits", limits),
                 ("privileges", privileges)])
