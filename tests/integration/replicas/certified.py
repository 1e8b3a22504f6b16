# SPDX-License-Identifier: BSD-3-Clause
"""A service of one replica that admits its clients by their certificates."""

import json

import harness  # noqa: F401
import lone_service
import pki
import vsrun
from chain import PATIENCE

RULES = "write gateway\nwrite other\nread auditor\n"


class Certified(lone_service.LoneService):
    def __init__(self, args):
        super().__init__(args)
        self.ca = pki.Certificate(self.dir, "root")
        self.own = self.issue("replica", usages=(pki.SERVER,), hosts=(self.ip(1),))
        self.gateway, self.auditor = self.issue("gateway"), self.issue("auditor")
        self.options.update(self.files(self.own), key=self.key, access=self.dir / "access")
        self.log_start = 0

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
