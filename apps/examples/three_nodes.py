#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three nodes on one host: they publish three texts at once and end with one log.

Started by ./quickstart once everything is built. Needs no privilege, no network
interface, no hugepages and no configuration: the nodes are 127.0.0.1 to 127.0.0.3,
each with its own daemon, runtime directory and clients.
"""
import argparse
import contextlib
import glob
import hashlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time

TEXTS = ["/usr/share/common-licenses/GPL-3", "/usr/share/common-licenses/MPL-2.0",
         "/usr/share/common-licenses/GFDL-1.3"]
SECOND_TEXTS = ["/usr/share/common-licenses/LGPL-2.1", "/usr/share/common-licenses/GPL-2",
                "/usr/share/common-licenses/Apache-2.0"]
ROUNDS = 5
ENDS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
PORT = 5405

CONF = """# Written by quickstart: three nodes on this host.
totem {{
    version: 2
    cluster_name: quickstart
    transport: udpu
    # Fast failover. It is safe unless Pacemaker, sbd or dlm runs on the ring.
    patience: short
    token: {token}
    token_coefficient: {coefficient}
    interface {{
        linknumber: 0
        mcastport: {port}
    }}
}}
nodelist {{
{nodes}}}
quorum {{
    provider: corosync_votequorum
}}
logging {{
    to_stderr: yes
    to_syslog: no
}}
"""
NODE = """    node {{
        name: node{n}
        nodeid: {n}
        ring0_addr: 127.0.0.{n}
    }}
"""


class Failed(Exception):
    """The run did not show what it must."""


def say(text):
    print(f"   {text}", flush=True)


def title(text):
    print(f"\n== {text}", flush=True)


class Node:
    """One daemon and the clients that run beside it."""

    def __init__(self, number, build, base):
        self.number = number
        self.build = build
        self.dir = os.path.join(base, f"node{number}")
        self.engines = os.path.join(self.dir, "engines")
        os.makedirs(self.engines)
        for path in glob.glob(f"{glob.escape(build)}/controlplane/engines/*/*.so"):
            os.symlink(path, os.path.join(self.engines, os.path.basename(path)))
        libraries = glob.glob(f"{glob.escape(build)}/ipc-shm/lib/*/lib*.so")
        self.env = dict(os.environ, CORONET_RUNTIME_DIR=self.dir,
                        LD_LIBRARY_PATH=":".join(sorted({os.path.dirname(p) for p in libraries})))
        # Set by bypass.py: the command that enters the daemon's namespace, and a file that
        # replaces the common configuration.
        self.enter = []
        self.own_conf = None
        self.daemon = None
        self.watcher = None
        self.server = None
        self.changes = os.path.join(self.dir, "changes")

    def start(self, conf):
        with open(os.path.join(self.dir, "log"), "ab") as log:
            self.daemon = subprocess.Popen(
                [*self.enter, os.path.join(self.build, "apps/coronetd/coronetd"), "-f",
                 "-c", self.own_conf or conf, "-n", str(self.number), "-E", self.engines],
                env=self.env, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def client(self, *args, **kwargs):
        return subprocess.Popen([os.path.join(self.build, "apps/examples/text_log"), *args],
                                env=self.env, stdin=subprocess.DEVNULL, **kwargs)

    def watch(self):
        with open(self.changes, "wb") as out:
            self.watcher = self.client("watch", "watch", stdout=out, stderr=subprocess.DEVNULL)

    def serve(self):
        """Starts `coronet serve` at its usual port, or at any free one. Returns its URL."""
        if os.geteuid() == 0:  # it may turn into nobody
            for folder in (os.path.dirname(self.dir), self.dir):
                os.chmod(folder, 0o755)
        for options in ([], ["--listen", "127.0.0.1:0"]):
            with open(os.path.join(self.dir, "serve.log"), "ab") as log:
                self.server = subprocess.Popen(
                    [os.path.join(self.build, "apps/coronet/coronet"), "serve", *options],
                    env=self.env, stdout=subprocess.PIPE, stderr=log, stdin=subprocess.DEVNULL)
            if words := self.server.stdout.readline().split():
                return words[1].decode()
            self.server.wait()
        raise Failed(f"coronet serve does not start; its log is {self.dir}/serve.log")

    def change(self, wanted, after_ns, timeout=60):
        """Waits for the first change after a moment that `wanted` accepts; returns its time."""
        end = time.monotonic() + timeout
        while time.monotonic() < end:
            if self.daemon.poll() is not None:
                with open(os.path.join(self.dir, "log"), encoding="utf-8") as log:
                    raise Failed(f"the daemon of node {self.number} has ended: "
                                 f"{log.read().strip().splitlines()[-1]}")
            with open(self.changes, encoding="ascii") as f:
                for line in f:
                    fields = dict(w.split("=") for w in line.split()[1:] if "=" in w)
                    at = int(line.split()[0])
                    if at > after_ns and wanted(fields):
                        return at, line.split(" ", 1)[1].strip()
            time.sleep(0.02)
        raise Failed(f"node {self.number} did not see the change; its log is {self.dir}/log")

    def kill(self):
        self.daemon.send_signal(signal.SIGKILL)
        self.daemon.wait()
        self.watcher.wait(timeout=10)

    def stop(self):
        for p in (self.server, self.watcher, self.daemon):
            if p is not None and p.poll() is None:
                p.terminate()
                try:
                    p.wait(timeout=5)
                except subprocess.TimeoutExpired:
                    p.kill()
                    p.wait()


def publish(nodes, texts, group):
    """All nodes publish at the same time; returns the reports and checks the logs."""
    clients = []
    for node, text in zip(nodes, texts):
        log = os.path.join(node.dir, group)
        say(f"node {node.number} publishes {text}, {ROUNDS} times, and writes {log}")
        clients.append((node, log, node.client("publish", group, str(len(nodes)), text,
                                               str(ROUNDS), log, stdout=subprocess.PIPE)))
    reports = []
    for node, _, client in clients:
        out, _ = client.communicate(timeout=60)
        if client.returncode != 0:
            raise Failed(f"the client of node {node.number} ended with {client.returncode}")
        reports.append(json.loads(out))
    print()
    digests = set()
    for node, log, _ in clients:
        with open(log, "rb") as f:
            data = f.read()
        digest = hashlib.sha256(data).hexdigest()
        digests.add(digest)
        say(f"node {node.number}: {data.count(b'%c' % 10)} lines, SHA-256 {digest}")
    if len(digests) != 1:
        raise Failed("the logs differ")
    say("three equal digests: every node saw the same lines in the same order")
    expected = sum(ROUNDS * sum(1 for _ in open(t, "rb")) for t in texts)
    if reports[0]["lines"] != expected:
        raise Failed(f"{reports[0]['lines']} lines were delivered, {expected} were published")
    say(f"neighbouring lines of different senders: {reports[0]['alternations']}")
    if reports[0]["alternations"] < 200:
        raise Failed("the senders' lines hardly mix")
    say(f"ordered messages per second: {reports[0]['messages_per_s']}")
    for r in reports:
        say(f"node {r['node']}: latency until an own line is delivered, us: p50 {r['p50_us']}, "
            f"p99 {r['p99_us']}, p99.9 {r['p999_us']}")


def demonstrate(nodes, conf):
    title("Three daemons start and form one ring")
    for node in nodes:
        node.start(conf)
    for node in nodes:
        node.watch()
    start = 0
    for node in nodes:
        _, text = node.change(lambda f: f["members"] == "1,2,3", start)
        say(f"node {node.number} sees {text}")

    title("Each node publishes a different text at the same time")
    publish(nodes, TEXTS, "first")

    title("Node 3 is killed (SIGKILL)")
    say("The file has `patience: short`, which is safe unless Pacemaker, sbd or dlm runs here.")
    killed = time.monotonic_ns()
    nodes[2].kill()
    for node in nodes[:2]:
        at, text = node.change(lambda f: f["left"] == "3", killed)
        say(f"node {node.number} sees {text}, {(at - killed) / 1e6:.0f} ms after the kill")

    title("Node 3 is started again")
    again = time.monotonic_ns()
    nodes[2].start(conf)
    nodes[2].watch()
    for node in nodes:
        at, text = node.change(lambda f: f["members"] == "1,2,3", again)
        say(f"node {node.number} sees {text}, {(at - again) / 1e6:.0f} ms after the start")

    title("A second set of texts")
    publish(nodes, SECOND_TEXTS, "second")


def tidy_up(nodes: list[Node], conf: str) -> None:
    """Retires a demonstration's groups, whose replicas have ended, and restarts killed nodes."""
    # By name: a daemon that has just restarted does not list an absent group yet.
    for group in ("order_book", "disk"):
        subprocess.run([os.path.join(nodes[1].build, "apps/coronet/coronet"), "replica", "retire",
                        group], env=nodes[1].env, capture_output=True, check=False)
    for node in nodes:
        if node.daemon.poll() is not None:
            node.start(conf)
            node.watch()
            node.change(lambda _: True, 0)


def keep(nodes, base, build):
    title("The ring keeps running; stop it with ^C")
    say(f"Live page of node 1: {nodes[0].serve()}")
    libs = nodes[0].env["LD_LIBRARY_PATH"]
    say("In another terminal:")
    say(f"  export CORONET_RUNTIME_DIR={nodes[0].dir} LD_LIBRARY_PATH={shlex.quote(libs)}")
    for command in ("coronet/coronet status", "coronet/coronet stats srp.",
                    "bench/coronet-bench throughput -s 64 -d 3"):
        program, *options = command.split(" ", 1)
        say(" ".join(["  " + shlex.quote(f"{build}/apps/{program}"), *options]))
    say(f"Logs of the daemons: {base}/node*/log")
    with contextlib.suppress(SystemExit):  # of end()
        signal.pause()
    print()


def ignore_signals() -> None:
    """The daemons do not outlive us: a signal must not stop us from stopping them."""
    for s in ENDS:
        signal.signal(s, signal.SIG_IGN)


def end(number, _frame):
    ignore_signals()
    sys.exit(128 + number)


def children() -> set[int]:
    """The child processes that are running."""
    running = set()
    for pid in (int(name) for name in os.listdir("/proc") if name.isdigit()):
        with contextlib.suppress(ChildProcessError):  # not our child
            if os.waitpid(pid, os.WNOHANG)[0] == 0:
                running.add(pid)
    return running


def main(demonstration=demonstrate, token=400, coefficient=100, argv=None):
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", required=True, help="build directory")
    parser.add_argument("--keep", action="store_true", help="leave the ring running at the end")
    parser.add_argument("--port", type=int, default=PORT, help="UDP port of the ring (%(default)s)")
    args = parser.parse_args(argv)
    inherited = children()  # from the shell, such as a tee that takes our output
    heeded = [s for s in ENDS if signal.getsignal(s) != signal.SIG_IGN]  # nohup ignores one
    for s in heeded:
        signal.signal(s, end)
    build = os.path.abspath(args.build)
    base = tempfile.mkdtemp(prefix="coronet-quickstart-")
    conf = os.path.join(base, "corosync.conf")
    with open(conf, "w", encoding="ascii") as f:
        f.write(CONF.format(port=args.port, token=token, coefficient=coefficient,
                            nodes="".join(NODE.format(n=n) for n in (1, 2, 3))))
    nodes = [Node(n, build, base) for n in (1, 2, 3)]
    began = time.monotonic()
    failed = None
    try:
        demonstration(nodes, conf)
        title(f"Done in {time.monotonic() - began:.1f} s")
        if args.keep:
            tidy_up(nodes, conf)
            keep(nodes, base, build)
    except (Failed, subprocess.TimeoutExpired) as e:
        failed = str(e)
    finally:
        ignore_signals()
        for node in nodes:
            node.stop()
        # A signal that arrives inside Popen() leaves a child of which we have no handle.
        for pid in children() - inherited:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
        if failed is None:
            shutil.rmtree(base)
    if failed is not None:
        print(f"\nFAILED: {failed}\nEverything is left in {base}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
