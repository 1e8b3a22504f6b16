#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Debian's corosync-qdevice and corosync-qnetd, unmodified: two nodes, and an arbiter on a third
host. The device stays attached while nodes crash and the arbiter goes and comes; its vote decides
which half of a cut ring has quorum. --only corosync: the same on Debian's corosync."""

import os
import re
import shutil
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import findings  # noqa: E402
import machines  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402

NODES = (1, 2)
ARBITER = 9
PROGRAMS = ("corosync-qdevice", "corosync-qnetd")
PATIENCE = 90
QUORUM = f"""quorum {{
	provider: corosync_votequorum
	device {{
		model: net
		votes: 1
		timeout: 5000
		sync_timeout: 15000
		net {{
			host: {netns.PREFIX}.{ARBITER}
			algorithm: ffsplit
			tls: off
		}}
	}}
}}
"""


class Voters(machines.Machines):
    """Two nodes with a quorum device, and the host of the arbiter, on which no engine runs."""

    def __init__(self, kind, build):
        super().__init__({i: kind for i in (*NODES, ARBITER)}, own=("/etc/corosync",))
        self.build = build if isinstance(kind, netns.Coronet) else None
        self.devices = {}
        self.arbiter = None
        addrs = {i: self.cluster.nodes[i].addr for i in NODES}
        for i in NODES:
            self.cluster.set_conf(i, netns.conf_text(
                addrs, totem={"token": 1000, "token_coefficient": 0},
                system={"state_dir": self.cluster.nodes[i].state_dir}, extra=QUORUM))

    def start_arbiter(self):
        self.prepare(ARBITER)
        self.arbiter = self.spawn(ARBITER, ["/usr/bin/corosync-qnetd", "-f", "-s", "off", "-c",
                                            "off"])

    def stop_arbiter(self):
        self.arbiter.kill()
        self.arbiter.wait()

    def start(self, *nodeids):
        self.start_engine(*nodeids)
        for i in nodeids:
            self.devices[i] = self.spawn(i, ["/usr/sbin/corosync-qdevice", "-f"])

    def votes(self, nodeid):
        """(votes, quorate, state of the device's flags) on a node, None if it cannot tell."""
        done = self.run(nodeid, ["corosync-quorumtool", "-s"], check=False)
        found = re.search(r"Total votes:\s+(\d+)", done.stdout)
        if not found:
            return None
        flags = re.search(r"(?m)^\s+\d+\s+1\s+(A,\w+,\w+|NR).*\(local\)", done.stdout)
        return int(found[1]), "Quorate:          Yes" in done.stdout, flags and flags[1]

    def connected(self, nodeid):
        """True if the device says that it is connected to the arbiter."""
        done = self.run(nodeid, ["corosync-qdevice-tool", "-s"], check=False)
        return re.search(r"State:\s+Connected", done.stdout) is not None

    def expect(self, what, wanted):
        """Waits until votes() of the nodes are as wanted; the devices must not have ended."""
        vsrun.wait_for(lambda: all(self.votes(i) == w for i, w in wanted.items()), PATIENCE,
                       lambda: f"{what}: {[(i, self.votes(i)) for i in wanted]}, not {wanted}\n"
                       + "\n".join(self.tail(i) for i in wanted))
        for i in wanted:
            if self.devices[i].poll() is not None:
                raise vsrun.Failed(f"{what}: the device of node {i} has ended with "
                                   f"{self.devices[i].returncode}\n{self.tail(i)}")

    def reports(self, nodeid, log, **kinds):
        """Waits for a coronetd's log line, and for its findings: {kind: their patterns}."""
        if self.build is not None:
            self.cluster.wait_log(nodeid, log)
            for kind, patterns in kinds.items():
                findings.finds(self, nodeid, kind, *patterns)

    def tail(self, nodeid):
        """Ends of the node's logs."""
        path = os.path.join(self.cluster.nodes[nodeid].dir, "corosync-qdevice.out")
        with open(path, encoding="utf-8", errors="replace") as f:
            return f"--- node {nodeid}\n{self.log_tail(nodeid)}\n" + "".join(f.readlines()[-20:])


VOTE, NO_VOTE = "A,V,NMW", "A,NV,NMW"
WHOLE = {1: (3, True, VOTE), 2: (3, True, VOTE)}


def crashes(v, count):
    """The node that is left keeps the quorum by the device's vote."""
    for n in range(count):
        gone = NODES[n % 2]
        left = 3 - gone
        v.crash(gone)
        v.expect(f"node {gone} has crashed", {left: (2, True, VOTE)})
        if not v.connected(left):
            raise vsrun.Failed(f"node {left} has lost its arbiter:\n{v.tail(left)}")
        v.start(gone)
        v.expect(f"node {gone} is back", WHOLE)


def cut(v):
    """Of two nodes that do not hear each other the arbiter's vote goes to one."""
    v.cluster.cut(1, 2)
    v.cluster.cut(2, 1)
    def one():
        seen = [v.votes(i) for i in NODES]
        return None not in seen and sorted(s[:2] for s in seen) == [(1, False), (2, True)]
    vsrun.wait_for(one, PATIENCE, lambda: f"cut in two: {[v.votes(i) for i in NODES]}\n"
                   + "\n".join(v.tail(i) for i in NODES))
    v.cluster.merge()
    v.expect("whole again", WHOLE)


def without_arbiter(v):
    """Its vote is missed where it is needed, and counts again when it is back."""
    v.stop_arbiter()
    v.expect("without the arbiter", {i: (2, True, NO_VOTE) for i in NODES})
    for i in NODES:
        v.reports(i, "device casts no vote, so the next failure can cost quorum",
                  device=["arbiter is unreachable"], redundancy=["next failure .* 2 of 3 votes"])
    v.crash(2)
    v.expect("one node alone", {1: (1, False, NO_VOTE)})
    v.start_arbiter()
    v.expect("the arbiter is back", {1: (2, True, VOTE)})
    v.start(2)
    v.expect("all are back", WHOLE)
    v.reports(1, "The quorum device votes again", device=[], redundancy=[])


def without_device(v):
    """Both nodes report that the device's program has stopped on one."""
    v.devices[2].terminate()
    v.reports(2, "", device=["Start corosync-qdevice"], redundancy=["next failure"])
    v.reports(1, "", device=["casts no vote on node 2,"], redundancy=[])


def whole(args, kind, count):
    with Voters(kind, args.build) as v:
        v.start_arbiter()
        v.start(*NODES)
        v.expect("at the start", WHOLE)
        crashes(v, count)
        cut(v)
        without_arbiter(v)
        without_device(v)
        return f"{count} crashes, a cut ring, an arbiter that goes and comes"


def main():
    args = vsrun.arguments(__doc__)
    for program in PROGRAMS:
        if shutil.which(program, path=os.environ["PATH"] + ":/usr/sbin") is None:
            print(f"{program} is not installed")
            return 77
    try:
        kind = netns.Coronet.of_build(args.build)
        machines.check_user()
    except netns.NetnsError as e:
        print(f"SKIP: {e}")
        return 77
    named = [("coronetd", lambda _: whole(args, kind, 20 if args.full else 2))]
    if args.full or args.only:
        named.append(("corosync", lambda _: whole(args, netns.Corosync(), 2)))
    vsrun.parts(args, named)
    return 0


if __name__ == "__main__":
    sys.exit(main())
