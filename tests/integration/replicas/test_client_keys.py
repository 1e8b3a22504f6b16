#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Key files as people save and replace them, the host's settings of OpenSSL, and TLS as the command
`openssl` sees it."""

import hashlib
import os
import pathlib
import re
import subprocess
import threading

import harness  # noqa: F401
import lone_service
import vsrun
from chain import PATIENCE
from checks import expect, expect_equal
from client_frames import frame
from commands import Command
from late_pipe import late_pipe

OPENSSL_CONF = """openssl_conf = init
[init]
ssl_conf = ssl
alg_section = algorithms
[ssl]
system_default = tls
[tls]
{}
[algorithms]
{}
"""
RECORDS = 4200  # more than one traffic key protects


def text_of(path):
    return pathlib.Path(path).read_text()


def saved_files(g):
    key, other = text_of(g.key).strip(), text_of(g.keygen("unknown")).strip()
    for good in (f"\ufeff{key}\r\n", f"# orders, {'x' * 600}\n\n\t{key}\u00a0# new\r",
                 key[:22] + key[22:].upper(), f'"{key}"', f"{other}\n{key}\n"):
        g.connect(key=g.secret("saved", good), read_only=1).close()
    for bad, cause in ((key.encode("utf-16"), "UTF-16"), (key.encode("utf-16-be"), "UTF-16"),
                       (f"\n{key[:76]}\n{key[76:]}", "line 2 has a key that is cut short"),
                       (f"{key}\r\n{other[:30]}", "line 2 has a key that is cut short"),
                       (f"{key}\n\0\0{other}", "is not text"), ("", "has no key"),
                       (f"KEY={key}", "line 1 has text that"), (key + other, "other than 64"),
                       (f"{key}\n" * 3, "line 3 has a third key"), (key + " " * 5000, "longer")):
        probe = lone_service.Probe(g, key=g.secret("saved", bad))
        line = probe.next_line("its connect")
        expect("CS_ERR_ACCESS" in line and cause in line and key[30:50] not in line,
               f"{bad!r:.200} gives {line!r}")
        probe.close()


def pipes(g):
    """A start waits for the writer. A replica that runs does not, and keeps its key."""
    key, done = text_of(g.key), threading.Event()
    g.restart(key=late_pipe(g.dir / "replica.pipe", key))
    g.connect(key=late_pipe(g.dir / "pieces.pipe", "# orders\n", key[:40], key[40:])
              ).works().close()
    g.connect(key=late_pipe(g.dir / "open.pipe", key, stays_open=done)).works().close()
    done.set()
    g.refuses("CS_ERR_ACCESS", "has no key", key=late_pipe(g.dir / "empty.pipe"))
    for name in "first", "update":  # which needs a second client, since no entry follows
        piped = late_pipe(g.dir / f"{name}.pipe", text_of(g.read_key))
        Command(g, "mirror", g.dir / "piped", "--once", credentials=("--key", piped)).ends(0)
    own = g.secret("replaced", key)
    g.restart(key=own)
    os.mkfifo(g.dir / "unwritten.pipe", 0o600)
    os.rename(g.dir / "unwritten.pipe", own)
    vsrun.wait_for(lambda: "no regular file" in g.coronet(1, "diagnose").stdout, PATIENCE,
                   lambda: g.coronet(1, "diagnose").stdout)
    g.connect().works().close()
    if g.full:
        g.refuses("CS_ERR_ACCESS", "no process has written", key=own)


def wait_last_word(mirror, words):
    """A stalled replica is an outage too, so the number of such lines says nothing."""
    vsrun.wait_for(lambda: re.findall("Trying on|serves now", mirror.text())[-1:] == [words],
                   PATIENCE, mirror.text)


def replacement(g):
    """The manual's steps beside a running client and mirror. The client's file is a link that is
    replaced, by a relative path; the mirror's is rewritten in place."""
    paths = {"key": g.secret("own", text_of(g.key)),
             "read_key": g.secret("own_read", text_of(g.read_key))}
    new = {name: text_of(g.keygen(f"new_{name}")) for name in paths}
    link = g.dir / "link"
    link.symlink_to(g.key)
    client = g.connect(key=link.name)
    mirror_key = g.secret("mirror_key", text_of(g.read_key))
    mirror = Command(g, "mirror", g.dir / "mirror", "--key", mirror_key).says("follows it")
    g.kill(1)
    link.unlink()
    link.symlink_to(g.secret("half", new["key"][:40]))
    client.explains("The old key stays in use")
    mirror.says("Trying on")
    g.restart(**{name: g.secret(path.name, text_of(path) + new[name])
                 for name, path in paths.items()})
    client.works()
    mirror.says("serves now")
    link.unlink()
    link.symlink_to(g.secret("whole", new["key"]))
    g.kill(1)
    wait_last_word(mirror, "Trying on")
    g.restart(**{name: g.secret(path.name, new[name]) for name, path in paths.items()})
    client.works().close()
    mirror.says("has another key")
    mirror_key.write_text(new["read_key"])
    wait_last_word(mirror, "serves now")
    mirror.kill()


def refused_for_good(g):
    """The client gives up after twice its session's timeout. A stall as long as that timeout, from
    the connect to the restart, would end the session instead."""
    unshared = g.keygen("unshared")
    client = g.connect(timeout_ms=2000)
    g.restart(key=unshared)
    client.says("CS_ERR_SECURITY", "another key").close()


def host_settings(g):
    for tls, algorithms, words in (
            ("MaxProtocol = TLSv1.2", "", ("CS_ERR_SECURITY", "no protocols available")),
            ("CipherString = DEFAULT@SECLEVEL=5", "", ("CS_ERR_SECURITY", "SECLEVEL")),
            ("MinProtocol = TLSv1.2", "default_properties = fips=yes",
             ("CS_ERR_ACCESS", "SHA-256"))):
        env = {"OPENSSL_CONF": str(g.secret("openssl.cnf", OPENSSL_CONF.format(tls, algorithms)))}
        g.refuses("his host's OpenSSL", *words, env=env)


def exit_handler(g):
    """The disconnect needs a new handshake, behind the place of OpenSSL's own exit handler."""
    client = g.connect(connect_ms=500 * PATIENCE).works()
    g.kill(1)
    client.explains("No replica")
    client.process.stdin.close()
    g.start()
    client.says("disconnected: success")


def openssl(g, role, *options, **pipes):
    secret = text_of(g.key).strip().split(":")[1]
    identity = hashlib.sha256(bytes.fromhex(secret)).hexdigest()[:16]
    return subprocess.Popen(
        ["openssl", role, "-quiet", "-psk", secret, "-psk_identity", identity, "-ciphersuites",
         "TLS_AES_128_GCM_SHA256", "-msg", "-msgfile", g.dir / role, *options],
        stderr=subprocess.DEVNULL, **pipes)


def has_received(g, role, message):
    return any(line.startswith("<<<") and message in line
               for line in text_of(g.dir / role).splitlines())


def goodbye(g):
    peer = openssl(g, "s_client", "-connect", g.addresses(), stdin=subprocess.PIPE,
                   stdout=subprocess.PIPE)
    expect(b"different protocols" in peer.communicate(frame(999), PATIENCE)[0], "no GOODBYE")
    expect_equal("the status of openssl", peer.returncode, 0)
    expect(has_received(g, "s_client", "close_notify"), "the replica sends no close_notify")


def long_connection(g):
    """Two processes of openssl relay between a client and the replica."""
    up, down = os.pipe(), os.pipe()
    relays = [openssl(g, "s_server", "-nocert", "-accept", "127.0.0.1:7000", "-naccept", "1",
                      stdin=down[0], stdout=up[1]),
              openssl(g, "s_client", "-connect", g.addresses(), "-no_ign_eof", "-nocommands",
                      stdin=up[0], stdout=down[1])]
    for fd in (*up, *down):
        os.close(fd)
    client = g.connect(to="127.0.0.1:7000", read_only=1, failover_ms=1000 * PATIENCE)
    expect_equal("the queries", client.ask(f"query {RECORDS}"), "answered")
    client.close()
    for relay in relays:
        relay.wait(PATIENCE)
    for role, message in (("s_server", "KeyUpdate"), ("s_client", "KeyUpdate"),
                          ("s_server", "close_notify")):
        expect(has_received(g, role, message), f"{role} has got no {message}")


if __name__ == "__main__":
    lone_service.main(__doc__, saved_files, pipes, replacement, refused_for_good, host_settings,
                      exit_handler, goodbye, long_connection)
