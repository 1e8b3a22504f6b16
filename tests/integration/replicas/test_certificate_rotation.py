#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three replicas with certificates: all certificates and the CA are replaced under load, and no
session ends. With --full, the example in Java submits exactly once through failovers."""

import os
import re
import shutil
import subprocess

import harness
import pki
import vsrun
from certified import CertifiedChain
from chain import FIRST_HOST, PATIENCE
from checks import expect, expect_equal, expect_kept, expect_safe
from dpdk_ring import dpdk_on_hugepages


def rotation(args, **settings):
    """The manual's three steps. A replica restarts behind each, so that its clients move."""
    load = {"pause_ms": 10 if args.full else 40}
    with CertifiedChain(args, hosts=3, client=load, **settings) as g:
        g.start()
        g.start_clients()
        g.whole()
        before = g.sessions()
        # A client that has just left a stalled replica has no address for a moment.
        vsrun.wait_for(lambda: all((row["address"] or "").startswith(g.ip(int(row["identity"][4:])))
                                   for row in g.sessions()),
                       PATIENCE, lambda: f"the list lacks connections: {g.sessions()}")
        root = pki.Certificate(g.dir, "second root")
        middle = pki.Certificate(g.dir, "middle", issuer=root, is_ca=True)
        old, new = (pki.Certificate(g.dir, f"host{FIRST_HOST}", issuer=ca) for ca in (g.ca, middle))
        for node, step, probe in ((1, lambda: g.trust(g.ca, root), (new, g.ca, "success")),
                                  (2, lambda: g.issue(middle), (old, root, "success")),
                                  (3, lambda: g.trust(root), (old, root, "is from no CA"))):
            step()
            g.await_answer(*probe)
            g.kill(node)
            g.start(node)
            g.whole()
        expect_equal("the sessions", [(row["session"], row["identity"]) for row in g.sessions()],
                     [(row["session"], row["identity"]) for row in before])
        expect_equal("the ends of sessions", g.model().ends, {})
        return g.verdict()


def java(args):
    """One replica hangs behind a request's commit, the next before one; then one is killed."""
    if not shutil.which("java"):
        raise vsrun.NotRun("there is no java")
    with CertifiedChain(args, rate=0) as g:
        files, out = g.files(FIRST_HOST), g.dir / "java.out"
        pki.openssl("pkcs12", "-export", "-in", files["cert"], "-inkey", files["private_key"],
                    "-passout", "pass:secret", "-out", g.dir / "gateway.p12")
        g.start(1, apply_us=2 * PATIENCE * 10**6)
        g.start(2, 3)
        for console in g.running.values():
            console.wait_ready(3)
        with open(out, "wb") as f:
            client = g.cluster.popen(FIRST_HOST, [
                "java", os.path.join(harness.ROOT, "apps", "examples", "Gateway.java"),
                g.addresses(), str(g.dir / "gateway.p12"), "secret", str(files["ca"])],
                stdin=subprocess.PIPE, stdout=f, stderr=f, bufsize=0)

        def submit(first, last, done):
            client.stdin.write(b"".join(b"%08d\n" % n for n in range(first, last + 1)))
            vsrun.wait_for(lambda: b"\ndone %d\n" % done in out.read_bytes(), PATIENCE,
                           lambda: str(out.read_bytes()[-2000:]))

        def serving():
            seen = []
            vsrun.wait_for(lambda: seen.append(g.sessions()[0]["replica"]) or seen[-1], PATIENCE,
                           "the client has no replica")
            return seen[-1]

        submit(1, 10, 10)
        g.kill(1)
        g.start(1)
        g.running[1].wait_ready(3)
        g.freeze(frozen := serving())
        submit(11, 20, 20)
        g.freeze(frozen, on=False)
        g.running[frozen].wait_ready(3)
        victim = serving()
        submit(21, 2000, 30)
        g.kill(victim)
        client.stdin.close()
        expect(client.wait(PATIENCE) == 0, lambda: str(out.read_bytes()[-2000:]))
        model, text = g.model(), out.read_bytes()
        (session, requests), = model.requests.items()
        expect_kept("the requests", [write.value.to_bytes(8, "little") for write in requests],
                    [b"%08d" % n for n in range(1, 2001)])
        serials = [int(n) for n in re.findall(rb"^reply (\d+): ", text, re.MULTILINE)]
        expect_safe(len(serials) >= 2000 and serials == list(range(1, len(serials) + 1)),
                    "the replies")
        expect_equal("the session's end", model.ends, {session: 1})
        return f"2000 requests, {text.count(b'gateway: ')} lost connections"


def on_dpdk(args):
    return rotation(args, **dpdk_on_hugepages(args))


def main():
    args = vsrun.arguments(__doc__)
    parts = [("udpu", rotation), ("dpdk with hugepages", on_dpdk)]
    if args.full:
        parts += [("java", java)]
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()
