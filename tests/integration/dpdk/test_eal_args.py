#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""dpdk.eal_args in a daemon: DPDK takes what the configuration accepts, and never prints its usage.
tests/unit/config/test_eal_parse.c has the spellings and the refusals."""

import os
import re

import harness  # noqa: F401
import dpdk_ring
import embedded_nodes
import netns
import vsrun

READY = "ready to provide service"
ANY_PAGES = ("--base-virtaddr 0x200000000 --create-uio-dev -d librte_net_null.so --file-prefix=one "
             "--force-max-simd-bitwidth=64 --in-memory --iova va --log-level=lib.eal:debug "
             "-n4 -r 2 --mbuf-pool-ops-name ring_mp_mc --no-hpet --no-shconf --proc-type=primary "
             "--vfio-intr=msix --vfio-vf-token=14d63f20-8445-11ea-8900-1f9ce7d5650d")


def cluster(args, **dpdk):
    kind = embedded_nodes.kind_of(args, True)
    kind.dpdk.update(dpdk)
    return netns.Cluster({1: kind})


def expect(text, *patterns):
    if "Usage:" in text or not all(re.search(p, text) for p in patterns):
        raise vsrun.Failed(f"expected {patterns} and no usage in:\n{text[-3000:]}")


def starts(c, *patterns):
    c.start()
    c.wait_log(1, READY)
    expect(c.log_text(1), *patterns)


def passed(args):
    with cluster(args, eal_args=ANY_PAGES) as c:
        starts(c, r"EAL: open shared lib librte_net_null.so", "IOVA mode 'VA'")
        if not os.path.isdir(os.path.join(c.nodes[1].run_dir, "dpdk", "one")):
            raise vsrun.Failed("--file-prefix has not named DPDK's directory")


def on_hugepages(args):
    """--socket-mem replaces -m, and --huge-dir replaces --in-memory but leaves no file."""
    dpdk_ring.hugepage_settings()
    with cluster(args, hugepages="yes", eal_args="--socket-mem=96 --socket-limit 128 --match") as c:
        starts(c, "memory has no effect beside the 96 MiB", r"DPDK's: .* of hugepages")
    with cluster(args, hugepages="yes", eal_args="--huge-dir /run/pages") as c:
        if c.run(1, ["sh", "-c", "mkdir /run/pages && mount -t hugetlbfs none /run/pages"],
                 check=False).returncode:
            raise vsrun.NotRun("mounting hugetlbfs needs root")
        starts(c)
        with open(f"/proc/{c.nodes[1].daemon.pid}/maps", encoding="utf-8") as f:
            expect(f.read(), r"/run/pages/rtemap_\d+ \(deleted\)")


def left_out(args):
    """With hugepages: auto, the daemon starts on any host."""
    with cluster(args, hugepages="auto", eal_args="--socket-mem=16000") as c:
        starts(c, "--socket-mem=16000 of dpdk.eal_args is left out on normal pages")


def fails_at_start(args):
    for text, says in (("-d /none/driver.so", r"conf:\d+: .*with dpdk.eal_args.*/none/driver.so"),
                       ("--mbuf-pool-ops-name=none", "driver none of --mbuf-pool-ops-name")):
        with cluster(args, eal_args=text) as c:
            c.start()
            if c.nodes[1].daemon.wait(30) <= 0:
                raise vsrun.Failed(f"{text}: status {c.nodes[1].daemon.returncode}")
            expect(c.log_text(1), says)
    # Old files in the directory may hold the pages, so only DPDK can tell that they are lacking.
    with cluster(args, hugepages="yes", memory=16000, eal_args="--huge-dir /run/none") as c:
        c.start()
        c.nodes[1].daemon.wait(30)
        expect(c.log_text(1), "DPDK failed to initialise.* dpdk.hugepages is yes, but only")


def refused_early(args):
    """By `coronetd -t`, and by a reload, after which the daemon runs on."""
    says = r"corosync.conf:\d+: .*eal_args: --lc \(--lcores\) is refused"
    with cluster(args, eal_args="-n 4") as c:
        starts(c)
        node = c.nodes[1]
        with open(node.conf, encoding="utf-8") as f:
            c.set_conf(1, f.read().replace("-n 4", "--lc 0"))
        done = c.run(1, [node.kind.daemon, "-t", "-c", node.conf, "-n", "1"], check=False)
        expect(done.stdout + done.stderr if done.returncode != 0 else "accepted", says)
        c.run(1, [os.path.join(args.build, "apps", "corosync-tools", "corosync-cfgtool"), "-R"],
              check=False)
        c.wait_log(1, says)
        if not c.alive(1):
            raise vsrun.Failed("the daemon has ended")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("passed on", passed), ("on hugepages", on_hugepages), ("left out", left_out),
        ("what only the start finds", fails_at_start), ("refused early", refused_early)])
