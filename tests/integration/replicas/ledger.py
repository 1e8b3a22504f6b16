# SPDX-License-Identifier: BSD-3-Clause
"""Replicas of ledger.c on a cluster, under load, and the check that nothing acknowledged is lost.

    with Ledgers(args) as g:
        g.start()
        g.working(1, 2, 3)
        g.kill(2)
        ...
        print(g.verdict())
"""

import array
import fcntl
import json
import os
import re
import signal
import struct
import subprocess
import time
import uuid

import harness  # noqa: F401
import netns
import vsrun
from console import Console, ConsoleError, final_states

# A killed daemon is noticed at once, so only a part that silences a host needs the short timeout.
STEADY = {"token": 3000, "token_coefficient": 0}
QUICK = {"token": 400, "token_coefficient": 0}
QUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
WITNESS_BYTES = 16 + (16 << 24)
NUMBER_BITS = 40
# enum coronet_replica_reason
NO_DAEMON, NEW_GROUP, NO_MAJORITY, FORGOTTEN, NOT_ADDED, DISK_FULL = 1, 2, 3, 4, 8, 9
DIFFERS = 22
EXT4_IOC_SHUTDOWN, NOLOGFLUSH, LOOP_MAJOR = 0x8004587D, 2, 7


class Lost(vsrun.Unsafe):
    """A write that was acknowledged or applied is not in the history."""


def check(history, witness):
    """Compares the final history, a list of ids, with the bytes of the witness file. Returns the
    numbers of acknowledged writes and of reads."""
    last, reads = struct.unpack_from("=QQ", witness)
    noted = array.array("Q", witness[16:])
    for what, ids in (("acknowledged", noted[1::2]), ("applied", noted[0::2])):
        lost = [i + 1 for i, known in enumerate(ids)
                if known and (i >= len(history) or history[i] != known)]
        if lost:
            raise Lost(f"{len(lost)} {what} writes are lost, from index {lost[0]} on; the last "
                       f"acknowledged is {last}, and the history has {len(history)}")
    latest = {}
    for index, known in enumerate(history, 1):
        if known and known <= latest.get(known >> NUMBER_BITS, 0):
            raise vsrun.Unsafe(f"write {known:x} at index {index} is repeated or out of order")
        latest[known >> NUMBER_BITS] = known
    return sum(1 for known in noted[1::2] if known), reads


class Ledgers:
    """A cluster with one replica on each node; a context manager.

    options: NAME=VALUE of ledger.c for all. disks: each node gets an ext4 of its own, which can
    lose its power or fill up; that needs root. embedded: nodes that run in the replica's process.
    outsider: the kind of one more node, which has no replica and is not started.
    stretch: a factor for all timers of consensus, for a part that no election may disturb.
    """

    def __init__(self, args, nodes=3, replicas=None, durable=True, disks=False, embedded=(),
                 rate=500, options=None, kind=None, outsider=None, stretch=None, **cluster):
        if disks and not os.access("/dev/loop-control", os.W_OK):
            raise vsrun.NotRun("file systems that lose their power need root, and loop devices")
        self.build, self.durable, self.disks, self.embedded = args.build, durable, disks, embedded
        self.nodes = tuple(range(1, nodes + 1))
        self.replicas, self.rate, self.options = replicas or nodes, rate, options or {}
        self.running = {}
        self.writers, self.stretch = 0, stretch
        self.program = os.path.join(self.build, "tests", "integration", "ledger")
        kind = kind or netns.Coronet.of_build(args.build)
        kinds = {n: kind for n in self.nodes} | ({nodes + 1: outsider} if outsider else {})
        self.cluster = netns.Cluster(kinds, **{
            "totem": STEADY, "extra": "" if durable else QUORUM, **cluster})
        self.witness = os.path.join(self.cluster.dir, "witness")
        with open(self.witness, "wb") as f:
            f.truncate(WITNESS_BYTES)
        for node in self.nodes:
            os.mkdir(self.disk(node))
            if disks:
                self.cluster.run(node, ["mkfs.ext4", "-q", "-b4096", "-m0", "/dev/shm/disk", "1G"])
                self._mount(node)

    def __enter__(self):
        return self

    def __exit__(self, kind, error, _trace):
        told = self._last_words() if error else ""
        self.cluster.close()
        if kind is Lost or "was applied here" in told or "acknowledged here" in told:
            raise Lost(f"{error}{told}") from error
        if isinstance(error, vsrun.Unsafe) or re.search("VIOLATION|[Aa]ssertion|Sanitizer", told):
            raise vsrun.Unsafe(f"{error}{told}") from error
        if isinstance(error, (ConsoleError, vsrun.Failed)):
            raise vsrun.Failed(f"{error}{told}") from error

    def _last_words(self):
        told = ""
        for node in self.nodes:
            console = self.running.get(node)
            if console is not None and console.process.poll() is None:
                console.process.send_signal(signal.SIGCONT)
                try:
                    told += f"\n  node {node}: {console.ask('status')} {console.ask('why')}"
                    told += f"\n    its log ends: {self.cluster.log_text(node).splitlines()[-3:]}"
                except ConsoleError:
                    told += f"\n  node {node} hangs"
            if errors := self.errors(node):
                told += f"\n  node {node} wrote: {errors[-2000:]}"
        return told

    # --- places --------------------------------------------------------------------------------

    def disk(self, node):
        """Where the node's file system is, as the node sees it."""
        return os.path.join(self.cluster.nodes[node].dir, "disk")

    def directory(self, node):
        """The replica's directory, as the node sees it."""
        return os.path.join(self.disk(node), "replica")

    def outside(self, node, path):
        """A path of the node, as this script sees it."""
        return f"/proc/{self.cluster.nodes[node].holder.pid}/root{path}"

    def files(self, node):
        """The files of a replica's directory, as this script sees them."""
        folder = self.outside(node, self.directory(node))
        return [os.path.join(folder, name) for name in sorted(os.listdir(folder))]

    def errors(self, node):
        """What the node's replicas have written to standard error."""
        with open(os.path.join(self.cluster.nodes[node].dir, "ledger.log"), "a+",
                  encoding="utf-8") as f:
            f.seek(0)
            return f.read()

    def coronet(self, node, *argv):
        """Runs the command line tool; returns a subprocess.CompletedProcess."""
        return self.cluster.run(node, [os.path.join(self.build, "apps", "coronet", "coronet"),
                                       *argv], check=False)

    # --- processes -----------------------------------------------------------------------------

    def environment(self, node):
        """The variables that a replica gets on this node."""
        return {"CORONET_NODEID": str(node),
                **({"CORONET_TEST_STRETCH": str(self.stretch)} if self.stretch else {})}

    def launch(self, node, **options):
        """A process of ledger.c that is not counted among those that run."""
        place = self.cluster.nodes[node]
        options = {"dir": self.directory(node) if self.durable else None, **self.options, **options}
        if options.get("own"):
            options["own"] = os.path.join(self.disk(node), "own")
        if node in self.embedded:
            options.update(conf=place.conf, engines=place.kind.engine_dir(place))
        self.writers += 1
        argv = [self.program, self.witness,
                str(self.writers), str(options.pop("replicas", self.replicas)),
                *(f"{name}={value}" for name, value in options.items() if value is not None)]
        with open(os.path.join(place.dir, "ledger.log"), "ab") as log:
            return Console(f"the replica of node {node}", self.cluster.popen(
                node, argv, self.environment(node), text=True, stdin=subprocess.PIPE,
                stdout=subprocess.PIPE, stderr=log))

    def start(self, *nodes, **options):
        """Starts what does not run on these nodes (default: all), daemon and replica, with load."""
        nodes = nodes or self.nodes
        if daemons := [n for n in nodes if n not in self.embedded]:
            self.cluster.start(*daemons)
        new = {n: self.launch(n, **options) for n in nodes if n not in self.running}
        self.running.update(new)
        for console in new.values():
            console.ask(f"load {self.rate}")

    def create(self):
        """Begins the group on node 1 alone, and adds the others. Each then has a snapshot."""
        self.admin(1, "create", "ledger", self.directory(1))
        self.start(1, replicas=1)
        self.working(1)
        self.add(*self.nodes[1:])

    def add(self, *nodes):
        """Starts these replicas, and gives them a vote."""
        self.start(*nodes)
        for node in nodes:
            self.running[node].wait("caught up", lambda status: status["reason"] == str(NOT_ADDED))
            self.admin(node, "add", "--timeout=60", "ledger", str(node))

    def admin(self, node, *argv):
        """Runs `coronet replica`, which must succeed. Returns its output."""
        done = self.coronet(node, "replica", *argv)
        if done.returncode != 0:
            raise vsrun.Failed(str(done))
        return done.stdout

    def kill(self, *nodes):
        """SIGKILL for these replicas, all at once. Failed if one had ended by itself."""
        for node in nodes:
            self.running[node].process.kill()
        for node in nodes:
            console = self.running.pop(node)
            console.kill()
            if console.process.returncode != -signal.SIGKILL:
                raise vsrun.Unsafe(f"{console.name} has ended with {console.process.returncode}")

    def freeze(self, *nodes, on=True):
        """SIGSTOP for these replicas, or SIGCONT."""
        for node in nodes:
            self.running[node].process.send_signal(signal.SIGSTOP if on else signal.SIGCONT)

    # --- disks ---------------------------------------------------------------------------------

    def _mount(self, node):
        self.cluster.run(node, ["mount", "-o", "loop,commit=600", "/dev/shm/disk", self.disk(node)])

    def power_failure(self, *nodes, reboot=True):
        """Ends the nodes' processes, and drops all that their file systems have not synced. With
        `reboot` they then have another boot id, as a real host has."""
        self.kill(*nodes)
        for node in nodes:
            fd = os.open(self.outside(node, self.disk(node)), os.O_RDONLY)
            try:
                if os.major(os.fstat(fd).st_dev) != LOOP_MAJOR or not self.disks:
                    raise vsrun.Failed(f"{self.disk(node)} is not the test's file system")
                fcntl.ioctl(fd, EXT4_IOC_SHUTDOWN, struct.pack("=I", NOLOGFLUSH))
            finally:
                os.close(fd)
        self.cluster.kill(*nodes)
        for node in nodes:
            self.cluster.run(node, ["umount", self.disk(node)])
            self._mount(node)
            if reboot:
                path = os.path.join(self.cluster.nodes[node].dir, f"boot{self.writers}")
                with open(path, "w", encoding="ascii") as f:
                    print(uuid.uuid4(), file=f)
                self.cluster.run(node, ["mount", "--bind", path, "/proc/sys/kernel/random/boot_id"])

    def fill(self, node):
        """Uses up the free space of the node's file system. Returns the file that holds it."""
        path = self.outside(node, os.path.join(self.disk(node), "filler"))
        with open(path, "ab") as f:
            step = 1 << 30
            while step >= 4096:
                try:
                    os.posix_fallocate(f.fileno(), os.fstat(f.fileno()).st_size, step)
                except OSError:
                    step //= 2
        return path

    # --- conditions ----------------------------------------------------------------------------

    def working(self, *nodes, writes=20):
        """Waits until each of these replicas (default: all) has had more writes acknowledged."""
        nodes = nodes or self.nodes
        for node in nodes:
            self.running[node].report()
        for node in nodes:
            count, until = 0, time.monotonic() + 60
            while (count := count + self.running[node].report()["writes"]) < writes:
                if time.monotonic() > until:
                    raise vsrun.Failed(f"node {node} has acknowledged {count} of {writes} writes")
                time.sleep(0.02)

    def whole(self):
        """Waits until all replicas that run have the state, and work."""
        for console in self.running.values():
            console.wait_ready(len(self.running))
        self.working(*self.running)

    def wait_mode(self, mode, **more):
        """Waits until `coronet groups` shows this mode, and these further keys of the group."""
        wanted = {"mode": mode, **more}
        vsrun.wait_for(lambda: wanted.items() <= self.group().items(), 60,
                       f"the group is not {mode} with {more}")

    def group(self, node=1):
        """The group's entry in `coronet groups --json`; empty if it has none."""
        groups = json.loads(self.coronet(node, "groups", "--json").stdout)["replica_groups"]
        return groups[0] if groups else {}

    def fresh_replicas(self, *nodes):
        """The entries of these replicas (default: all that run), by reports from after the call."""
        nodes, since, found = nodes or tuple(self.running), time.monotonic(), []

        def have_reported():
            # The status itself may be a second old.
            age_ms = 1000 * (time.monotonic() - since - 1)
            found[:] = [r for r in self.group(nodes[0]).get("replicas", ())
                        if r["node"] in nodes and r.get("report_age_ms", age_ms) < age_ms]
            return len(found) == len(nodes)
        vsrun.wait_for(have_reported, 60, lambda: f"of the replicas {nodes}, only {found} report")
        return found

    def elections(self, *causes, at=()):
        """The elections with these causes that the replicas `at` have called so far. A busy host
        causes some too, but those have the causes `suspicion`, `timeout` or `ring`."""
        return sum(r["elections"][cause] for r in self.fresh_replicas(*at) for cause in causes)

    def silent(self, *nodes, seconds=0.5):
        """Failed if one of these replicas acknowledges a write in the next seconds."""
        for node in nodes:
            self.running[node].report()
        time.sleep(seconds)
        for node in nodes:
            if self.running[node].report()["writes"] != 0:
                raise vsrun.Unsafe(f"node {node} acknowledges writes, and must not")

    def waits(self, node, reason):
        """Waits until the replica is not ready for this reason. Returns its sentence."""
        console, sentences = self.running[node], []

        def has_reason(status):
            # A slow sync can turn a new reason back into ELECTION, before the sentence is read.
            if status["state"] == "ready" or status["reason"] != str(reason):
                return False
            sentences.append(console.ask("why"))
            return console.status()["reason"] == str(reason)

        console.wait(f"waiting for reason {reason}", has_reason)
        return sentences[-1]

    def objects(self, at, node, words):
        """Waits until `coronet ok-to-stop NODE` objects with these words. Amid an election it has
        other objections, or no answer, but it must never agree."""
        answers = []

        def has_words():
            answers.append(answer := self.coronet(at, "ok-to-stop", str(node)))
            if answer.returncode == 0:
                raise vsrun.Unsafe(f"ok-to-stop agrees: {answer}")
            return answer.returncode == 1 and words in answer.stdout
        vsrun.wait_for(has_words, 60, lambda: f"ok-to-stop does not say {words!r}: {answers[-1]}")

    def ask_when_ready(self, node, command):
        """The answer to one of ledger.c's own commands, which a replica refuses in an election."""
        answers = []

        def accepted():
            answers.append(self.running[node].ask(command))
            return not answers[-1].startswith("error")
        vsrun.wait_for(accepted, 60, lambda: f"node {node} answers {command!r} with {answers[-1]}")
        return answers[-1]

    def verdict(self, least=50):
        """Stops the load. Failed unless the replicas that run are equal, and have every write that
        any process has acknowledged."""
        consoles = list(self.running.values())
        path = os.path.join(self.cluster.dir, "history")
        final_states(consoles, f"dump {path}")
        # Writes may still be in flight. The witness is read before the histories, so that it names
        # no write that was applied after them.
        applied = max(int(console.status()["index"]) for console in consoles)
        with open(self.witness, "rb") as f:
            last = struct.unpack("=Q", f.read(8))[0]
            f.seek(0)
            witness = f.read(16 + 16 * (max(last, applied) + 4096))
        histories = []
        for node in self.running:
            self.ask_when_ready(node, f"dump {path}")
            with open(path, "rb") as f:
                histories.append(array.array("Q", f.read()))
        history = min(histories, key=len)
        if any(other[:len(history)] != history for other in histories):
            raise vsrun.Unsafe("the replicas' histories differ")
        acknowledged, reads = check(max(histories, key=len), witness)
        if violations := [n for n in self.nodes if "VIOLATION" in self.errors(n)]:
            raise vsrun.Unsafe(f"a replica of the nodes {violations} has seen a violation")
        if acknowledged < least or (self.durable and reads == 0):
            raise vsrun.Failed(f"too little went through: {acknowledged} writes, {reads} reads")
        return f"{acknowledged} writes acknowledged, none lost; {reads} reads, none stale"
