#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The daemon as a program: its exit statuses, a clean leave, whom it lets attach, and a life
without any privilege."""

import os
import re
import resource
import signal
import socket
import subprocess
import sys
import time
import unittest.mock

import harness
import isolate
import netns
import vsrun
from users import FRIEND, NOBODY, STRANGER, as_user, can_change_user

CALL = os.path.join(harness.LIB, "cpgcall.py")
CS_OK, CS_ERR_ACCESS = 1, 11

GOOD = netns.conf_text({1: "127.0.0.1"})


def statuses(args):
    """What the daemon ends with, and what it says, for command lines and files."""
    folder = isolate.directory()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    path = os.path.join(folder, "statuses.conf")
    env = {**os.environ, "CORONET_RUNTIME_DIR": os.path.join(folder, "run-statuses")}
    daemon = os.path.join(args.build, "apps", "coronetd", "coronetd")

    def run(text, *argv):
        with open(path, "w", encoding="utf-8") as f:
            f.write(text)
        done = subprocess.run([daemon, "-c", path, *argv], capture_output=True, text=True, env=env,
                              timeout=30, check=False)
        return done.returncode, done.stdout + done.stderr

    no_grammar = GOOD.replace("nodelist {", "nodelist", 1)
    cases = [
        ("a good file", 0, "", run(GOOD, "-t")),
        ("a good file and its node", 0, "", run(GOOD, "-t", "-n", "1")),
        ("--version", 0, r"transport udpu: yes", run("", "--version")),
        ("--help", 0, r"usage: coronetd", run("", "--help")),
        ("an unknown option", 1, r"usage: coronetd", run(GOOD, "-X")),
        ("a node id that is none", 1, r"not a node id", run(GOOD, "-t", "-n", "many")),
        ("an unknown key", 0, r"conf:3: unknown key \"tokne\".*\"token\"",
         run(GOOD.replace("totem {\n", "totem {\n\tclear_node_high_bit: no\n\ttokne: 1\n"), "-t")),
        ("a number that is none", 8, r"conf:2: totem.token is \"soon\"",
         run(GOOD.replace("totem {\n", "totem {\n\ttoken: soon\n"), "-t")),
        ("a transport that is none", 8, r"totem.transport",
         run(GOOD.replace("transport: udpu", "transport: pigeon"), "-t")),
        ("no grammar", 8, r"conf:\d+: ", run(no_grammar, "-t")),
        ("a node that is not in the list", 8, r"9", run(GOOD, "-t", "-n", "9")),
        ("an empty file", 8, r".", run("", "-t")),
        ("a log file that cannot be", 7, r"/nowhere/",
         run(GOOD.replace("to_logfile: no", "to_logfile: yes\n\tlogfile: /nowhere/at/all"), "-f")),
        ("no engines", 20, r".",
         run(netns.conf_text({1: "127.0.0.1"}, system={"state_dir": folder}), "-f", "-n", "1",
             "-E", folder)),
    ]
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
        other.bind(("127.0.0.1", 5405))
        cases.append(("a port that another program has", 15, r"5405: Address already in use",
                      run(netns.conf_text({1: "127.0.0.1"}, system={"state_dir": folder}), "-f",
                          "-n", "1")))
    os.unlink(path)
    cases.append(("no file", 8, r"statuses.conf",
                  (lambda d: (d.returncode, d.stderr))(subprocess.run(
                      [daemon, "-t", "-c", path], capture_output=True, text=True, env=env,
                      check=False))))
    bad = [f"{name}: status {got}, not {want}; it said: {said.strip()}"
           for name, want, pattern, (got, said) in cases
           if got != want or not re.search(pattern, said)]
    if bad:
        raise vsrun.Failed("\n".join(bad))
    return f"{len(cases)} cases"


def late_address(args):
    """Started before its network is there, the daemon waits, says so, and goes to work then."""
    with vsrun.Run(args.build, 2, seed=args.seed) as run:
        run.up(1)
        node = run.cluster.nodes[2]
        node.ip("addr", "flush", "dev", "eth0")
        run.cluster.start(2)
        vsrun.wait_for(lambda: f"address {node.addr} is up: waiting" in run.cluster.log_text(2),
                       60, "no word of what it waits for")
        run.check_daemons()
        node.ip("addr", "add", f"{node.addr}/24", "dev", "eth0")
        run.wait([1, 2])
        for i in run.nodes:
            run.client(i, "--rate", 200)
        run.clients_have(100, 60)
        run.finish()
        text = run.verdict(least=100)
        run.stop()
        return text


def clean_leave(args):
    """SIGTERM with clients: they get their hang-up, the peers see PROCDOWN, then form their ring
    without waiting for any timeout: here the token's is 20 s."""
    with vsrun.Run(args.build, 3, {"token": 20000, "consensus": 24000}, seed=args.seed,
                   quick=True) as run:
        run.up(timeout=120)
        for i in run.nodes:
            run.client(i, "--rate", 100)
        run.clients_have(100, 60)
        gone = run.clients[2].proc.pid
        timeouts = [run.timeouts(i) for i in (1, 2)]
        told = time.monotonic()
        if run.cluster.stop(3) != {3: 0}:
            raise vsrun.Failed("the daemon that left did not end with 0")
        ended = time.monotonic() - told
        run.wait([1, 2])
        formed = time.monotonic() - told
        if [run.timeouts(i) for i in (1, 2)] != timeouts:
            raise vsrun.Failed("the others have waited for a timeout")
        vsrun.wait_for(lambda: run.clients[2].proc.poll() == 3, 60, "its client does not notice")
        time.sleep(0.3)
        run.finish()
        text = run.verdict(least=200)
        for c in run.clients[:2]:
            if not any(re.search(rf"\b3\.{gone}\.5\b", line) for line in c.lines()):
                raise vsrun.Failed(f"client of node {c.nodeid} saw no PROCDOWN of node 3's")
        run.stop()
        return f"ended after {ended:.2f} s, new ring after {formed:.2f} s; {text}"


def initialize(run, uid, gid=None):
    """cs_error_t that a process of this user gets, and of this group if it is not named alike."""
    out = run.cluster.run(1, as_user(uid, [sys.executable, CALL, "initialize"], gid),
                          env=run.kind.load_env()).stdout
    return int(out)


def open_ways(run):
    """Lets other users come as far as the daemon's socket; what is behind it is the daemon's."""
    node = run.cluster.nodes[1]
    for folder in (isolate.directory(), run.cluster.dir, node.dir, node.run_dir):
        os.chmod(folder, 0o755)


def access(args):
    """root and the users and groups of the configuration, nobody else."""
    if not can_change_user():
        raise vsrun.NotRun("only one user in this namespace")
    extra = f"uidgid {{\n\tuid: {FRIEND}\n}}\nuidgid {{\n\tgid: {FRIEND + 1}\n}}\n"
    with vsrun.Run(args.build, 1, seed=args.seed, extra=extra) as run:
        open_ways(run)
        run.up()
        got = {uid: initialize(run, uid) for uid in (0, FRIEND, FRIEND + 1, STRANGER)}
        want = {0: CS_OK, FRIEND: CS_OK, FRIEND + 1: CS_OK, STRANGER: CS_ERR_ACCESS}
        if got != want:
            raise vsrun.Failed(f"cpg_initialize() by user: {got}, not {want}")
        if initialize(run, STRANGER, gid=0) != CS_OK:
            raise vsrun.Failed("a stranger of group 0 may not attach")
        run.stop()
        return f"{len(got)} users, one of them of two groups"


class Unprivileged(netns.Coronet):
    """Daemons of an ordinary user."""

    def argv(self, node):
        for folder in (node.dir, node.run_dir, node.state_dir):
            os.chown(folder, NOBODY, NOBODY)
        return as_user(NOBODY, super().argv(node))


def unprivileged(args):
    """Daemons of an ordinary user form a ring; they say what they may not have; their own user and
    root may attach, others not."""
    if not can_change_user():
        raise vsrun.NotRun("only one user in this namespace")
    kind = Unprivileged.of_build(args.build)
    with vsrun.Run(args.build, 2, seed=args.seed, kind=kind,
                   system={"sched_rr": "yes"}) as run:
        open_ways(run)
        os.chmod(run.cluster.nodes[2].dir, 0o755)
        run.up()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        got = {uid: initialize(run, uid) for uid in (0, NOBODY, STRANGER)}
        if got != {0: CS_OK, NOBODY: CS_OK, STRANGER: CS_ERR_ACCESS}:
            raise vsrun.Failed(f"cpg_initialize() by user: {got}")
        run.clients_have(300, 60)
        run.finish()
        text = run.verdict(least=300)
        run.stop()
        if not re.search(r"Real-time scheduling is not allowed", run.cluster.log_text(1)):
            raise vsrun.Failed("no word about the real-time priority that it may not have")
        return text


def awake(args):
    """`idle: spin` over the kernel's UDP: poll cores that never sleep, on processors that they
    share with their clients."""
    with vsrun.Run(args.build, 2, {"idle": "spin"}, seed=args.seed,
                   system={"sched_rr": "yes"}) as run:
        run.up()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        run.clients_have(400, 60)
        run.finish()
        text = run.verdict(least=400)
        classes = scheduling(run.cluster.nodes[1].daemon.pid)
        if set(classes.values()) != {(os.SCHED_OTHER, 0)}:
            raise vsrun.Failed(f"threads that never sleep are real-time: {classes}")
        run.stop()
        return text


def scheduling(pid):
    """{name of a thread: (scheduling class, priority)} of a process."""
    classes = {}
    for tid in map(int, os.listdir(f"/proc/{pid}/task")):
        with open(f"/proc/{pid}/task/{tid}/comm", encoding="ascii") as f:
            classes[f.read().strip()] = (os.sched_getscheduler(tid) & ~os.SCHED_RESET_ON_FORK,
                                         os.sched_getparam(tid).sched_priority)
    return classes


def real_time(args):
    """Both planes are real-time where that is allowed, the control thread above the poll thread,
    and what writes to disks is not. The poll thread is demoted only while it busy-polls."""
    with vsrun.Run(args.build, 1, seed=args.seed, system={"sched_rr": "yes"}) as run:
        run.up()
        if re.search(r"Real-time scheduling is not allowed", run.cluster.log_text(1)):
            raise vsrun.NotRun("this host allows no real-time scheduling")
        classes = {}

        def polls_as(policy):
            classes.update(scheduling(run.cluster.nodes[1].daemon.pid))
            return classes["coronet-poll"][0] == policy

        bench = os.path.join(args.build, "apps", "bench", "coronet-bench")
        client = run.cluster.popen(1, [bench, "latency", "--duration", "100"])
        vsrun.wait_for(lambda: polls_as(os.SCHED_OTHER), 90, "the poll thread is never demoted")
        client.kill()
        client.wait()
        vsrun.wait_for(lambda: polls_as(os.SCHED_RR), 30, "the idle poll thread stays demoted")
        run.stop()
    control, poll, watchdog, log = (
        classes.get(n) for n in ("coronetd", "coronet-poll", "coronet-prio", "coronet-log"))
    if not (control and control[0] == os.SCHED_RR and control[1] > poll[1] and watchdog == control
            and log == (os.SCHED_OTHER, 0)):
        raise vsrun.Failed(f"threads, their scheduling classes and priorities: {classes}")
    return f"priorities {control[1]} and {poll[1]}"


def strictly_real_time(args):
    """With `busy_poll: 0` the poll thread is never demoted, so it has no watchdog."""
    with vsrun.Run(args.build, 1, {"busy_poll": 0}, seed=args.seed,
                   system={"sched_rr": "yes"}) as run:
        run.up()
        classes = scheduling(run.cluster.nodes[1].daemon.pid)
        run.stop()
        if re.search(r"Real-time scheduling is not allowed", run.cluster.log_text(1)):
            raise vsrun.NotRun("this host allows no real-time scheduling")
    if "coronet-prio" in classes or classes["coronet-poll"][0] != os.SCHED_RR:
        raise vsrun.Failed(f"threads, their scheduling classes and priorities: {classes}")


def signals(args):
    """SIGINT ends it as SIGTERM does; SIGPIPE and SIGUSR2 do not harm it; SIGTERM in the middle of
    a start does not hang."""
    with vsrun.Run(args.build, 2, seed=args.seed) as run:
        run.up()
        node = run.cluster.nodes[2]
        for signum in (signal.SIGPIPE, signal.SIGUSR2):
            node.daemon.send_signal(signum)
        time.sleep(0.2)
        run.check_daemons()
        node.daemon.send_signal(signal.SIGINT)
        if node.daemon.wait(60) != 0:
            raise vsrun.Failed(f"SIGINT: status {node.daemon.returncode}")
        for pause in (0, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2):
            run.cluster.start(2)
            time.sleep(pause)
            status = run.cluster.stop(2)[2]
            # Before it has set its handlers the signal kills it, as any program.
            if status not in (0, -signal.SIGTERM):
                raise vsrun.Failed(f"SIGTERM after {pause} s: status {status}")
        run.wait([1])
        run.stop()
        return "8 ends"


def no_memory(args):
    """A node that cannot have the memory for a larger ring says so and leaves; the others go on."""
    with vsrun.Run(args.build, 4, seed=args.seed) as run:
        # jemalloc would keep spare address space, from which it could serve the larger ring.
        with unittest.mock.patch.dict(os.environ, MALLOC_CONF="retain:false"):
            run.up(1)
        daemon = run.cluster.nodes[1].daemon
        sizes = []
        while len(sizes) < 5 or len(set(sizes[-5:])) > 1:  # until no client's rings are mapped
            time.sleep(0.2)
            with open(f"/proc/{daemon.pid}/statm", encoding="ascii") as f:
                sizes.append(int(f.read().split()[0]) * resource.getpagesize())
        size = sizes[-1]
        resource.prlimit(daemon.pid, resource.RLIMIT_AS, (size, size))
        run.cluster.start(2, 3, 4)
        status = daemon.wait(60)
        if status != 23:
            raise vsrun.Failed(f"it ended with {status}")
        if "Out of memory for the next ring" not in run.cluster.log_text(1):
            raise vsrun.Failed("it does not say why it ended")
        run.wait([2, 3, 4])
        run.cluster.stop(2, 3, 4)
        return f"status {status}"


def log_hangs(args):
    """A log file that takes nothing, here a pipe that is full: the daemon does its work, and ends
    when it is told to."""
    path = os.path.join(isolate.directory(), "full")
    os.mkfifo(path)
    pipe = os.open(path, os.O_RDWR | os.O_NONBLOCK)
    try:
        while True:
            os.write(pipe, b"." * 4096)
    except BlockingIOError:
        pass
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        with open(run.cluster.nodes[1].conf, encoding="utf-8") as f:
            text = f.read()
        run.cluster.set_conf(
            1, text.replace("to_logfile: no", f"to_logfile: yes\n\tlogfile: {path}"))
        run.up()
        status = run.cluster.stop(1, timeout=30)[1]
    os.close(pipe)
    if status != 0:
        raise vsrun.Failed(f"it ended with {status}")
    return f"status {status}"


def background(run):
    """The command that starts node 1 in the background."""
    return [a for a in run.kind.argv(run.cluster.nodes[1]) if a != "-f"]


def end_background(run):
    """Ends what it has started."""
    for pid in run.cluster.processes_of(1):
        try:
            os.kill(pid, signal.SIGTERM)
        except ProcessLookupError:
            pass  # the watcher ends with the daemon
    vsrun.wait_for(lambda: not run.cluster.processes_of(1), 30, "it does not end")


def in_background(args):
    """Who starts the daemon in the background sees every line of the start."""
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        said = run.cluster.run(1, background(run)).stderr
        end_background(run)
    # The last one that every start has.
    if not re.search(r"starting up.*\bframes: ", said, re.DOTALL):
        raise vsrun.Failed(f"lines are missing: {said}")
    return f"{len(said.splitlines())} lines"


def strict_umask(args):
    """Started by somebody whose files are his own, the daemon lets others come to its socket."""
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        node = run.cluster.nodes[1]
        above = os.path.join(node.run_dir, "new")
        script = f'umask 077; export CORONET_RUNTIME_DIR={above}/run; exec "$@"'
        run.cluster.run(1, ["sh", "-c", script, "sh", *background(run)])
        modes = [os.stat(path).st_mode & 0o777
                 for path in (above, f"{above}/run", f"{above}/run/ipc.sock")]
        end_background(run)
    if modes != [0o755, 0o755, 0o666]:
        raise vsrun.Failed(f"modes {[oct(m) for m in modes]}")
    return "open to all"


def hung(args):
    """`coronet status` beside a daemon that does not run, or hangs, says so and ends."""
    coronet = os.path.join(args.build, "apps", "coronet", "coronet")
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        run.up(1)
        said = []
        daemon = run.cluster.nodes[1].daemon
        for end in (lambda: daemon.send_signal(signal.SIGSTOP),
                    lambda: (daemon.kill(), daemon.wait(10))):
            end()
            done = run.cluster.run(1, [coronet, "status"], timeout=30, check=False)
            said.append((done.returncode, done.stderr.strip()))
    for (status, text), pattern in zip(said, ("timed out", "cannot connect to coronetd")):
        if status != 2 or pattern not in text:
            raise vsrun.Failed(f"{pattern!r} expected: {said}")
    return said[0][1]


def hung_and_paused(args):
    """The command also ends if it is itself stopped and continued, again and again."""
    def has_ended():
        command.send_signal(signal.SIGSTOP)
        time.sleep(0.1)
        command.send_signal(signal.SIGCONT)
        time.sleep(0.4)
        return command.poll() is not None

    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        run.up(1)
        run.cluster.nodes[1].daemon.send_signal(signal.SIGSTOP)
        command = run.cluster.popen(1, [f"{args.build}/apps/coronet/coronet", "status"],
                                    stderr=subprocess.DEVNULL)
        vsrun.wait_for(has_ended, 20, "the command does not end")
        run.cluster.kill(1)
    if command.returncode != 2:
        raise vsrun.Failed(f"it ended with {command.returncode}")


def main():
    args = vsrun.arguments(__doc__)
    # A sanitizer does not bear a limit on the address space.
    limited = [] if vsrun.sanitized(args.build) else [("no memory", no_memory)]
    vsrun.parts(args, [
        ("exit statuses", statuses),
        ("an address that comes late", late_address),
        ("clean leave", clean_leave),
        ("signals", signals),
        ("users and groups", access),
        ("without privileges", unprivileged),
        ("poll cores that never sleep", awake),
        ("real-time", real_time),
        ("real-time without busy-polling", strictly_real_time),
        *limited,
        ("a log that hangs", log_hangs),
        ("in the background", in_background),
        ("under a strict umask", strict_umask),
        ("status of a daemon that hangs", hung),
        ("the same while the command is paused", hung_and_paused)])


if __name__ == "__main__":
    main()
