# SPDX-License-Identifier: BSD-3-Clause
"""Faults of the switches between soft RoCE nodes, which the ring survives and `diagnose` names.

In the short form one switch port has no jumbo frames. The long form adds a key, another MTU, and a
port that narrows while the ring runs. With two links it has a narrow link, a standby without
multicast, a lossy link, and a sound fabric, which must get no finding."""

import contextlib
import json
import re
import signal

from guest_ring import NODES, PATIENCE
from rdma_ring import add_fabric, ended_well
import rdma_links
from rdma_streams import CLEAR, GCM
import vsrun

JUMBO, STANDARD = 4200, 1500
# The switch port that has the fault: that of node 2 on link 0.
PORT = "b1"
INTERFACE = "e1"  # the other end of its cable
# A message that fills most of a jumbo frame, and one of many frames [bytes].
ONE_FRAME, MANY_FRAMES = 3500, 65536
# A Linux bridge lets a packet exceed its MTU by a VLAN tag [bytes].
VLAN_TAG = 4
# The failure detector's MTU lacks what a key adds to a packet, which is at most this [bytes].
SEALING = 128
# The findings that blame the network. A busy host may cause others.
NETWORK = ("link", "loss", "mtu", "dropped")
NARROW_LOG = "the RDMA path to node 2 carries"
# So many link probes take longer to arrive than a fallback takes to become a finding.
PROBES = 30


class TwoLinks(rdma_links.Ring):
    """A ring whose findings are read."""

    def findings(self, i, kinds=NETWORK):
        found = json.loads(self.says(i, "diagnose", "--json"))["findings"]
        return [f["text"] for f in found if f["kind"] in kinds]

    def wait_finding(self, i, kind, pattern):
        """Returns the match of the first such finding."""
        def is_found():
            matches.extend(filter(None, (re.search(pattern, t) for t in self.findings(i, [kind]))))
            return matches

        matches = []
        vsrun.wait_for(is_found, PATIENCE, lambda: f"no finding '{pattern}':\n{self.story(i)}")
        return matches[0]

    def wait_no_finding(self, kinds):
        for i in NODES:
            vsrun.wait_for(lambda i=i: not self.findings(i, kinds), PATIENCE,
                           lambda i=i: f"a finding stays:\n{self.story(i)}")

    def link(self, i, peer, number):
        """What the status of node i says of a link."""
        rows = json.loads(self.says(i, "status", "--json"))["link"]
        return next(row for row in rows if (row.get("node"), row["link"]) == (peer, number))

    def lost_connections(self):
        """On link 0. A busy guest loses some while the daemons start."""
        return self.total("rdma.cm_lost")

    def story(self, i):
        return super().story(i) + self.says(i, "diagnose")

    def load(self):
        """Long messages go to node 2, and come from it."""
        for i, size, rate in ((1, ONE_FRAME, 8), (2, ONE_FRAME, 8), (2, MANY_FRAMES, 1),
                              (3, MANY_FRAMES, 1)):
            self.client(i, "--min", str(size), "--max", str(size), "--rate", str(rate))
        self.long_messages_arrive()

    def long_messages_arrive(self):
        """Waits until each client has got more of both sizes than can have been under way."""
        def count(path, size):
            with contextlib.suppress(FileNotFoundError), open(path, encoding="ascii") as f:
                return sum(line.startswith("M ") and line.split()[5:6] == [str(size)] for line in f)
            return 0

        enough = {(path, size): count(path, size) + more for path in self.paths
                  for size, more in ((ONE_FRAME, 30), (MANY_FRAMES, 4))}
        vsrun.wait_for(lambda: all(count(*key) >= n for key, n in enough.items()), PATIENCE,
                       lambda: "long messages do not arrive:\n" + "".join(map(self.story, NODES)))

    def finish(self, ring):
        """The ring is still the same, and its clients agree on what they have got."""
        text = self.verdict()
        self.expect(self.sequence() == ring, "the ring has changed")
        self.stop()
        ended_well(self)
        return text


class OneLink(TwoLinks):
    """The same without a standby."""

    n_links = 1


class Impatient(TwoLinks):
    """The card repeats a lost packet as soon as it does by default, within a ping's timeout."""

    def conf(self, i):
        return re.sub(r"\tack_timeout: \d+\n", "", super().conf(i))


def set_mtu(g, mtu, *devices):
    g.run(["sh", "-ec", "; ".join(f"ip link set {device} mtu {mtu}" for device in devices)])


@contextlib.contextmanager
def jumbo_frames(g, n_links):
    """Later parts share the guest, so its ports get their standard MTU back."""
    for link in range(n_links):
        add_fabric(g, link)
    devices = [f"{end}{10 * link + i - 1}" for link in range(n_links) for i in NODES
               for end in "eb"]
    set_mtu(g, JUMBO, *devices)
    # A switch drops in silence. Without a queue, a veth tells soft RoCE that its peer has dropped a
    # packet, and the driver then repeats that packet for ever, at times within the system call.
    g.run(["tc", "qdisc", "replace", "dev", INTERFACE, "root", "pfifo"])
    try:
        yield
    finally:
        g.run(["tc", "qdisc", "del", "dev", INTERFACE, "root"])
        set_mtu(g, STANDARD, *devices)


def names_mtu(r, mtu, where):
    """Node 1 names the MTU of node 2's port, and blames nothing else. Returns the finding."""
    found = r.wait_finding(1, "mtu", rf"The MTU {where} is only (\d+) bytes.*")
    least = mtu - (0 if r.cipher == CLEAR else SEALING)
    r.expect(least <= int(found[1]) <= mtu + VLAN_TAG and "knet" not in found[0], found[0])
    r.wait_no_finding(["link", "loss"])
    return found[0]


def narrow(g, build, cipher, mtu):
    """One switch port has no jumbo frames. Long messages arrive, and no connection fails."""
    with jumbo_frames(g, 1):
        set_mtu(g, mtu, PORT)
        r = OneLink(g, build, f"fabric-narrow-{cipher}-{mtu}", cipher)
        r.up()
        ring, lost = r.sequence(), r.lost_connections()
        r.load()
        found = names_mtu(r, mtu, "between node 2 and nodes 1, 3")
        r.expect(NARROW_LOG in r.daemons[1].text, "the narrow path is not logged")
        r.expect(r.lost_connections() == lost, "a connection has failed")
        return f"{r.finish(ring)}\n{found}"


def narrows(g, build):
    """The port loses its jumbo frames under load, and gets them back."""
    with jumbo_frames(g, 1):
        r = OneLink(g, build, "fabric-narrows", CLEAR)
        r.up()
        ring = r.sequence()
        r.load()
        r.fault()
        set_mtu(g, STANDARD, PORT)
        r.long_messages_arrive()
        names_mtu(r, STANDARD, "between node 2 and nodes 1, 3")
        set_mtu(g, JUMBO, PORT)
        r.wait_no_finding(["mtu"])
        r.expect("node 2 carries full packets again" in r.daemons[1].text, "that is not logged")
        r.long_messages_arrive()
        return r.finish(ring)


def narrow_link(g, build):
    """Link 0 of two has that port. It stays up and in use."""
    with jumbo_frames(g, 2):
        set_mtu(g, STANDARD, PORT)
        r = TwoLinks(g, build, "fabric-narrow-link", CLEAR)
        r.up()
        r.wait_links()
        ring, lost = r.sequence(), r.lost_connections()
        r.load()
        found = names_mtu(r, STANDARD, "of link 0 to node 2")
        r.long_messages_arrive()
        r.expect(r.lost_connections() == lost, "link 0 flaps")
        r.expect(not any("IGMP" in d.text for d in r.daemons.values()), "multicast is blamed")
        r.wait_links()
        return f"{r.finish(ring)}\n{found}"


def standby_without_multicast(g, build):
    """The standby's switch passes no multicast. That is named before link 0 fails, and the
    failover then needs no new ring."""
    def flood(value):
        g.run(["sh", "-ec", "; ".join(f"bridge link set dev b{9 + i} mcast_flood {value}"
                                      for i in NODES)])

    add_fabric(g, 1)
    r = TwoLinks(g, build, "fabric-standby", CLEAR)
    flood("off")
    try:
        r.up()
        r.wait_links()
        ring = r.sequence()
        for i in NODES:
            found = r.wait_finding(i, "link", "Multicast on link 1 does not reach 2 .*IGMP.*")
        r.expect("multicast does not reach them" in r.daemons[1].text, "that is not logged")
        r.load()
        r.cables(0, NODES, "down")
        r.long_messages_arrive()
        r.wait_links(0, NODES)
        r.expect(not any("Multicast on link 0" in text for text in r.findings(1)),
                 "multicast is blamed on a link that is down")
    finally:
        r.cables(0, NODES, "up")
        flood("on")
    r.wait_links()
    r.wait_no_finding(["link"])
    return f"{r.finish(ring)}\n{found[0]}"


def lossy_link(g, build):
    """Link 0 loses a tenth of the packets to node 2. It is named, and data leaves it."""
    def has_left():
        row = r.link(1, 2, 0)
        return row["up"] and row["lossy"] and not row["in_use"]

    add_fabric(g, 1)
    r = Impatient(g, build, "fabric-lossy", CLEAR)
    r.up()
    r.wait_links()
    ring = r.sequence()
    for i in NODES:
        r.client(i, "--max", "3000", "--rate", "3")
    g.run(["tc", "qdisc", "add", "dev", PORT, "root", "netem", "loss", "10%"])
    try:
        found = r.wait_finding(1, "loss", "Link 0 loses packets between node 1 and node 2.*")
        vsrun.wait_for(has_left, PATIENCE, lambda: f"data stays on link 0:\n{r.story(1)}")
        r.messages_arrive()
        r.expect(not any("Multicast" in text or "MTU" in text for i in NODES
                         for text in r.findings(i)), "the loss is taken for another fault")
        failures = r.link(1, 2, 0)["failures"]
    finally:
        g.run(["tc", "qdisc", "del", "dev", PORT, "root"])
    return f"{r.finish(ring)}; failures of the link: {failures}\n{found[0]}"


def sound(g, build):
    """Nothing is wrong, also after a start and a join: no finding, no shorter frames, and data
    stays on link 0. A busy guest moves it for moments, so single switches are not counted."""
    def stays_sound():
        def is_probed():
            for i in NODES:
                r.expect(not (found := r.findings(i)), f"node {i} finds {found}")
            return r.stat(3, "link1.rx_probes") >= enough

        enough = r.stat(3, "link1.rx_probes") + PROBES
        vsrun.wait_for(is_probed, PATIENCE, lambda: f"the standby is not probed:\n{r.story(3)}")

    with jumbo_frames(g, 2):
        r = TwoLinks(g, build, "fabric-sound", GCM)
        r.up()
        r.wait_links()
        stays_sound()
        r.daemons[3].signal(signal.SIGTERM)
        r.daemons[3].wait(60)
        r.start(3)
        r.form()
        r.wait_links()
        ring, lost = r.sequence(), r.lost_connections()
        r.load()
        stays_sound()
        r.expect(r.lost_connections() == lost, "a connection has failed")
        r.wait_links()
        for d in r.daemons.values():
            r.expect(not re.search("bytes in a packet|MTU of only|IGMP|is avoided", d.text),
                     f"a fault is logged:\n{d.text}")
        return r.finish(ring)


def parts(g, args):
    """For vmtest.parts()."""
    return [("fabric, narrow port", lambda: narrow(g, args.build, CLEAR, STANDARD))] + [
        ("fabric, narrow with a key", lambda: narrow(g, args.build, GCM, STANDARD)),
        ("fabric, MTU of 3000", lambda: narrow(g, args.build, CLEAR, 3000)),
        ("fabric, narrows and widens", lambda: narrows(g, args.build)),
        ("fabric, narrow link", lambda: narrow_link(g, args.build)),
        ("fabric, standby", lambda: standby_without_multicast(g, args.build)),
        ("fabric, lossy link", lambda: lossy_link(g, args.build)),
        ("fabric, sound", lambda: sound(g, args.build))] * args.full
