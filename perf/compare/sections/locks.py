# SPDX-License-Identifier: BSD-3-Clause
"""POSIX locks on GFS2, on the guests of tests/parity. dlm_controld sends each lock and each unlock
through a process group."""

import shutil
from functools import partial

import gfs2
import paths
from results import Figures
from section import CORONET, COROSYNC, DAEMONS, Ratio, Run, Section, Skipped

# The nodes that lock, of three.
CASES = {"one node locks a file": (2,), "three nodes contend for it": (1, 2, 3)}
SYSTEMS = {system: DAEMONS[system] for system in (COROSYNC, CORONET)}


def rate(hosts: gfs2.Mounted, nodes: tuple[int, ...], seconds: float) -> Figures:
    outputs = [hosts.output(node, f"load{len(nodes)}") for node in nodes]
    for node, output in zip(nodes, outputs):
        hosts.spawn(node, output.stem, *gfs2.PYTHON, f"{paths.ROOT}/perf/compare/lock_load.py",
                    f"{gfs2.MOUNT}/locked", str(seconds))
    hosts.wait(lambda: all(output.read_text().endswith("\n") for output in outputs),
               "the locks hang")
    return {"lock and unlock [1/s]": sum(float(output.read_text()) for output in outputs)}


def measure(run: Run) -> None:
    witness = run.program("tests/parity/witness", run.options.test_build)
    if missing := [name for name in ("corosync", *gfs2.PROGRAMS) if not shutil.which(name)]:
        raise Skipped(f"not installed: {', '.join(missing)}")
    for _ in run.turns(3):
        for system, title in SYSTEMS.items():
            hosts = gfs2.Mounted(title, run.options.build, 3)
            hosts.witness = witness
            with hosts.cluster, run.attempt(CASES, system):
                hosts.boot()
                for case, nodes in CASES.items():
                    run.record(case, system, partial(rate, hosts, nodes, run.seconds(2)))
                for node in hosts.nodes:
                    hosts.power_off(node)


LOCKS = Section("locks", "POSIX locks on GFS2, in three User-mode Linux guests", measure, 120,
                SYSTEMS, (Ratio(),), on_request=True)
