#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A connection ends when its key or its CA has gone from either side's files. An empty file admits
nobody, and ends no session. The manual's changes of a key and of the CA cost no session."""

import argparse
import functools
import time
from collections.abc import Callable
from pathlib import Path

import harness  # noqa: F401
import pki
import vsrun
from certified import RULES, Certified
from chain import PATIENCE
from checks import Void, expect, expect_equal, run_parts
from commands import Command
from lone_service import Probe

OTHER_KEY, OTHER_CA = "another key", "is from no CA"
LIFETIME_S = 5


def new_key(g: Certified) -> str:
    return Path(g.keygen(f"key{len(list(g.dir.glob('key*')))}")).read_text("ascii")


def begin_with_keys(g: Certified, key: str, read_key: str) -> None:
    g.begin(key=g.secret("own", key), read_key=g.secret("own_read", read_key))


def wait_answer(g: Certified, words: str, **settings: object) -> None:
    """Waits until a new client gets this answer."""
    def answer() -> str:
        probe = Probe(g, **{"read_only": 1, **settings})
        line = str(probe.next_line("its connect"))
        probe.close()
        return line
    vsrun.wait_for(lambda: words in answer(), PATIENCE, answer)


def is_shut_out(client: Probe, words: str) -> None:
    client.explains(words)
    client.kill()


def session_ids(g: Certified) -> list[int]:
    return [row["session"] for row in g.sessions()]


def replaced_keys(g: Certified) -> None:
    key, read_key, kept = new_key(g), new_key(g), new_key(g)
    begin_with_keys(g, key + kept, read_key)
    writer, other = g.connect(key=g.secret("a", key)), g.connect(key=g.secret("b", kept))
    reader = g.connect(key=g.secret("c", read_key), read_only=1)
    mirror = Command(g, "mirror", g.dir / "mirror", "--key", g.dir / "c").says("follows it")
    g.secret("own", kept)
    is_shut_out(writer, OTHER_KEY)
    g.secret("own_read", "#" + read_key)
    is_shut_out(reader, OTHER_KEY)
    mirror.says("Trying on").kill()
    other.works()
    # A key that only reads from now on, and one that is removed beside a file that is missing.
    g.secret("own", key)
    g.secret("own_read", kept)
    is_shut_out(other, "only reads")
    writer = g.connect(key=g.dir / "a")
    (g.dir / "own_read").unlink()
    g.secret("own", read_key)
    is_shut_out(writer, OTHER_KEY)


def replaced_ca(g: Certified) -> None:
    second = pki.Certificate(g.dir, "second root")
    g.begin(ca=g.secret("ca", g.ca.pem + second.pem))
    writer, other = (g.connect(**g.files(holder))
                     for holder in (g.issue("other", issuer=second), g.gateway))
    reader = g.connect(**g.files(g.issue("auditor", issuer=second)), read_only=1)
    g.secret("ca", g.ca.pem)
    is_shut_out(writer, OTHER_CA)
    is_shut_out(reader, OTHER_CA)
    other.works().close()


def expired(g: Certified) -> None:
    """One of two clients has renewed its files in time. A stall may outlast the certificate."""
    g.begin()
    until = time.time() + LIFETIME_S
    brief = g.issue("gateway", days=(-1, LIFETIME_S / pki.DAY))
    files = {"cert": g.secret("cert", brief.chain),
             "private_key": g.secret("private", brief.key_file.read_text())}
    late, renewed = Probe(g, **g.files(brief)), Probe(g, **g.files(brief, **files))
    lines = [client.next_line("its connect") for client in (late, renewed)]
    if time.time() > until - 1:
        raise Void(f"two connects have taken {LIFETIME_S - 1} s")
    expect(all("success" in line for line in lines), str(lines))
    g.secret("cert", g.gateway.chain)
    g.secret("private", g.gateway.key_file.read_text())
    is_shut_out(late, "has expired")
    renewed.works().close()


def replaced_at_the_client(g: Certified) -> None:
    """The replica is the one that is no longer trusted."""
    g.begin()
    keyed = g.connect(key=g.secret("a", Path(g.key).read_text("ascii")))
    certified = g.connect(**g.files(g.gateway, ca=g.secret("b", g.ca.pem)))
    g.secret("a", new_key(g))
    g.secret("b", pki.Certificate(g.dir, "third root").pem)
    is_shut_out(keyed, OTHER_KEY)
    is_shut_out(certified, OTHER_CA)


def empty_files(g: Certified) -> None:
    key = new_key(g)
    g.begin(key=g.secret("own", key), ca=g.secret("ca", g.ca.pem))
    keyed, certified = {"key": g.secret("a", key)}, g.files(g.gateway)
    clients = [g.connect(**keyed), g.connect(**certified)]
    for name, text, settings, words in (("access", RULES, certified, "access file"),
                                        ("own", key, keyed, OTHER_KEY),
                                        ("ca", g.ca.pem, certified, OTHER_CA)):
        g.secret(name, "\r\n")
        wait_answer(g, words, **settings)
        for client in clients:
            client.works()
        g.secret(name, text)
        wait_answer(g, "success", **settings)
    for client in clients:
        client.works().close()


def orderly_changes(g: Certified) -> None:
    old, new = new_key(g), new_key(g)
    second = pki.Certificate(g.dir, "next root")
    first_holder, holder = g.gateway, g.issue("gateway", issuer=second)
    g.begin(key=g.secret("own", old), ca=g.secret("ca", g.ca.pem))
    clients = [g.connect(key=g.secret("a", old)),
               g.connect(**g.files(holder, cert=g.secret("cert", first_holder.chain),
                                   private_key=g.secret("private",
                                                        first_holder.key_file.read_text())))]
    sessions = session_ids(g)
    g.secret("own", old + new)
    g.secret("ca", g.ca.pem + second.pem)
    wait_answer(g, "success", key=g.secret("b", new))
    wait_answer(g, "success", **g.files(holder))
    g.secret("a", new)
    g.secret("cert", holder.chain)
    g.secret("private", holder.key_file.read_text())
    g.secret("own", new)
    g.secret("ca", second.pem)
    wait_answer(g, OTHER_KEY, key=g.secret("b", old))
    wait_answer(g, OTHER_CA, **g.files(first_holder))
    for client in clients:
        client.works()
    expect_equal("the sessions", session_ids(g), sessions)
    for client in clients:
        client.close()


def main(args: argparse.Namespace, *parts: Callable[[Certified], None]) -> None:
    with Certified(args) as g:
        run_parts([(part.__name__, functools.partial(part, g)) for part in parts], args.only)


if __name__ == "__main__":
    main(vsrun.arguments(__doc__), orderly_changes, empty_files, replaced_keys, replaced_ca,
         expired, replaced_at_the_client)
