#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet init`: what it writes passes `coronetd -t` and forms a ring; it overwrites nothing
unless told to; bad input gets a clear error and leaves no file. test_init_bypass.py has DPDK and
RDMA."""

import os
import re
import subprocess

import harness  # noqa: F401
import netns
import vsrun
from checks import expect
from init_folder import ONE_LINK, TWO_LINKS, Folder, ring


# (arguments, exit status, what the error says)
REFUSED = [
    ([], 1, "name the nodes"),
    (["--colour", "a=10.0.0.1"], 1, "unrecognized option '--colour'"),
    (["--transport", "sctp", "a=10.0.0.1"], 1, 'transport "sctp": choose knet'),
    (["--profile", "fast", "a=10.0.0.1"], 1, 'profile "fast": choose default or latency'),
    (["--patience", "long", "a=10.0.0.1"], 1, 'patience "long": choose auto, short or corosync'),
    (["--poll-core", "1", "a=10.0.0.1"], 1, "only for --profile latency"),
    (["--profile", "latency", "--poll-core", "1\n}", "a=10.0.0.1"], 1, "a CPU's number"),
    (["--profile", "latency", "--poll-core", "4096", "a=10.0.0.1"], 1, "0 to 4095"),
    (["--mtu", "9k", "a=10.0.0.1"], 1, "1280 to 65535"),
    (["--mtu", "9001", "--transport", "dpdk", "--device", "eth0", "10.0.0.1"], 1, "1280 to 9000"),
    (["--mtu", "9000", "--transport", "rdma", "10.0.0.1"], 1, "not for transport rdma"),
    (["--name", "a\n}", "a=10.0.0.1"], 1, "cluster name .* only letters"),
    (["--name", "", "a=10.0.0.1"], 1, "cluster name .* 1 to 253"),
    (["a b=10.0.0.1"], 1, 'node name "a b"'),
    (["=10.0.0.1"], 1, 'node name ""'),
    (["a=10.0.0.1,"], 1, 'address ""'),
    (["a=10.0.0.1/24"], 1, 'address "10.0.0.1/24"'),
    (["a=10.0.0.1:5405"], 1, "without a port"),
    (["a=10.0.1"], 1, "neither a host name nor an IP address"),
    (["a=10.0.0.256"], 1, "neither a host name nor an IP address"),
    (["a=10.0.0.1", "a=10.0.0.2"], 1, "node name a is given twice"),
    (["a=10.0.0.1,10.0.1.1", "b=10.0.0.2"], 1, "node 1 has 2 and node 2 has 1"),
    (["10.0.0.1,10.0.1.1"], 1, "write NAME=10.0.0.1"),
    (["a=" + ",".join(f"10.0.{i}.1" for i in range(9))], 1, "more than 8 addresses"),
    ([f"10.0.{i // 200}.{i % 200 + 1}" for i in range(385)], 1, "at most 384 nodes"),
    (["--transport", "udpu", *ONE_LINK], 1, "udpu cannot encrypt.*--no-encryption"),
    (["--transport", "udp", *ONE_LINK], 1, "udp cannot encrypt.*--no-encryption"),
    (["--transport", "udpu", *TWO_LINKS], 1, "udpu takes at most 1"),
    (["--transport", "dpdk", *ONE_LINK], 1, "one --device per link"),
    (["--transport", "dpdk", *["--device", "x"] * 3, *TWO_LINKS], 1, "2 needed, 3 given"),
    (["--device", "x", *ONE_LINK], 1, "only for transport dpdk"),
    (["--key", "corosync.conf", *ONE_LINK], 2, "both configuration and key"),
    (["--force", "--key", "./corosync.conf", *ONE_LINK], 2, "both configuration and key"),
    (["--key", "folder/", *ONE_LINK], 2, "Not a regular file"),
    (["--key", "k\nk", *ONE_LINK], 1, "cannot name the key file"),
    (["--key", "no/such/key", *ONE_LINK], 2, "cannot write .*no/such/key: No such file"),
    (["--force", "--key", ".", *ONE_LINK], 2, "Not a regular file"),
    (["10.0.0.1", "10.0.0.1"], 2, "10.0.0.1.* another node"),
    (["10.0.0.1", "fd00::1"], 2, "IPv4 and IPv6"),
    (["10.0.0.1", "127.0.0.1"], 2, "loopback"),
    (["10.0.0.1", "239.1.1.1"], 2, "multicast"),
]


def knet(args):
    ring(args, ["--name", "pair", *TWO_LINKS],
         ["cluster_name: pair", "transport: knet", "crypto_cipher: aes256", "crypto_hash: sha256",
          "ring1_addr: 10.77.1.2", "two_node: 1", "UDP ports 5405 to 5406", "scp -p /"])
    text, out = Folder(args).written("--no-encryption", *ONE_LINK)
    expect("crypto" not in text and "two_node" not in text and "not encrypted" in out, text + out)
    Folder(args).written("localhost")
    Folder(args).written("a=127.0.0.1", "b=127.0.0.2")


def udp(args):
    ring(args, ["--transport", "udpu", "--no-encryption", *ONE_LINK],
         ["transport: udpu\n", "not encrypted"])
    ring(args, ["--transport", "udp", "--no-encryption", f"{netns.PREFIX6}::1",
                f"{netns.PREFIX6}::2"], ["transport: udp\n", "multicast"], family=6)
    Folder(args).written("--transport", "udp", "--no-encryption", *ONE_LINK)


def latency(args):
    """Only the files: whether a ring keeps a token of 100 ms depends on the machine's load."""
    folder = Folder(args)
    text, out = folder.written("--profile", "latency", *ONE_LINK)
    for line in ("token: 100", "token_retransmit: 30", "busy_poll: 2000", "crypto_gcm: yes",
                 "silent or stalls for 100 ms"):
        expect(line in text + out, f"no {line!r} in\n{text}{out}")
    done = subprocess.run([f"{args.build}/apps/coronet/coronet", "doctor", "-n", "1",
                           f"{folder.path}/corosync.conf"], capture_output=True, text=True,
                          timeout=60, check=False)
    expect("\nok   token 100 ms: " in done.stdout, done.stdout + done.stderr)
    text, _ = Folder(args).written("--profile", "latency", "--poll-core", "0", "--transport",
                                   "udpu", "--no-encryption", *ONE_LINK)
    expect("idle: spin\n\tpoll_core: 0\n" in text and "crypto" not in text, text)


def patience(args):
    """The short one is written only on request, and with a warning."""
    for options, written in (("", []), ("--patience short", ["short"]),
                             ("--patience auto", ["auto"]), ("--profile latency", ["short"]),
                             ("--profile latency --patience auto", ["auto"]),
                             ("--profile latency --patience corosync", ["corosync"])):
        text, out = Folder(args).written(*options.split(), *ONE_LINK)
        expect(re.findall(r"patience: (\w+)", text) == written, f"{options}:\n{text}")
        for said in text, out:
            expect(("watchdog-only sbd" in said) == (written == ["short"]), f"{options}:\n{said}")


def frames(args):
    """The doctor's advice for a network with jumbo frames is what --mtu writes."""
    def advice(*argv):
        c.set_conf(1, Folder(args).written(*argv, *ONE_LINK)[0])
        said = c.run(1, [f"{args.build}/apps/coronet/coronet", "doctor", "-n", "1",
                         c.nodes[1].conf], check=False).stdout
        return "".join(re.findall(r"(?m)^.* frames: .*", said))

    expect("netmtu: 8952" in Folder(args).written("--mtu", "9000", "fd00::1")[0], "IPv6")
    with netns.Cluster({1: netns.Coronet.of_build(args.build)}) as c:
        expect(not advice(), advice)
        c.nodes[1].ip(*"link set eth0 mtu 9000".split())
        expect(re.match("note .* of 1500, .* takes 9000.*`totem.netmtu: 8972`", advice()), advice)
        expect(not advice("--mtu", "9000"), "there is advice for the longest frames")
        c.nodes[1].ip(*"route add 10.77.0.3 dev eth0 mtu 1500".split())
        expect(not advice(), "one path is narrow")


def overwriting(args):
    folder = Folder(args)
    folder.written(*ONE_LINK)
    first = folder.files()
    folder.written("--force", *TWO_LINKS)
    second = folder.files()
    expect(all(first[name] != second[name] for name in first), "--force keeps a file")
    expect(folder.init("--force", "10.0.0.1", "10.0.0.1")[0] == 2 and folder.files() == second,
           "a refused configuration replaces a file")
    for name in ("corosync.conf", "authkey"):
        before = folder.files()
        status, _, err = folder.init(*ONE_LINK)
        expect(status == 2 and f"{name} exists" in err and "--force" in err, f"{status}: {err}")
        expect(folder.files() == before, f"files change although {name} exists")
        os.unlink(os.path.join(folder.path, name))
    expect(folder.init("--config", "etc/c.conf", *ONE_LINK)[0] == 0, "no directory is made")
    made = sorted(os.listdir(os.path.join(folder.path, "etc")))
    expect(made == ["authkey", "c.conf"], f"the new directory has {made}")


def refusals(args):
    folder = Folder(args)
    for argv, wanted, pattern in REFUSED:
        status, out, err = folder.init(*argv)
        expect(status == wanted and not out and re.search(pattern, err, re.S),
               f"{argv[:6]}: status {status}, not {wanted} with {pattern!r}: {out}{err}")
        expect(not folder.files(), f"{argv[:6]} leaves {list(folder.files())}")
    return f"{len(REFUSED)} command lines"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("knet", knet), ("udpu and udp", udp),
                                           ("latency", latency), ("patience", patience),
                                           ("frames", frames),
                                           ("overwriting", overwriting), ("refusals", refusals)])
