#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Where a client connects: lists as people type them, names that come, move or get no answer, and
an address that leads to another group."""

import contextlib
import json
import os
import socket
import subprocess

import harness  # noqa: F401
import lone_service
import python_programs
import vsrun
from chain import PATIENCE, PORT
from checks import expect_equal
from commands import Command
from console import Console

NXDOMAIN = b"\x81\x83"  # the flags of such an answer


def typed_lists(g):
    """Only the last address serves."""
    good, closed = g.addresses(), f"{g.ip(1)}:1"
    for between in (",\n", "\r\n", ",\t", " ; ", "\r", ",\u00a0", "\u200b,", "  # the old one\n",
                    "', \""):
        client = g.connect(to=f"\ufeff{closed}{between}{good}\n", read_only=1)
        expect_equal("threads for numeric addresses", client.ask("threads"), "none")
        client.close()
    for bad, cause in (("node", "port is missing"), ("node: 7100", "port is missing"),
                       ("[::1]", "port is missing"), ("node:71OO", "not such a number"),
                       ("node:65536", "not such a number"),
                       ("tcp://node:7100", "scheme"), ("::1:7100", "brackets"),
                       ("a:7100|b:7100", "commas"), ("[node:7100", "ASCII letters"),
                       ("node\u20131:7100", "ASCII letters"), ("[::g]:7100", "no IPv6 address"),
                       ("10.0.0.300:7100", "no IPv4 address"), ("10.0.0.010:7100", "leading zero"),
                       ("n" * 300 + ":7100", "too long"), (f"{closed} " * 64, "more than 64")):
        g.refuses("CS_ERR_INVALID_PARAM", cause, to=f"{good},{bad}")
    g.refuses("CS_ERR_INVALID_PARAM", "is empty", to=",\n")


@contextlib.contextmanager
def private_resolver(g, sources, server=None):
    """Gives this script's own /etc/hosts. The name server is on its loopback: the socket `server`,
    or one that never answers."""
    files = {"hosts": "", "nsswitch.conf": f"hosts: {sources}\n", "host.conf": "multi on\n",
             "resolv.conf": "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n"}
    with contextlib.ExitStack() as stack:
        server = server or stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        server.bind(("127.0.0.1", 53))
        for name, text in files.items():
            subprocess.run(["mount", "--bind", g.secret(name, text), f"/etc/{name}"], check=True)
            stack.callback(subprocess.run, ["umount", "--lazy", f"/etc/{name}"], check=True)
        yield g.dir / "hosts"


def changing_names(g):
    """One client's name moves, and the other's was missing. Then the names vanish."""
    moved = g.ip(1) + "0"
    g.cluster.nodes[1].ip("addr", "add", f"{moved}/24", "dev", "eth0")
    with private_resolver(g, "files") as hosts:
        g.refuses("CS_ERR_NAME_NOT_FOUND", "late:7100 cannot be resolved", to="late:7100")
        hosts.write_text(f"{g.ip(1)} mover\n" + "".join(f"127.0.1.{n} many\n" for n in range(99)))
        g.connect(to=f"many:1,{g.addresses()}", read_only=1).close()
        clients = [g.connect(to=f"mover:{PORT}"), g.connect(to=f"late:{PORT},{g.addresses()}")]
        g.restart(listen=f"{moved}:{PORT}")
        clients[0].explains(f"mover at {g.ip(1)} port {PORT}")
        clients[1].explains(f"late:{PORT} cannot be resolved")
        hosts.write_text(f"{moved} mover late\n")
        for client in clients:
            client.works()
        hosts.write_text("")
        g.restart()
        for client in clients:
            client.works().close()


def silent_name_server(g):
    """It would hold a look-up for longer than this test waits."""
    with private_resolver(g, "files dns") as hosts:
        hosts.write_text(f"{g.ip(1)} known\n")
        g.refuses("CS_ERR_NAME_NOT_FOUND", "has not answered", to="silent:1", connect_ms=200)
        clients = [lone_service.Probe(g, to=to) for to in (
            f"{g.addresses()},silent:1", f"silent:1,known:{PORT}")]
        for client in clients:
            client.says("success").works()
        g.restart()
        for client in clients:
            client.works().close()


def late_answer(g):
    """The name server answers while the client is connected, and then the session ends."""
    def look_up_has_ended():
        with contextlib.suppress(BlockingIOError):
            query, sender = server.recvfrom(512, socket.MSG_DONTWAIT)
            server.sendto(query[:2] + NXDOMAIN + query[4:], sender)
        return len(os.listdir(f"/proc/{client.process.pid}/task")) == 1

    with socket.socket(type=socket.SOCK_DGRAM) as server, private_resolver(g, "dns", server):
        client = g.connect(to=f"{g.addresses()},late:{PORT}").works()
        vsrun.wait_for(look_up_has_ended, PATIENCE, "the look-up does not end")
        sessions = json.loads(g.admin(1, "sessions", "--json", "ledger"))["sessions"]
        g.admin(1, "end-session", "ledger", str(sessions[-1]["session"]))
        client.says("CS_ERR_NOT_EXIST", "cannot be resolved: Name or service not known").close()


def start_book(g):
    """Another group, with the same keys."""
    if not (g.dir / "book").exists():
        g.admin(1, "create", "order_book", f"{g.dir}/book")
    book = Console("the book", g.cluster.popen(
        1, [f"{g.build}/apps/examples/order_book", "1", "--dir", f"{g.dir}/book",
            "--listen", ":7101", "--key", g.key, "--read-key", g.read_key],
        text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    book.wait_ready(1)
    return book


def second_connection(g):
    """A mirror connects again for a new snapshot, and finds no name, or another group first."""
    book = start_book(g)
    here = ("nsenter", f"--target={os.getpid()}", "--mount", "--net")
    with private_resolver(g, "files") as hosts:
        hosts.write_text(f"{g.ip(1)} brief\n")
        mirrors = [Command(g, "mirror", g.dir / f"mirror{n}", to=to, prefix=here).says("follows it")
                   for n, to in enumerate((f"brief:{PORT}", f"book:7101,{g.addresses()}"))]
        hosts.write_text(f"{g.ip(1)} book\n")
        first = set((g.dir / "mirror1").glob("snapshot-*"))
        g.call(count=600, size=131072)
        mirrors[0].says("cannot be resolved")
        vsrun.wait_for(lambda: set((g.dir / "mirror1").glob("snapshot-*")) - first, PATIENCE,
                       mirrors[1].text)
        g.restart()
        mirrors[0].says("serves now")
    for process in (*mirrors, book):
        process.kill()


def other_group(g):
    """The first address leads to another group."""
    book = start_book(g)
    index = book.status()["index"]
    other = f"{g.ip(1)}:7101"
    both = f"{other},{g.addresses()}"
    g.refuses("CS_ERR_FAILED_OPERATION", "another group", to=other, group="ledger")
    g.refuses("CS_ERR_INVALID_PARAM", "`group`", group="")
    g.refuses("CS_ERR_INVALID_PARAM", "rebuild the program", shorter_by=32)
    clients = [g.connect(to=both, group="ledger").works(), g.connect(to=f"{g.addresses()},{other}")]
    g.kill(1)
    for client in clients:
        client.explains("another group")
    g.start()
    for client in clients:
        client.works().close()
    python_programs.run(g, "follower_of_own_group", other)
    Command(g, "dump", "--follow", "--group=ledger", to=both).says('"request"').kill()
    Command(g, "mirror", g.dir / "backup", "--once", "--group=ledger", "--timeout", PATIENCE,
            to=both).ends(0)
    expect_equal("the other group's last write", book.status()["index"], index)
    book.kill()


if __name__ == "__main__":
    lone_service.main(__doc__, typed_lists, changing_names, silent_name_server, late_answer,
                      other_group, full=[second_connection])
