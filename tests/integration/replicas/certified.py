# SPDX-License-Identifier: BSD-3-Clause
"""Services of one replica and of three that admit their clients by their certificates."""

import json
import os
import subprocess
import sys
import tempfile

import harness  # noqa: F401
import lone_service
import pki
import vsrun
from chain import FIRST_HOST, PATIENCE, PORT, Chain

RULES = "write gateway\nwrite other\nread auditor\n"
OPENSSL_CONF = "openssl_conf = init\n[init]\nssl_conf = ssl\n[ssl]\nsystem_default = tls\n[tls]\n"
PROBE = f"""import http.client, sys
connection = http.client.HTTPConnection(sys.argv[1], {PORT})
connection.request("GET", "/ready")
print(connection.getresponse().status)
"""


class Probed(Chain):
    def probes(self, node, status):
        """Waits until the replica answers `GET /ready` with this status."""
        def answer():
            return self.cluster.run(FIRST_HOST, [sys.executable, "-c", PROBE, self.ip(node)],
                                    check=False).stdout.strip()
        vsrun.wait_for(lambda: answer() == str(status), PATIENCE,
                       lambda: f"/ready of node {node} gives {answer()}, not {status}")


class Certified(lone_service.LoneService, Probed):
    def __init__(self, args):
        super().__init__(args)
        self.ca = pki.Certificate(self.dir, "root")
        self.own = self.issue("replica", usages=(pki.SERVER,), hosts=(self.ip(1),))
        self.gateway, self.auditor = self.issue("gateway"), self.issue("auditor")
        self.options.update(self.files(self.own), key=self.key, access=self.dir / "access")
        self.log_start = 0
        self.replica_env = {}

    def environment(self, node):
        return {**super().environment(node), **self.replica_env}

    def openssl_conf(self, settings):
        """The environment of a program whose host has these lines in its openssl.cnf."""
        fd, path = tempfile.mkstemp(dir=self.dir)
        with os.fdopen(fd, "w") as f:
            f.write(f"{OPENSSL_CONF}{settings}\n")
        return {"OPENSSL_CONF": path}

    def issue(self, *names, **more):
        return pki.Certificate(self.dir, *names, **{"issuer": self.ca, **more})

    def files(self, holder, **more):
        return {"key": None, "cert": holder.cert_file, "private_key": holder.key_file,
                "ca": self.ca.cert_file, **more}

    def begin(self, rules=RULES, **options):
        self.secret("access", rules)
        self.restart(**options)
        self.log_start = len(self.cluster.log_text(1))

    def log(self):
        return self.cluster.log_text(1)[self.log_start:]

    def logs(self, *words):
        vsrun.wait_for(lambda: any(all(word in line for word in words)
                                   for line in self.log().splitlines()),
                       PATIENCE, lambda: f"no line with {words} in {self.log()}")

    def warns(self, name, words=""):
        def warning():
            return [(r["warning"], words in r["why"]) for r in self.shown()]
        vsrun.wait_for(lambda: warning() == [(name, True)], PATIENCE, lambda: str(self.shown()))

    def sessions(self):
        return json.loads(self.admin(1, "sessions", "--json", "ledger"))["sessions"]


class CertifiedChain(Probed):
    """Each replica and client has a folder of files that are replaced as Kubernetes does it."""

    def __init__(self, args, **settings):
        super().__init__(args, **settings)
        self.ca = pki.Certificate(self.dir, "first root")
        self.options.update(key=None, read_key=None)
        self.issue(self.ca)
        self.trust(self.ca)
        for node in self.nodes:
            pki.mount(self.folder(node), access="".join(f"write host{h}\n" for h in self.hosts))
        for host in self.hosts:
            self.client_options[host].update(self.files(host), key=None)

    def folder(self, place):
        return self.dir / f"secrets{place}"

    def files(self, place):
        return {path.name: path for path in self.folder(place).glob("[a-z]*")}

    def launch(self, node, **options):
        return super().launch(node, **self.files(node), **options)

    def issue(self, ca):
        for place in (*self.nodes, *self.hosts):
            new = pki.Certificate(self.dir, f"host{place}", issuer=ca, hosts=(self.ip(place),),
                                  usages=(pki.SERVER if place in self.nodes else pki.CLIENT,))
            pki.mount(self.folder(place), cert=new.chain, private_key=new.key_file.read_text())

    def trust(self, *authorities):
        for place in (*self.nodes, *self.hosts):
            pki.mount(self.folder(place), ca="".join(ca.pem for ca in authorities))

    def await_answer(self, holder, ca, words):
        """Waits until each replica gives a client with these files this outcome."""
        def outcome(node):
            return self.cluster.popen(FIRST_HOST, [
                f"{self.build}/tests/integration/client_probe", f"to={self.addresses(node)}",
                f"cert={holder.cert_file}", f"private_key={holder.key_file}", f"ca={ca.cert_file}",
                "read_only=1"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                text=True).communicate(timeout=PATIENCE)[0]

        for node in self.nodes:
            vsrun.wait_for(lambda n=node: words in outcome(n), PATIENCE, lambda n=node: outcome(n))

    def sessions(self):
        return json.loads(self.admin(1, "sessions", "--json", "ledger"))["sessions"]
