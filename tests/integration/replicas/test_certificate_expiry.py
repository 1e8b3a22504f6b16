#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A replica warns before any certificate of its chain or any CA expires. Once no client can shake
hands with it, a balancer and `ok-to-stop` no longer count on it."""

import json
import pathlib
import re
import subprocess
import time

import harness
import pki
import served
import vsrun
from certified import Certified, CertifiedChain
from chain import FIRST_HOST, PATIENCE, PORT

METRIC = "coronet_replica_certificate_expiry_timestamp_seconds"
PAST, FUTURE, SOON, LONG = (-2, -1), (1, 400), (-300, 20), (-1, 400)


def install(g, own, *authorities, chain=None):
    pki.mount(g.dir / "files", cert=chain or own.chain, private_key=own.key_file.read_text(),
              ca="".join(ca.pem for ca in authorities))


def begin(g, **options):
    g.begin(**{name: g.dir / "files" / name for name in ("cert", "private_key", "ca")},
            **{"key": None, "read_key": None, **options})


def chain_of(g, own=LONG, middle=LONG, root=LONG):
    top = pki.Certificate(g.dir, "root", days=root)
    issuer = g.issue("middle", issuer=top, is_ca=True, days=middle)
    return g.issue("replica", issuer=issuer, usages=(pki.SERVER,), hosts=(g.ip(1),),
                   days=own), issuer, top


def finds(g, name, *words):
    def findings():
        return json.loads(g.coronet(1, "diagnose", "--json").stdout)["findings"]
    vsrun.wait_for(lambda: any(name in f.values() and all(w in json.dumps(f) for w in words)
                               for f in findings()),
                   PATIENCE, lambda: f"no {name} with {words} in {findings()}")


def exports(g, certificate):
    labels = f'{{group="ledger",node="1",pid="{g.running[1].process.pid}"}}'
    with served.Server(g.build, g.cluster.nodes[1].run_dir) as server:
        server.wait_metrics({METRIC + labels: certificate.until})


def warning(args):
    with Certified(args) as g:
        own, middle, root = chain_of(g, middle=SOON)
        install(g, own, root)
        begin(g)
        finds(g, "replica_expiry", "CN=middle", "`cert_file`", "renew it",
              time.strftime("%Y-%m-%d", time.gmtime(middle.until)))
        g.logs("CN=middle", "expires on")
        exports(g, middle)
        g.probes(1, 200)
        own, _, root = chain_of(g, root=SOON)
        install(g, own, root)
        finds(g, "replica_expiry", "CN=root", "`ca_file`")
        exports(g, root)
        own, _, root = chain_of(g, own=(-0.5, 0.5))
        install(g, own, root)
        exports(g, own)
        g.warns("none")


def renewals(args):
    """A certificate beside its successor does not count, but a namesake is no successor."""
    with Certified(args) as g:
        own, _, root = chain_of(g, own=(-0.9, 0.1))
        install(g, own, root)
        begin(g)
        finds(g, "replica_expiry", "CN=replica")
        own, middle, root = chain_of(g, own=(-1, 100), middle=PAST, root=SOON)
        chain = own.chain + g.issue("middle", issuer=root, is_ca=True, renews=middle).pem
        install(g, own, root, pki.Certificate(g.dir, "root"), chain=chain)
        finds(g, "replica_expiry", "CN=root")
        roots = (root, pki.Certificate(g.dir, "root", renews=root, days=FUTURE))
        install(g, own, *roots, chain=chain)
        exports(g, own)
        g.warns("none")
        g.probes(1, 200)
        for days, words in ((SOON, "expires on"), (PAST, "has expired")):
            install(g, own, *roots, pki.Certificate(g.dir, "clients", days=days), chain=chain)
            finds(g, "replica_expiry", "CN=clients", words, "remove it")
            g.probes(1, 200)


def cross_signed(args):
    """The chain ends with the root, as an older CA has signed it. Clients trust that root."""
    with Certified(args) as g:
        own, _, root = chain_of(g)
        cross = g.issue("root", issuer=pki.Certificate(g.dir, "old root"), is_ca=True, renews=root,
                        days=PAST)
        for leaf in own, g.issue("replica", issuer=root, usages=(pki.SERVER,), hosts=(g.ip(1),)):
            install(g, leaf, g.ca, chain=leaf.chain + cross.pem)
            begin(g)
            finds(g, "replica_certificate", "may refuse", "CN=root", "has expired")
            g.probes(1, 200)
            g.connect(**g.files(g.gateway, ca=root.cert_file)).works().close()
        install(g, chain_of(g, own=PAST)[0], g.ca)
        g.warns("replica_certificate", "The earlier certificates stay in use")
        g.connect(**g.files(g.gateway, ca=root.cert_file)).works().close()


def unknown_root(args):
    """The replicas do not know the root of their chain, whose second issuer may have expired."""
    def issue(node, days):
        issuer = root
        for name, lifetime in ("upper", days), ("lower", LONG):
            issuer = pki.Certificate(g.dir, name, issuer=issuer, is_ca=True, days=lifetime)
        new = pki.Certificate(g.dir, "replica", issuer=issuer, usages=(pki.SERVER,),
                              hosts=(g.ip(node),))
        pki.mount(g.folder(node), cert=new.chain, private_key=new.key_file.read_text())

    with CertifiedChain(args, rate=0) as g:
        root = pki.Certificate(g.dir, "root")
        for node in g.nodes:
            issue(node, PAST)
        g.start()
        g.probes(1, 200)
        vsrun.wait_for(lambda: g.coronet(1, "ok-to-stop", "1").returncode == 0, PATIENCE,
                       "ok-to-stop objects, although no replica is better")
        issue(2, LONG)
        g.probes(1, 503)
        g.probes(2, 200)


def not_ready(args):
    """Each fault from the start; and good files stay in use when bad ones replace them."""
    with Certified(args) as g:
        good = chain_of(g)[::2]
        for files, words in (
                (chain_of(g, middle=PAST)[::2], '"CN=middle,O=test" in `cert_file` has expired'),
                (chain_of(g, root=PAST)[::2], '"CN=root,O=test" in `ca_file` has expired'),
                (chain_of(g, own=FUTURE)[::2], "is not valid yet"),
                ((good[0], pki.Certificate(g.dir, "clients", days=PAST)), "No CA for clients"),
                ((g.gateway, g.ca), "serverAuth")):
            install(g, *files)
            begin(g)
            g.warns("replica_certificate", words)
            g.probes(1, 503)
            install(g, *good)
            g.probes(1, 200)
            install(g, *files)
            g.warns("replica_certificate", "The earlier certificates stay in use. ")
            g.probes(1, 200)
        # Clients with the key have no better replica.
        begin(g, key=g.key)
        g.warns("replica_certificate", "serverAuth")
        g.probes(1, 200)
        g.connect().works().close()


def running_out(args):
    """No file changes."""
    with Certified(args) as g:
        install(g, *chain_of(g, middle=(-1, 5 / pki.DAY))[::2])
        begin(g)
        g.probes(1, 503)
        finds(g, "replica_certificate", "CN=middle", "has expired")


def start_haproxy(g):
    """With the manual's configuration. Its log says when it has checked a replica."""
    page = pathlib.Path(harness.ROOT, "docs", "reference", "service.md").read_text()
    conf = re.search(r"```\n(listen orders.*?)```", page, re.DOTALL)[1]
    for name, node in zip("abc", g.nodes):
        conf = conf.replace(f" {name}:7100", f" {g.addresses(node)}")
    (g.dir / "haproxy.cfg").write_text(conf.replace("bind :7100", f"bind 127.0.0.1:{PORT}"))
    with open(g.dir / "haproxy.log", "wb") as log:
        g.cluster.popen(FIRST_HOST, ["haproxy", "-db", "-f", str(g.dir / "haproxy.cfg")],
                        stdout=log, stderr=subprocess.STDOUT)


def haproxy_has(g, name, state):
    def log():
        return (g.dir / "haproxy.log").read_text()
    vsrun.wait_for(lambda: re.findall(f"orders/{name} is (UP|DOWN)", log())[-1:] == [state],
                   PATIENCE, lambda: f"HAProxy does not have {name} {state}: {log()}")


def balancer(args):
    def issue(node, days):
        new = pki.Certificate(g.dir, "replica", issuer=g.ca, usages=(pki.SERVER,), days=days,
                              hosts=(g.ip(node), "127.0.0.1"))
        pki.mount(g.folder(node), cert=new.chain, private_key=new.key_file.read_text())

    with CertifiedChain(args, rate=0) as g:
        for node, days in zip(g.nodes, (PAST, LONG, PAST)):
            issue(node, days)
        g.start()
        g.whole()
        start_haproxy(g)
        haproxy_has(g, "a", "DOWN")
        haproxy_has(g, "c", "DOWN")
        g.probes(2, 200)
        for _ in range(5):
            g.call(to=f"127.0.0.1:{PORT}", **g.client_options[FIRST_HOST])
        g.objects(2, 2, "no replica that clients can connect to")
        if not args.full:
            return
        issue(1, LONG)
        haproxy_has(g, "a", "UP")
        vsrun.wait_for(lambda: g.coronet(2, "ok-to-stop", "2").returncode == 0, PATIENCE,
                       "ok-to-stop objects after the renewal")
        g.call(to=g.addresses(1), **g.client_options[FIRST_HOST])


def main():
    args = vsrun.arguments(__doc__)
    long = [renewals, cross_signed, unknown_root, not_ready, running_out]
    parts = [warning, balancer] + long * args.full
    vsrun.parts(args, [(part.__name__, part) for part in parts])


if __name__ == "__main__":
    main()
