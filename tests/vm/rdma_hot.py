# SPDX-License-Identifier: BSD-3-Clause
"""Hot rings on soft RoCE: their holders accept offers, before and after a node is killed.
SAFE messages take the short path, and short messages pass a flood."""

import os
import signal

from guest_ring import NODES, PATIENCE, deliveries
from rdma_ring import Patient, address, ended_well
import init_folder
import vsrun

# Options of vsclient. At a higher rate all nodes of an emulated host would want the token at once.
ORDERS = ("--random", "--rate", "8", "--max", "1500", "--safe", "30")
FLOOD = ("--rate", "3", "--min", "300000", "--max", "400000")


def takes_offers(r, nodes):
    def accepted():
        return sum(r.counter(i, "srp.offers_accepted") for i in nodes)

    def status(i):
        return r.g.run([r.coronet, "status"], env=r.env(i), check=False).text

    before = accepted()
    vsrun.wait_for(lambda: all("hot ring: yes" in status(i) for i in nodes), PATIENCE,
                   lambda: f"the ring is not hot:\n{status(nodes[0])}")
    vsrun.wait_for(lambda: accepted() >= before + 10, PATIENCE,
                   lambda: f"only {accepted() - before} offers are accepted:\n" +
                   r.g.run([r.coronet, "stats", "srp."], env=r.env(nodes[0])).text)


def takes_short_safe_path(r):
    """Holders have accepted an offer of a SAFE message, and each member has acknowledged to all."""
    vsrun.wait_for(lambda: any(r.counter(i, "srp.safe_offers_accepted") for i in NODES) and
                   all(r.counter(i, "srp.acks_to_all") for i in NODES), PATIENCE,
                   "SAFE messages do not take the short path")


def beside_flood(r):
    """Short messages of node 1 pass the long ones of another client there, which is killed."""
    before = r.counter(1, "srp.mcast_interleaved")
    r.client(1, *FLOOD)
    vsrun.wait_for(lambda: r.counter(1, "srp.mcast_interleaved") >= before + 3, PATIENCE,
                   "no short messages pass the long ones")
    r.kill_last_client()


def end(r):
    vsrun.wait_for(lambda: deliveries(r.paths[0]) >= 260, PATIENCE, "the clients get too little")
    text = r.verdict()
    r.stop()
    ended_well(r)
    return text


def ring(g, build, data, keyed):
    """Three nodes share an emulated processor, so a round needs a long lease."""
    name = f"hot-{data}-{keyed}"
    key = {"crypto_cipher": "aes256", "crypto_hash": "sha256", "keyfile": f"/run/share/{name}/key"}
    r = Patient(g, build, data, "yield", name, token_lease=500, **(key if keyed else {}))
    with open(os.path.join(r.dir, "key"), "wb") as f:
        f.write(os.urandom(256))
    r.up()
    for i in NODES:
        r.client(i, *ORDERS)
    takes_offers(r, NODES)
    takes_short_safe_path(r)
    beside_flood(r)
    r.fault()
    r.daemons[2].signal(signal.SIGKILL)
    r.daemons.pop(2).wait(30)
    r.wait(2, (1, 3))
    takes_offers(r, (1, 3))
    return end(r)


class FromInit(Patient):
    """Two nodes with the file of `coronet init`. The processor's number differs, and the times are
    longer, since an emulated host cannot keep a token of 100 ms."""

    def conf(self, i):
        folder = f"/run/share/{self.model}"
        if i == 1:
            self.g.run([self.coronet, "init", "--transport", "rdma", "--profile", "latency",
                        "--poll-core", "0", "--config", f"{folder}/init.conf", "--key",
                        f"{folder}/key", address(1), address(2)])
        with open(os.path.join(self.dir, "init.conf"), encoding="utf-8") as f:
            text = f.read()
        for old, new in (("poll_core: 0", f"poll_core: {i - 1}"),
                         ("token: 100", f"token: {self.token_ms}"),
                         ("token_retransmit: 30", "token_lease: 500")):
            text = text.replace(f"\t{old}\n", f"\t{new}\n")
        return text + init_folder.UNPRIVILEGED


def from_init(g, build):
    r, nodes = FromInit(g, build, "auto", "spin", "hot-init"), NODES[:2]
    for i in nodes:
        r.start(i)
    r.form(2, nodes)
    for i in nodes:
        r.client(i, *ORDERS)
    takes_offers(r, nodes)
    return end(r)


def parts(g, args):
    """For vmtest.parts()."""
    forms = [("multicast", True), *[("multicast", False), ("rc", True), ("rc", False)] * args.full]
    return ([(f"hot, {data}{', with a key' * keyed}",
              lambda d=data, k=keyed: ring(g, args.build, d, k)) for data, keyed in forms]
            + [("hot, coronet init", lambda: from_init(g, args.build))] * args.full)
