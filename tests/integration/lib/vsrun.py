# SPDX-License-Identifier: BSD-3-Clause
"""A cluster with vsclients that send throughout, and the verdict on their traces at the end.

Used by the test_*.py here; see netns.py for clusters, vsclient.c and vscheck.py for clients and
rules. Also what all these tests have in common: their command line, how they end, and how they say
which part failed.
"""

import argparse
import functools
import json
import os
import re
import select
import shutil
import signal
import subprocess
import sys
import time

import checks
import clusterconf
import host_stalls
import isolate
import netns
import vscheck
from checks import Failed as Failed, NotRun as NotRun, Unsafe  # noqa: F401 (for the scripts)

# Settings under which a silent host costs a second or two instead of eight. A stall can then end a
# ring too, so only a part that waits for such timeouts asks for them, with `quick`.
QUICK = {"token": 500, "token_coefficient": 100}
# For a part that waits for such timeouts too, but whose ring a stall must not end.
SHORT = {"token": 900, "token_coefficient": 0}
DEFAULTS = {"token": 3000, "token_coefficient": 650}
CRASHES = (-signal.SIGABRT, -signal.SIGSEGV, -signal.SIGBUS)


class Client:
    """One vsclient: its process, its trace, its daemon's process, whether we killed it."""

    def __init__(self, nodeid, proc, path, daemon):
        self.nodeid, self.proc, self.path, self.daemon = nodeid, proc, path, daemon
        self.killed = False

    def is_well(self):
        """It has ended in order, or with its daemon, or as we wanted."""
        lost = self.proc.returncode == 3 and self.daemon.poll() is not None
        return self.proc.returncode == 0 or lost or self.killed

    def trace(self):
        """The trace so far. Its first record is the header, so a newline precedes every other."""
        try:
            with open(self.path, encoding="ascii") as f:
                return f.read()
        except FileNotFoundError:
            return ""

    def lines(self):
        """The records of the trace so far."""
        return self.trace().splitlines(keepends=True)

    def got(self):
        """Messages that it has got so far."""
        return self.trace().count("\nM ")

    def tail(self):
        """The last records."""
        return " / ".join(line.strip() for line in self.lines()[-3:])


class Run:
    """A cluster of one kind of daemon with clients; a context manager."""

    # Timeout for clients to notice that their daemon has died [s]. It is below the 20 s after which
    # a stale page would tell them, so only the hang-up meets it.
    notice = 10
    # The kind of daemon where a test names none.
    daemon = netns.Coronet

    def __init__(self, build, nodes=3, totem=None, quick=False, seed=1, kind=None, **cluster):
        self.build = build
        settings = dict(QUICK) if quick else {}
        settings.update(totem or {})
        timing = {**DEFAULTS, **settings}
        self.token_ms = timing["token"] + max(nodes - 2, 0) * timing["token_coefficient"]
        self.kind = kind or self.daemon.of_build(build)
        kinds = self.kind if isinstance(self.kind, dict) else {
            i: self.kind for i in range(1, nodes + 1)}
        self.cluster = netns.Cluster(kinds, totem=settings, **cluster)
        self.nodes = list(range(1, nodes + 1))
        self.clients = []
        self.faults = []
        self.seed = seed
        self.program = os.path.join(build, "tests", "integration", "vsclient")

    def __enter__(self):
        return self

    def __exit__(self, _kind, error, _trace):
        crashed = [i for i, node in self.cluster.nodes.items()
                   if node.daemon is not None and (node.daemon.poll() or 0) in CRASHES]
        self.cluster.close()
        if not isinstance(error, Exception) or isinstance(error, (Unsafe, NotRun)):
            return
        # A wait may have failed because of something worse, which no repeat must hide.
        found = [f"daemon {i} has crashed" for i in crashed]
        if not any(isinstance(node.kind, netns.Corosync) for node in self.cluster.nodes.values()):
            found += vscheck.check_unfinished([c.path for c in self.clients if c.lines()])
        if found:
            raise Unsafe("\n".join([str(error), *found])) from error

    # --- clients and daemons -------------------------------------------------------------------

    def up(self, *nodeids, timeout=60):
        """Starts daemons (default: all) and waits for one ring of all that run."""
        self.cluster.start(*nodeids)
        self.wait(timeout=timeout)

    def wait(self, members=None, timeout=60):
        """Waits for a ring of these (default: all that run) at each of them."""
        members = members or [i for i in self.nodes if self.cluster.alive(i)]
        return self.cluster.wait_ring(members, timeout=timeout)

    def client(self, nodeid, *args):
        """Starts a vsclient; further arguments are its own."""
        n = len(self.clients) + 1
        path = os.path.join(self.cluster.dir, f"trace-{n}-node{nodeid}")
        proc = self.cluster.popen(nodeid, [self.program, "--out", path, "--seed",
                                           str(self.seed * 1000 + n), *map(str, args)])
        client = Client(nodeid, proc, path, self.cluster.nodes[nodeid].daemon)
        self.clients.append(client)
        return client

    def kill_client(self, client):
        client.killed = True
        client.proc.kill()
        client.proc.wait()

    def fault(self):
        """Notes that a fault begins now."""
        self.faults.append(time.monotonic())

    def kill(self, *nodeids):
        """SIGKILL for the daemons; their clients end by themselves, soon. Those that have not
        joined yet wait for the next daemon."""
        joined = [c for c in self.clients if c.nodeid in nodeids and c.lines()]
        self.fault()
        self.cluster.kill(*nodeids)
        for c in joined:
            wait_for(lambda c=c: c.proc.poll() is not None, self.notice,
                     f"client of node {c.nodeid} did not notice that its daemon died")

    def running(self):
        return [c for c in self.clients if c.proc.poll() is None]

    def joined(self):
        """Waits until each client that runs has joined: before that it takes no signal, and has no
        daemon to lose."""
        for c in self.running():
            wait_for(lambda c=c: c.lines() or c.proc.poll() is not None, 60,
                     f"client of node {c.nodeid} does not join")

    def clients_have(self, count, seconds):
        """Waits until each client that runs has got so many messages."""
        for c in self.running():
            wait_for(lambda c=c: c.got() >= count or c.proc.poll() is not None, seconds,
                     lambda c=c: f"client of node {c.nodeid} has {c.got()} of {count} messages")

    def figures(self, nodeid):
        """{name: value} of what `coronet stats` shows at a node."""
        program = os.path.join(self.build, "apps", "coronet", "coronet")
        lines = self.cluster.run(nodeid, [program, "stats"]).stdout.splitlines()
        return {w[0]: int(w[1]) for w in map(str.split, lines) if len(w) > 1 and w[1].isdigit()}

    def fresh_figures(self, nodeid):
        """As figures(), but counted after this call has begun. A node publishes its counters only
        five times a second, so the last copy may lack what a test has already seen happen."""
        stale = self.figures(nodeid)["core.steps"]
        wait_for(lambda: self.figures(nodeid)["core.steps"] != stale, 60,
                 f"node {nodeid} publishes no new counters")
        return self.figures(nodeid)

    def kept_rotating(self, nodeid, before):
        """Failed unless the token has only rotated since the node's figures() were `before`."""
        now = self.figures(nodeid)
        grown = {k: now[f"srp.{k}"] - before[f"srp.{k}"]
                 for k in ("rotations", "token_parked", "park_tx")}
        if grown["rotations"] == 0 or grown["token_parked"] or grown["park_tx"]:
            raise Failed(f"the token has not only rotated at node {nodeid}: {grown}")

    def timeouts(self, nodeid):
        """How often a node's membership protocol has waited for a timeout; Corosync's too."""
        kind = self.cluster.nodes[nodeid].kind
        if isinstance(kind, netns.Coronet):
            argv = [os.path.join(self.build, "apps", "coronet", "coronet"), "stats", "memb."]
        else:
            argv = ["corosync-cmapctl", "-m", "stats", "stats.srp."]
        out = self.cluster.run(nodeid, argv).stdout
        counts = re.findall(r"(?:_token_lost|consensus_timeouts)(?: \(u64\) =)? +(\d+)", out)
        if not counts:
            raise Failed(f"node {nodeid} has no counters of timeouts: {out}")
        detected = re.findall(r"failures_detected +(\d+)", out)
        return sum(map(int, counts)) - sum(map(int, detected))

    # --- the end -------------------------------------------------------------------------------

    def finish(self, timeout=70):
        """Lets all clients end in order; Failed if one does not or a daemon has ended by itself."""
        self.check_daemons()
        self.joined()
        for c in self.running():
            c.proc.send_signal(signal.SIGTERM)
        try:
            for c in self.clients:
                c.proc.wait(timeout)
        except subprocess.TimeoutExpired:
            raise Failed(f"client of node {c.nodeid} did not end; its trace ends: {c.tail()}")
        for c in self.clients:
            if not c.is_well():
                raise Failed(f"client of node {c.nodeid} ended with {c.proc.returncode}; its trace "
                             f"ends: {c.tail()}")
        self.check_daemons()

    def check_daemons(self):
        """Unsafe if a daemon has ended that nobody ended."""
        for i, node in self.cluster.nodes.items():
            if node.daemon is not None and node.daemon.poll() is not None:
                tail = "\n".join(self.cluster.log_text(i).splitlines()[-30:])
                raise Unsafe(f"daemon {i} ended with {node.daemon.returncode}; "
                             f"its log ends:\n{tail}")

    def verdict(self, least=1):
        """Checks the traces; returns what they hold, Unsafe with the violations otherwise."""
        paths = [c.path for c in self.clients]
        killed = [c.proc.pid for c in self.clients if c.killed]
        told_on = [c.path for c in self.clients
                   if isinstance(self.cluster.nodes[c.nodeid].kind, netns.Corosync)]
        found = vscheck.check(paths, self.faults, self.token_ms, killed, told_on,
                              checks.stall_times())
        text = vscheck.summary(paths)
        if found:
            raise Unsafe("\n".join(found + [text]))
        if int(text.split(" and got ")[1].split(",")[0]) < least:
            raise Failed(f"too little went through to say anything: {text}")
        return text

    def stop(self):
        """Ends the daemons in order; Failed if one does not end with 0."""
        bad = {i: s for i, s in self.cluster.stop().items() if s != 0}
        if bad:
            log = self.cluster.log_text(next(iter(bad)))
            raise Failed(f"daemons ended with {bad}; a log ends:\n" +
                         "\n".join(log.splitlines()[-30:]))


def sanitized(build):
    """True if a build folder is one with AddressSanitizer."""
    with open(os.path.join(build, "meson-info", "intro-buildoptions.json"), encoding="utf-8") as f:
        return any(o["name"] == "b_sanitize" and "address" in o["value"] for o in json.load(f))


def wait_for(true, seconds, text):
    """Waits until true() is; Failed with the text if that takes longer than that. true() often runs
    a program, so a long wait asks less often."""
    started = time.monotonic()
    while not true():
        waited = time.monotonic() - started
        if waited > seconds:
            raise Failed(text() if callable(text) else text)
        time.sleep(min(max(waited / 10, 0.02), 0.2))


def read_until(proc, text, seconds=60):
    """What a program writes into its pipe until this text has come, or until it is too late:
    communicate() returns the rest. For programs that buffer no more than a line."""
    out, until = b"", time.monotonic() + seconds
    while text.encode() not in out:
        if not select.select([proc.stdout], [], [], max(until - time.monotonic(), 0))[0]:
            break
        more = os.read(proc.stdout.fileno(), 65536)
        if not more:
            break
        out += more
    return out.decode()


def arguments(doc):
    """Command line of a test; enters the isolated world, or exits with 77."""
    parser = argparse.ArgumentParser(description=doc.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True, help="a meson build folder")
    parser.add_argument("--full", action="store_true", help="the long forms")
    parser.add_argument("--only", help="parts whose names contain this text")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rate", type=int, default=150,
                        help="messages a second of each client, where a part does not say")
    parser.add_argument("--keep", help="copy the files of a part that failed to this folder")
    parser.add_argument("--hot", action="store_true", help="all nodes poll, so rings are hot")
    host_stalls.add_option(parser)
    args = parser.parse_args()
    if args.hot:
        clusterconf.TOTEM_OF_RUN["idle"] = "yield"
    args.build = os.path.abspath(args.build)
    isolate.enter_or_skip()
    if shutil.which("ip") is None:  # not even the loopback would come up
        print("not installed: ip")
        sys.exit(checks.EXIT_NOT_RUN)
    return args


def need_corosync():
    """Ends the script as one that cannot run, unless Debian's corosync is there."""
    try:
        netns.Corosync()
    except NotRun as e:
        print(e)
        sys.exit(77)


def parts(args, named):
    """Runs the parts [(name, function(args) -> text)] and exits, as checks.run_parts() does."""
    def remove_files(failed):
        if args.keep and failed:
            subprocess.run(["cp", "-r", isolate.directory(), args.keep], check=False)
        subprocess.run(f"rm -rf {isolate.directory()}/c*", shell=True, check=False)

    checks.run_parts([(name, functools.partial(part, args)) for name, part in named], args.only,
                     (netns.NetnsError,), remove_files)
