#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""./quickstart on a fresh copy of the tree, as root and as an ordinary user: exit 0, three equal
digests twice, a configuration change in between, nothing left running. Then with --keep: what it
says to try next works, and ^C ends everything; and so does SIGTERM in the middle of a run.
--orderbook kills all nodes and ends with three equal books, --disk with a disk that equals its
image. --help answers without a build.
--dpdk and --rdma end with a comparison. The short form leaves out root and --rdma, and does not
optimize.
"""

import argparse
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

import harness  # noqa: F401
from quickstart_output import ROOT, RUN_SECONDS, compares

NOBODY = 65534
BUILD_SECONDS = 900
# The demonstration gets SIGTERM when its first daemon runs, but Popen() has not yet returned.
SIGNAL_IN_POPEN = """
import runpy, signal, subprocess, time
start = subprocess.Popen
subprocess.Popen = lambda *a, **kw: (start(*a, **kw), time.sleep(1),
                                     signal.raise_signal(signal.SIGTERM))
runpy.run_path("apps/examples/three_nodes.py", run_name="__main__")
"""


def copy_tree(folder):
    """A copy as a clone would have it: what git knows of, or all but the builds."""
    tree = os.path.join(folder, "coronet")
    listed = subprocess.run(["git", "-c", f"safe.directory={ROOT}", "-C", ROOT, "ls-files", "-z"],
                            capture_output=True, check=False)
    if listed.returncode != 0:
        shutil.copytree(ROOT, tree, ignore=shutil.ignore_patterns("out", ".git"))
        return tree
    for name in listed.stdout.decode().split("\0"):
        source = os.path.join(ROOT, name)
        if name and os.path.isfile(source):
            target = os.path.join(tree, name)
            os.makedirs(os.path.dirname(target), exist_ok=True)
            shutil.copy2(source, target)
    return tree


def is_left():
    """Daemons that the run should have ended."""
    found = subprocess.run(["pgrep", "-af", "coronetd.*quickstart"], capture_output=True, text=True,
                           check=False).stdout
    return [line for line in found.splitlines() if "pgrep" not in line]


def judge(text):
    """What is wrong with the output of a run that ended with 0."""
    bad = []
    digests = re.findall(r"\b[0-9a-f]{64}\b", text)
    if len(digests) != 6:
        bad.append(f"{len(digests)} digests instead of six")
    elif len(set(digests[:3])) != 1 or len(set(digests[3:])) != 1:
        bad.append("digests differ")
    elif digests[0] == digests[3]:
        bad.append("the second text has the digest of the first")
    for what, pattern in (("a rate", r"messages per second: \d"), ("a percentile", r"p99"),
                          ("the death of a node", r"SIGKILL")):
        if not re.search(pattern, text):
            bad.append(f"no word of {what}")
    return bad


def fetch(url):
    """The page at a URL, or why there is none."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url or "",
                                                                               timeout=60) as page:
            return page.read().decode()
    except (OSError, ValueError) as e:
        return str(e)


def keep(argv, tree, env):
    """What is wrong with --keep, in a tree that is built."""
    with subprocess.Popen([*argv, "--keep"], cwd=tree, env=env, stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
                          preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as proc:
        late = threading.Timer(3 * RUN_SECONDS, os.killpg, (proc.pid, signal.SIGKILL))
        late.start()
        lines = []
        for line in proc.stdout:
            lines.append(line)
            if "Logs of the daemons:" in line:
                break
        text = "".join(lines)
        advice = re.search(r"another terminal:\n(.*)\n +Logs of the daemons: (.*)/node", text, re.S)
        tried = subprocess.run([*argv[:-1], "sh", "-ex"], input=advice[1] if advice else "false",
                               cwd=tree, env=env, text=True, stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, check=False)
        page = fetch(re.search(r"Live page of node 1: (\S+)|$", text)[1])
        os.killpg(proc.pid, signal.SIGINT)  # as a terminal does
        text += proc.stdout.read()
        status = proc.wait()
        late.cancel()
    bad = []
    if tried.returncode != 0 or "members" not in tried.stdout:
        bad.append(f"what --keep says to try ends with {tried.returncode}:\n{tried.stdout}")
    if "<title>Coronet" not in page:
        bad.append(f"--keep serves no live page: {page}")
    if status != 0:
        bad.append(f"--keep ends with {status} after ^C")
    if is_left() or advice and os.path.exists(advice[2]):
        bad.append(f"--keep leaves {is_left() or advice[2]}")
    return [f"{b}\n{text[-3000:]}" for b in bad]


def order_book(argv, tree, env):
    """What is wrong with --orderbook, in a tree that is built."""
    done = subprocess.run([*argv, "--orderbook"], cwd=tree, env=env, stdin=subprocess.DEVNULL,
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=RUN_SECONDS, check=False)
    digests = re.findall(r"[1-9]\d* resting orders, SHA-256 ([0-9a-f]{64})", done.stdout)
    said = all(re.search(pattern, done.stdout)
               for pattern in (r"orders per second: [1-9]", r"p99 \d", r"pause \d", "totem.token",
                               r"before the kill: [1-9]\d*; there now: [1-9]", r"ready \d+ ms",
                               r"alice < filled", r"bob < filled", r"< expired",
                               r"drop copy has each of the [1-9]\d* accepted orders once"))
    if done.returncode != 0 or len(digests) != 3 or len(set(digests)) != 1 or not said or is_left():
        return [f"--orderbook ends with {done.returncode}, leaving {is_left()}:\n{done.stdout}"]
    return []


def disk(argv, tree, env):
    """What is wrong with --disk, in a tree that is built."""
    done = subprocess.run([*argv, "--disk"], cwd=tree, env=env, stdin=subprocess.DEVNULL,
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=RUN_SECONDS, check=False)
    digests = re.findall(r"SHA-256 ([0-9a-f]{64})", done.stdout)
    if done.returncode != 0 or len(digests) != 2 or digests[0] != digests[1] or is_left():
        return [f"--disk ends with {done.returncode}, leaving {is_left()}:\n{done.stdout}"]
    return []


def bypass(argv, tree, env, full):
    """What is wrong with --dpdk and --rdma, in a tree that is built. test_quickstart_root.py has
    root's run, which changes the host's hugepages."""
    labels = {"--dpdk": "DPDK af_packet", "--rdma": "RDMA soft RoCE"}
    more = (["--dpdk", "--orderbook"], ["--rdma"], ["--rdma", "--orderbook"])
    for options in (["--dpdk", "--brief"], *more * full):
        done = subprocess.run([*argv, *options], cwd=tree, env=env, stdin=subprocess.DEVNULL,
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=BUILD_SECONDS, check=False)
        text = done.stdout
        agree = "three equal books" in text if "--orderbook" in options else not judge(text)
        if done.returncode != 0 or not agree or not compares(text, labels[options[0]]) or is_left():
            return [f"{options} ends with {done.returncode}, leaving {is_left()}:\n{text}"]
    return []


def usage(argv, tree, env):
    """What is wrong with --help and with an unknown option, in a tree that is not built."""
    bad = []
    for option, status in (("--help", 0), ("--nonsense", 2), ("--dpdk --rdma", 2),
                           ("--rdma --keep", 2), ("--port five", 2), ("--port=65536", 2)):
        done = subprocess.run(argv + option.split(), cwd=tree, env=env, stdin=subprocess.DEVNULL,
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=RUN_SECONDS, check=False)
        listed = all(word in done.stdout for word in ("--orderbook", "--keep", "--port"))
        if done.returncode != status or not listed or "Building" in done.stdout:
            bad.append(f"{option} ends with {done.returncode}:\n{done.stdout}")
    return bad


def terminate(argv, tree, env):
    """What is wrong if a run is told to end in the middle, in a tree that is built."""
    env = {**env, "TMPDIR": env["HOME"]}
    with subprocess.Popen(argv, cwd=tree, env=env, stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as proc:
        late = threading.Timer(RUN_SECONDS, proc.kill)
        late.start()
        for _ in proc.stdout:
            if is_left():
                break
        proc.terminate()
        proc.stdout.read()
        status = proc.wait()
        late.cancel()
    left = is_left() + [f for f in os.listdir(env["HOME"]) if f.startswith("coronet-quickstart-")]
    if left or status == 0:
        return [f"SIGTERM in the middle: status {status}, left: {left}"]
    return []


def terminate_in_popen(argv, tree, env):
    """What is wrong if that signal comes while a daemon is being started."""
    done = subprocess.run([*argv[:-1], "python3", "-c", SIGNAL_IN_POPEN, "--build=out/quickstart"],
                          cwd=tree, env=env, timeout=RUN_SECONDS, check=False)
    if (left := is_left()) or done.returncode != 128 + signal.SIGTERM:
        return [f"SIGTERM inside Popen(): status {done.returncode}, left: {left}"]
    return []


def run_as(user, folder, full):
    """One run on a copy of its own; returns what is wrong and how long it took after the build."""
    tree = copy_tree(folder)
    home = os.path.join(folder, "home")
    os.mkdir(home)
    env = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": home,
           "LANG": "C.UTF-8"}
    if not full:
        env["CFLAGS"] = "-O0 -g0"  # the optimizer would take two thirds of the build's time
        env["C_INCLUDE_PATH"] = f"{tree}/tests/runner/include"
    argv = ["./quickstart"]
    if user is not None:
        subprocess.run(["chown", "-R", f"{user}:{user}", folder], check=True)
        argv = ["setpriv", "--reuid", str(user), "--regid", str(user), "--clear-groups", *argv]
    if bad := usage(argv, tree, env):
        return bad, 0
    began = built = None
    lines = []
    with subprocess.Popen(argv, cwd=tree, env=env, stdout=subprocess.PIPE, text=True,
                          stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL) as proc:
        began = time.monotonic()
        for line in proc.stdout:
            lines.append(line)
            if built is None and "Building" not in line and "Installing" not in line:
                built = time.monotonic()
            if time.monotonic() - began > BUILD_SECONDS + RUN_SECONDS:
                proc.kill()
    text = "".join(lines)
    if proc.returncode != 0:
        return [f"ended with {proc.returncode}:\n{text[-3000:]}"], 0
    took = time.monotonic() - (built or began)
    bad = judge(text)
    if is_left():
        bad.append(f"left running: {is_left()}")
    bad = [f"{b}\n{text[-3000:]}" for b in bad]
    if not bad and (user or os.geteuid()) != 0:
        bad = bypass(argv, tree, env, full)
    return (bad or keep(argv, tree, env) or terminate(argv, tree, env)
            or terminate_in_popen(argv, tree, env) or order_book(argv, tree, env)
            or disk(argv, tree, env)), took


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", help="not used: quickstart makes a build of its own")
    parser.add_argument("--full", action="store_true", help="as root too")
    args = parser.parse_args()
    if is_left():
        print("a ring that quickstart has left running is in the way")
        return 77
    users = [("root", None), ("an ordinary user", NOBODY)] if os.geteuid() == 0 else [
        ("an ordinary user", None)]
    if len(users) > 1 and not args.full:
        users = users[1:]
    failed = []
    for name, user in users:
        folder = tempfile.mkdtemp(prefix="coronet-quickstart-")
        os.chmod(folder, 0o755)
        try:
            bad, took = run_as(user, folder, args.full)
        finally:
            shutil.rmtree(folder, ignore_errors=True)
        print(f"{'FAILED ' if bad else 'ok     '} as {name}: {took:.1f} s after the build")
        print("\n".join(bad), end="\n" if bad else "")
        failed += [name] * bool(bad)
    print(f"ran quickstart as {' and as '.join(name for name, _ in users)}" +
          (f"; FAILED as {', '.join(failed)}" if failed else ""))
    if not failed and args.full and os.geteuid() != 0:
        print("the run as root needs root")
        return 77
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
