#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A service keeps its sessions beside eager clients, slow callbacks and long replies, and follows
its key files. With --full also through failovers of busy clients and of crowds, restarts of a
daemon, and behind HAProxy."""

import contextlib
import pathlib
import resource
import subprocess
import time

import harness  # noqa: F401
import netns
import vsrun
from chain import FIRST_HOST, PATIENCE, PORT, Chain
from checks import expect, expect_equal
from service_load import Load

EXPIRED, MIB = 2, 1 << 20
HAPROXY = """defaults
    mode tcp
    timeout connect 1s
    timeout client 1m
    timeout server 1m
listen orders
    bind 127.0.0.1:{port}
    balance leastconn
"""
PROBE = f"""import sys, urllib.error, urllib.request
try:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({{}}))
    print(opener.open(f"http://{{sys.argv[1]}}:{PORT}/ready").status)
except urllib.error.HTTPError as error:
    print(error.code)
"""


@contextlib.contextmanager
def service(args, **options):
    """No session ends that the part does not expect to."""
    with Chain(args, rate=0, options=options) as g:
        g.start()
        g.whole()
        g.expected_ends = 0
        yield g
        expect_equal("sessions that have expired or overflowed", n_lost(g), g.expected_ends)


def n_lost(g):
    return sum(cause >= EXPIRED for cause in g.model().ends.values())


def probe(g, node):
    return g.cluster.run(FIRST_HOST, ["python3", "-c", PROBE, g.ip(node)]).stdout.strip()


def warnings(g):
    return g.coronet(1, "diagnose", "--json").stdout


def eager_clients(args):
    """A third client's request does not wait for the 8,192 of two others."""
    with service(args, apply_us=1000) as g:
        eager = [Load(g, count=1 << 30, open=4096) for _ in range(2)]
        vsrun.wait_for(lambda: g.last_write("replica1") > 300, PATIENCE, "nothing is applied")
        modest = Load(g, count=10)
        gap = modest.done()[1]
        expect(gap < 2000, f"{gap} writes have passed a lone request")
        modest.end()
        for load in eager:
            expect(load.process.poll() is None, "an eager client has ended")
            load.kill()
        return f"at most {gap} writes between two lone requests"


def long_replies(g):
    load = Load(g, count=4000, open=4000)
    load.done()
    load.end()


def slow_query(g):
    load = Load(g, count=1, query_ms=900)
    expect_equal("failed answers", load.done()[0], 0)
    load.end()
    runs = sum(word == "query" for trace in g.traces("replica*") for word, _ in trace)
    expect(runs <= 2, f"the query has run {runs} times")


def new_key(g):
    """The replicas take a new key while they run, and keep it if the file goes bad."""
    new = g.keygen("new")
    with open(g.key, "a", encoding="ascii") as f:
        f.write(pathlib.Path(new).read_text("ascii"))
    vsrun.wait_for(lambda: g.call(False, key=new, to=g.addresses(2)).returncode == 0, PATIENCE,
                   "the new key is refused")
    pathlib.Path(g.key).write_text("half", "ascii")
    vsrun.wait_for(lambda: "replica_key_file" in warnings(g), PATIENCE, "no finding")
    g.call(key=new, to=g.addresses(2))


def callbacks(args):
    with service(args, reply_len=8192) as g:
        vsrun.wait_for(lambda: probe(g, 1) == "200", PATIENCE,
                       lambda: f"the health check gives {probe(g, 1)}")
        for step in long_replies, slow_query, new_key:
            step(g)


def busy_client(args):
    """Its backlog takes twice its timeout, and its replica dies or hangs meanwhile."""
    for fault in Chain.kill, Chain.freeze:
        with service(args) as g:
            load = Load(g, count=500, open=500, event_ms=10, timeout_ms=5000)
            vsrun.wait_for(lambda g=g: g.last_write("replica1") > 500, PATIENCE, "no requests")
            time.sleep(0.2)
            fault(g, 1)
            load.done()
            load.end()


def slow_poller(args):
    """It works on each DONE for over half of its timeout, so a failover has one poll."""
    with service(args) as g:
        load = Load(g, count=6, open=6, done_ms=3000, timeout_ms=5500)
        vsrun.wait_for(lambda: sum(map(len, g.model().requests.values())) == 6, PATIENCE,
                       "no requests")
        time.sleep(0.5)
        g.kill(1)
        load.done()
        load.end()


def crowd(args):
    """500 idle sessions fail over to replicas that answer queries of 50 ms."""
    with service(args) as g:
        idle = Load(g, sessions=500, timeout_ms=10000)
        askers = [Load(g, to=g.addresses(node), count=1 << 30, open=1000, query_ms=50)
                  for node in (2, 3)]
        g.kill(1)
        vsrun.wait_for(lambda: sum(r["service"]["clients"] for r in g.shown(2)
                                   if r["node"] != 1) == 502, PATIENCE, "sessions stay away")
        idle.done()
        idle.end()
        for load in askers:
            load.kill()


def restarts(args):
    """A client dies, and its replica's daemon restarts more often than its session times out."""
    with service(args) as g:
        Load(g, timeout_ms=4000).kill()
        for _ in range(8):
            g.cluster.stop(1)
            time.sleep(0.5)
            g.cluster.start(1)
            g.whole()
            time.sleep(1.5)
            if n_lost(g):
                break
        g.expected_ends = 1


def resident(g, node):
    with open(f"/proc/{g.running[node].process.pid}/statm", encoding="ascii") as f:
        return int(f.read().split()[1]) * resource.getpagesize()


def read_replies(args):
    """Thirty clients each read 15 MiB of replies, but for the last."""
    with service(args, reply_len=100000) as g:
        before = resident(g, 2)
        loads = []
        for _ in range(30):
            loads.append(Load(g, count=150, open=150, keep=1))
            loads[-1].done()
        grown = resident(g, 2) - before
        expect(grown < 128 * MIB, f"a replica has grown by {grown // MIB} MiB")
        for load in loads:
            load.end()
        return f"a replica grows by {grown // MIB} MiB"


def balancer(args, check):
    """A replica that is cut off from its peers has the fewest connections."""
    with service(args) as g:
        conf = g.dir / "haproxy.cfg"
        conf.write_text(HAPROXY.format(port=PORT) + "    option httpchk GET /ready\n" * check
                        + "".join(f"    server n{n} {g.addresses(n)}{' check inter 500' * check}\n"
                                  for n in g.nodes), "ascii")
        g.cluster.popen(FIRST_HOST, ["haproxy", "-db", "-f", str(conf)],
                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        load = Load(g, to=f"127.0.0.1:{PORT}", sessions=9, timeout_ms=10000)
        load.done()
        g.cluster.nodes[1].cut_from = {g.cluster.nodes[n].addr for n in (2, 3)}
        g.cluster.nodes[1].rules_apply()
        vsrun.wait_for(lambda: probe(g, 1) == "503", PATIENCE, "the replica stays ready")
        vsrun.wait_for(lambda: sum(r["service"]["clients"] for r in g.shown(2)
                                   if r["node"] != 1) == 9, PATIENCE, "sessions stay away")
        load.end()


def n_connects(g):
    lines = g.cluster.run(FIRST_HOST, ["grep", "^Tcp:", "/proc/net/snmp"]).stdout.splitlines()
    return int(dict(zip(*map(str.split, lines)))["ActiveOpens"])


def backoff(args):
    """A client pauses after each round of its 3 addresses: for up to 5 ms at first, and after 8
    doublings for 0.5 to 1 s. The time encloses both counts, so a slow host only eases the bound."""
    with service(args) as g:
        load = Load(g, timeout_ms=10000)
        load.done()
        g.kill(2, 3)
        began, before = time.monotonic(), n_connects(g)
        vsrun.wait_for(lambda: n_connects(g) - before >= 3 * 14, PATIENCE, "the client gives up")
        attempts = n_connects(g) - before
        seconds = time.monotonic() - began
        expect(attempts <= 3 * (10 + 2 * seconds), f"{attempts} attempts in {seconds:.1f} s")
        g.start(2)
        load.end()
        return f"{attempts} attempts in {seconds:.1f} s"


def host_name(args):
    """As Debian does, /etc/hosts maps the host's name to 127.0.1.1; on node 1 to nothing else."""
    with Chain(args, rate=0, options={"listen": f"myself:{PORT}"}) as g:
        for node in g.nodes:
            hosts = g.dir / f"hosts{node}"
            hosts.write_text("127.0.1.1 myself\n" * 2 + f"{g.ip(node)} myself\n" * (node != 1)
                             + f"{netns.PREFIX}.99 myself\n", "ascii")
            g.cluster.run(node, ["mount", "--bind", str(hosts), "/etc/hosts"])
        g.start()
        g.whole()
        Load(g, to=g.addresses(2), connect_ms=10000).kill()
        vsrun.wait_for(lambda: warnings(g).count('"replica_listen"') == 1, PATIENCE,
                       lambda: f"not one finding: {warnings(g)}")


def forbidden_tls(args):
    """A replica whose OpenSSL allows no TLS 1.3 still votes."""
    with Chain(args, rate=0) as g:
        conf = g.dir / "openssl.cnf"
        conf.write_text("openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n"
                        "[c]\nMaxProtocol = TLSv1.2\n", "ascii")
        usual = g.environment
        g.environment = lambda n: usual(n) | ({"OPENSSL_CONF": str(conf)} if n == 1 else {})
        g.start()
        g.whole()
        vsrun.wait_for(lambda: warnings(g).count('"replica_tls"') == 1, PATIENCE,
                       lambda: f"not one finding: {warnings(g)}")


def main():
    args = vsrun.arguments(__doc__)
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    parts = [("eager clients", eager_clients), ("callbacks", callbacks)]
    if args.full:
        parts += [("busy client", busy_client), ("slow poller", slow_poller), ("crowd", crowd),
                  ("restarts", restarts),
                  ("read replies", read_replies), ("backoff", backoff), ("host name", host_name),
                  ("forbidden TLS", forbidden_tls), ("balancer", lambda a: balancer(a, False)),
                  ("health checks", lambda a: balancer(a, True))]
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()
