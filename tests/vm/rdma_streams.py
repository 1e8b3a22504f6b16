# SPDX-License-Identifier: BSD-3-Clause
"""Long durable writes on soft RoCE with a key: behind a slow link, with delayed multicast, through
a kill and a port that goes down, and beside nodes of the last release."""

import functools
import glob
import os
import re
import signal
import sys
import time

import durable_book
from guest_ring import NODES, PATIENCE
from rdma_ring import Patient, ended_well, stuck_connections
from vmtest import Failed, checks

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "compat"))

import release  # noqa: E402

WRITE = 256 * 1024
# The slow link's rate [Mbit/s], and the share of it below which a sender has not filled it.
SLOW_MBIT, FILLED_SHARE = 16, 0.9
CLEAR, CBC, GCM = "clear", "cbc", "gcm"


class Ring(Patient):
    """A ring with a cipher. `old` has the installed release of each node that runs one."""

    def __init__(self, g, build, name, cipher):
        self.build, self.cipher, self.old = build, cipher, {}
        keyed = {"crypto_cipher": "aes256", "crypto_hash": "sha256",
                 "keyfile": f"/run/share/{name}/key"}
        super().__init__(g, build, "multicast", "block", name, **({} if cipher == CLEAR else keyed))
        with open(os.path.join(self.dir, "key"), "wb") as f:
            f.write(os.urandom(256))

    def conf(self, i):
        return super().conf(i) + ("coronet {\n\tcrypto_gcm: yes\n}\n" * (self.cipher == GCM))

    def argv(self, i):
        argv = super().argv(i)
        if i not in self.old:
            return argv
        tree = self.old[i]
        return ["env", f"LD_LIBRARY_PATH={tree.libdir}", tree.daemon, *argv[1:-1],
                f"{tree.libdir}/engines"]

    def writer(self, i):
        """A durable replica of the node's release."""
        argv = [os.path.join(self.build, "apps", "bench", "suite", "durable-writes")]
        if tree := self.old.get(i):
            argv = ["env", f"LD_LIBRARY_PATH={tree.libdir}",
                    *glob.glob(f"{glob.escape(tree.prefix)}/**/durable-writes", recursive=True)]
        return durable_book.Program(self, i, [*argv, f"dir=/run/{self.model}-{i}"])

    def end(self, writers):
        """The logs are in the guest's memory, so they are removed."""
        durable_book.kill_all(writers)
        self.stop()
        self.g.run(["rm", "-rf", *(f"/run/{self.model}-{i}" for i in NODES)])

    def total(self, name, nodes=NODES):
        return sum(self.counter(i, name) for i in nodes)

    def expect(self, holds, what):
        if not holds:
            raise Failed(what + ":\n" + "".join(self.story(i) for i in NODES))


def write(writer, count, size=WRITE, window=2):
    """Writes until so many are acknowledged, and waits for the rest. Returns how many there were,
    and how many failed."""
    done, failed, deadline = 0, 0, time.monotonic() + PATIENCE
    writer.ask(f"load {size} {window}", "writes=")
    for command in ("report", f"load {size} 0"):
        while True:
            found = writer.ask(command, r"writes=(\d+) failed=(\d+)")
            done, failed = done + int(found[1]), failed + int(found[2])
            if time.monotonic() > deadline:
                raise Failed(f"only {done} of {count} writes are acknowledged")
            if done >= count and (command == "report" or found[1] == "0"):
                break
            time.sleep(0.3)
    return done, failed


def expect_filled(expect, has_waited, n_dropped, mbit):
    """A slow host's guest may encrypt less than the link carries. The play is then void."""
    if not has_waited and n_dropped == 0 and mbit < FILLED_SHARE * SLOW_MBIT:
        raise checks.Void(f"the guest is too slow: it has sent {mbit:.1f} of {SLOW_MBIT} Mbit/s")
    expect(has_waited, "the link was never full")


def planted_floods():
    """A slow guest excuses no sender that drops instead of waiting."""
    for wanted, *figures in (("ok", True, 0, 8), ("Void", False, 0, 8), ("Failed", False, 1, 8),
                             ("Failed", False, 0, SLOW_MBIT)):
        play = functools.partial(expect_filled, checks.expect, *figures)
        checks.expect_equal(figures, checks.outcome(play), wanted)


def flood(r):
    """A member of node 1 offers far more than the link carries, without a stream's window. A peer
    that falls a whole queue behind the other loses datagrams, so that it holds up nobody. The other
    must get them all, and none may be missing that was not counted: by the sender, or by the peer
    if it has waited in the connection until its AES-GCM key was withdrawn."""
    def link_bytes():
        said = r.g.run("tc -s qdisc show dev e0".split()).text
        return int(re.search(r"Sent (\d+) bytes", said)[1])

    def got():
        return [int(m.ask("status", r" wrong=0 .* d1=(\d+) ")[1]) for m in members[1:]]

    def dropped():
        return r.counter(1, "core.direct_tx_dropped") + r.total("rdma.rx_drop_session", NODES[1:])

    argv = [os.path.join(r.build, "tests", "integration", "layer_member"), "datagrams"]
    members = [durable_book.Program(r, i, argv) for i in NODES]
    members[0].ask("status", f"members={len(NODES)} ", repeat=True)
    waits, deadline = r.counter(1, "core.direct_tx_waits"), time.monotonic() + PATIENCE
    before, bytes_before, begin = dropped(), link_bytes(), time.monotonic()
    members[0].ask("direct 200 0", "members=")
    while True:
        counts, n_dropped = got(), dropped() - before
        is_counted = sum(counts) + n_dropped >= 400
        if (is_counted and max(counts) == 200) or time.monotonic() > deadline:
            break
    figures = f"the peers have got {counts} of 200 datagrams, and {n_dropped} were dropped"
    r.expect(is_counted, f"a loss is not counted: {figures}")
    r.expect(max(counts) == 200, f"both peers have lost datagrams: {figures}")
    mbit = (link_bytes() - bytes_before) * 8e-6 / (time.monotonic() - begin)
    has_waited = r.counter(1, "core.direct_tx_waits") > waits
    expect_filled(r.expect, has_waited, n_dropped, mbit)
    durable_book.kill_all(members)


def slow_link(r, writer):
    before = r.sequence(), r.total("core.direct_tx_dropped")
    r.g.run(f"tc qdisc add dev e0 root tbf rate {SLOW_MBIT}mbit burst 20kb limit 4mb".split())
    try:
        r.expect(write(writer, 4)[1] == 0, "writes have failed behind the slow link")
        r.expect(r.total("core.direct_tx_dropped") == before[1], "a sender has dropped datagrams")
        flood(r)
    finally:  # Later parts use the same link, and would fail behind this limit.
        r.g.run("tc qdisc del dev e0 root".split())
    r.expect(r.sequence() == before[0], "the slow link has cost the ring")


def delayed_multicast(r, writer):
    """Direct datagrams overtake the clients' messages, which must not become replays."""
    nodes = [i for i in NODES if i not in r.old]
    before = r.total("rdma.rx_drop_replay", nodes)
    for i in NODES:
        for rule in ("qdisc add dev {} root handle 1: prio",
                     "qdisc add dev {} parent 1:3 netem delay 30ms limit 100000",
                     "filter add dev {} parent 1: protocol ip u32 match ip dst 224.0.0.0/4 "
                     "flowid 1:3"):
            r.g.run(["tc", *rule.format(f"e{i - 1}").split()])
    try:
        r.expect(write(writer, 8)[1] == 0, "writes have failed while multicast was delayed")
    finally:
        for i in NODES:
            r.g.run(["tc", "qdisc", "del", "dev", f"e{i - 1}", "root"])
    r.expect(r.total("rdma.rx_drop_replay", nodes) == before, "frames were taken for replays")


def port_down(r, writers):
    """Node 3's port goes down in the middle of writes. It catches up, and writes itself."""
    writers[0].ask(f"load {WRITE} 2 2", "writes=")
    r.fault()
    r.g.run(["vmctl", "node", "2", "down"])
    r.wait(2, (1, 2))
    r.wait_stat(3, "link_up", 0)
    said = r.g.run([r.coronet, "rdma", "status"], env=r.env(3)).text
    r.expect("0 of 2 connected" in said and ": connected" not in said, "status of the dead port")
    write(writers[0], 2)
    r.fault()
    r.g.run(["vmctl", "node", "2", "up"])
    try:
        r.form()
    except Failed as failure:
        if stuck := stuck_connections(r.g):
            raise checks.Void(f"the driver has stopped queue pair {stuck[0]}") from failure
        raise
    write(writers[2], 2)
    r.wait_stat(3, "bulk_connected", 2)


def faults(g, build, cipher):
    def meanwhile(_wait_served):
        write(writers[0], 2)
        r.wait_stat(1, "bulk_connected", 2)
        slow_link(r, writers[0])
        for i in NODES:
            r.client(i)
        delayed_multicast(r, writers[0])
        port_down(r, writers)

    r = Ring(g, build, f"streams-{cipher}", cipher)
    r.up()
    writers = [r.writer(i) for i in NODES]
    served = durable_book.check_service(r, build, meanwhile)
    r.expect(bool(r.stat(2, "rx_gcm")) == (cipher == GCM) and r.stat(2, "rx_bundles"), "cipher")
    text = r.verdict()
    r.end(writers)
    ended_well(r)
    return f"{text}; {served}"


def bundles_arrive(r, writer, node):
    """The node's long writes reach both others over bulk connections, with AES-GCM. Writes would
    also commit without those connections, so only the counters show that they work."""
    others, deadline = set(NODES) - {node}, time.monotonic() + PATIENCE
    before = {i: r.stat(i, "rx_bundles") for i in others}
    while True:
        write(writer, 2)
        is_direct = '"direct"' in r.g.run([r.coronet, "groups", "--json"], env=r.env(node)).text
        if is_direct and all(r.stat(i, "rx_bundles") > before[i] for i in others):
            break
        r.expect(time.monotonic() < deadline,
                 f"no bundles arrive from node {node}, or the group is not direct")
    for i in others:
        r.expect(r.stat(i, "rx_gcm") and not r.stat(i, "rx_drop_bundle"),
                 f"node {i} has no AES-GCM, or has got malformed bundles")


def killed(g, build):
    """Node 3's daemon and replica are killed amid long writes. The others go on. The node returns,
    catches up and streams again, and then a service loses no request."""
    r = Ring(g, build, "streams-killed", GCM)
    r.up()
    writers = [r.writer(i) for i in NODES]
    bundles_arrive(r, writers[0], 1)
    writers[0].ask(f"load {WRITE} 2 2", "writes=")
    writers[0].ask("report", "writes=[1-9]", repeat=True)
    r.daemons[3].signal(signal.SIGKILL)
    r.daemons[3].wait(PATIENCE)
    durable_book.kill_all(writers[2:])
    r.wait(2, (1, 2))
    write(writers[0], 2)
    r.start(3)
    r.form()
    writers[2] = r.writer(3)
    bundles_arrive(r, writers[2], 3)
    bundles_arrive(r, writers[0], 1)
    durable_book.kill_all(writers)  # their heartbeats would slow the service
    served = durable_book.check_service(r, build)
    r.end(writers)
    ended_well(r)
    return served


def restart(r, writers, i):
    """Restarts a node's daemon and replica, in the release that r.old has for it, and writes."""
    durable_book.kill_all([writers[i]])
    r.daemons[i].signal(signal.SIGTERM)
    r.daemons[i].wait(60)
    r.start(i)
    r.form()
    writers[i] = r.writer(i)
    write(writers[i], 2)


def there_and_back(g, args):
    """From the newest release to today's version and back, node by node. That release has bulk
    connections too, so each restarted node must get one to every peer."""
    r = Ring(g, args.build, "there-and-back", GCM)
    old = release.beside(args).old
    r.old = dict.fromkeys(NODES, old)
    r.up()
    writers = {i: r.writer(i) for i in NODES}
    write(writers[1], 1)
    for i in (*NODES, *NODES):
        if r.old.pop(i, None) is None:
            r.old[i] = old
        restart(r, writers, i)
        r.wait_stat(i, "bulk_connected", len(NODES) - 1)
    r.end(writers.values())
    ended_well(r)


def beside_newest(g, args):
    """Node 2 runs the newest release. Its messages have one order with the others', and bundles
    go both ways."""
    r = Ring(g, args.build, "beside-newest", GCM)
    r.old = {2: release.beside(args).old}
    r.up()
    writers = [r.writer(i) for i in NODES]
    for i in NODES:
        r.client(i, "--max", "3000", "--rate", "10")
    for i in (1, 2):
        bundles_arrive(r, writers[i - 1], i)
    text = r.verdict()
    r.end(writers)
    ended_well(r)
    return text


def parts(g, args):
    """For vmtest.parts()."""
    short = [("streams, a kill with AES-GCM", lambda: killed(g, args.build))]
    if not args.full:
        return short
    return (short + [("streams, planted floods", planted_floods)]
            + [(f"streams, {cipher}", lambda c=cipher: faults(g, args.build, c))
               for cipher in (CBC, GCM)]
            + [(f"streams, beside {release.VERSION}", lambda: beside_newest(g, args)),
               (f"streams, from {release.VERSION} and back", lambda: there_and_back(g, args))])
