#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The commands, flags and configuration keys of the last release are all still there.

Both versions get the same command lines and configuration files, and must answer alike.
"""

import json
import os
import re
import subprocess
import tempfile

import release
import surface

import isolate
import netns
import vsrun

# Each runs beside a daemon. usage_is_covered() keeps the list complete.
COMMANDS = """
coronet conf check -n 1 {conf}
coronet conf print -n 1 {conf}
coronet conf diff {conf} {conf}
coronet conf doc
coronet conf check {dir}/absent.conf
coronet status
coronet status --json
coronet status --no-such-flag
coronet diagnose
coronet diagnose --json
coronet members
coronet groups
coronet config show
coronet config show {conf}
coronet top --interval 0.1 --count 1
coronet engines
coronet stats
coronet stats --prometheus srp.
coronet dpdk ports
coronet dpdk stats 0
coronet rdma status
coronet rdma stats
coronet doctor -n 1 {conf}
coronet enable --root {dir}
coronet disable --root {dir}
coronet version
coronet --version
coronet help
coronet --help
coronetd -t -f -c {conf} -n 1 -p {dir}/pid -E {dir}
coronetd -t -c {dir}/absent.conf
coronetd -v
coronetd --version
coronetd -h
coronetd --help
coronet-bench throughput -j -s 16-1K -n 20 -d 30 -m 1 -g short
coronet-bench throughput --json --size=1K --count=20 --duration=30 --members=1 --group=long
coronet-bench latency --json -n 20 -w 1 --safe --zero-copy --spin
coronet-bench rate --json -n 20 -r 1000 --warmup=1 --verify=edges
coronet-bench rate --json -n 20 --rate=1000 --verify=full
coronet-bench integrity --json -n 20 --seed=2 --connect=30 --timeout=60
coronet-bench pingpong --json -m 3 -n 20 & coronet-bench echo -m 3 & coronet-bench receive -m 3
coronet-bench -h
coronet-bench --help
coronet-bench -V
coronet-bench --version
coronet init --name c --config {dir}/c.conf --key {dir}/key --force a=10.77.0.1 b=10.77.0.2
coronet init --transport dpdk --device 0000:3b:00.0 --no-encryption --config {dir}/d.conf 10.77.0.1
coronet serve --listen no-port
coronetd -t -c {conf} -n 1 -l {dir}/pid
coronet-bench latency --json -n 20 --api=native --pause=0.001 --histogram={dir}/histogram
coronet-bench latency --json -n 20 --api=embedded --config={dir}/absent --node=1 --engines={dir}
coronet init --profile latency --poll-core 0 --config {dir}/l.conf --key {dir}/l.key 10.77.0.1
coronet conf show
coronet config check -n 1 {conf}
coronet config print -n 1 {conf}
coronet config diff {conf} {conf}
coronet config doc
coronet status --all
coronet diagnose --all
coronet top --all --interval 0.1 --count 1
coronet enable --force --root {dir}
coronet disable --force --root {dir}
coronet groups --json
coronet ok-to-stop --wait=1 9
coronet replica create book {dir}/replica
coronet replica verify {dir}/replica
coronet replica dump --from 1 {dir}/replica
coronet replica dump --since 2026-03-01T09:30:00Z {dir}/replica
coronet replica recover --yes {dir}/absent
coronet replica add --timeout 1 book 2
coronet replica remove --timeout 1 book 2
coronet replica check --timeout 1 book
coronet replica keygen {dir}/service.key
coronet replica mirror --once --timeout 1 --key {dir}/service.key 127.0.0.1:7100 {dir}/mirror
coronet replica dump 127.0.0.1:7100 --follow --cleartext --timeout 1
coronet replica recover --yes --id 2 --own-state {dir}/absent
coronet-bench suite --help
coronet replica upgrade --timeout 1 book 2
coronet replica snapshot --timeout 1 book
coronet replica retire book
coronet replica convert {dir}/replica
coronet replica sessions --json --timeout 1 book
coronet replica end-session --timeout 1 book 7
coronet replica dump --after 1-0000000000000000 {dir}/replica
coronet replica mirror --once --assume-synced --group book --timeout 1 --cleartext :1 {dir}/mirror
coronet replica dump :1 --follow --cert {dir}/absent --private-key {dir}/absent --ca {dir}/absent
coronet init --mtu 9000 --config {dir}/m.conf --key {dir}/m.key 10.77.0.1
coronet replica trust --timeout 1 book 2
coronet dpdk ports --json
coronet dpdk capture -w {dir}/a.pcapng --port 0 --count 1 --duration 1 --snaplen 128
coronet dpdk capture -w {dir}/b.pcapng -c 1 -s 128
coronet-bench arrivals --json --members 2 --count 20 --rate 200 & coronet-bench receive --members 2
coronet init --patience short --config {dir}/p.conf --key {dir}/p.key 10.77.0.1
coronet doctor --speed
coronet doctor --speed --json
""".strip().splitlines()
# Their exit status says whether they found something, which depends on the machine.
JUDGES = ("coronet diagnose", "coronet doctor")
# What a section needs before a key in it is checked.
SECTION_KEYS = {"totem.interface.N": {"linknumber": 0}, "dpdk.port.N": {"linknumber": 0},
                "logging.logger_subsys.NAME": {"subsys": "TOTEM"}}


def usage_is_covered(old, lines):
    """Fails unless the lines use every command, mode and flag that the release's help offers."""
    listed = re.compile(r"^  ([a-z]+)  +\S", re.M)
    bench = old.run("coronet-bench", "--help").stdout
    offered = {"coronetd": surface.usage_words(old.run("coronetd", "--help").stdout),
               "coronet-bench": surface.usage_words(bench) | set(listed.findall(bench))}
    for name in listed.findall(old.run("coronet", "help").stdout):
        usage = old.run("coronet", name, "--help").stdout
        offered[f"coronet {name}"] = surface.usage_words(usage) | {name}
    for command, words in offered.items():
        used = {word for line in lines if f"{line} ".startswith(f"{command} ")
                for word in (*re.split("[ =]", line), *re.split("[ =-]", line))}
        if words - used:
            raise vsrun.Failed(f"COMMANDS does not try {command} with {sorted(words - used)}")


def command_facts(tree, lines):
    """How each command line ends, and the keys of coronet-bench's reports."""
    facts = {}
    with netns.Cluster({1: tree.kind()}) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        places = {"conf": cluster.nodes[1].conf, "dir": tempfile.mkdtemp(dir=cluster.dir)}
        vsrun.wait_for(lambda: cluster.run(1, [tree.program("coronet"), "members"]).stdout,
                       release.PATIENCE, f"{tree.name} lists no members")
        for line in lines:
            argvs = [[word.format(**places) for word in one.split()] for one in line.split(" & ")]
            procs = [cluster.popen(1, [tree.program(argv[0]), *argv[1:]], text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
                     for argv in argvs]
            out, err = [proc.communicate(timeout=2 * release.PATIENCE) for proc in procs][0]
            status = max((proc.returncode for proc in procs), key=abs)
            if line.startswith(JUDGES) and status in (0, 1):
                status = "0 or 1"
            facts[line] = f"status {status}" + (" with usage" if "usage:" in err else "")
            if line.startswith("coronet-bench") and out.startswith("{"):
                facts.update(surface.labelled(f"{line}:", surface.json_types(json.loads(out))))
    return facts


def commands(args):
    usage_is_covered(args.old, COMMANDS)
    old = command_facts(args.old, COMMANDS)
    release.require(surface.compare(old, command_facts(args.new, COMMANDS)))
    return f"{len(COMMANDS)} command lines, {len(old) - len(COMMANDS)} keys of JSON reports"


def conf_with(section, key, value):
    """A configuration of one node in which this key has this value."""
    tree = {"totem": {"version": 2, "cluster_name": "compat", "transport": "udpu",
                      "crypto_cipher": "none"},
            "nodelist": {"node": {"nodeid": 1, "ring0_addr": f"{netns.PREFIX}.1"}}}
    *path, key = [name for name in section.split(".") if name not in ("N", "NAME")] + \
        key.replace("NAME", "memory_used").split(".")
    inner = tree
    for name in path:
        inner = inner.setdefault(name, {})
    inner.update({**SECTION_KEYS.get(section, {}), key: value})

    def text(items):
        return "".join(f"{name} {{\n{text(item)}}}\n" if isinstance(item, dict)
                       else f"{name}: {item}\n" for name, item in items.items())
    return text(tree)


def conf_facts(tree, keys, source):
    """Which keys are documented, which values are accepted, and what the examples print."""
    documented = surface.conf_keys(tree.run("coronet", "conf", "doc").stdout)
    facts = {f"{section}.{key}": "documented" for section, key in documented}
    path = os.path.join(isolate.directory(), "probe.conf")

    def check(section, key, value):
        with open(path, "w", encoding="ascii") as f:
            f.write(conf_with(section, key, value))
        return tree.run("coronet", "conf", "check", "-n", "1", path)

    for (section, key), allowed in keys.items():
        values = surface.conf_values(allowed)
        for value in values:
            if check(section, key, value).returncode == 0:
                facts[f"{section}.{key}: {value}"] = "accepted"
        # Unknown keys are accepted too. Only a refusal shows that the parser knows the key.
        if values and check(section, key, "nonsense").returncode != 0:
            facts[f"{section}.{key}: nonsense"] = "refused"
    examples = os.path.join(source, "docs", "examples")
    for name in (name for name in os.listdir(examples) if name.endswith(".conf")):
        shown = tree.run("coronet", "conf", "print", "-n", "1", f"{examples}/{name}").stdout
        facts.update({f"{name}: {key}": "printed" for key in re.findall(r"^(\S+): ", shown, re.M)})
    return facts


def configuration(args):
    keys = surface.conf_keys(args.old.run("coronet", "conf", "doc").stdout)
    old, new = (conf_facts(tree, keys, args.source) for tree in (args.old, args.new))
    release.require(surface.compare(old, new))
    return f"{len(keys)} keys, {list(old.values()).count('accepted')} values"


if __name__ == "__main__":
    release.parts(release.arguments(__doc__),
                  [("commands and flags", commands), ("configuration keys", configuration)])
