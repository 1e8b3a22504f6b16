#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Managing nodes, beside Debian's corosync: every function of libcfg, every option of Debian's
unmodified corosync-cfgtool, ends of nodes with their exit status, reloads with what they do to the
keys. Each is run on a ring of either kind, by the same program with the kind's library, and must
say the same; then some of it on a ring of both kinds. What only we do, the question to all members
before a reload and SIGHUP, comes last."""

import os
import re
import signal
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import isolate  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402
from cfg_ring import CALLS, CTL, PATIENCE, Ring, compare, until  # noqa: E402
from transcripts import fine  # noqa: E402


# Each part makes a ring of one kind and yields what it saw: (what, text) or (what, (status, text)).

def without_daemon(kind):
    for argv in ([sys.executable, "-S", CALLS, "without"], [CTL], [CTL, "-s"], [CTL, "-n"],
                 [CTL, "-R"], [CTL, "-L"], [CTL, "-k", "1"], [CTL, "-a", "1"], [CTL, "-H"]):
        env = {**os.environ, **kind.load_env(), "LD_LIBRARY_PATH": kind.libdir,
               "CORONET_RUNTIME_DIR": os.path.join(isolate.directory(), "nowhere")}
        p = subprocess.run(["unshare", "-n", *argv], capture_output=True, text=True, env=env,
                           timeout=PATIENCE, check=False)
        yield os.path.basename(" ".join(argv)), (p.returncode, p.stdout + p.stderr)


def calls_and_options(kind):
    with Ring({1: kind, 2: kind, 3: kind}) as r:
        # A shutdown that nobody answers is waited for; how long by default is a unit test's.
        r.run(1, "corosync-cmapctl", "-s", "cfg.shutdown_timeout", "u32", "1000")
        for line_number, line in enumerate(fine(r.run(1, sys.executable, CALLS)).splitlines()):
            yield f"libcfg {line_number}", line
        table = [
            [], ["-h"], ["-z"], ["-s"], ["-s", "-b"], ["-b"], ["-n"], ["--status"], ["--nodes"],
            ["--status", "--brief"], ["-s", "-i", "10.77.0.1"], ["-s", "-i", "10.77.0.9"],
            ["-s", "-i", "0"], ["-s", "-i", "5"], ["-i", "x"], ["-a", "1"], ["-a", "2"],
            ["-a", "3"], ["-a", "0"], ["-a", "99"], ["-a", "x"], ["-a"], ["--address", "2"],
            ["-L"], ["--reopen"], ["-k", "3"], ["-k", "99"], ["-k", "x"], ["-k"], ["-k", "0"],
            ["--kill", "99"], ["-R"], ["--reload"], ["--force"], ["-x", "-s"],
        ]
        for i, argv in enumerate(table):
            yield f"{i}: {' '.join([CTL, *argv])}", r.ctl(1, *argv)


def form_udp(kind):
    """The same by multicast, where it differs."""
    with Ring({1: kind, 2: kind, 3: kind}, transport="udp") as r:
        for argv in (["-s"], ["-s", "-b"], ["-n"], ["-a", "2"], ["-R"]):
            yield f"{' '.join([CTL, *argv])}", r.ctl(1, *argv)


def ends(kind):
    with Ring({1: kind, 2: kind, 3: kind}, nodes=(1, 2, 3)) as r:
        yield "kill", r.ctl(1, "-k", "2")
        yield "status of the victim", r.status(2)
        r.cluster.wait_ring([1, 3])
        no = r.tracker(1, 0)
        yield "shutdown that somebody refuses", r.ctl(1, "-H")
        yield "how it was asked", [no.stdout.readline() for _ in range(2)]
        yield "shutdown by force", r.ctl(1, "-H", "--force")
        yield "status of who was shut down by force", r.status(1)
        # Whether the answer still comes back is a race between the daemon and the program.
        yield "how it was asked, then", no.communicate(timeout=PATIENCE)[0].splitlines()[0]
        r.cluster.wait_ring([3])
        yes = r.tracker(3, 1)
        yield "shutdown that all others agree to", r.run(3, sys.executable, "-S", CALLS, "asker")
        yield "how it was asked, at last", yes.communicate(timeout=PATIENCE)[0].splitlines()[0]
        yield "status of who was shut down by agreement", r.status(3)


def differences(before, after):
    return sorted(f"{k}: {before.get(k)} -> {after.get(k)}" for k in before.keys() | after.keys()
                  if before.get(k) != after.get(k))


def reload_and_look(r, change, *where):
    """Changes files, reloads on node 2, and yields what has changed on each node."""
    before = {n: r.keys(n) for n in r.nodes}
    if change is not None:
        r.edit(change, *where)
    yield "answer", r.ctl(2, "-R")
    time.sleep(1)  # what the others do is told by nobody
    for n in r.nodes:
        yield f"node {n}", "\n".join(differences(before[n], r.keys(n)))


def tracked(r, prefix):
    """What a program that tracks keys on node 1 is told of a reload."""
    node = r.cluster.nodes[1]
    p = r.cluster.popen(1, ["stdbuf", "-oL", "corosync-cmapctl", "-T", prefix],
                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                        text=True, env=node.kind.load_env())
    out = vsrun.read_until(p, "to finish\n")
    r.ctl(2, "-R")
    time.sleep(1)  # what node 1 does is told by nobody
    out += p.communicate("q\n", timeout=PATIENCE)[0]
    return p.returncode, out


def reloads(kind):
    fourth = "\tnode {\n\t\tring0_addr: 10.77.0.3\n\t\tnodeid: 3\n\t\tname: node3\n\t}\n"
    changes = [
        ("the same file", None),
        ("timers, version, users", lambda t: t.replace(
            "token: 1000", "token: 2000\n\tjoin: 60\n\tnetmtu: 1400").replace(
            "config_version: 1", "config_version: 2") + "uidgid {\n\tuid: 1234\n\tgid: 77\n}\n"),
        ("less, and logging", lambda t: t.replace("\tjoin: 60\n", "").replace(
            "uid: 1234", "uid: 1235").replace("debug: off", "debug: on")),
        ("one node less", lambda t: t.replace(fourth, "").replace("debug: on", "debug: off")),
        ("one node more", lambda t: t.replace("nodelist {\n", "nodelist {\n" + fourth)),
    ]
    with Ring({1: kind, 2: kind, 3: kind}) as r:
        for name, change in changes:
            for what, seen in reload_and_look(r, change):
                yield f"{name}: {what}", seen
        yield "how it is told", tracked(r, "config.")
        r.edit(lambda t: t.replace("token: 2000", "token: x"))
        yield "wrong everywhere", r.ctl(1, "-R")
        r.edit(lambda t: t.replace("token: x", "token: 2000"))
        yield "right again", r.ctl(1, "-R")
        for name, value in (("totem.token", "1500"), ("totem.join", "70"), ("totem.token", "1")):
            r.run(1, "corosync-cmapctl", "-s", name, "u32", value)
            yield f"{name} set to {value}", "\n".join(
                f"{k}: {v}" for k, v in r.keys(1).items() if k.startswith("runtime.config.totem."))
        r.run(1, "corosync-cmapctl", "-d", "totem.join")
        yield "totem.join deleted", r.keys(1).get("runtime.config.totem.join (u32)")
        yield "and reloaded", r.ctl(1, "-R")
        yield "which brings back", r.keys(1).get("runtime.config.totem.token (u32)")
        # The third node has an older file; with the newer version it may join.
        r.edit(lambda t: t.replace("config_version: 1", "config_version: 2"), 3)
        r.cluster.start(3)
        r.cluster.wait_ring([1, 2, 3])
        yield "the node that was added joins", r.ctl(1, "-s", "-b")


# Rings of both kinds, and what only Coronet does.

def mixed(ours, theirs):
    kinds = {1: ours, 2: theirs, 3: ours, 4: theirs}
    with Ring(kinds, nodes=(1, 2, 3, 4)) as r:
        for asker, token in ((1, 700), (2, 800)):
            r.edit(lambda t, ms=token: re.sub(r"token: \d+", f"token: {ms}", t))
            if r.ctl(asker, "-R")[0] != 0:
                raise vsrun.Failed(f"node {asker} cannot reload")
            for n in r.nodes:
                until(f"the new token timeout on node {n}", lambda node=n, ms=token:
                      r.keys(node).get("totem.token (u32)") == str(ms))
        # One of ours has a wrong file: it goes on as it was, the others do not, as with Corosync.
        r.edit(lambda t: t.replace("token: 800", "token: x"), 3)
        r.edit(lambda t: t.replace("token: 800", "token: 900"), 1, 2, 4)
        if r.ctl(2, "-R")[0] != 0:
            raise vsrun.Failed("node 2 cannot reload beside a wrong file on node 3")
        until("the new token timeout on node 1",
              lambda: r.keys(1).get("totem.token (u32)") == "900")
        until("the refusal of node 3",
              lambda: r.keys(3).get("config.reload_status (i32)") == "7")
        if r.keys(3).get("totem.token (u32)") != "800":
            raise vsrun.Failed("node 3 has taken something of a wrong file")
        for killer, victim in ((1, 4), (2, 3)):
            r.ctl(killer, "-k", str(victim))
            if r.status(victim) != 255:
                raise vsrun.Failed(f"node {victim}, killed by {killer}, ends with another status")
        r.cluster.wait_ring([1, 2])
        if r.ctl(2, "-H")[0] != 0 or r.status(2) != 0:
            raise vsrun.Failed("node 2 does not leave")
        r.cluster.wait_ring([1])


def agreed(ours):
    with Ring({1: ours, 2: ours, 3: ours}, nodes=(1, 2, 3)) as r:
        before = {n: r.keys(n) for n in r.nodes}
        r.edit(lambda t: t.replace("token: 1000", "token: 2000"))
        r.edit(lambda t: t.replace("token: 2000", "token: 2000\n\tjoin: soon"), 3)
        status, out = r.ctl(1, "-R")
        if status == 0 or "CS_ERR_INVALID_PARAM" not in out:
            raise vsrun.Failed(f"a wrong file on node 3: {status}, {out}")
        for n in r.nodes:
            seen = [d for d in differences(before[n], r.keys(n))
                    if not d.startswith("config.reload_status")]
            if seen:
                raise vsrun.Failed(f"something has changed on node {n}: {seen}")
        r.cluster.wait_log(1, r"invalid configuration on node 3: \S*/n3/corosync\.conf:\d+: ")
        # By a signal, to any of them, all do it.
        r.edit(lambda t: t.replace("\n\tjoin: soon", ""), 3)
        r.cluster.nodes[2].daemon.send_signal(signal.SIGHUP)
        for n in r.nodes:
            until(f"the new token timeout on node {n}",
                  lambda node=n: r.keys(node).get("totem.token (u32)") == "2000")
        r.cluster.wait_log(3, r"totem\.token changes from 1000 to 2000\.")
        # A member that does not answer: its stopping ends the ring, and the rest decides.
        r.cluster.pause(3)
        p = r.popen(1, [CTL, "-R"])
        out, _ = p.communicate(timeout=PATIENCE)
        if p.returncode != 0:
            raise vsrun.Failed(f"without node 3: {out}")
        r.cluster.resume(3)
        r.cluster.wait_ring([1, 2, 3])


def log_later(ours):
    """A reload is refused for a log file without a directory, and taken once that exists."""
    with Ring({1: ours}, nodes=(1,)) as r:
        folder = os.path.join(r.cluster.dir, "logs")
        r.edit(lambda t: t.replace("to_logfile: no", f"to_logfile: yes\n\tlogfile: {folder}/log"))
        r.ctl(1, "-R")
        r.cluster.wait_log(1, r"Reload rejected: .*log file \S*/logs/log: No such file")
        os.mkdir(folder)
        r.ctl(1, "-R")
        if not os.path.exists(os.path.join(folder, "log")):
            raise vsrun.Failed("the second reload does not open the log file")


def own_copy(path, more):
    """A copy of a file of the machine's in its place, with one more line, for this test alone."""
    copy = os.path.join(isolate.directory(), os.path.basename(path))
    with open(path, encoding="utf-8") as f:
        text = f.read()
    with open(copy, "w", encoding="utf-8") as f:
        f.write(text + more)
    subprocess.run(["mount", "--bind", copy, path], check=True)
    return lambda: os.truncate(copy, len(text.encode()))


def names_gone(ours):
    """A host that is not found any more keeps its address; a user that is gone is a mistake in the
    file, and only there."""
    forget_host = own_copy("/etc/hosts", "10.77.0.1 first.test\n")
    forget_user = own_copy("/etc/passwd", "cn-friend:x:1234:1234::/:/bin/false\n")
    ring = Ring({1: ours}, nodes=(1,), extra="uidgid {\n\tuid: cn-friend\n}\n")
    ring.edit(lambda t: t.replace("ring0_addr: 10.77.0.1", "ring0_addr: first.test"))
    with ring as r:
        forget_host()
        r.edit(lambda t: t.replace("token: 1000", "token: 2000"))
        status, out = r.ctl(1, "-R")
        if status != 0:
            raise vsrun.Failed(f"without the host's name: {out}")
        forget_user()
        if r.ctl(1, "-R")[0] == 0:
            raise vsrun.Failed("a file with a user that is gone is taken")
        r.run(1, "corosync-cmapctl", "-s", "totem.token", "u32", "3000")
        r.cluster.wait_log(1, r"totem\.token changes from 2000 to 3000\.")


def key_in_a_loop(ours):
    """A program that sets a key all the time does not fill the log."""
    with Ring({1: ours}, nodes=(1,)) as r:
        begin = time.monotonic()
        for ms in range(1001, 1041):
            r.run(1, "corosync-cmapctl", "-s", "totem.token", "u32", str(ms))
        if r.keys(1).get("totem.token (u32)") != "1040":
            raise vsrun.Failed("the last value is not in effect")
        minutes = 1 + (time.monotonic() - begin) // 60
        r.cluster.wait_log(1, r"totem\.token changes from 1019 to 1020\.")
        r.ctl(1, "-L")  # until then all lines are written
        lines = len(re.findall(r"totem\.token changes from", r.cluster.log_text(1)))
        if lines > 20 * minutes:
            raise vsrun.Failed(f"{lines} lines for 40 values")


# A name server on the node's own address. It holds each query for an IPv4 address and answers on
# SIGUSR1: after a fixed delay, its answers would race with the daemon's limit of 2 s.
SLOW = """import signal, socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.settimeout(120)
s.bind(("127.0.0.1", 53))
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGUSR1})
print("ready", flush=True)
while True:
    q, who = s.recvfrom(4096)
    end = q.index(b"\\0", 12) + 5
    wanted = q[end - 4:end] == b"\\0\\1\\0\\1"  # an IPv4 address
    a = q[:2] + b"\\x81\\x80\\0\\1\\0" + bytes([wanted]) + bytes(4) + q[12:end]
    if wanted:
        print(q[12:end], flush=True)
        a += b"\\xc0\\x0c\\0\\1\\0\\1\\0\\0\\0\\1\\0\\4" + bytes([10, 77, 0, 9])
        if not signal.sigtimedwait({signal.SIGUSR1}, 120):
            break
    s.sendto(a, who)
"""


def resolver_slow(ours):
    """While the names of a file are asked for, the daemon goes on. A file with a new name is
    refused after 2 s; the answer that comes later serves the next reloads."""
    for path, text in (("/etc/resolv.conf", "nameserver 127.0.0.1\noptions timeout:30\n"),
                       ("/etc/nsswitch.conf", "hosts: files dns\n")):
        own = os.path.join(isolate.directory(), os.path.basename(path))
        with open(own, "w", encoding="utf-8") as f:
            f.write(text)
        subprocess.run(["mount", "--bind", own, path], check=True)
    with Ring({1: ours}, nodes=(1,)) as r:
        server = r.popen(1, [sys.executable, "-c", SLOW])
        server.stdout.readline()
        r.edit(lambda t: t.replace("nodelist {\n", "nodelist {\n\tnode {\n\t\tnodeid: 9\n"
                                   "\t\tring0_addr: new.test\n\t}\n"))
        first = r.popen(1, [CTL, "-R"])
        if "test" not in server.stdout.readline():
            raise vsrun.Failed("the name server got no query")
        begin = time.monotonic()
        status, out = r.run(1, "corosync-cmapctl", "-g", "totem.token")
        took = time.monotonic() - begin
        if status != 0:
            raise vsrun.Failed(f"no key is read while a query is open: {out}")
        out, _ = first.communicate(timeout=PATIENCE)
        if first.returncode == 0:
            raise vsrun.Failed(f"a reload succeeds with a name that has no address yet: {out}")
        r.cluster.wait_log(1, "Name resolution for .* timed out")
        # No later query is answered, so only this answer can give the address.
        server.send_signal(signal.SIGUSR1)
        until("a reload that uses the late answer", lambda: r.ctl(1, "-R")[0] == 0)
        status, out = r.ctl(1, "-R")
        if status != 0:
            raise vsrun.Failed(f"the address is forgotten after one reload: {out}")
        server.kill()
        server.wait()
        r.cluster.wait_log(1, r"Node 9 \(10\.77\.0\.9\) was added to the nodelist")
        return f"a key is read in {took * 1000:.0f} ms meanwhile"


# Only among the long forms: nothing but the transport differs.
LONG = ("by multicast",)
PARTS = [("without a daemon", without_daemon), ("every call and option", calls_and_options),
         ("by multicast", form_udp), ("ends of nodes", ends), ("reloads", reloads)]


def main():
    args = vsrun.arguments(__doc__)
    if not os.path.exists("/usr/sbin/corosync") or not os.path.exists("/usr/sbin/" + CTL):
        print("Debian's corosync is not installed")
        return 77
    ours, theirs = netns.Coronet.of_build(args.build), netns.Corosync()
    todo = [(name, lambda f=fn: compare(f, ours, theirs)) for name, fn in PARTS]
    todo.append(("a ring of both kinds", lambda: mixed(ours, theirs)))
    todo.append(("all members agree", lambda: agreed(ours)))
    todo.append(("a log file that comes late", lambda: log_later(ours)))
    todo.append(("names that are gone", lambda: names_gone(ours)))
    todo.append(("a key in a loop", lambda: key_in_a_loop(ours)))
    todo.append(("a slow resolver", lambda: resolver_slow(ours)))
    vsrun.parts(args, [(name, lambda _, f=fn: f()) for name, fn in todo
                       if args.full or args.only or name not in LONG])


if __name__ == "__main__":
    sys.exit(main())
