#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A file that asks for encryption gets it, or is refused with the line to write.

interop/test_crypto_files.py gives the same files to Corosync.
"""

import argparse
import pathlib
import re
import subprocess

import harness
import crypto_lines
import dpdk_ring
import knetfiles
import netns
import vsrun
from checks import expect, expect_equal
from crypto_lines import ACCEPTED, REFUSED, SECRET, configure, kept_clear, keyed_cluster

CONFIG_ERROR = 8


def one_node(args: argparse.Namespace) -> netns.Cluster:
    return keyed_cluster({1: netns.Coronet.of_build(args.build)})


def daemon(cluster: netns.Cluster, *options: str) -> subprocess.CompletedProcess[str]:
    node = cluster.nodes[1]
    done: subprocess.CompletedProcess[str] = cluster.run(
        1, [*node.kind.argv(node), *options], timeout=30, check=False)
    return done


def coronet(args: argparse.Namespace, cluster: netns.Cluster, *argv: str) -> str:
    return str(cluster.run(1, [f"{args.build}/apps/coronet/coronet", *argv]).stdout)


def protection(printed: str) -> str:
    """The cipher and the hash in the output of `coronet conf`."""
    return " ".join(re.findall(r"totem\.crypto_(?:cipher|hash)\W+(\w+)", printed))


def of_file(args: argparse.Namespace, cluster: netns.Cluster) -> str:
    expect((done := daemon(cluster, "-t")).returncode == 0, done)
    return protection(coronet(args, cluster, "conf", "print", "-n", "1", cluster.nodes[1].conf))


def refused(args: argparse.Namespace) -> str:
    """By -t and at the start. Both remedies of the message work."""
    with one_node(args) as c:
        for transport, lines, remedy in REFUSED:
            configure(c, 1, transport, lines)
            for options in (["-t"], []):
                done = daemon(c, *options)
                expect(done.returncode == CONFIG_ERROR and SECRET not in done.stderr
                       and re.search(r"conf:2: \S+ asks for encryption", done.stderr)
                       and (f"`{remedy}`" if remedy else "remove this line") in done.stderr
                       and ("`transport: knet`" in done.stderr) == (transport != "knet"),
                       f"{transport}, {lines}: {done}")
            configure(c, 1, transport, kept_clear(lines, remedy))
            expect(of_file(args, c).startswith("none "), lines)
            configure(c, 1, "knet", f"{lines}\ncrypto_cipher: aes256\ncrypto_hash: sha256")
            expect_equal(lines, of_file(args, c), "aes256 sha256")
    return f"{len(REFUSED)} files"


def half_done(args: argparse.Namespace) -> None:
    with one_node(args) as c:
        for transport, lines, remedy in (
                ("knet", "crypto_cipher: aes256", "`crypto_hash: sha256`"),
                ("udpu", "secauth: on", "`transport: knet`"),
                ("udp", "crypto_hash: sha1", "`transport: knet`"),
                ("knet", "}\ncoronet {\ncrypto_gcm: yes\n}\ntotem {", "`crypto_cipher: aes256`"),
                ("knet", "}\nsecauth: on\ntotem {", "`crypto_cipher: aes256`")):
            configure(c, 1, transport, lines)
            done = daemon(c, "-t")
            expect(done.returncode == CONFIG_ERROR and remedy in done.stderr, f"{lines}: {done}")


def accepted(args: argparse.Namespace) -> None:
    """A key at the default path, and an application's or a node's own keys, ask for nothing."""
    with one_node(args) as c:
        for transport, lines, wanted in (
                *ACCEPTED, ("knet", "}\napp {\nkeyfile: /a\nsecauth: on\n}\ntotem {", "none none")):
            configure(c, 1, transport, lines)
            expect_equal(lines, of_file(args, c), wanted)
        configure(c, 1, "knet", "")
        text = pathlib.Path(c.nodes[1].conf).read_text("utf-8")
        c.set_conf(1, text.replace("\tnode {\n", "\tnode {\nkey: 5\nkeys: 5\n"))
        expect_equal("a node's key", of_file(args, c), "none none")


def at_reload(args: argparse.Namespace) -> None:
    """A refusal changes nothing. Encryption is then turned on, and off with its key still named."""
    def reload(transport: str, lines: str) -> bool:
        configure(c, 1, transport, lines)
        return bool(c.run(1, [cfgtool, "-R"], check=False).returncode == 0)

    cfgtool = f"{args.build}/apps/corosync-tools/corosync-cfgtool"
    with one_node(args) as c:
        configure(c, 1, "knet", "")
        c.start()
        c.wait_ring([1])
        expect(not reload("knet", "secauth: yes"), "`secauth: yes` is taken")
        c.wait_log(1, "secauth asks for encryption")
        expect(not reload("knet", crypto_lines.KEYFILE), "a key without a cipher is taken")
        for lines, wanted in (("crypto_cipher: aes256\ncrypto_hash: sha256", "aes256 sha256"),
                              (crypto_lines.NONE, "none none")):
            expect(reload("knet", f"{crypto_lines.KEYFILE}\n{lines}"), c.log_text(1))
            expect_equal(lines, protection(coronet(args, c, "conf", "show")), wanted)
        c.stop()
        configure(c, 1, "udpu", "")
        c.start()
        c.wait_ring([1])
        expect(not reload("knet", "secauth: on"), "udpu runs on under a file that encrypts")


def written_by_tools(args: argparse.Namespace) -> None:
    """The files of pcs, crmsh, Proxmox VE and Debian start unchanged."""
    with keyed_cluster({1: knetfiles.Coronet.of_build(args.build)}, knetfiles.OWN) as c:
        for name, wanted in (("pcs", "aes256 sha256"), ("crmsh", "aes256 sha256"),
                             ("proxmox", "aes256 sha256"), ("debian", "none none")):
            c.set_conf(1, knetfiles.read(f"{name}.conf"))
            c.start()
            c.wait_ring([1])
            expect_equal(name, protection(coronet(args, c, "conf", "print", c.nodes[1].conf)),
                         wanted)
            c.kill()  # a stop would wait for two seconds


def examples(args: argparse.Namespace) -> str:
    paths = [path for path in pathlib.Path(harness.ROOT, "docs", "examples").glob("*.conf")
             if path.stem != "dpdk" or dpdk_ring.has_dpdk(args.build)]
    expect(paths, "there is no example")
    with one_node(args) as c:
        for path in paths:
            c.set_conf(1, path.read_text(encoding="utf-8"))
            expect_equal(path.name, of_file(args, c), "aes256 sha256")
    return f"{len(paths)} files"


def main() -> None:
    vsrun.parts(vsrun.arguments(__doc__), [
        ("refused", refused), ("half done", half_done), ("accepted", accepted),
        ("at a reload", at_reload), ("written by tools", written_by_tools),
        ("examples", examples)])


if __name__ == "__main__":
    main()
