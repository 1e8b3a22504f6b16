# SPDX-License-Identifier: BSD-3-Clause
"""The executable tests/FOLDER/test_*.py: to which suite each belongs and how it is scheduled.

A script needs no entry here. By default it belongs to the suite that its innermost folder names.
"""

import glob
import os

from builds import ROOT
from session import When

FOLDERS = {"sim": When.NOW_NICE, "spin": When.SPARE, "integration": When.POOL,
           "interop": When.POOL, "compat": When.POOL, "parity": When.POOL,
           "vm": When.GUEST, "perf": When.ALONE}

# Too slow for the suite of their folder, or in need of what it does without.
OTHER_SUITE = {
    "sim/test_mutants.py": "mutants",
    "sim/test_swarm.py": "swarm",
    "integration/dpdk/test_dpdk_guest.py": "eal",
    "integration/dpdk/test_eal_args.py": "eal",
    "integration/test_hot_defaults.py": "hot",
    "integration/test_hot_ring.py": "hot",
    "integration/test_memory.py": "system",
    "integration/test_slow_reader.py": "hostile",
    "integration/test_shared_ring.py": "faults",
    "integration/test_slow_paths.py": "faults",
    "integration/test_many_nodes.py": "large",
    "sim/test_scale.py": "large",
    "integration/replicas/test_replica_room.py": "large",
    "sim/test_new_seeds.py": "seeds",
    "integration/replicas/test_full_links.py": "perf",
    "integration/monitoring/test_serve_page.py": "browser",
    "integration/test_quickstart.py": "quickstart",
    "integration/test_quickstart_root.py": "quickstart",
    # Debian 12's User-mode Linux does not boot on a CPU with AMX, which a host of CI may have.
    "parity/test_gfs2.py": "gfs2",
    "vm/test_dlm.py": "vm-drivers",
    "vm/test_nbd.py": "vm-drivers",
    "vm/test_dpdk.py": "vm-drivers",
    "vm/test_dpdk_bond.py": "vm-drivers",
    "vm/test_dpdk_lent.py": "vm-drivers",
    "vm/test_vm.py": "vm-drivers",
    "vm/test_xdp.py": "vm-drivers",
}

OTHER_SCHEDULE = {
    # Traces the system calls of a polling thread, which needs a CPU to itself.
    "integration/dpdk/test_dpdk_silence.py": When.ALONE,
    # Their daemons need all CPUs.
    "integration/test_hot_defaults.py": When.ALONE,
    "integration/test_many_nodes.py": When.ALONE,
    # A sender that shares its CPU makes no bursts that overflow a port.
    "integration/test_shared_ring.py": When.ALONE,
    # Its token timeout of 100 ms leaves no time to wait for a CPU.
    "integration/replicas/test_full_links.py": When.ALONE,
    # Takes all hugepages of the host, which other daemons would map.
    "integration/system/test_hugepages.py": When.ALONE,
    # Counts page faults, which the compaction of memory for another script's hugepages causes too.
    "integration/system/test_page_faults.py": When.ALONE,
    # Changes the host's number of hugepages.
    "integration/test_quickstart_root.py": When.ALONE,
    # Compiles the product, on all CPUs.
    "integration/test_quickstart.py": When.NOW,
}

# These start first within their suites, so that no long script runs by itself at the end.
LONGEST = (
    "interop/test_corosync_merge.py",
    "compat/test_upgrade.py",  # builds the last release
    "interop/test_corosync_ring.py",
    "parity/test_daemons.py",
    "integration/hostile/test_hostile_client.py",
    "integration/dpdk/test_dpdk.py",
    "interop/test_quorum.py",
    "interop/test_cfg.py",
    "interop/test_pacemaker.py",
    "integration/hostile/test_hostile_net.py",
    "integration/diagnosis/test_diagnose_delays.py",
    "integration/test_ring.py",
    "integration/faults/test_udp_forms.py",
    "integration/test_shared_keys.py",
    "integration/faults/test_stuck.py",
)


def find():
    """All scripts as FOLDER/NAME, in the order in which to start them."""
    tests = os.path.join(ROOT, "tests")
    found = [os.path.relpath(path, tests) for folder in FOLDERS
             for path in sorted(glob.glob(os.path.join(tests, folder, "**", "test_*.py"),
                                          recursive=True))]
    return [s for s in LONGEST if s in found] + [s for s in found if s not in LONGEST]


def suite_of(script):
    """Name of the suite to which a script belongs."""
    return OTHER_SUITE.get(script, script.split("/")[-2])


def schedule_of(script):
    """How a script is scheduled."""
    return OTHER_SCHEDULE.get(script, FOLDERS[script.split("/")[0]])


def start(session, suite, build, script, long=True, only=None, options=()):
    """Schedules a script on a build. long: with --full, in its long form. only: selects parts."""
    # A suite that borrows scripts may take two of one name, from different folders.
    name = os.path.basename(script) if suite_of(script) == suite else script
    path = session.require(suite, build, name)
    if path is not None:
        command = [os.path.join(ROOT, "tests", script), "--build", path, *options]
        command += ["--only", only] if only else []
        session.check(suite, build, name, command + ["--full"] * (session.full and long),
                      schedule_of(script))
