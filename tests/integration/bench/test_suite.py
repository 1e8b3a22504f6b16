#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet-bench suite` on three nodes, each with Debian's sshd: its results, its errors, and that
it leaves nothing behind."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path
from xml.etree import ElementTree

import harness  # noqa: F401 (before the modules that need it)
import netns
import vsrun
from checks import NotRun, expect, expect_equal

SSHD = "/usr/sbin/sshd"
NODES = (1, 2, 3)
BRIEF = ("--duration=0.1", "--rates=1K", "--sizes=64")


def wait_until(what, is_so):
    deadline = time.monotonic() + 60
    while not is_so():
        expect(time.monotonic() < deadline, f"not within a minute: {what}")
        time.sleep(0.02)


def processes(pattern):
    return subprocess.run(["pgrep", "-f", "--", pattern], capture_output=True,
                          check=False).stdout.split()


class Lab:
    """A ring whose nodes ssh knows as n1, n2... The suite runs on the first."""

    def __init__(self, cluster, build):
        self.cluster, self.dir = cluster, Path(cluster.dir)
        self.bench = f"{build}/apps/bench/coronet-bench"
        self.disk, key = self.dir / "disk", self.dir / "key"
        self.disk.mkdir()
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        (self.dir / "known").write_text("* " + key.with_suffix(".pub").read_text())
        (self.dir / "ssh").write_text(
            f"IdentityFile {key}\nIdentitiesOnly yes\nUserKnownHostsFile {self.dir}/known\n"
            "KexAlgorithms curve25519-sha256\nHost closed\nPort 23\n"
            "Host n1 again closed\nHostName 127.0.0.1\n"
            + "".join(f"Host n{n.id}\nHostName {n.addr}\n" for n in cluster.nodes.values()))
        cluster.start()
        for node in cluster.nodes.values():
            self.start_sshd(node, key)
        cluster.wait_ring(list(cluster.nodes))

    def start_sshd(self, node, key):
        conf, pid_file = Path(node.dir, "sshd.conf"), Path(node.dir, "sshd.pid")
        Path(node.run_dir, "sshd").mkdir(0o755)
        # Only under a sanitizer does dlopen() ignore the benchmark's run path.
        path = f" LD_LIBRARY_PATH={node.kind.libdir}" if node.kind.load_env() else ""
        conf.write_text(f"HostKey {key}\nAuthorizedKeysFile {key}.pub\nStrictModes no\n"
                        f"PidFile {pid_file}\nPasswordAuthentication no\n"
                        f"SetEnv HOME={node.dir} CORONET_RUNTIME_DIR={node.run_dir}{path}\n")
        self.cluster.popen(node.id, [SSHD, "-D", "-f", str(conf), "-E", f"{node.dir}/sshd.log"])
        wait_until("sshd listens", pid_file.exists)

    def start(self, *options):
        hosts = ",".join(f"n{node}" for node in self.cluster.nodes)
        return self.cluster.popen(
            1, [self.bench, "suite", f"--hosts={hosts}", f"--ssh=ssh -F {self.dir}/ssh",
                f"--remote=printf 'a login script'; {self.bench}", f"--dir={self.disk}",
                f"--output={self.dir}/out", *options],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def start_long_step(self, *options):
        suite = self.start("--duration=600", "--rates=100", *options)
        wait_until("load on all hosts", lambda: len(processes("--group=coronet-bench-")) == 3)
        return suite

    def is_clean(self):
        return not processes("apps/bench/") and not any(self.disk.iterdir())

    def ends(self, suite, status, pattern):
        said = suite.communicate(timeout=240)[0]
        expect(suite.returncode == status and re.search(pattern, said) and "Traceback" not in said,
               f"status {suite.returncode}, wanted {status} and {pattern!r}:\n{said}")
        wait_until("no process and no file is left", self.is_clean)

    def results(self):
        return json.loads((self.dir / "out.json").read_text()), (self.dir / "out.html").read_text()


@contextlib.contextmanager
def lab_of(args, kind=netns.Coronet, nodes=NODES, **options):
    if not os.path.exists(SSHD) or Path("/proc/self/uid_map").read_text().split()[2] == "1":
        raise NotRun("needs openssh-server, and root for its privilege separation")
    daemon = kind() if kind is netns.Corosync else kind.of_build(args.build)
    with netns.Cluster(dict.fromkeys(nodes, daemon), **options) as cluster:
        yield Lab(cluster, args.build)


def whole_run(args):
    with lab_of(args) as lab:
        lab.ends(lab.start("--duration=0.3", "--rates=1K,40K", "--sizes=64,8K"), 0, r"\[18/18\]")
        results, page = lab.results()
    expect_equal("nodes", [host["node"] for host in results["hosts"].values()], list(NODES))
    for key, pattern in {"transport": "udpu$", "driver": r"veth \(eth0", "version": r"Coronet \d",
                         "pages": "(huge|normal )pages$"}.items():
        value = results["hosts"]["n2"][key]
        expect(re.match(pattern, value) and value in page, f"{key}: {value}")
    expect_equal("samples", [row["samples"] for row in results["latency"]], [270, 10800] * 2)
    few, many = (list(row["latency_us"].values()) for row in results["latency"][:2])
    expect(few.count(None) == 2 and many == sorted(many) and many[0] > 0, f"{few}, {many}")
    for key, rows in {"round_trip": 2, "throughput": 4, "durable": 6}.items():
        expect(len(results[key]) == rows and any(row["per_second"] for row in results[key]),
               f"{key}: {results[key]}")
    expect_equal("beside a flood", [(row["flooder"], row["samples"], row["flood_mb_per_second"] > 0)
                                    for row in results["beside_flood"]],
                 [("n1", 270, True), ("n3", 270, True)])
    expect("flood from" in page, "the page lacks the latency beside a flood")
    for host, stage in (("n1", "wait"), ("n1", "send"), ("n2", "receive")):
        found = results["latency"][0]["stages"][host][stage]
        expect(10 < found["samples"] < 400 and f"≤{found['p50_us']:,.10g} /" in page,
               f"{stage} at {host}: {found}")
    plots = [ElementTree.fromstring(svg) for svg in re.findall(r"(?s)<svg.*?</svg>", page)]
    expect_equal("points", [len(plot.findall("{*}circle")) for plot in plots],
                 [16, 4, sum(row["per_second"] > 0 for row in results["durable"])])


def one_host_and_baseline(args):
    with lab_of(args, nodes=[1]) as lab:
        lab.ends(lab.start(*BRIEF), 0, r"\[ 9/9\] durable")
        before = lab.results()[0]
        token = before["hosts"]["n1"]["settings"]["totem.token"]
        before["hosts"]["n1"]["settings"]["totem.token"] = "77"
        del before["beside_flood"]  # as in the first format
        (lab.dir / "before.json").write_text(json.dumps(before))
        lab.ends(lab.start(*BRIEF, "--sizes=64,1K", "--no-durable",
                           f"--baseline={lab.dir}/before.json"),
                 0, f"totem.token is {token}, and 77 in the baseline")
        after, page = lab.results()
    known, new = after["throughput"]
    ratio = known["per_second"] / before["throughput"][0]["per_second"]
    expect_equal("ratios", [known["times_baseline"], new["times_baseline"]],
                 [{"per_second": ratio}, {}])
    expect(f"({ratio:.2f}x)" in page and "totem.max_messages" in page, page)


def on_corosync(args):
    with lab_of(args, netns.Corosync, [1, 2]) as lab:
        lab.ends(lab.start(*BRIEF, "--api=native"), 1, "n1: Corosync has no native API")
        lab.ends(lab.start(*BRIEF), 0, r"(?s)Corosync 3\S+, udpu, veth.*\[ 6/6\]")
        expect("totem.token" in lab.results()[0]["hosts"]["n2"]["settings"], "no settings")
        expect_equal("not checked", lab.results()[0]["not_checked"],
                     dict.fromkeys(["n1", "n2"], "it runs Corosync"))
        lab.cluster.stop(2)
        lab.cluster.nodes[2].kind = netns.Coronet.of_build(args.build)
        lab.cluster.start(2)
        lab.cluster.wait_ring([1, 2])
        lab.ends(lab.start(*BRIEF), 0, r"(?s)n2: node 2, Coronet.*\[ 6/6\].*"
                 r"Jumbo frames on n2: .*Not checked: n1 \(it runs Corosync\)\.\n$")


def advice_of_hosts(args):
    """Node 1 lacks all five things. Node 2 is pinned, and has AES-GCM and jumbo frames."""
    if os.cpu_count() < 2:
        raise NotRun("a host with one CPU is not advised to poll")
    with lab_of(args, nodes=[1, 2], transport=netns.Knet(crypto="openssl"), mtu=9000,
                extra="ipc {\nhugepages: no\n}\n") as lab:
        cluster, conf = lab.cluster, Path(lab.cluster.nodes[2].conf)
        cluster.stop(2)
        tuned = f"totem {{\npoll_core: {max(os.sched_getaffinity(0))}\nnetmtu: 8972\n"
        cluster.set_conf(2, conf.read_text().replace("totem {\n", tuned)
                         + "coronet {\ncrypto_gcm: yes\n}\n")
        cluster.start(2)
        cluster.wait_ring([1, 2])
        lab.ends(lab.start(*BRIEF, "--no-durable"), 0,
                 r"(?s)Wrote .*faster:\n  Polling on n1, n2: .*`totem.idle: spin`.*Price: a whole "
                 r"CPU.*Jumbo frames on n1: .*`totem.netmtu: 8972`.*longer frames\.\n$")
        results, page = lab.results()
        expect_equal("advice", [(row["kind"], row["hosts"]) for row in results["advice"]],
                     [("polling", ["n1", "n2"]), ("pinning", ["n1"]), ("gcm", ["n1"]),
                      ("hugepages", ["n1", "n2"]), ("jumbo_frames", ["n1"])])
        expect_equal("not checked", results["not_checked"], {})
        expect("<code>coronet.crypto_gcm: yes</code>" in page.rpartition("<h2>")[2], page)
        doctor = [f"{args.build}/apps/coronet/coronet", "doctor", "--speed"]
        expect_equal("doctor's lines", re.findall(r"(?m)^note (\w+): .*Setting: .*Price: ",
                                                  cluster.run(2, doctor).stdout),
                     ["polling", "hugepages"])
        cluster.set_conf(2, conf.read_text().replace("crypto_gcm: yes", "crypto_gcm: no"))
        lab.ends(lab.start(*BRIEF, "--no-durable"), 0,
                 r"(?s)AES-GCM on n1: .*Not checked: n2 .*has\s+changed")


def doctor_misbehaves(args):
    """The hosts run a copy of the suite, beside a `coronet` whose doctor hangs or fails."""
    with lab_of(args, nodes=[1, 2]) as lab:
        copy = lab.dir / "copy/apps/bench"
        shutil.copytree(Path(lab.bench).with_name("suite"), copy / "suite")
        shutil.copy(lab.bench, copy)
        (copy / "coronet").write_text(f"""#!/bin/sh
case $1.$(hostname) in
doctor.node1) exec sleep 86399 ;;
doctor.node2) echo out of order >&2; exit 2 ;;
esac
exec {args.build}/apps/coronet/coronet "$@"
""")
        (copy / "coronet").chmod(0o755)
        libraries = lab.cluster.nodes[1].kind.libdir
        lab.ends(lab.start(*BRIEF, "--no-durable", "--timeout=8",
                           f"--remote=LD_LIBRARY_PATH={libraries} {copy}/coronet-bench"), 0,
                 r"faster:\n  Not checked: n1 \(.*no answer within 8 s\)\.\n"
                 r"  Not checked: n2 \(out of order\)\.\n$")
        expect("Not checked: n2" in lab.results()[1], "the page lacks the unchecked host")
        expect(not processes("^sleep 86399"), "the doctor that hung is left")


def daemon_stands_still(args):
    """For 100 ms of every 200, so that a quarter of all that is due waits for over 50 ms."""
    with lab_of(args, nodes=[1, 2]) as lab:
        suite = lab.start(*BRIEF, "--duration=0.6")
        while suite.poll() is None:
            for act in (lab.cluster.pause, lab.cluster.resume):
                act(1)
                time.sleep(0.1)
        lab.ends(suite, 0, "Wrote")
        results = lab.results()[0]
    for row in results["latency"] + results["round_trip"] + results["durable"]:
        p90 = row["latency_us"]["p90"]
        expect(p90 is None or p90 > 30_000, f"the stalls do not show: {row}")


def host_stands_still(args):
    """The sender and its agent stop until after the step's end."""
    with lab_of(args, nodes=[1]) as lab:
        suite = lab.start(*BRIEF, "--duration=2", "--no-durable")
        wait_until("load", lambda: processes("--group=coronet-bench-"))
        time.sleep(1)
        stopped = processes("--group=coronet-bench-|suite/main.py .* --agent")
        for number, seconds in ((signal.SIGSTOP, 2), (signal.SIGCONT, 0)):
            for pid in stopped:
                os.kill(int(pid), number)
            time.sleep(seconds)
        lab.ends(suite, 0, r"host stall \d{4}.* MISSED 1,000/s")
        expect("missed 1,000" in lab.results()[1], "the page has no mark")


def on_dpdk(args):
    if not any(Path(args.build, "dataplane").rglob("coronet-dpdk.so")):
        raise NotRun("the DPDK transport is not built")
    with lab_of(args, netns.CoronetDpdk, [1]) as lab:
        lab.ends(lab.start(*BRIEF, "--api=cpg", "--no-durable"), 0,
                 "(?s)dpdk, net_af_packet0,iface=eth0, normal pages.*`dpdk.hugepages: auto`")


def on_af_xdp(args):
    """ssh and the ring share each node's interface."""
    with lab_of(args, netns.CoronetXdp, [1, 2]) as lab:
        lab.ends(lab.start(*BRIEF, "--no-durable"), 0, r"dpdk, af_xdp on veth \(eth0")


def refusals(args):
    with lab_of(args) as lab:
        for option, status, pattern in (
                ("--hosts=n1,-v", 2, "no list of"),
                ("--sizes=8", 2, "'8' is no number from 16"),
                (f"--output={lab.dir}/absent/out", 2, "cannot write"),
                (f"--baseline={lab.dir}/absent", 2, "cannot read .*No such file"),
                (f"--baseline={lab.dir}/ssh", 2, "not the JSON of an earlier run"),
                ("--hosts=n1,closed", 1, "closed: ssh ended .*Connection refused"),
                ("--hosts=n1,again", 1, "again: the same node as n1"),
                (f"--remote={lab.dir}/absent", 1, r"n\d: .*install Coronet there"),
                (f"--dir={lab.dir}/absent", 1, r"n\d: cannot write to .*--dir")):
            lab.ends(lab.start(option), status, pattern)
        expect(not (lab.dir / "out.json").exists(), "results without a measurement")


def suite_ends(args):
    with lab_of(args) as lab:
        for number, status, pattern in ((signal.SIGTERM, 1, "interrupted"),
                                        (signal.SIGKILL, -signal.SIGKILL, "latency")):
            suite = lab.start_long_step()
            suite.send_signal(number)
            lab.ends(suite, status, pattern)


def daemon_dies(args):
    """During the durable writes, which the other two could go on with."""
    with lab_of(args) as lab:
        suite = lab.start(*BRIEF)
        next(line for line in suite.stdout if "durable" in line)
        lab.cluster.kill(3)
        lab.ends(suite, 1, "n3: ")
        results, page = lab.results()
        expect("n3: " in results["error"] and results["throughput"] and "incomplete" in page,
               f"the results of a failed run: {results}")


def host_is_cut_off(args):
    """From the suite only, so that nothing but the agent can end the host's load."""
    with lab_of(args) as lab:
        suite = lab.start_long_step("--timeout=8")
        lab.cluster.run(3, ["nft", "table inet ssh { chain input { type filter hook input "
                            "priority 0; tcp dport 22 drop; }; }"])
        lab.ends(suite, 1, "n3: .*silent for 8 s")


def main():
    vsrun.parts(vsrun.arguments(__doc__), [
        ("a whole run", whole_run), ("on DPDK", on_dpdk), ("on af_xdp", on_af_xdp),
        ("one host, and a baseline", one_host_and_baseline), ("on Corosync", on_corosync),
        ("a daemon stands still", daemon_stands_still), ("a host stands still", host_stands_still),
        ("advice", advice_of_hosts), ("a doctor hangs or fails", doctor_misbehaves),
        ("refusals", refusals), ("the suite is ended", suite_ends), ("a daemon dies", daemon_dies),
        ("a host is cut off", host_is_cut_off)])


if __name__ == "__main__":
    main()
