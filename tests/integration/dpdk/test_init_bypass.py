#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet init` for the transports that are modules: its files pass `coronetd -t`, and those for
DPDK form a ring on virtual devices. An RDMA ring needs a guest."""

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


def rdma(args):
    need(args, "rdma")
    text, _ = Folder(args).written("--transport", "rdma", *ONE_LINK)
    expect("transport: rdma" in text and "crypto_cipher: aes256" in text, text)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("dpdk", dpdk), ("rdma", rdma)])
