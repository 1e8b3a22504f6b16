#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The command `coronet` beside a ring of three that is in use: each form of what it shows can be
read by who it is meant for, and a daemon that is gone is told."""

import json
import os
import re
import subprocess
import time

import harness  # noqa: F401
import vsrun
from checks import subject_is_a_pause
from findings import coronet, diagnose

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# Lines of the status that a ring which is well has not, but a busy machine may bring about.
SOMETIMES = {"recent", "missing", "unheard", "synchronisation"}
SOMETIMES.add("hugepages of clients")  # only on a host that has some
SAMPLE = re.compile(r"# TYPE (coronet_\w+) (counter|gauge)\n(coronet_\w+) (\d+)\n")


def readme(run):
    """What the manual shows of status and top has the lines that they have. Some lines come from
    the counters, so a new ring's first status may lack them."""
    def check(command, shown, key):
        def is_whole():
            real = set(re.findall(rf"^{key}", coronet(run, *command), re.M)) - SOMETIMES
            if real - there:
                raise vsrun.Failed(f"status.md: {command[0]} also prints {real - there}")
            missing[:] = there - real
            return not missing

        there, missing = set(re.findall(rf"^    {key}", shown.split("\n## ")[0], re.M)), []
        vsrun.wait_for(is_whole, 60, lambda: f"status.md: {command[0]} does not print {missing}")

    with open(os.path.join(ROOT, "docs/reference/status.md"), encoding="utf-8") as f:
        status, top = f.read().split("    $ coronet status")[1].split("    $ coronet top\n")
    check(["status"], status, r"([a-z][^:\n]*): ")
    check(["top", "--count", "1"], top, r"([a-z]+(?: [a-z]+)*)(?::|  )")


def prometheus(run):
    """Every sample of node 1: {name: (type, value)}. Only the stages may be there too."""
    vsrun.wait_for(lambda: "ring.members 3\n" in coronet(run, "stats", "ring."), 60,
                   "the counters show no ring of three")
    text = coronet(run, "stats", "--prometheus")
    samples = {m[0]: (m[1], int(m[3])) for m in SAMPLE.findall(text) if m[0] == m[2]}
    rest = SAMPLE.sub("", re.sub(r".*coronet_stage_duration_seconds.*\n", "", text))
    kinds = {name: samples.get(f"coronet_{name}", (None,))[0]
             for name in ("ring_members", "ipc_clients", "ipc_messages_total", "srp_rotation_ns",
                          "memb_continuous_gather", "memb_gather_entered_total")}
    wrong = {n: k for n, k in kinds.items() if k != ("counter" if "_total" in n else "gauge")}
    if rest or wrong or samples["coronet_ring_members"][1] != 3:
        raise vsrun.Failed(f"stats --prometheus: {rest!r}, {wrong}, {samples}")
    return samples


def forms(args):
    """Status, members, counters and rates of a ring under load."""
    with vsrun.Run(args.build, 3, {"token": 2900}, seed=args.seed) as run:
        run.up()
        for node in run.nodes:
            run.client(node, "--rate", 500, "--await", len(run.nodes))
        run.clients_have(500, 60)
        # Its text is written once a second.
        vsrun.wait_for(lambda: json.loads(coronet(run, "status", "--json"))["members"] == 3, 60,
                       "the status shows no ring of three")
        status = json.loads(coronet(run, "status", "--json"))
        if status["members"] != 3 or len(status["member"]) != 3 or status["node"] != 1:
            raise vsrun.Failed(f"status --json: {status}")
        if [m["node"] for m in status["member"] if m["local"]] != [1]:
            raise vsrun.Failed(f"status --json: members: {status['member']}")
        engines = {e["name"]: (e["service"], e["plane"]) for e in status["engine"]}
        if engines.get("cpg") != (2, "data"):
            raise vsrun.Failed(f"no engine cpg in {engines}")
        links = [(link["link"], link.get("node"), link["state"]) for link in status["link"]]
        if status["quorum"] != "yes, nobody counts votes" or links != [
                (0, None, "up"), (0, 2, "in the ring"), (0, 3, "in the ring")]:
            raise vsrun.Failed(f"status --json: quorum and links: {status}")
        if not re.search(r"^link: 0 to node 3 at 10\.77\.0\.3: in the ring$",
                         coronet(run, "status"), re.M):
            raise vsrun.Failed(f"status: {coronet(run, 'status')}")
        members = coronet(run, "members").splitlines()
        if [m.split()[0] for m in members] != ["1", "2", "3"] or "(local)" not in members[0]:
            raise vsrun.Failed(f"members: {members}")
        release = coronet(run, "version").split()[1]
        vsrun.wait_for(lambda: coronet(run, "members").count(f"  Coronet {release}\n") == 3, 20,
                       "the members' releases are not shown")
        member = json.loads(coronet(run, "status", "--json"))["member"][1]
        if member["release"] != f"Coronet {release}":
            raise vsrun.Failed(f"member: {member}")
        vsrun.wait_for(lambda: re.search(r"^srp.msg_delivered [1-9]", coronet(run, "stats"), re.M),
                       20, "no message is counted")
        groups = re.findall(r"^\S+ node (\d) pid \d+$", coronet(run, "groups"), re.M)
        if sorted(set(groups)) != ["1", "2", "3"]:
            raise vsrun.Failed(f"groups: {coronet(run, 'groups')}")
        conf = run.cluster.nodes[1].conf
        shown = coronet(run, "config", "show")
        if shown != coronet(run, "conf", "show", conf):
            raise vsrun.Failed(f"config show does not know {conf}:\n{shown}")
        for value in (rf"^totem.transport = udpu \({conf}:\d+\)$",
                      rf"^totem.token = 3550 \(computed: {conf}:\d+ says 2900\)$",
                      r"^totem.consensus = \d+ \((computed|/)",
                      r"^totem.idle = block \(default\)$",
                      r"^totem.poll_core = not pinned \(default\)$",
                      r"^totem.block_unlisted_ips = yes \(default\)$"):
            if not re.search(value, shown, re.M):
                raise vsrun.Failed(f"config show has no {value}:\n{shown}")
        readme(run)
        samples = prometheus(run)
        top = coronet(run, "top", "--count", "2", "--interval", "0.5")
        rates = [float(r) for r in re.findall(r"^messages +(\d+) /s", top, re.M)]
        if len(rates) != 2 or min(rates) == 0 or top.count("\nmember: ") != 6:
            raise vsrun.Failed(f"top: {top}")
        flows = re.findall(r"^member: (\d) \S+(?: \(local\))? +(\d+) /s +\d+\.\d+ MB/s$", top,
                           re.M)
        if [f[0] for f in flows] != ["1", "2", "3"] * 2 or "0" in {f[1] for f in flows}:
            raise vsrun.Failed(f"top does not say what each member sends: {top}")
        if len(re.findall(r"^delivery queue +\d+ % +\d+ % submit queue", top, re.M)) != 2:
            raise vsrun.Failed(f"top says nothing of clients' rings: {top}")
        run.stop()
        return f"{len(samples)} values; {rates} messages/s"


def quorum(args):
    """JSON, metrics and diagnose follow the votes of a cluster that loses one of its two nodes."""
    with vsrun.Run(args.build, 2, seed=args.seed,
                   extra="quorum {\n\tprovider: corosync_votequorum\n}\n") as run:
        def status():
            return json.loads(coronet(run, "status", "--json"))

        def expect(**values):
            vsrun.wait_for(lambda: values.items() <= status().items(), 60,
                           lambda: f"status --json lacks {values}: {status()}")

        run.up()
        expect(quorate=True, quorum="yes", votes=2, expected_votes=2, quorum_votes=2)
        run.cluster.kill(2)
        expect(quorate=False, quorum="no", votes=1, expected_votes=2, quorum_votes=2,
               missing=[{"node": 2, "name": "node2"}])
        metrics = coronet(run, "stats", "--prometheus", "status.")
        for sample in ("quorate 0", "votes 1", "missing_nodes 1"):
            if f"\ncoronet_status_{sample}\n" not in metrics:
                raise vsrun.Failed(f"stats --prometheus lacks {sample}: {metrics}")
        code, kinds = diagnose(run, 1)
        if code != 1 or "quorum" not in kinds:
            raise vsrun.Failed(f"diagnose without quorum: {code}, {kinds}")
        forged = run.cluster.run(1, ["corosync-cmapctl", "-s", "runtime.coronet.votes.total", "u32",
                                     "9"], env=run.kind.load_env(), check=False)
        if "CS_ERR_ACCESS" not in forged.stderr:
            raise vsrun.Failed(f"a client may write the votes: {forged}")
        return kinds["quorum"][0]


def cleared(args):
    """Pauses that were cleared before anybody looked at them do not come back."""
    subject_is_a_pause("it counts a daemon's pauses")
    with vsrun.Run(args.build, 1, quick=True, seed=args.seed) as run:
        run.up()
        run.cluster.pause(1)
        time.sleep(2 * run.token_ms / 1000)  # the pause itself
        run.cluster.resume(1)
        vsrun.wait_for(lambda: "core.pauses 0\n" not in coronet(run, "stats", "core.pauses"), 60,
                       "the pause is not counted")
        now = time.time() * 1000
        run.cluster.run(1, ["corosync-cmapctl", "-C", "schedmiss"], env=run.kind.load_env())
        # Its status is 1 if there is no such key.
        text = run.cluster.run(1, ["corosync-cmapctl", "-m", "stats", "stats.schedmiss."],
                               env=run.kind.load_env(), check=False).stdout
        old = [t for t in re.findall(r"timestamp \(u64\) = (\d+)", text) if int(t) < now]
        if old:
            raise vsrun.Failed(f"there again: {text}")
        run.stop()


def nothing_found(args):
    """A missing file and an empty match are named. The latter keeps its status 0, for scripts."""
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        run.up()
        broken, replica = f"{run.cluster.dir}/broken.conf", f"{run.cluster.dir}/replica"
        coronet(run, "replica", "create", "book", replica)
        with open(broken, "w", encoding="ascii") as f:
            f.write("totem {\n}\n}\n")
        for line, status, said in (
                ("conf show totem.patience", 2, "totem.patience: .*No such file.*\n.*grep"),
                (f"conf show {run.cluster.dir}", 2, "Is a directory\n$"),
                (f"conf show {broken}", 2, "broken.conf:3: "),
                ("stats stages", 0, 'no statistic begins with "stages"'),
                ("stats --prometheus stages", 0, 'no statistic begins with "stages"'),
                ("stats --prometheus dpdk.xstats", 0, "no statistic begins with"),
                (f"replica dump --from 99 {replica}", 0, "the log ends at index"),
                (f"replica dump --since 2099-01-01T00:00:00Z {replica}", 0, "no entry is that"),
                ("stats stage.", 0, None), ("stats --prometheus stage.", 0, None)):
            done = run.cluster.run(1, [f"{run.build}/apps/coronet/coronet", *line.split()],
                                   check=False)
            is_right = (re.search(said, done.stderr) and not done.stdout if said
                        else done.stdout and not done.stderr)
            if done.returncode != status or not is_right:
                raise vsrun.Failed(f"{line}: {done}")
        run.stop()


def gone(args):
    """A daemon that is killed while somebody looks."""
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        run.up()
        top = run.cluster.popen(1, [os.path.join(run.build, "apps/coronet/coronet"), "top",
                                    "--interval", "0.2"], stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE, text=True)
        top.stdout.readline()
        run.cluster.kill(1)
        _, err = top.communicate(timeout=15)  # its pages alone would tell after 20 s
        if top.returncode != 2 or "has exited" not in err:
            raise vsrun.Failed(f"top beside a daemon that was killed: {top.returncode}, {err!r}")
        done = run.cluster.run(1, [os.path.join(run.build, "apps/coronet/coronet"), "diagnose"],
                               check=False)
        if done.returncode != 2 or done.stdout:
            raise vsrun.Failed(f"diagnose without a daemon: {done.returncode}, {done.stdout}")
        return err.strip()


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("forms", forms), ("quorum", quorum),
                       ("cleared pauses", cleared), ("nothing found", nothing_found),
                       ("daemon gone", gone)])


if __name__ == "__main__":
    main()
