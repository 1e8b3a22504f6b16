#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Votes and quorum, beside those of Debian's corosync: every function of libquorum and
libvotequorum, every option of Debian's unmodified corosync-quorumtool, the published keys of many
configurations, and what befalls a ring. Each is run on a ring of either kind, by the same program
with the kind's library, and must say the same. At last both kinds are in one ring, and all nodes
must say the same of it at every step."""

import os
import re
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import isolate  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402
from quorum_section import CALLS, quorum  # noqa: E402
from transcripts import fine  # noqa: E402

TOOL = "corosync-quorumtool"
QUICK = {"token": 1000, "token_coefficient": 100}


class Ring:
    """A ring of one kind, or of given kinds, with a quorum section."""

    def __init__(self, kinds, extra, start=True):
        self.kinds = kinds
        self.start = start
        self.cluster = netns.Cluster(kinds, totem=QUICK, extra=extra)

    def __enter__(self):
        self.cluster.__enter__()
        if self.start:
            self.cluster.start()
            self.cluster.wait_ring(list(self.kinds))
        return self

    def __exit__(self, *exc):
        self.cluster.__exit__(*exc)

    def popen(self, argv, node=1):
        return self.cluster.popen(node, argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True,
                                  env=self.kinds[node].load_env())

    def run(self, argv, node=1, timeout=60):
        """(exit status, output) of a program on a node."""
        p = self.popen(argv, node)
        try:
            out, _ = p.communicate(timeout=timeout)
        except subprocess.TimeoutExpired as e:
            p.kill()
            raise vsrun.Failed(f"{self.kinds[node].name}: {' '.join(argv)} does not end") from e
        return p.returncode, out

    def calls(self, *what, node=1):
        return fine(self.run([sys.executable, "-S", CALLS, *what], node))

    def tool(self, *argv, node=1):
        status, text = self.run([TOOL, *argv], node)
        return status, plain(text)

    def go_round(self):
        """Waits until what the nodes have sent has gone round: a probe's join comes behind it."""
        self.cluster.wait_ring(list(self.kinds))
        time.sleep(0.1)  # votequorum may answer it with a message of its own

    def tool_until(self, line):
        """The same of `-s`, once it has this line: votes go round after a ring has formed."""
        give_up = time.monotonic() + 60
        while True:
            seen = self.tool("-s")
            if re.search(line, seen[1]) or time.monotonic() > give_up:
                return seen
            time.sleep(0.1)


def plain(text):
    """Without what is each ring's own."""
    text = re.sub(r"(?m)^(Date: +).*", r"\1(now)", text)
    return re.sub(r"(?m)^(Ring ID: +\d+\.).*", r"\1(seq)", text)


def alike(kind, n):
    return {i: kind for i in range(1, n + 1)}


# Each part is a function of a kind that yields what it saw: (what, text) or (what, (status, text)).
# It runs for both kinds, one after the other, and must see the same.

def without_daemon(kind):
    for argv in ([sys.executable, "-S", CALLS, "without"], [TOOL], [TOOL, "-s"], [TOOL, "-l"],
                 [TOOL, "-m"], [TOOL, "-e", "1"], [TOOL, "-v", "1"], [TOOL, "-f"], [TOOL, "-V"],
                 [TOOL, "-h"], [TOOL, "-z"], [TOOL, "-o", "z"]):
        env = {**os.environ, "LD_LIBRARY_PATH": kind.libdir, **kind.load_env(),
               "CORONET_RUNTIME_DIR": os.path.join(isolate.directory(), "nowhere")}
        p = subprocess.run(["unshare", "-n", *argv], capture_output=True, text=True, env=env,
                           timeout=60, check=False)
        yield os.path.basename(" ".join(argv)), (p.returncode, p.stdout + p.stderr)


def without_provider(kind):
    with Ring(alike(kind, 2), "") as r:
        yield "both libraries", r.calls("free")
        for argv in ((), ("-s",), ("-l",), ("-v", "2"), ("-e", "2"), ("-f",)):
            yield " ".join([TOOL, *argv]), r.tool(*argv)


def calls(kind):
    with Ring(alike(kind, 2), quorum()) as r:
        yield "both libraries", r.calls()


def device(kind):
    with Ring(alike(kind, 2), quorum(device="model: net; votes: 1; timeout: 60000")) as r:
        yield "both libraries", r.calls("device")


def options(kind):
    table = [
        (), ("-s",), ("-l",), ("-p",), ("-s", "-p"), ("-l", "-p"), ("-H", "-s"), ("-H", "-l"),
        ("-i", "-s"), ("-i", "-l"), ("-a", "-s"), ("-a", "-l"), ("-a", "-i", "-l"),
        *(("-o", x, "-l") for x in "anix"), *(("-o", x, "-s") for x in "ani"), ("-n", "2", "-s"),
        ("-n", "77", "-s"), ("-n", "2"), ("-v", "1"), ("-v", "1", "-n", "77"), ("-v", "2"), ("-s",),
        ("-v", "1", "-n", "2"), ("-v", "1", "-n", "1"), ("-v", "-1"), ("-v", "x"), ("-v",),
        ("-e", "2"), ("-e", "5"), ("-s",), ("-e", "77"), ("-e", "0"), ("-e", "x"), ("-e",),
        ("-e", "3"), ("-n", "x"), ("-n", "0", "-s"), ("-f",), ("-V",), ("-h",), ("-z",),
        ("-s", "-l"), ("-s", "nonsense"),
    ]
    with Ring(alike(kind, 3), quorum()) as r:
        for i, argv in enumerate(table):
            yield f"{i}: {' '.join([TOOL, *argv])}", r.tool(*argv)
            if "-v" in argv or "-e" in argv:
                r.go_round()
        monitor = r.popen(["stdbuf", "-oL", TOOL, "-m"])
        text = vsrun.read_until(monitor, "Membership information")
        r.cluster.kill(3)
        r.cluster.wait_ring([1, 2])
        r.cluster.kill(2)
        r.cluster.wait_ring([1])
        r.tool_until(r"Total votes: +1\n")
        for argv in ((), ("-s",), ("-l",), ("-e", "1")):
            yield "alone: " + " ".join([TOOL, *argv]), r.tool(*argv)
        yield "alone, after that", r.tool_until(r"Quorum: +1\b")
        time.sleep(0.5)
        monitor.terminate()
        text = plain(text + monitor.communicate(timeout=60)[0])
        # How often it says the same depends on when it looks.
        states = re.findall(r"(?m)^(?:Nodes|Quorate|Total votes|Quorum): .*", text)
        yield "-m", "\n".join(s for i, s in enumerate(states) if s not in states[:i])


def with_device(kind):
    """The tool where a device is at work."""
    with Ring(alike(kind, 2), quorum(device="model: net; votes: 1; timeout: 60000")) as r:
        p = r.popen([sys.executable, "-S", CALLS, "register"])
        while not p.stdout.readline().startswith("poll"):
            if p.poll() is not None:
                raise vsrun.Failed(f"{kind.name}: no device is registered")
        r.go_round()
        for argv in (("-s",), ("-l",), ("-s", "-p"), ("-n", "2", "-s"), ("-v", "2", "-n", "0")):
            for node in (1, 2):
                yield f"node {node}: {' '.join(argv)}", r.tool(*argv, node=node)
        r.go_round()
        yield "-s", r.tool("-s")
        yield "-f", r.tool("-f")
        r.go_round()
        yield "-s without it", r.tool("-s")
        p.communicate("\n", timeout=60)


CONFIGURATIONS = [
    ("", ""), ("two_node: 1", ""), ("two_node: 1; wait_for_all: 0", ""), ("wait_for_all: 1", ""),
    ("auto_tie_breaker: 1", ""), ("auto_tie_breaker: 1; auto_tie_breaker_node: 2 1", ""),
    ("auto_tie_breaker: 1; auto_tie_breaker_node: highest", ""),
    ("auto_tie_breaker: 1; auto_tie_breaker_node: x", ""), ("auto_tie_breaker_node: lowest", ""),
    ("last_man_standing: 1; last_man_standing_window: 2000", ""), ("allow_downscale: 1", ""),
    ("expected_votes_tracking: 1", ""), ("expected_votes: 5", ""),
    ("expected_votes: 5; expected_votes_tracking: 1", ""), ("two_node: 1; auto_tie_breaker: 1", ""),
    ("expected_votes: 1", ""), ("", "model: net; votes: 1"), ("", "model: net"),
    ("expected_votes: 3", "model: net; votes: 1"),
]
CONFIGURATIONS_OF_CI = (0, 1, 3, 5, 7, 10, 13, 17)


def configurations(kind, picked=CONFIGURATIONS_OF_CI):
    """What a node says of each, alone of two; the others' turn is in the tables of quorum."""
    with Ring(alike(kind, 2), "", start=False) as r:
        with open(r.cluster.nodes[1].conf, encoding="utf-8") as f:
            base = f.read()
        for i in picked:
            lines, dev = CONFIGURATIONS[i]
            r.cluster.set_conf(1, base + quorum(lines, dev))
            r.cluster.start(1)
            r.cluster.wait_ring([1])
            what = f"{lines} device {{ {dev} }}"
            yield what, r.run(["corosync-cmapctl", "quorum.", "runtime.votequorum."])
            yield what + ": view", r.calls("view")
            r.cluster.kill(1)


def refused(kind):
    """Configurations with which a daemon does not start."""
    with Ring(alike(kind, 3), "", start=False) as r:
        with open(r.cluster.nodes[1].conf, encoding="utf-8") as f:
            base = f.read()
        for lines, dev in (("two_node: 1", "model: net"), ("last_man_standing: 1", "model: net"),
                           ("auto_tie_breaker: 1", "model: net"),
                           ("auto_tie_breaker: 1; wait_for_all: 1", "model: net; votes: 1"),
                           ("allow_downscale: 1", "model: net"),
                           ("expected_votes: 4", "model: net"),
                           ("expected_votes: 4", "model: net; votes: 3"),
                           ("auto_tie_breaker: 1; last_man_standing: 1", "")):
            r.cluster.set_conf(1, base + quorum(lines, dev))
            r.cluster.start(1)
            try:
                r.cluster.wait_ring([1])
                status = "it runs"
                r.cluster.kill(1)
            except netns.NetnsError:
                status = r.cluster.nodes[1].daemon.wait(30)
            yield f"{lines} device {{ {dev} }}", str(status)


def wait_again(kind):
    """wait_for_all, which begins again when quorum is lost."""
    with Ring(alike(kind, 3), quorum("wait_for_all: 1"), start=False) as r:
        c = r.cluster

        def view(what, nodes):
            c.wait_ring(nodes)
            time.sleep(1)  # the last word of the votes comes soon after the ring
            return what, "".join(r.calls("view", node=i) for i in nodes)

        c.start(1, 2)
        yield view("two of three", [1, 2])
        c.start(3)
        yield view("all", [1, 2, 3])
        c.kill(3)
        yield view("two are enough now", [1, 2])
        c.kill(2)
        yield view("one is not", [1])
        c.start(2)
        yield view("two wait again", [1, 2])
        c.start(3)
        yield view("all again", [1, 2, 3])


PARTS = [("without a daemon", without_daemon), ("without a provider", without_provider),
         ("every function", calls), ("device", device), ("options", options),
         ("tool with a device", with_device), ("configurations", configurations),
         ("refused", refused)]


def same(what, a, b):
    """Two texts, line by line."""
    theirs, ours = str(a).splitlines(), str(b).splitlines()
    for i in range(max(len(theirs), len(ours))):
        x = theirs[i] if i < len(theirs) else "(nothing)"
        y = ours[i] if i < len(ours) else "(nothing)"
        if x != y:
            raise vsrun.Failed(f"{what}, line {i + 1}:\n  corosync: {x}\n  coronet:  {y}")


def compare(name, fn, kinds):
    theirs, ours = (list(fn(kind)) for kind in kinds)
    if [what for what, _ in theirs] != [what for what, _ in ours]:
        raise vsrun.Failed("not the same things were seen")
    for (what, a), (_, b) in zip(theirs, ours):
        if isinstance(a, tuple):
            same(what, a[1], b[1])
            same(what + ": status", a[0], b[0])
        else:
            same(what, a, b)
    print(f"ok      {name}: {len(ours)} things seen", flush=True)


def agree(r, what, nodes):
    """Waits until all these nodes have the same view, and shows it."""
    give_up = time.monotonic() + 60
    while True:
        views = {i: r.calls("view", node=i) for i in nodes}
        if len(set(views.values())) == 1:
            break
        if time.monotonic() > give_up:
            first = views[nodes[0]]
            other = next(i for i in nodes if views[i] != first)
            raise vsrun.Failed(f"{what}: node {nodes[0]} says\n{first}\nand node {other}\n"
                               f"{views[other]}")
        time.sleep(0.2)
    return next(iter(views.values()))


def expect(what, view, quorate):
    if f"quorum 1 1 {int(quorate)} " not in view:
        raise vsrun.Failed(f"{what}: quorate {quorate} expected:\n{view}")


def mixed(kinds):
    """One ring of both kinds, through votes, deaths, leaves and partitions."""
    corosync, coronet = kinds
    with Ring({1: corosync, 2: coronet, 3: coronet, 4: corosync}, quorum()) as r:
        c, everybody = r.cluster, [1, 2, 3, 4]

        def step(what, nodes, quorate):
            expect(what, agree(r, what, nodes), quorate)

        step("start", everybody, True)
        for who, order in ((1, ("expected", "5")), (2, ("expected", "4")), (3, ("votes", "1", "2")),
                           (4, ("votes", "3", "2")), (2, ("votes", "1", "1")),
                           (1, ("votes", "3", "1")), (4, ("expected", "4"))):
            text = r.calls(*order, node=who)
            if not text.endswith(" 1\n"):
                raise vsrun.Failed(f"node {who}: set{' '.join(order)}: {text}")
            step(f"set{' '.join(order)} on node {who}", everybody, True)
        c.kill(3)
        c.wait_ring([1, 2, 4])
        step("node 3 dies", [1, 2, 4], True)
        c.start(3)
        c.wait_ring(everybody)
        step("node 3 comes back", everybody, True)
        c.stop(4)
        c.wait_ring([1, 2, 3])
        step("node 4 leaves", [1, 2, 3], True)
        c.start(4)
        c.wait_ring(everybody)
        step("node 4 comes back", everybody, True)
        c.partition([1, 2, 3], [4])
        c.wait_ring([1, 2, 3])
        c.wait_ring([4])
        step("three of four", [1, 2, 3], True)
        step("one of four", [4], False)
        c.partition([1, 2], [3, 4])
        c.wait_ring([1, 2])
        c.wait_ring([3, 4])
        step("two of four", [1, 2], False)
        step("the other two", [3, 4], False)
        c.merge()
        c.wait_ring(everybody)
        step("merged", everybody, True)
    print("ok      one ring of both kinds: 15 steps", flush=True)


def mixed_options(kinds):
    """The options that make nodes change what they expect, and a device, in one ring."""
    corosync, coronet = kinds
    for lines, dev in (("allow_downscale: 1", ""),
                       ("last_man_standing: 1; last_man_standing_window: 1000", ""),
                       ("", "model: net; votes: 1; timeout: 60000")):
        for order in ((corosync, coronet, coronet), (coronet, corosync, corosync)):
            with Ring(dict(enumerate(order, 1)), quorum(lines, dev)) as r:
                p = r.popen([sys.executable, "-S", CALLS, "register"]) if dev else None
                agree(r, f"{lines}{dev}: start", [1, 2, 3])
                if lines.startswith("last"):
                    r.cluster.kill(3)
                else:
                    r.cluster.stop(3)
                r.cluster.wait_ring([1, 2])
                time.sleep(2.5)
                agree(r, f"{lines}{dev}: without node 3", [1, 2])
                r.cluster.start(3)
                r.cluster.wait_ring([1, 2, 3])
                agree(r, f"{lines}{dev}: node 3 is back", [1, 2, 3])
                if p is not None:
                    p.communicate("\n", timeout=60)
    print("ok      options in one ring of both kinds", flush=True)


def main():
    args = vsrun.arguments(__doc__)
    if not os.path.exists("/usr/sbin/corosync") or not os.path.exists("/usr/sbin/" + TOOL):
        print("Debian's corosync is not installed")
        return 77
    kinds = (netns.Corosync(), netns.Coronet.of_build(args.build))
    parts = [(name, lambda fn=fn, name=name: compare(name, fn, kinds)) for name, fn in PARTS]
    parts.append(("one ring of both kinds", lambda: mixed(kinds)))
    if args.full:
        parts.append(("all configurations", lambda: compare(
            "all configurations",
            lambda kind: configurations(kind, range(len(CONFIGURATIONS))), kinds)))
        parts.append(("options in one ring", lambda: mixed_options(kinds)))
        parts.append(("wait again", lambda: compare("wait again", wait_again, kinds)))
    vsrun.parts(args, [(name, lambda _, f=part: f()) for name, part in parts])


if __name__ == "__main__":
    sys.exit(main())
