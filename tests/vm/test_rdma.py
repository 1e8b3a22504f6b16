#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Rings of three nodes on soft RoCE, with multicast data: ordered load, the representative killed
and back, a link down and up. --full adds data over connections, each idle strategy, a paused node
and a partition. Clients get the configuration without a killed node with no timeout waited for.
The kernel has nothing left of a daemon that has ended, killed or not. A node whose datagrams the
device has stopped is heard again. Durable replicas stream long writes with AES-GCM through a kill.
A node whose address or port fails for a moment stays a member. rdma_hot.py has hot rings, and
rdma_links.py two links. A daemon waits for a driver that comes after it.

With --full, a node's address is taken away and comes back. Nodes form a ring although the
network forwards no multicasts, although their MTUs differ, and with a key, which a reload changes.
Durable replicas run, also behind filters, and rdma_streams.py adds faults and the last release.
A token's hop is measured beside perftest's one-way time
on the same two devices, and reported.
With a build of AddressSanitizer and UBSan (tests/run --full) they have
found nothing."""

import os
import re
import signal
import statistics
import subprocess
import sys
import time

import durable_book
import guest
import rdma_class
import rdma_fabric
import rdma_hot
import rdma_links
import rdma_streams
import vmtest
from guest_ring import NODES, PATIENCE
from rdma_ring import (HOP_ROUNDS, Patient, Ring, add_fabric, address, ended_well, nothing_left,
                       perftest, resources)
from vmtest import Failed, NotRun

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../integration/lib"))
import netns      # pylint: disable=wrong-import-position
import vsrun      # pylint: disable=wrong-import-position

# Nodes that are killed, in this order. The short form kills the representative.
KILLED = (1, 2, 3) * 4
KEY_CHANGED = "Key change: complete"
HOP_TURNS = 25


def kill(g, r, node, before):
    """SIGKILL, to the ring of the others at their clients; how long that took [ms]. Its watcher
    tells the others, so they wait for no timeout. Then the node comes back."""
    others = [i for i in NODES if i != node]
    dead = r.daemons[node]
    timeouts = [r.timeouts(i) for i in others]
    r.fault()
    dead.signal(signal.SIGKILL)
    dead.wait(30)
    r.wait(2, others)
    time.sleep(1)
    took = r.without(node, dead.signalled)
    if [r.timeouts(i) for i in others] != timeouts:
        raise Failed(f"the others have waited for a timeout after node {node} was killed")
    nothing_left(g, before, [f"rxe{node - 1}"])
    r.start(node)
    r.form()
    r.client(node)
    time.sleep(1)
    return took


def pause(g, r, node):
    """A node that does not run for longer than the ring waits, and goes on."""
    others = [i for i in NODES if i != node]
    r.fault()
    r.daemons[node].signal(signal.SIGSTOP)
    r.wait(2, others)
    r.fault()
    r.daemons[node].signal(signal.SIGCONT)
    r.form()
    time.sleep(1)


def cut(g, r, node, down, up):
    """A node is cut off by a command in the guest, and mended by another."""
    others = [i for i in NODES if i != node]
    r.fault()
    g.run(down)
    r.wait(2, others)
    r.fault()
    g.run(up)
    r.form()
    time.sleep(1)


def show(g, r, said):
    """`coronet rdma` and what is counted, for who reads the output."""
    for i in NODES:
        got = g.run([r.coronet, "rdma", "status"], env=r.env(i))
        said.append(got.text.strip())
        if (f"port 1 of rxe{i - 1}: up, RoCE, GID ::ffff:{address(i)}" not in got.text
                or got.text.count(": connected") != 2):
            raise Failed(got.text)


def is_sanitized(path):
    """Is it built with AddressSanitizer?"""
    with open(path, "rb") as f:
        return b"__asan_init" in f.read()


def ring(g, build, data, idle, kills, full=True):
    """The whole run with one way of sending data. Without `full`, no pause and no partition."""
    before = resources(g)
    r = Ring(g, build, data, idle)
    said = []
    r.up()
    for i in NODES:
        r.client(i)
    time.sleep(4)
    show(g, r, said)
    took = [kill(g, r, node, before) for node in kills]
    if full:
        pause(g, r, 3)
    port = ["ip", "link", "set", "b2"]
    cut(g, r, 3, port + ["down"], port + ["up"])
    if full:
        device = ["vmctl", "node", "1"]
        cut(g, r, 2, device + ["down"], device + ["up"])
    text = r.verdict()
    r.stop()
    nothing_left(g, before, before)
    ended_well(r)
    times = ", ".join(f"{t:.0f}" for t in took)
    return f"{text}; killed, to the others' ring: {times} ms\n" + "\n".join(said)


def waiting(r, i, missing):
    """Starts a daemon, which has to say what it waits for."""
    daemon = r.daemons[i] = r.g.popen(r.argv(i), env=r.env(i))
    vsrun.wait_for(lambda: re.search(f"Waiting for .*{missing}", daemon.text), 60,
                   lambda: f"the daemon does not wait:\n{daemon.text}")
    return daemon


def late_driver(g, build):
    """A daemon starts before the modules, the device and the address, and is joined after them."""
    r = Ring(g, build, "auto", "block", "late")
    waiting(r, 1, "rdma_ucm")
    add_fabric(g, 0)
    r.start(2)
    r.form(2, (1, 2))
    r.stop()
    ended_well(r)


def on_fabric(g, part):
    add_fabric(g, 0)
    return part()


def foreseen(g, r, text):
    """`coronet doctor` objects to the RDMA port exactly where the daemon does not start."""
    device = "device: rxe0"
    cases = [(text.replace(device, wrong), says) for wrong, says in (
        ("device: rxe1", "is on rxe0"), (device + "\n\tport: 2", "is on port 1"),
        (device + "\n\tpkey: 32769", "partition key"))]
    g.run(["ip", "addr", "add", "10.9.0.99/32", "dev", "b0"])
    cases.append((text.replace(address(1), "10.9.0.99").replace("\t" + device + "\n", ""),
                  "no RDMA device has"))
    for conf, says in cases + [(text, None)]:
        with open(os.path.join(r.dir, "n1", "conf"), "w", encoding="utf-8") as f:
            f.write(conf)
        found = g.run([r.coronet, "doctor", "-n", "1", f"/run/share/{r.model}/n1/conf"],
                      env=r.env(1), check=False).text
        fixes = re.findall(r"^FIX +RDMA: (?!only \d+ bytes).*", found, re.M)
        if len(fixes) != bool(says) or (says and says not in fixes[0]):
            raise Failed(f"doctor should say {says}:\n{found}")
        if says in ("partition key", "no RDMA device has"):
            daemon = waiting(r, 1, says)
            daemon.signal(signal.SIGTERM)
            daemon.wait(30)
            ended_well(r)
        elif says and g.run(r.argv(1), env=r.env(1), check=False, timeout=60).status == 0:
            raise Failed(f"the daemon has started although doctor says {says}")
    g.run(["ip", "addr", "del", "10.9.0.99/32", "dev", "b0"])


def wrong(g, build):
    """What cannot be is refused with a reason and a remedy, at start and by a reload."""
    r = Ring(g, build, "auto", "block", "wrong")
    path = os.path.join(r.dir, "n1", "conf")
    with open(path, encoding="utf-8") as f:
        text = f.read()
    with open(path, "w", encoding="utf-8") as f:
        f.write(text.replace("device: rxe0", "device: mlx5_7"))
    folder = f"/run/share/{r.model}/n1"
    got = g.run([r.kind.daemon, "-f", "-c", f"{folder}/conf", "-n", "1", "-E", f"{folder}/engines"],
                env=r.env(1), check=False)
    if got.status == 0 or "rdma.device is mlx5_7" not in got.text or "rxe0" not in got.text:
        raise Failed(f"{got.status}: {got.text}")
    foreseen(g, r, text)
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)
    r.start(1)
    with open(path, "w", encoding="utf-8") as f:
        f.write(text.replace("totem {\n", "totem {\n\twindow_size: 4000\n", 1))
    r.daemons[1].signal(signal.SIGHUP)
    deadline = time.monotonic() + 60
    logged = "window_size 4000 needs a restart: until then the device's queues limit it to 512"
    while logged not in r.daemons[1].text:
        if time.monotonic() > deadline:
            raise Failed(r.daemons[1].text[-2000:])
        time.sleep(0.2)
    r.daemons[1].signal(signal.SIGTERM)
    r.daemons[1].wait(30)
    return re.search(r".*rdma\.device is.*", got.text).group(0)[-150:]


def heal(g, build, *options):
    """Two nodes hear each other before they are connected. Then the device stops a queue pair for
    datagrams; the node hears and is heard again."""
    return g.run([os.path.join(build, "tests", "unit", "rdma", "rdma-heal"), address(1),
                  address(2), *options]).text.strip()


def moved(g, build):
    """A node's address is taken from its device and comes back: the port is opened again, and the
    daemon lives on."""
    r = Ring(g, build, "auto", "block")
    for i in NODES:
        r.start(i)
    r.form()
    address_of_3 = [f"{address(3)}/24", "dev", "e2"]
    g.run(["ip", "addr", "del"] + address_of_3)
    r.wait(2, (1, 2))
    r.wait_stat(3, "link_up", 0)
    g.run(["ip", "addr", "add"] + address_of_3)
    g.run(["ip", "route", "flush", "table", "102"])
    g.run(["vmctl", "node", "2", "up"])  # with its routes
    r.form()
    opened, failed = r.stat(3, "reopened"), r.stat(3, "reopen_failed")
    if not opened or "gone (device or address removed)" not in r.daemons[3].text:
        raise Failed(r.story(3))
    r.stop()
    ended_well(r)
    return f"opened again after {failed} attempts without the address"


def mtus(g, build):
    """Node 1, which makes the connections, has a larger MTU than the others, and frames are longer
    than theirs: no connection fails."""
    def set_mtu(mtu):
        g.run(["ip", "link", "set", "e0", "mtu", mtu])
        g.run(["ip", "link", "set", "b0", "mtu", mtu])

    before = g.run(["cat", "/sys/class/net/e0/mtu"]).text.strip()
    set_mtu("4200")
    r = Patient(g, build, "rc", "block", "mtus", netmtu=4000)
    for i in NODES:
        r.start(i)
    r.form()
    for i in NODES:
        r.client(i)
    time.sleep(2)
    seen = [(r.stat(i, "mtu"), r.stat(i, "wc_send_errors")) for i in NODES]
    text = r.verdict()
    r.stop()
    set_mtu(before)
    ended_well(r)
    if seen != [(4096, 0), (1024, 0), (1024, 0)]:
        raise Failed(f"MTU and failed sends of each node: {seen}\n{r.daemons[1].text[-2000:]}")
    return text


def unforwarded(g, build):
    """All join the multicast group, but the bridge forwards nothing to it: with `data: auto` a ring
    forms all the same."""
    def flood(value):
        for i in NODES:
            g.run(["bridge", "link", "set", "dev", f"b{i - 1}", "mcast_flood", value])

    flood("off")
    r = Ring(g, build, "auto", "block", "unforwarded")
    for i in NODES:
        r.start(i)
    r.form()
    unheard = [r.stat(i, "unheard") for i in NODES]
    vsrun.wait_for(lambda: all(story.count("multicast does not reach") >= 2
                               for story in map(r.story, NODES)), 60,
                   lambda: f"status and log do not both show the fallback:\n{r.story(1)}")
    flood("on")
    if not any(unheard):
        raise Failed("multicasts were forwarded:\n" + "".join(r.story(i) for i in NODES))
    r.stop()
    ended_well(r)
    return f"a ring of {len(NODES)}; each node's checks found so many others unheard: {unheard}"


def encrypted(g, build, data):
    """A ring with a key, under load: a node is killed and returns, and the key is changed by a
    reload, which keeps the ring. Node 3 gets AES-GCM only with that reload."""
    def turn_gcm_on(i):
        with open(os.path.join(r.dir, f"n{i}", "conf"), "a", encoding="utf-8") as f:
            f.write("coronet {\n\tcrypto_gcm: yes\n}\n")

    def write_key():
        with open(os.path.join(r.dir, "key"), "wb") as f:
            f.write(os.urandom(256))

    name = f"encrypted-{data}"
    r = Ring(g, build, data, "block", name, crypto_cipher="aes256", crypto_hash="sha256",
             keyfile=f"/run/share/{name}/key")
    write_key()
    turn_gcm_on(1)
    turn_gcm_on(2)
    for i in NODES:
        r.start(i)
    r.form()
    for i in NODES:
        r.client(i)
    time.sleep(4)
    timeouts = [r.timeouts(i) for i in (1, 3)]
    r.fault()
    r.daemons[2].signal(signal.SIGKILL)
    r.wait(2, (1, 3))
    if [r.timeouts(i) for i in (1, 3)] != timeouts:
        raise Failed("the watcher has not reported the end of node 2:\n" + r.story(1))
    r.start(2)
    r.form()
    r.client(2)
    before = r.sequence()
    if not r.stat(2, "rx_gcm") or r.stat(3, "rx_gcm"):
        raise Failed("only nodes 1 and 2 should have AES-GCM:\n" + r.story(2) + r.story(3))
    write_key()
    turn_gcm_on(3)
    r.daemons[1].signal(signal.SIGHUP)
    deadline = time.monotonic() + PATIENCE
    while not all(KEY_CHANGED in d.text for d in r.daemons.values()):
        if time.monotonic() > deadline:
            raise Failed("the key has not changed:\n" + "".join(r.story(i) for i in NODES))
        time.sleep(0.2)
    sealed = {i: r.stat(i, "rx_gcm") for i in NODES}
    while time.monotonic() < deadline and any(r.stat(i, "rx_gcm") == sealed[i] for i in NODES):
        time.sleep(0.2)
    if r.sequence() != before or any(r.stat(i, "rx_gcm") == sealed[i] for i in NODES):
        raise Failed("a new ring, or no AES-GCM:\n" + "".join(r.story(i) for i in NODES))
    text = r.verdict()
    r.stop()
    ended_well(r)
    return text


def durable(g, build, data):
    """Durable replicas, whose progress records are packets of their own."""
    r = Ring(g, build, data, "block", f"durable-{data}")
    for i in NODES:
        r.start(i)
    r.form()
    durable_book.check(r, build)
    served = durable_book.check_service(r, build)
    r.stop()
    ended_well(r)
    return f"acknowledged orders outlive all replicas; {served}"


class WithClasses(Ring):
    """Data has DSCP 26, and the token 48."""

    def conf(self, i):
        return super().conf(i).replace(
            "rdma {\n", "rdma {\n\ttraffic_class: 104\n\tcontrol_dscp: 48\n")


def durable_filtered(g, build):
    """Writes of 5 kB commit behind a filter for long packets. They also do behind one that picks
    the bulk connections out by their traffic class."""
    def commits(rule):
        g.run(["nft", "table bridge fault { chain c { type filter hook forward priority 0; "
                      f"meta l4proto udp {rule} counter drop; }}; }}"])
        deadline = time.monotonic() + PATIENCE
        while '"direct"' not in g.run([r.coronet, "groups", "--json"], env=r.env(1)).text:
            if time.monotonic() > deadline:
                raise Failed(f"the group is not direct:\n{g.run(['nft', 'list', 'ruleset']).text}"
                             + r.story(1))
        for _ in range(5):
            writers[0].ask("report", "writes=[1-9][0-9]* failed=0", repeat=True)

    r = WithClasses(g, build, "multicast", "block", "filtered")
    for i in NODES:
        r.start(i)
    r.form()
    program = os.path.join(build, "apps", "bench", "suite", "durable-writes")
    writers = [durable_book.Program(r, i, [program, f"dir=/run/filtered-{i}"]) for i in NODES]
    writers[0].ask("load 5000 4 10", "writes=")
    commits("meta length > 1500")
    unbundled = r.stat(1, "tx_unbundled")
    commits("ip daddr 10.9.0.0/24 ip dscp 26")
    if r.stat(1, "tx_unbundled") == unbundled or "replicas' streams" not in r.daemons[1].text:
        raise Failed("the bulk connections have passed the filter:\n" + r.story(1))
    g.run(["nft", "delete", "table", "bridge", "fault"])
    durable_book.kill_all(writers)
    r.stop()
    ended_well(r)


class WithVotes(Ring):
    """A ring with votequorum."""

    def conf(self, i):
        return super().conf(i) + "quorum {\n\tprovider: corosync_votequorum\n}\n"


def later_logs(r):
    """A function that returns what the daemons log from now on. Daemons that start together can
    interrupt each other's first recovery, and so log that a member has left before any fault."""
    lengths = {i: len(r.daemons[i].text) for i in NODES}
    return lambda: "".join(r.daemons[i].text[lengths[i]:] for i in NODES)


def outage(g, build):
    """Node 3 is cut off for longer than totem.token, and keeps its place and its quorum."""
    r = WithVotes(g, build, "multicast", "block", "outage", patience="corosync", token=6000)
    for i in NODES:
        r.start(i)
    r.form()
    deadline = time.monotonic() + PATIENCE
    while "This partition has quorum" not in r.daemons[3].text:
        if time.monotonic() > deadline:
            raise Failed(f"node 3 gets no quorum:\n{r.story(3)}")
        time.sleep(0.1)
    logs = later_logs(r)
    g.run(["ip", "link", "set", "b2", "down"])
    time.sleep(7)
    g.run(["ip", "link", "set", "b2", "up"])
    r.form()
    if re.search("Members left|This partition has no quorum", logs()):
        raise Failed("a member or the quorum was lost:\n" + "".join(r.story(i) for i in NODES))
    r.stop()
    ended_well(r)


def local_faults(g, build, patience):
    """Node 3 loses its address for a second, reopens its port for a smaller MTU, and has that port
    go down and up. All of it is within the patience, so no node leaves or is called crashed."""
    def readdress():
        address_of_3 = [f"{address(3)}/24", "dev", "e2"]
        g.run(["ip", "addr", "del"] + address_of_3)
        time.sleep(1)
        g.run(["ip", "addr", "add"] + address_of_3)
        g.run(["ip", "route", "flush", "table", "102"])
        g.run(["vmctl", "node", "2", "up"])  # with its routes

    def shrink():
        g.run(["ip", "link", "set", "e2", "mtu", "1500"])
        g.run(["ip", "addr", "add", "10.9.1.1/32", "dev", "e2"])  # a port event
        g.run(["ip", "addr", "del", "10.9.1.1/32", "dev", "e2"])

    def reset():
        g.run(["vmctl", "node", "2", "down"])
        time.sleep(2)
        g.run(["vmctl", "node", "2", "up"])

    g.run(["ip", "link", "set", "e2", "mtu", "2200"])
    r = WithVotes(g, build, "auto", "block", f"local-{patience}", patience=patience, token=60000)
    r.up()
    logs = later_logs(r)
    for fault, counter in ((readdress, "reopened"), (shrink, "reopened"), (reset, "port_changes")):
        before = r.stat(3, counter)
        fault()
        deadline = time.monotonic() + 60
        while r.stat(3, counter) == before:
            if time.monotonic() > deadline:
                raise Failed(f"{fault.__name__}: node 3 notices nothing:\n{r.story(3)}")
        r.form()
        if re.search("Members left|crashed", logs()):
            raise Failed(f"{fault.__name__}: a living node has left, or is called crashed:\n"
                         + logs())
    r.stop()
    ended_well(r)


def microseconds(times):
    """Their median and all of them, as text."""
    return f"{statistics.median(times):.0f} us (each: {', '.join(f'{t:.0f}' for t in times)})"


def hop(g, build):
    """A token's hop and perftest's one-way times, in turn."""
    program = os.path.join(build, "perf", "rdma-hop")
    if not os.path.exists(program):
        raise NotRun("rdma-hop is not built (-Dperf=disabled)")
    ours, theirs = [], {"ib_send_lat": [], "ib_write_lat": []}
    # A host may halve its guest's speed from one second to the next. So turns are short, and a hop
    # is held against its own turn alone.
    for _ in range(HOP_TURNS):
        theirs["ib_send_lat"].append(perftest(g, "ib_send_lat", HOP_ROUNDS))
        text = g.run([program, address(1), address(2), str(HOP_ROUNDS), "rdma, spin"]).text
        ours.append(float(re.search(r"^rdma, spin +([\d.]+)", text, re.M).group(1)))
        theirs["ib_write_lat"].append(perftest(g, "ib_write_lat", HOP_ROUNDS))
    text = f"a hop {microseconds(ours)}"
    for name, times in theirs.items():
        ratio = statistics.median(a / b for a, b in zip(ours, times))
        text += f"\n{name} {microseconds(times)}, a hop {ratio:.2f} times that"
    return text


def main():
    args = vmtest.arguments(__doc__)
    daemon = netns.Coronet.of_build(args.build).daemon
    said = subprocess.run([daemon, "--version"], capture_output=True, text=True, check=True).stdout
    if "transport rdma: yes" not in said:
        print("this build has no transport over RDMA (libibverbs-dev or librdmacm-dev is missing)")
        sys.exit(vmtest.NOT_RUN)
    sanitized = is_sanitized(daemon)
    measured = [("hop", lambda: hop(g, args.build))] * (args.full and not sanitized)
    more = [("multicast", "block"), ("multicast", "spin"), ("rc", "yield"), ("rc", "spin")]
    kills = KILLED if args.full else KILLED[:1]
    # A ring's load keeps both CPUs busy while a part waits for a tool, so tools go first.
    with vmtest.boot_or_skip(memory=3072 if sanitized else guest.MEMORY_MIB, nice=-10) as g:
        parts = (measured + [
            ("wrong", lambda: wrong(g, args.build)),
            ("heal", lambda: heal(g, args.build)),
            ("heal, no shared queue", lambda: heal(g, args.build, "--no-srq")),
            # The unit tests play these three on the model.
            *[("mtus", lambda: mtus(g, args.build)),
              ("moved", lambda: moved(g, args.build)),
              ("unforwarded", lambda: unforwarded(g, args.build))] * args.full,
            ("multicast", lambda: ring(g, args.build, "multicast", "yield", kills,
                                       args.full or sanitized)),
            *[("rc", lambda: ring(g, args.build, "rc", "block", kills))] * args.full]
            + [(f"{data}, {idle}", lambda d=data, i=idle: ring(g, args.build, d, i, NODES))
               for data, idle in more if args.full]
            + [(f"durable, {data}", lambda d=data: durable(g, args.build, d))
               for data in ("multicast", "rc") if args.full]
            + [("durable, filtered", lambda: durable_filtered(g, args.build)),
               ("outage", lambda: outage(g, args.build))] * args.full
            + rdma_class.parts(g, args)
            + rdma_streams.parts(g, args) + rdma_hot.parts(g, args) + rdma_links.parts(g, args)
            + [(f"encrypted, {data}", lambda d=data: encrypted(g, args.build, d))
               for data in ("multicast", "rc") if args.full]
            + rdma_fabric.parts(g, args)
            + [(f"local faults, {patience}", lambda p=patience: local_faults(g, args.build, p))
               for patience in ("short", "corosync")[:1 + args.full]])
        vmtest.parts(g, args, [("late driver", lambda: late_driver(g, args.build))]
                     + [(name, lambda p=part: on_fabric(g, p)) for name, part in parts])


if __name__ == "__main__":
    main()
