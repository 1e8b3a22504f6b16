#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Prometheus takes the metrics of `coronet serve`: promtool finds no fault in them, and a real
server scrapes them and raises the example alerts when nodes fail."""

import json
import os
import re
import shutil
import subprocess
import urllib.parse
import urllib.request

import harness  # noqa: F401
import layerrun
import served
import vsrun
from checks import expect
from ledger import Ledgers
from served import NAME, NAME_SHOWN, ROOT, Server

RULES = os.path.join(ROOT, "apps/coronet/serve/alerts.yml")
RULE_TESTS = os.path.join(ROOT, "tests/integration/monitoring/alerts_test.yml")
PROMETHEUS = "127.0.0.1:9090"  # in the test's own namespace


def promtool(*argv, text=None):
    """(exit status, what it says)"""
    done = subprocess.run(["promtool", *argv], input=text, encoding="utf-8", timeout=120,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout


def lint(run, server):
    """The names of `coronet stats` are older than the conventions, and have to stay."""
    text = server.get("/metrics")[1]
    stats = run.cluster.run(1, [served.program(run.build), "stats", "--prometheus"]).stdout
    old = set(re.findall(r"^coronet_\w+", stats, re.M))
    new = "".join(line for line in text.splitlines(True)
                  if re.search(r"coronet_\w+", line)[0] not in old)
    status, said = promtool("check", "metrics", text=new)
    expect(status == 0 and "coronet_quorate 1" in new, f"promtool check metrics: {said}")
    return text


def need_prometheus():
    if not shutil.which("prometheus") or not shutil.which("promtool"):
        raise vsrun.NotRun("prometheus and promtool are not installed")


def rules(_args):
    need_prometheus()
    for argv in (("check", "rules", RULES), ("test", "rules", RULE_TESTS)):
        status, said = promtool(*argv)
        expect(status == 0, f"promtool {argv[0]} rules: {said}")


def durable(args):
    """Only real replicas have these series. scrape() has the findings and the slow readers, and
    test_certificate_expiry.py the series that needs a certificate."""
    need_prometheus()
    with Ledgers(args, rate=100, extra=served.VOTEQUORUM) as g, \
            Server(args.build, g.cluster.nodes[1].run_dir) as server:
        prometheus = start_prometheus(g.cluster.dir, server)
        try:
            g.start()
            g.whole()
            wait_query("max by (group) (rate(coronet_replica_commits_total[1m])) > 0")
            for time in ("commit", "sync", "apply"):
                wait_query("histogram_quantile(0.99, "
                           f"rate(coronet_replica_{time}_duration_seconds_bucket[1m])) > 0")
            text = lint(g, server)
            with open(RULES, encoding="utf-8") as f:
                unknown = [name for name in re.findall(r"\bcoronet_\w+", f.read())
                           if not re.search(rf"^{name}[ {{]", text, re.M)
                           and name not in ("coronet_findings", "coronet_slow_readers",
                                            "coronet_replica_certificate_expiry_timestamp_seconds")]
            expect(not unknown, f"the rules use series that do not exist: {unknown}")
            g.kill(*g.nodes)
            wait_query('ALERTS{alertname="CoronetGroupAbsent", group="ledger"}')
        finally:
            prometheus.kill()
            prometheus.wait()


def start_prometheus(folder, server):
    job = {"job_name": "coronet", "static_configs": [{"targets": ["%s:%d" % server.address]}]}
    config = os.path.join(folder, "prometheus.yml")
    with open(config, "w", encoding="utf-8") as f:
        json.dump({"global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
                   "rule_files": [RULES],
                   "scrape_configs": [job]}, f)
    return subprocess.Popen(["prometheus", f"--config.file={config}", "--log.level=error",
                             f"--storage.tsdb.path={folder}/tsdb",
                             f"--web.listen-address={PROMETHEUS}"])


def wait_query(expression):
    """Waits until an expression has a result. Returns the labels of the first."""
    url = f"http://{PROMETHEUS}/api/v1/query?" + urllib.parse.urlencode({"query": expression})
    found = []

    def has_result():
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as response:
                found.extend(json.load(response)["data"]["result"])
        except OSError:  # it is starting
            pass
        return found
    vsrun.wait_for(has_result, 120, f"Prometheus has no result for {expression}")
    return found[0]["metric"]


def scrape(args):
    need_prometheus()
    with served.cluster(args) as run, Server(args.build, run.cluster.nodes[1].run_dir) as server:
        prometheus = start_prometheus(run.cluster.dir, server)
        try:
            served.rename(run, 2, NAME)
            run.up()
            run.client(1, "--rate", 100)
            served.start_slow_reader(run, 2)
            replica = layerrun.member(args.build, run.cluster, 1)
            replica.ask("report 1 0 1 3 1000000000 0 1")  # it waits, has rolled back, and is large
            wait_query("coronet_quorate == 1")
            got = wait_query('coronet_peer_rtt_seconds{peer="2"}')["peer_name"]
            expect(got == NAME_SHOWN, f"the node is called {got!r}")
            got = wait_query('ALERTS{alertname="CoronetSlowReader"}')["group"]
            expect(got == served.GROUP_SHOWN, f"the group is called {got!r}")
            wait_query("histogram_quantile(0.5, coronet_delivery_latency_seconds_bucket) > 0")
            for alert in ("GroupRefusesWrites", "GroupLacksCopies", "GroupRolledBack",
                          "ReplicaDiskLow"):
                wait_query(f'ALERTS{{alertname="Coronet{alert}", group="g"}}')
            lint(run, server)
            run.cluster.kill(3)
            wait_query('ALERTS{alertname="CoronetNodeMissing", peer="3"}')
            wait_query('ALERTS{alertname="CoronetQuorumAtRisk"}')
            run.cluster.kill(2)
            wait_query('ALERTS{alertname="CoronetNoQuorum"}')
            run.cluster.kill(1)
            wait_query('ALERTS{alertname="CoronetDaemonDown"}')
        finally:
            prometheus.kill()
            prometheus.wait()


if __name__ == "__main__":
    os.umask(0o022)
    vsrun.parts(vsrun.arguments(__doc__),
                [("rules", rules), ("scrape", scrape), ("durable", durable)])
