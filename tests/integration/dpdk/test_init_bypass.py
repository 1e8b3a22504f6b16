#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet init` for the transports that are modules: its files pass `coronetd -t`, and those for
DPDK form a ring on virtual devices. An RDMA ring needs a guest."""

import re
import subprocess

import harness  # noqa: F401
import netns
import vsrun
from checks import expect
from init_folder import ONE_LINK, TWO_LINKS, Folder, ring


def need(args, transport):
    version = subprocess.run([f"{args.build}/apps/coronetd/coronetd", "--version"],
                             capture_output=True, text=True, check=True).stdout
    if f"transport {transport}: yes" not in version:
        raise vsrun.NotRun(f"this build has no transport {transport}")


def dpdk(args):
    need(args, "dpdk")
    kind = netns.CoronetDpdk.of_build(args.build)
    argv = ["--transport", "dpdk", "--device", kind.device]
    ring(args, [*argv, *ONE_LINK[:2]], ["form: knet", "crypto_cipher: aes256"], kind)
    ring(args, [*argv, "--no-encryption", *ONE_LINK[:2]], ["form: udpu", "not encrypted"], kind)
    text, _ = Folder(args).written(*argv, "--device", "0000:3b:00.1", *TWO_LINKS)
    expect("linknumber: 1\n\t\tdevice: 0000:3b:00.1\n" in text, text)
    text, _ = Folder(args).written(*argv, "--device", "0000:3b:00.1", "--profile", "latency",
                                   "--poll-core", "0", *TWO_LINKS)
    expect("device: 0000:3b:00.1\n\t\tidle: block\n" in text, text)


def frames(args):
    need(args, "dpdk")
    kind = netns.CoronetDpdk.of_build(args.build)
    card, shared = (["--transport", "dpdk", "--device", name] for name in (kind.device, "eth0"))
    ring(args, [*card, "--mtu", "9000", *ONE_LINK[:2]], ["\tnetmtu: 8972", "\tmtu: 9000"], kind)
    with netns.Cluster({1: netns.Coronet.of_build(args.build)}) as c:
        c.nodes[1].ip(*"link set eth0 mtu 9000".split())
        for argv, lacks, wanted in (
                ([*card, "--mtu", "9000"], "\tnetmtu: 8972\n", "FIX .*`totem.netmtu: 8972`.*"),
                ([*card, "--mtu", "9000"], "", ""), (card, "", ""),
                (shared, "", "note .*`dpdk.port.mtu: 9000` and `totem.netmtu: 8972`.*"),
                ([*shared, "--mtu", "9000"], "", "")):
            text, _ = Folder(args).written(*argv, *ONE_LINK)
            expect("crypto_gcm" not in text, text)
            c.set_conf(1, text.replace(lacks, ""))
            said = c.run(1, [f"{args.build}/apps/coronet/coronet", "doctor", "-n", "1",
                             c.nodes[1].conf], check=False).stdout
            expect(said and re.fullmatch(wanted, "".join(re.findall(r".* frames: .*", said))), said)


def rdma(args):
    need(args, "rdma")
    text, _ = Folder(args).written("--transport", "rdma", *ONE_LINK)
    expect("transport: rdma" in text and "crypto_cipher: aes256" in text, text)
    text, said = Folder(args).written("--transport", "rdma", "a=10.0.0.1,10.0.1.1",
                                      "b=10.0.0.2,10.0.1.2")
    expect("ring1_addr: 10.0.1.2" in text and "5405 and 5406" in said, text + said)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("dpdk", dpdk), ("frames", frames), ("rdma", rdma)])
