#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A host without a key can neither read nor write the replicated disk, through the agent
disk-export or through an nbdkit that listens on TCP. The clients are libnbd's and QEMU's, on
node 4."""

import contextlib
import os
import re
import subprocess

import harness  # noqa: F401
import netns
import vsrun
from checks import expect, expect_equal, expect_safe
from disk_site import ADDRESS, KEYS, NODES, Site, section

PSK_FILE = f"{KEYS}/keys.psk"
SECRET = b"what only key holders may read"
NOT_INSTALLED, NOT_CONFIGURED, NOT_RUNNING = 5, 6, 7
PLAIN_URI = f"nbd://{ADDRESS}"


@contextlib.contextmanager
def disk_with_keys(args):
    with Site(args, (*NODES, 4)) as site:
        site.start_daemons()
        for node in NODES:
            site.path(node, site.unit["EnvironmentFile"]).write_text('OPTIONS="size=32M"\n')
            site.start_unit(node)
        site.client(2).write(0, SECRET)
        site.shell(1, f"ip addr add {ADDRESS}/24 dev eth0")
        site.make_keys()
        yield site


def tls_uri(export="", user="qemu", keys=PSK_FILE):
    return f"nbds://{user}@{ADDRESS}/{export}?tls-psk-file={keys}"


def qemu_io():
    """The manual's client, which gives up at once."""
    command = re.search(r"(?m)^    (qemu-io .*)$", section("Failover under Pacemaker"))[1]
    return re.sub(r",reconnect-delay=\d+", "", command).split()


def client(site, *command):
    return site.cluster.run(4, command, check=False)


def expect_agent(site, action, status, says="", **parameters):
    done = site.agent(action, **parameters)
    expect(done.returncode == status and says in done.stderr,
           f"{action} with {parameters}: {done.returncode}, {done.stderr!r}")


def expect_refused(site, uri):
    site.path(4, "/srv/junk").write_bytes(b"j" * 4096)
    expect_safe(client(site, "nbdcopy", uri, "null:").returncode != 0, f"{uri} reads the disk")
    expect_safe(client(site, "nbdcopy", "/srv/junk", uri).returncode != 0, f"{uri} writes")
    site.client(2).expect(0, SECRET)


def expect_served(site, uri):
    site.shell(4, f"nbdcopy '{uri}' /srv/copy")
    expect(site.path(4, "/srv/copy").read_bytes().startswith(SECRET), f"{uri} reads other bytes")


def without_a_key_nothing_starts(args):
    with disk_with_keys(args) as site:
        site.agent("start")
        expect_refused(site, PLAIN_URI)
        for action in "start", "validate-all":
            expect_agent(site, action, NOT_CONFIGURED, "set psk_file=/etc/coronet-disk/data/keys")
        expect_agent(site, "start", NOT_CONFIGURED, "or cleartext=true", cleartext="false")
        expect_agent(site, "start", NOT_CONFIGURED, "neither true nor false", cleartext="ture")
        expect_agent(site, "start", NOT_CONFIGURED, "remove one", cleartext="1", psk_file=PSK_FILE)
        expect_agent(site, "start", NOT_INSTALLED, "/srv/none: No such", psk_file="/srv/none")
        for text, mode, says in (("", 0o600, "it has no key"), ("a:" + "0" * 32, 0o644, "chmod"),
                                 ("\nqemu:1234", 0o600, ":2: expected USER:KEY"),
                                 ("qemu:" + "x" * 64, 0o600, ":1: expected USER:KEY"),
                                 ("0" * 64, 0o600, ":1: expected USER:KEY")):
            site.path(1, PSK_FILE).write_text(text)
            site.path(1, PSK_FILE).chmod(mode)
            expect_agent(site, "start", NOT_INSTALLED, says, psk_file=PSK_FILE)
        expect_agent(site, "monitor", NOT_RUNNING)
        expect_agent(site, "stop", 0)


def only_key_holders_are_served(args):
    """The nodes' file has an odd name, a byte order mark, CRLF and no final newline."""
    odd = "/srv/the keys, $(false) 'of' \"data\"!!"
    with disk_with_keys(args) as site:
        line = site.path(1, PSK_FILE).read_text().strip()
        site.path(1, odd).write_bytes(f"\ufeff{line}\r\n\r\n# more\r\nb:{'1' * 32}".encode())
        site.path(1, odd).chmod(0o600)
        expect_agent(site, "start", 0, psk_file=odd)
        site.path(4, "/srv/other.psk").write_text(
            f"qemu:{'0' * 64}\nb:{'1' * 32}\nstranger:{line.split(':')[1]}\n")
        for uri in (PLAIN_URI, f"{PLAIN_URI}/readonly", f"nbds://{ADDRESS}",
                    *(tls_uri("", user, "/srv/other.psk") for user in ("qemu", "stranger"))):
            expect_refused(site, uri)
        done = client(site, "qemu-io", "-f", "raw", "-c", "write 0 4k", PLAIN_URI)
        expect_safe(done.returncode != 0 and "TLS" in done.stderr, f"QEMU without a key: {done}")
        for export in "", "readonly", "snapshot":
            expect_served(site, tls_uri(export))
        expect_served(site, tls_uri("", "b", "/srv/other.psk"))
        expect_refused(site, tls_uri("snapshots"))
        site.shell(4, re.search(r"(?m)^    (nbdinfo .*)$", section("Keys"))[1])
        data = os.urandom(32 << 20)
        site.path(4, "/srv/image").write_bytes(data)
        site.shell(4, f"nbdcopy /srv/image '{tls_uri()}'; nbdcopy '{tls_uri()}' - | cmp /srv/image")
        site.cluster.run(4, [*qemu_io(), "-c", "write -P 7 0 4M", "-c", "read -P 7 0 4M"])
        site.client(2).expect(0, b"\7" * (4 << 20) + data[4 << 20:])
        expect_agent(site, "monitor", 0, psk_file=odd)


def a_comment_withdraws_the_last_key(args):
    a_connection_ends_with_its_key(args, f"# qemu:{'1' * 64}\n")


def a_connection_ends_with_its_key(args, text=f"qemu:{'2' * 64}\n"):
    """An empty file may be half written, so it only keeps new clients out."""
    def is_connected():
        return "10809" in site.shell(1, "ss -tn state established")

    def writes(pattern):
        qemu.stdin.write(f"write -P {pattern} 4k 4k\nsleep 1100\n")
        qemu.stdin.flush()
        vsrun.wait_for(lambda: site.client(2).read(4096, 1)[0] == pattern, 60, "it does not write")

    with disk_with_keys(args) as site:
        expect_agent(site, "start", 0, psk_file=PSK_FILE)
        qemu = site.cluster.popen(4, qemu_io(), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL, text=True)
        writes(1)
        site.path(1, PSK_FILE).write_text("")
        expect_refused(site, tls_uri())
        for pattern in 2, 3:
            writes(pattern)
        site.path(1, PSK_FILE).write_text(text)
        vsrun.wait_for(lambda: not is_connected(), 60, "the connection outlives its key")
        qemu.communicate("write -P 4 4k 4k\n", timeout=60)
        site.client(2).expect(4096, b"\3")


def cleartext_has_to_be_asked_for(args):
    """An export that runs without TLS, as after an upgrade, does not pass for one that has it."""
    with disk_with_keys(args) as site:
        expect_agent(site, "start", 0, cleartext="true")
        expect_served(site, PLAIN_URI)
        expect_agent(site, "monitor", 0, cleartext="true")
        expect_agent(site, "monitor", NOT_CONFIGURED, "or cleartext=true")
        expect_agent(site, "monitor", 1, "started without TLS", psk_file=PSK_FILE)
        expect_agent(site, "start", 0, psk_file=PSK_FILE)
        expect_refused(site, PLAIN_URI)
        expect_served(site, tls_uri())


def nbdkit_without_a_socket(args):
    """It listens on every interface."""
    with disk_with_keys(args) as site:
        site.stop_unit(1)
        site.unit["ExecStart"] = re.sub(r" -U \S+", "", site.unit["ExecStart"])
        for options, check, uri in (
                ("", expect_refused, f"nbd://{netns.PREFIX}.1"),
                (f"--tls=require --tls-psk={PSK_FILE}", expect_served, tls_uri()),
                ("cleartext=true", expect_served, PLAIN_URI)):
            site.path(1, site.unit["EnvironmentFile"]).write_text(f'OPTIONS="size=32M {options}"')
            site.start_unit(1)
            check(site, uri)
            expect_equal("whether the log names the parameter",
                         "or write cleartext=true" in site.path(1, "/run/errors").read_text(),
                         check is expect_refused)
            site.stop_unit(1)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [(part.__name__.replace("_", " "), part) for part in (
        without_a_key_nothing_starts, only_key_holders_are_served, a_connection_ends_with_its_key,
        a_comment_withdraws_the_last_key, cleartext_has_to_be_asked_for, nbdkit_without_a_socket)])
