#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Clients that misbehave beside clients that must not notice: receivers that stand still, clients
that are killed, a thousand that do nothing; and daemons that die under their clients.
"""

import os
import re
import signal
import subprocess
import sys
import time

import harness
import vscheck
import vsrun

CALL = os.path.join(harness.LIB, "cpgcall.py")
# As small as the daemon makes them under load: what a receiver that stands still piles up fastest.
FLOOD = ("--brief", "--min", 64, "--max", 64, "--rate", 0, "--safe", 0)


def call(run, node, *args, **kw):
    """Starts cpgcall.py in a node."""
    return run.cluster.popen(node, [sys.executable, "-S", CALL, *map(str, args)],
                             env=run.kind.load_env(), stdout=subprocess.PIPE, text=True, **kw)


def brief(client):
    """What a brief trace says last of each sender: {(node, pid): (t, seq, good)}."""
    last = {}
    for line in client.lines():
        w = line.split()
        if w[0] == "B" and line.endswith("\n"):
            last[int(w[2]), int(w[3])] = (int(w[1]) / 1e6, int(w[4]), w[5] == "1")
    return last


def received(client):
    """Messages that a brief trace shows so far."""
    return sum(seq for _, seq, _ in brief(client).values())


def counter(run, node, name):
    """One figure of `coronet stats`."""
    out = run.cluster.run(node, [os.path.join(run.build, "apps", "coronet", "coronet"),
                                 "stats"]).stdout
    found = re.search(rf"^\s*\S*{name}\s+(\d+)", out, re.M)
    return int(found.group(1)) if found else None


def stopped_a_while(args):
    """5 s without taking anything, under full load: slower for all, and nothing is lost."""
    with vsrun.Run(args.build, 3, seed=args.seed) as run:
        run.up()
        receiver = run.client(3, "--brief", "--count", 0)
        run.joined()
        senders = [run.client(i, *FLOOD) for i in ((1, 2, 3) if args.full else (1, 2))]
        run.joined()
        time.sleep(1)
        receiver.proc.send_signal(signal.SIGSTOP)
        time.sleep(5)
        run.check_daemons()
        peak, slowed = counter(run, 3, "backlog_peak"), counter(run, 3, "slowed")
        receiver.proc.send_signal(signal.SIGCONT)
        time.sleep(1)
        run.finish()
        heard = [brief(c) for c in run.clients]
        for c, h in zip(run.clients, heard):
            if c.tail().split()[-1] != "done":
                raise vsrun.Failed(f"client of node {c.nodeid} ended so: {c.tail()}")
            bad = [who for who, (_, _, good) in h.items() if not good]
            if bad:
                raise vsrun.Unsafe(f"client of node {c.nodeid}: a hole in what came from {bad}")
        for s in senders:
            # Whoever leaves first does not get what comes behind its leave.
            mine = [seq for (_, pid), (_, seq, _) in heard[0].items() if pid == s.proc.pid]
            theirs = [seq for (_, pid), (_, seq, _) in heard[-1].items() if pid == s.proc.pid]
            own = brief(s)[s.nodeid, s.proc.pid][1]
            if mine + theirs != [own, own]:
                raise vsrun.Unsafe(f"of {own} messages of node {s.nodeid} came {mine + theirs}")
        run.stop()
        total = sum(seq for _, seq, _ in heard[0].values())
        return (f"{total} messages of 64 bytes, none lost; {peak >> 20} MiB waited, the ring was "
                f"slowed {slowed} times")


def stopped_too_long(args):
    """Longer than the daemon is patient: cut off, and nothing slows the others any more."""
    extra = "ipc {\n\tclient_patience: 2000\n\tclient_backlog: 16\n}\n"
    if args.full:
        extra = ""  # all as it is without a word in the file
    with vsrun.Run(args.build, 3, seed=args.seed, extra=extra) as run:
        run.up()
        receiver = run.client(3, "--brief", "--count", 0)
        watcher = run.client(2, "--brief", "--count", 0)
        run.joined()
        run.client(1, *FLOOD)
        run.joined()
        stopped = time.monotonic()
        receiver.proc.send_signal(signal.SIGSTOP)
        run.cluster.wait_log(3, f"process {receiver.proc.pid}, was disconnected: it read too", 60)
        cut = time.monotonic()
        vsrun.wait_for(lambda: counter(run, 3, "backlog") == 0, 60, "its backlog is not freed")
        slowed = counter(run, 3, "slowed")
        # More than the sender's queue holds, so its backpressure has ended too.
        wanted = received(watcher) + 200000
        vsrun.wait_for(lambda: received(watcher) >= wanted, 120, "the others get too little")
        if counter(run, 3, "slowed") != slowed:
            raise vsrun.Failed("the ring is still slowed after the cut")
        receiver.proc.send_signal(signal.SIGCONT)
        receiver.proc.wait(60)
        if receiver.tail().split()[-1] != "dead":
            raise vsrun.Failed(f"the receiver that was cut off ended so: {receiver.tail()}")
        receiver.killed = True
        if counter(run, 3, "cut_slow") != 1:
            raise vsrun.Failed("the cut is not counted")
        if counter(run, 3, "cut_backlog") + counter(run, 2, "cut_slow") != 0:
            raise vsrun.Failed("somebody else was cut off, too")
        run.finish()
        run.stop()
        return f"cut after {cut - stopped:.1f} s"


def idle_handles(args):
    """A thousand handles that do nothing cost little memory, and stay out of the polled set while
    another client works. perf/compare/compare reports that client's latency."""
    count, round_trips = 1000, 200
    bench = os.path.join(args.build, "apps", "bench", "coronet-bench")
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        run.up()
        work = [bench, "latency", "--count", str(round_trips), "--warmup", "0"]
        run.cluster.run(1, work)  # first use of every path
        before, huge = run.cluster.memory(1), run.cluster.hugepages(1)
        parks = counter(run, 1, "parks")
        holder = call(run, 1, "hold", count, stdin=subprocess.PIPE)
        line = holder.stdout.readline()
        if line != "ready\n":
            raise vsrun.Failed(f"{count} handles: {line}")
        vsrun.wait_for(lambda: counter(run, 1, "parks") - parks >= count, 60,
                       f"not all of {count} idle handles are parked")
        each = (run.cluster.memory(1) - before - run.cluster.budgeted(1, huge)) / count / 1024
        parks = counter(run, 1, "parks")
        run.cluster.run(1, work)
        parks = counter(run, 1, "parks") - parks
        holder.stdin.close()
        holder.wait(60)
        vsrun.wait_for(lambda: counter(run, 1, "clients") == 0, 60, "handles are left")
        run.stop()
        if each > 64 and not run.kind.load_env():
            raise vsrun.Failed(f"{each:.0f} KiB a handle")
        # The working client may be parked after each of its messages, the idle ones never again.
        if parks >= count:
            raise vsrun.Failed(f"{parks} handles were polled again for {round_trips} messages")
        return f"{each:.0f} KiB each; {parks} parks for {round_trips} messages beside them"


def killed_clients(args):
    """Clients that die while they send: the others see PROCDOWN, and the same messages."""
    with vsrun.Run(args.build, 3, seed=args.seed) as run:
        run.up()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        for turn in range(30 if args.full else 6):
            victim = run.client(1 + turn % 3, "--rate", 0 if turn % 2 else 500)
            vsrun.wait_for(victim.got, 60, "a client gets nothing")
            time.sleep(0.1)
            run.kill_client(victim)
        run.clients_have(1000, 60)
        run.finish()
        text = run.verdict(least=1000)
        gone = [c.proc.pid for c in run.clients if c.killed]
        told = "".join(line for line in run.clients[0].lines() if line.startswith("C "))
        for pid in gone:
            if not re.search(rf"\.{pid}\.5\b", told):
                raise vsrun.Failed(f"no PROCDOWN of {pid}")
        heard = set(vscheck.Log(run.clients[0].path).messages())
        for victim in (vscheck.Log(c.path) for c in run.clients if c.killed):
            if victim.sent and (*victim.me, max(victim.sent)) not in heard:
                raise vsrun.Unsafe(f"{victim.name}: its last accepted message is lost")
        run.stop()
        return text


def killed_daemon(args):
    """SIGKILL: every client gets a hang-up, and nothing of it stays behind."""
    with vsrun.Run(args.build, 3, seed=args.seed) as run:
        run.up()
        clients = [run.client(1, "--rate", 100) for _ in range(4)]
        waiting = call(run, 1, "hang-up")
        if waiting.stdout.readline() != "ready\n":
            raise vsrun.Failed("no client that waits")
        run.joined()
        died = time.monotonic()
        run.kill(1)
        for c in clients:
            if c.tail().split()[-1] != "dead":
                raise vsrun.Failed(f"a client ended so: {c.tail()}")
        seen, _, text = waiting.communicate(timeout=60)[0].partition(" ")
        if waiting.returncode != 0:
            raise vsrun.Failed(f"the client that waited: {text}")
        left = run.cluster.run(1, ["ls", "-A", "/dev/shm"]).stdout.split()
        if left:
            raise vsrun.Failed(f"left in /dev/shm: {left}")
        run.cluster.start(1)  # over whatever the dead one left in its runtime directory
        run.wait()
        run.stop()
        left = [f for f in os.listdir(run.cluster.nodes[1].run_dir)
                if not os.path.isdir(os.path.join(run.cluster.nodes[1].run_dir, f))]
        if left:
            raise vsrun.Failed(f"left in the runtime directory: {left}")
        return f"noticed within {(float(seen) - died) * 1000:.0f} ms"


def descriptor(args):
    """Readable exactly while events wait; the peer is the daemon; POLLHUP at its end."""
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        run.up()
        proc = call(run, 1, "descriptor")
        out = proc.communicate(timeout=60)[0].splitlines()
        if proc.returncode != 0:
            raise vsrun.Failed("\n".join(out))
        peer = out[0].split()
        if peer[:3] != ["peer", str(run.cluster.nodes[1].daemon.pid), str(os.geteuid())]:
            raise vsrun.Failed(f"peer is {out[0]}, the daemon {run.cluster.nodes[1].daemon.pid}")
        waiting = call(run, 1, "hang-up")
        waiting.stdout.readline()
        run.stop()
        text = waiting.communicate(timeout=60)[0]
        if waiting.returncode != 0:
            raise vsrun.Failed(f"after SIGTERM of the daemon: {text}")
        return "200 rounds"


def too_many_members(args):
    """A list that lacks members must not pass for the whole group."""
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        run.up()
        run.wait()
        for n, wanted in (128, "1 128"), (129, "26 128"):  # CS_OK, CS_ERR_TOO_BIG
            said = call(run, 1, "members", n).communicate(timeout=120)[0].strip()
            if said != wanted:
                raise vsrun.Failed(f"the result and count for {n} members: {said}, not {wanted}")


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [
        ("descriptor", descriptor),
        ("too many members", too_many_members),
        ("client killed under load", killed_clients),
        ("daemon killed", killed_daemon),
        ("receiver stopped for a while", stopped_a_while),
        ("receiver stopped for too long", stopped_too_long),
        ("1000 idle handles", idle_handles)])


if __name__ == "__main__":
    main()
