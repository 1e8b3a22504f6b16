#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Clients that are set up wrongly, or misbehave: each gets a clear refusal, while another client of
the same replica goes on. Also the sessions in `coronet groups` and the metrics."""

import contextlib
import itertools
import os
import resource
import socket
import struct
import subprocess

import harness  # noqa: F401
import netns
import served
import vsrun
from chain import PATIENCE, PORT, Chain
from checks import expect, expect_equal
from client_frames import HEADER, frame
from service_load import Load

TLS, CLEAR = 1, 2
HELLO, ATTACH, REQUEST, FOLLOW, PING, WELCOME, ATTACHED, GOODBYE = 1, 2, 3, 5, 6, 32, 33, 42
PONG = 41
FILES, OVERFLOW, CROWD = 128, 3, 300


def hello(version=1, timeout_ms=1000 * PATIENCE):
    return frame(HELLO, struct.pack("=8sII", b"CORONET", version, timeout_ms))


def attach(client):
    return frame(ATTACH, struct.pack("=QQQII64s", client, 1, 0, 2000 * PATIENCE, 0, b""))


class Raw:
    """A connection that sends what the test says."""

    def __init__(self, g, data=b"", node=CLEAR):
        self.socket = socket.create_connection((g.ip(node), PORT), PATIENCE)
        self.input = self.socket.makefile("rb")
        self.socket.sendall(data)
        self.number = 0  # of the last frame

    def read(self, *kinds):
        """The index and the data of the next frame of one of these kinds."""
        while header := self.input.read(HEADER.size):
            length, kind, _, self.number, _, index = HEADER.unpack(header)
            data = self.input.read(length + -length % 8)
            if kind in kinds:
                return index, data
        raise vsrun.Failed(f"the replica has hung up without a frame of {kinds}")

    def is_told(self, words):
        text = self.read(GOODBYE)[1].decode()
        expect(words in text, f"{text!r}, expected {words!r}")

    def is_closed(self):
        with contextlib.suppress(ConnectionResetError):
            self.input.read()

    def close(self):
        self.input.close()
        self.socket.close()


def service(g, node):
    return next((r.get("service", {}) for r in g.shown() if r["node"] == node), {})


def wait_service(g, node, **wanted):
    vsrun.wait_for(lambda: wanted.items() <= service(g, node).items(), PATIENCE,
                   lambda: f"node {node} shows {service(g, node)}, not {wanted}")


def refused(g, says, node=TLS, **options):
    done = g.call(False, to=g.addresses(node), **options)
    expect(done.returncode == 1 and says in done.stderr, f"expected {says!r}: {done}")


def kept_waiting(g, says, node=TLS, **options):
    """The client tries until its timeout, and names only the last cause, which may be a stall."""
    def is_told():
        calls.append(done := g.call(False, to=g.addresses(node), connect_ms=500, **options))
        expect(done.returncode == 1, f"expected {says!r}: {done}")
        return says in done.stderr
    calls = []
    vsrun.wait_for(is_told, PATIENCE, lambda: f"expected {says!r}: {calls[-1]}")


def wrong_settings(g):
    with open(os.open(g.cluster.keyfile, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as f:
        f.write(os.urandom(256))
    refused(g, "has another key", key=g.keygen("other"))
    refused(g, "cluster's key is not for clients", key=g.cluster.keyfile)
    refused(g, "this key only reads", key=g.read_key)
    kept_waiting(g, "a key", key=None)
    refused(g, "cleartext", node=CLEAR)


def malformed(g):
    Raw(g, b"GET /status.json HTTP/1.1\r\nHost: node\r\n\r\n").is_told("different protocols")
    Raw(g, hello(version=2)).is_told("versions")
    Raw(g, hello(timeout_ms=0)).is_told("malformed")
    for bad in (frame(0), frame(999), hello(), frame(ATTACH, bytes(8)), frame(REQUEST, number=1),
                frame(PING, serial=9), frame(FOLLOW, code=7), frame(ATTACHED),
                HEADER.pack(2**32 - 1, REQUEST, 0, 1, 0, 0)):
        Raw(g, hello() + bad).is_told("malformed")
    Raw(g, hello(timeout_ms=100) + frame(PING)[:9]).is_told("silent")
    Raw(g, bytes(range(256)), node=TLS).is_closed()


def never_reads(g):
    """Its requests wait at 16 MiB of replies. Once no more can wait, its session ends.
    A follower that does not read is dropped too."""
    raw = Raw(g, hello() + attach(1), node=1)
    session = raw.read(ATTACHED)[0]
    for number in range(1, 230):
        raw.socket.sendall(frame(REQUEST, bytes(131072), number=number))
    vsrun.wait_for(lambda: g.model().ends.get(session) == OVERFLOW, PATIENCE, "the session lasts")
    raw.is_told("replies were unread")
    follower = Raw(g, hello(timeout_ms=300) + attach(2) + frame(FOLLOW), node=1)
    begun = follower.read(ATTACHED)[0]
    vsrun.wait_for(lambda: any(r["index"] > begun and r["service"]["followers"] == 1
                               for r in g.shown()), PATIENCE, "the follower stays")
    follower.is_told("has read nothing")


def too_many(g):
    """Connections that say nothing keep no client out, and the others are told of the limit."""
    def is_limited():
        """Not if an election has ended the crowd's connections, as after a stall."""
        with contextlib.ExitStack() as crowd:
            answers = [crowd.enter_context(contextlib.closing(Raw(g, hello()))).read(
                WELCOME, GOODBYE)[1] for _ in range(2 * FILES)]
            full = sum(b"limit of connections" in answer for answer in answers)
            done = g.call(False, to=g.addresses(CLEAR), connect_ms=500, key=None)
            seen.append(f"{full} are told of the limit, and then {done}")
            g.working()
            return (FILES < full < 1.5 * FILES and done.returncode == 1
                    and "limit of connections" in done.stderr)

    seen = []
    with contextlib.ExitStack() as silent:
        for _ in range(2 * FILES):
            silent.enter_context(contextlib.closing(Raw(g, node=TLS)))
        g.call(to=g.addresses(TLS))
        vsrun.wait_for(is_limited, PATIENCE, lambda: seen[-1])
    g.call(to=g.addresses(CLEAR), key=None)


def begin(g):
    """Sessions wait for the last voter."""
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    g.cluster.start(*g.nodes)
    resource.setrlimit(resource.RLIMIT_NOFILE, (FILES, limits[1]))
    g.start(TLS)
    g.start(CLEAR, key=None, read_key=None)
    resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    g.start(3, listen=None, key=None, read_key=None)
    g.whole()
    wait_service(g, TLS, begun=False)
    expect_equal("a replica without a service", service(g, 3), {})
    vsrun.wait_for(lambda: "Sessions have not begun" in g.coronet(3, "groups").stdout, PATIENCE,
                   "groups does not say that sessions wait")
    kept_waiting(g, "only when all voters")
    g.kill(3)
    g.start(3)
    g.client_options = {g.hosts[0]: {"to": g.addresses(TLS)},
                        g.hosts[1]: {"to": g.addresses(CLEAR), "key": None}}
    g.start_clients()
    g.whole()


def shown(g):
    wait_service(g, TLS, begun=True, sessions=2, clients=1, followers=1)
    wait_service(g, 3, sessions=2, clients=0, refused=0)
    vsrun.wait_for(lambda: "sessions 2, timers" in (text := g.coronet(1, "groups").stdout)
                   and "clients 1, followers 1, refused" in text, PATIENCE,
                   lambda: g.coronet(1, "groups").stdout)
    labels = f'{{group="ledger",node="{CLEAR}",pid="{g.running[CLEAR].process.pid}"}}'
    with served.Server(g.build, g.cluster.nodes[3].run_dir) as server:
        server.wait_metrics({f"coronet_replica_{name}{labels}": value for name, value in {
            "sessions_begun": 1, "sessions": 2, "clients": 1, "followers": 1,
            "refused_clients_total": lambda n: n >= 10}.items()})


@contextlib.contextmanager
def reachable(args, **settings):
    """A service to which this script can connect. Its state is checked at the end."""
    with Chain(args, **settings) as g:
        subprocess.run(["ip", "addr", "add", f"{netns.PREFIX}.200/24", "dev", netns.BRIDGE],
                       check=True)
        yield g
        index, digest = g.rest()
        expect_equal("the final hash", digest, g.model().hashes[index])


def edges(args):
    with reachable(args, hosts=2) as g:
        begin(g)
        silent = [Raw(g, node=node) for node in (TLS, CLEAR)]
        for step in wrong_settings, malformed, shown:
            step(g)
            g.working()
        for raw in silent:
            raw.is_closed()
        too_many(g)


def no_reading(args):
    """On a lone replica, because the election behind a stall of a peer ends every connection."""
    with reachable(args, nodes=1, client={"key": None},
                   options={"key": None, "read_key": None}) as g:
        g.admin(1, "create", "ledger", g.directory(1))
        g.start()
        g.start_clients()
        g.whole()
        never_reads(g)
        g.working()


def waiting_crowd(args):
    """A replica with a long queue asks for a pause between PINGs. When it hangs, the crowd still
    leaves it."""
    def asks_for_pause():
        """Not if an election has ended the connection, as after a stall."""
        with (contextlib.suppress(vsrun.Failed, ConnectionError),
              contextlib.closing(Raw(g, hello() + attach(next(ids)), node=1)) as raw):
            raw.read(ATTACHED)
            raw.socket.sendall(frame(REQUEST, bytes(8), number=1) + frame(PING))
            raw.read(PONG)
            return raw.number > 0
        return False

    ids = itertools.count(1)
    with reachable(args, rate=0, options={"key": None, "read_key": None, "apply_us": 2000}) as g:
        g.start()
        g.whole()
        crowd = Load(g, key=None, sessions=CROWD, count=1 << 30)
        vsrun.wait_for(asks_for_pause, PATIENCE, "no PONG asks for a pause")
        g.freeze(1)
        vsrun.wait_for(lambda: sum(r["service"]["clients"] for r in g.shown(2)
                                   if r["node"] != 1) == CROWD, PATIENCE, "sessions stay away")
        expect(crowd.process.poll() is None, "a session has ended")
        crowd.kill()
        g.freeze(1, on=False)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("edges", edges), ("no reading", no_reading),
                                           ("waiting crowd", waiting_crowd)])
