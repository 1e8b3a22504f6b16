# SPDX-License-Identifier: BSD-3-Clause
"""The suites: their tier, the packages they need, and what each runs besides its scripts."""

import contextlib
import dataclasses
import glob
import os
import re
import shutil
import time

import builds
import hugepages
import scripts
from builds import ASAN, CLANG, GCC, LIBFUZZER, RELEASE, ROOT, THREADED, TSAN, Build
from history import WHOLE
from report import KNOWN, NOT_RUN, PASSED, PASSED_BEFORE, Result
from session import SANITIZER_ENV, When

SYSTEMS = os.path.join(ROOT, "tests", "systems")

# Meson tests that would take the default tier past its 10 minutes: (their meson suite, the suite
# that runs them instead).
DEFERRED = {"lint_format": ("lint", "tidy"), "lint_headers": ("lint", "headers"),
            "dpdk_cards": ("unit", "dpdk"), "sim_failover": ("unit", "swarm"),
            "sim_scale": ("sim", "swarm"), "sim_quorum": ("sim", "swarm"),
            "sim_hot": ("sim", "swarm"), "sim_paths": ("sim", "swarm"),
            "ipc_killstep": ("integration", "faults"),
            "can_fail_new_files": ("lint", "tidy"), "can_fail_tidy_cache": ("lint", "tidy")}
# Not for a sanitizer's build: these install it, count its system calls, or use nothing of it.
PLAIN_ONLY = ("test_install.py", "test_service.py", "test_dpdk_silence.py", "test_quickstart.py",
              "test_serve_page.py", "test_serve_prometheus.py", "test_vscheck.py",
              "test_dpdk_prefix.py", "test_disk_manual.py", "test_quickstart_root.py",
              "test_tutorial.py", "test_restricted_hosts.py")
# Most programs of these folders are run by scripts only.
FOR_SCRIPTS = ("apps/", "perf/", "tests/integration/", "tests/interop/")
# Simulated nodes allocate large pools, whose shadow memory is slow to fault in on small pages.
ASAN_FOR_C_TESTS = os.environ.get(
    "ASAN_OPTIONS", SANITIZER_ENV["ASAN_OPTIONS"] + ":no_huge_pages_for_shadow=0")
# In its long form under AddressSanitizer too: only there a leak of a few bytes shows.
LONG_UNDER_ASAN = ("integration/hostile/test_hostile_net.py",)
# The planes hand the ring over under faults, report statistics, reload and store keys.
TSAN_SCRIPTS = ("integration/test_ring.py", "integration/test_coronet.py", "interop/test_cfg.py",
                "integration/test_shared_keys.py", "integration/test_embedded.py",
                "integration/diagnosis/test_diagnose.py",
                "integration/replicas/test_durable_files.py")
# The scripts of the suite shipped, and the parts that it selects. AF_XDP loads DPDK's module.
SHIPPED_SCRIPTS = {"integration/test_ring.py": None, "integration/test_replicas_short.py": "kills",
                   "integration/replicas/test_durable.py": "af_xdp"}
# The scripts of the suite hot without --full, and the parts that it selects.
HOT_SCRIPTS = {"integration/diagnosis/test_diagnose.py": "udpu",
               "integration/diagnosis/test_diagnose_silent.py": "knet",
               "integration/faults/test_quorum_faults.py": None,
               "integration/faults/test_reload_faults.py": "removed, knet"}
# The daemon "$0" has the transports that need no library, and no optional part.
ONLY_BUILT_IN = """"$0" --version; test "$("$0" --version | sed -n 's/: yes$//p' | xargs)" = \
    'transport udpu transport udp transport knet'"""
# Unit tests with a case that needs more of Linux than the emulator passes on.
NOT_UNDER_QEMU = {
    "crypto_secret": "ignores MADV_WIPEONFORK",
    "dpdk_xdp_filter": "has no bpf()",
    "engine_assert": "reports an abort on standard error, which the test has blocked",
    "host_realtime": "ignores the madvise() that drops pages",
    "ipc_dispatch": "has no robust futexes",
    "rings_shm": "ignores MADV_REMOVE",
    "transport_direct_sockets": "passes on only the first word of SO_MEMINFO",
    "transport_udp_form": "has threads, so it cannot enter a user namespace",
}


def all_but(names):
    """A pattern for every meson test but these."""
    return re.compile(f"^(?!({'|'.join(names)})$)")


def meson_suite(name):
    """A step that runs the meson tests of this suite in the gcc build, but for the deferred."""
    return lambda session: session.meson(name, GCC, name, only=all_but(DEFERRED))


def deferred(name):
    """A step that runs the meson tests that are deferred to this suite."""
    def step(session):
        for test, (origin, suite) in DEFERRED.items():
            if suite == name:
                session.meson(name, GCC, origin, only=re.compile(f"^{test}$"))
    return step


def run_swarm(session, build, seeds):
    """The proof of the per-packet assertions, and a sample of the suite swarm."""
    path = session.require("sim", build, "sim_dassert")
    if path is not None:
        session.check("sim", build, "sim_dassert", [os.path.join(path, "tests/sim/sim_dassert")])
        session.check("sim", build, "sim_swarm",
                      [os.path.join(path, "tests/sim/sim_swarm"), "--no-coverage",
                       "--jobs", str(session.jobs), "--seeds", str(seeds)], When.NOW_NICE)


def run_sim(session):
    """The scenarios and the simulators."""
    meson_suite("sim")(session)
    run_swarm(session, GCC, 100)


def run_known_seeds(session):
    """Each seed that is known to fail runs alone, because a sweep may not include it."""
    deferred("swarm")(session)
    for entry in session.known:
        name = f"{entry.program}-{entry.case}"
        if entry.is_seed() and (path := session.require("swarm", GCC, name)):
            session.check("swarm", GCC, name, [os.path.join(path, "tests/sim", entry.program),
                                               "--seed", entry.case], When.NOW_NICE)


def run_shipped(session):
    """The packages have LTO and no per-packet assertions, unlike every other build under test.
    Without those assertions timers cannot be stretched, so that part of the replicas stays out."""
    if shutil.which("dpkg-buildflags") is None:
        session.report.add(Result("shipped", "none", "all", NOT_RUN,
                                  text="dpkg-buildflags is missing: install dpkg-dev"))
        return
    build = builds.shipped()
    for script, only in SHIPPED_SCRIPTS.items():
        scripts.start(session, "shipped", build, script, long=False, only=only)


def run_hot(session):
    """A hot ring makes thousands of rounds a second, which breaks what counts rounds as time."""
    every = {script: None for script in scripts.find()
             if scripts.suite_of(script) in ("diagnosis", "faults")}
    for script, only in (every if session.full else HOT_SCRIPTS).items():
        scripts.start(session, "hot", GCC, script, long=False, only=only, options=["--hot"])


def run_tidy(session):
    """The linters take minutes of CPU time and have no timeout that matters, so they run in the
    background. The static analyzer follows more paths with --full."""
    deferred("tidy")(session)
    path = session.require("tidy", GCC, "tidy_new_files")
    if path is not None:
        session.check("tidy", GCC, "tidy_new_files",
                      [os.path.join(ROOT, "tests/lint/new_files.py"), "--build", path,
                       "--cache", os.path.join(session.out, "tidy-cache"),
                       *(() if session.full else ("--short",))], When.SPARE)


def run_fuzz(session):
    """Blind mutations of the corpora. Coverage-guided ones need a build of their own, and minutes
    to get beyond the corpora."""
    session.meson("fuzz", GCC, "fuzz")
    if session.full:
        session.meson("fuzz", LIBFUZZER, "libfuzzer")


def run_asan(session):
    """The C tests and a sample of the swarm; with --full, real daemons too. What a sanitizer finds
    lies in what is done, not in how often, so most forms stay short."""
    session.build(ASAN if session.full else dataclasses.replace(ASAN, without=FOR_SCRIPTS))
    for suite in ("unit", "model", "fuzz", "sim", "integration"):
        session.meson("asan", ASAN, suite, long=suite == "fuzz", ASAN_OPTIONS=ASAN_FOR_C_TESTS,
                      CORONET_TEST_QUICK="0" if session.full else "1")
    path = session.require("asan", ASAN, "sim_swarm")
    if path is not None:
        session.check("asan", ASAN, "sim_swarm",
                      [os.path.join(path, "tests/sim/sim_swarm"), "--no-coverage",
                       "--jobs", str(session.jobs), "--seeds", "1000" if session.full else "10"],
                      When.NOW_NICE if session.full else When.SPARE)
    if not session.full:
        return
    for script in scripts.find():
        folder, name = os.path.split(script)
        if folder.startswith("integration") and name not in PLAIN_ONLY:
            scripts.start(session, "asan", ASAN, script, long=script in LONG_UNDER_ASAN)
    scripts.start(session, "asan", ASAN, "vm/test_rdma.py", long=False)


def run_tsan(session):
    """Without --full no daemon runs, so only the threaded tests are compiled. None has a port of
    DPDK, whose headers are slow to compile."""
    build = dataclasses.replace(
        TSAN, only=None if session.full else THREADED,
        options=(*TSAN.options, "-Ddpdk=" + ("auto" if session.full else "disabled")))
    for suite in ("unit", "model", "integration"):
        session.meson("tsan", build, suite, only=THREADED)
    if session.full:
        for script in TSAN_SCRIPTS:
            scripts.start(session, "tsan", build, script, long=False)


def run_monitoring(session):
    """The page's linters need Node.js, which the default tier does without."""
    session.check("monitoring", GCC, "lint_web", [os.path.join(ROOT, "tests/lint/web.sh")],
                  When.NOW_NICE)


def run_clang(session):
    """A second compiler, and clang-tidy on the files that the suite tidy leaves out. clang's
    warnings do not depend on its optimizer, which therefore runs only with --full."""
    build = CLANG if session.full else dataclasses.replace(
        CLANG, options=("-Dbuildtype=plain", builds.WERROR))
    session.meson("clang", build, "unit", long=False)
    path = session.require("clang", build, "tidy")
    if path is not None:
        with open(os.path.join(ROOT, "tests/lint/exempt.txt"), encoding="utf-8") as f:
            files = re.findall(r"(?m)\S+\.cc?$", f.read())
        session.check("clang", CLANG, "tidy",
                      [os.path.join(ROOT, "tests/lint/tidy.sh"), path, "|".join(files),
                       *(() if session.full else ("20000",))], When.NOW_NICE)


def run_options(session):
    """A release build, and one with LTO; then builds without each optional part, and without all.
    Those need only compile and link, so they are not optimized and share a directory."""
    def without(name, *left_out):
        choice = [f"-D{part}={'disabled' if part in left_out else 'auto'}" for part in every]
        return Build(name, "gcc", ("-Dbuildtype=plain", builds.WERROR, *choice), folder="partial")

    session.meson("options", RELEASE, "unit", long=False)
    session.build(Build("lto", "gcc", (*builds.OPTIMIZED, "-Db_lto=true", "-Dtests=disabled",
                                       "-Dperf=disabled", "-Db_lto_threads=1")))
    every = builds.optional_parts()
    parts = [part for part in every if part != "tests"]
    for part in parts:
        session.build(without("no-" + part, part, "tests"))
    # ninja leaves the modules of the builds before, and the daemon would load them.
    for module in glob.glob(f"{glob.escape(session.out)}/partial/dataplane/transport/*.so"):
        os.remove(module)
    bare = without("no-options", *parts)
    path = session.require("options", bare, "version")
    if path is not None:
        session.check("options", bare, "version",
                      ["sh", "-c", ONLY_BUILT_IN, os.path.join(path, "apps/coronetd/coronetd")])


def run_arm64_syntax(session):
    """The compiler's front end only, with the flags of the gcc build."""
    path = session.require("arm64-syntax", GCC, "syntax")
    if path is not None:
        session.check("arm64-syntax", GCC, "syntax",
                      [os.path.join(SYSTEMS, "arm64_syntax.py"), "--build", path], When.SPARE)


def run_arm64(session):
    """A cross build with every optional part. Emulation is slow, so the forms stay short.
    qemu-user cannot map hugepages, so rings_arena fails on a host that has free ones."""
    cache = os.path.join(session.out, "arm64-root")
    build = Build("arm64", "aarch64-linux-gnu-gcc",
                  ("-Doptimization=1", "-Ddebug=false", builds.WERROR, "-Ddassert=on",
                   "--cross-file", os.path.join(cache, "cross.ini"),
                   *(f"-D{part}=enabled" for part in builds.optional_parts()
                     if part != "ipsec_mb")), slowdown=10,
                  without=("tests/",), suite="unit")
    session.check("arm64", build, "sysroot", [os.path.join(SYSTEMS, "arm64_sysroot.sh"), cache])
    if os.path.exists(os.path.join(cache, "cross.ini")):
        for name, reason in NOT_UNDER_QEMU.items():
            session.report.write(f"  arm64: {name} is only compiled: qemu-user {reason}")
        session.meson("arm64", build, "unit", only=all_but(NOT_UNDER_QEMU), long=False)


def run_debian13(session):
    """Alone, because its ./quickstart uses the host's loopback ports."""
    session.check("debian13", Build("own", "gcc", ()), "readme",
                  [os.path.join(SYSTEMS, "debian13.sh"), os.path.join(session.out, "debian13")],
                  When.ALONE)


def run_el9(session):
    """It only compiles, so it needs no machine to itself."""
    session.check("el9", Build("own", "gcc", ()), "rpm",
                  [os.path.join(SYSTEMS, "el9.sh"), os.path.join(session.out, "el9"),
                   str(session.jobs)], When.NOW_NICE)


def run_packages(session):
    """Alone, because each release compiles the whole product."""
    for release in ("bookworm", "trixie"):
        session.check("packages", Build("own", "gcc", ()), release,
                      [os.path.join(SYSTEMS, "test_packages.py"),
                       os.path.join(session.out, "packages"), release], When.ALONE)


@dataclasses.dataclass(frozen=True)
class Suite:
    """A set of checks that can be run by itself."""

    name: str
    tier: str  # default, ci or full
    summary: str
    packages: tuple = ()  # groups of tests/packages.txt, besides build and test
    step: object = None  # a function of the session that runs what is not a script
    build: Build = GCC  # for its scripts
    packages_full: tuple = ()  # further groups that its long form needs


CLUSTER = ("cluster",)

# The stages in the order of their value, so that a deadline leaves out the least valuable. Guests,
# and scripts that need the machine to themselves, run at the end of their stage. In a single stage
# they would be the first to be left out.
#
# Load changes the plays that parity compares. So its stage has only a few suites that use the CPU
# time that it leaves, and no spare check of an earlier stage is still running.
STAGES = ((
    Suite("parity", "ci", "a fault harms clients, Pacemaker and sbd no more than on Corosync",
          (*CLUSTER, "parity")),
    Suite("quickstart", "ci", "./quickstart as an ordinary user; with --full also as root",
          ("disk", "dpdk", "python"), packages_full=("rdma",)),
    Suite("monitoring", "ci", "Prometheus scrapes `coronet serve`; linters on its page",
          (*CLUSTER, "monitoring"), run_monitoring),
    Suite("headers", "ci", "each header compiles alone", (), deferred("headers")),
), (
    Suite("lint", "default", "rules of the source tree", ("lint",),
          meson_suite("lint")),
    Suite("unit", "default", "one unit at a time, against fakes", (), meson_suite("unit")),
    Suite("model", "default", "random operations against naive implementations", (),
          meson_suite("model")),
    Suite("sim", "default", "whole clusters in virtual time, with checkers", (), run_sim),
    Suite("integration", "default", "real daemons in network namespaces; the IPC as a whole",
          CLUSTER, meson_suite("integration")),
    Suite("replicas", "ci", "the order book and the block store through faults; Python clients",
          (*CLUSTER, "python", "balancer"), packages_full=("java",)),
    Suite("eal", "ci", "a node in an application's DPDK, and dpdk.eal_args; on hugepages too",
          CLUSTER),
    Suite("shipped", "ci", "a ring and replicas, built with the options of the Debian packages",
          (*CLUSTER, "shipped"), run_shipped),
    Suite("vm", "ci", "RDMA over soft RoCE, and the limits of a process, in a QEMU guest",
          (*CLUSTER, "vm"), packages_full=("podman",)),
    Suite("swarm", "ci", "simulated clusters; with --full they must cover every fault", (),
          run_known_seeds),
    Suite("mutants", "ci", "the simulator must find deliberate protocol faults"),
    Suite("fuzz", "ci", "the corpora with blind mutations; libFuzzer with --full", (),
          run_fuzz, packages_full=("clang",)),
    Suite("spin", "ci", "Promela models of replicas, leases, offers and SAFE", ("spin",)),
    # In this stage it gets the CPU that the guests leave idle.
    Suite("tidy", "ci", "clang-format; the linters and the analyzers on new files", ("lint",),
          run_tidy),
), (
    Suite("asan", "ci", "unit, model, fuzz, sim and IPC with AddressSanitizer and UBSan", (),
          run_asan, packages_full=(*CLUSTER, "vm", "python", "balancer", "disk", "nbd", "bench")),
    Suite("tsan", "ci", "rings, IPC and the two planes with ThreadSanitizer", (), run_tsan,
          packages_full=CLUSTER),
    Suite("dpdk", "ci", "real daemons on DPDK's virtual devices", CLUSTER, deferred("dpdk")),
    Suite("disk", "ci", "the nbdkit plugin under qemu-io, nbdcopy and fio, through faults",
          (*CLUSTER, "disk", "nbd"), packages_full=("failover",)),
    Suite("compat", "ci", "programs, state and daemons of the last release", (*CLUSTER, "python")),
    Suite("interop", "ci", "with Debian's Corosync, its tools and Pacemaker",
          (*CLUSTER, "interop"), meson_suite("interop")),
    Suite("hostile", "ci", "real daemons against hostile clients and packets", CLUSTER),
    Suite("faults", "ci", "real daemons with failing disks, stuck threads, each form of UDP",
          CLUSTER, deferred("faults")),
    Suite("system", "ci", "installation, the systemd unit, hugepages", (*CLUSTER, "system")),
    Suite("diagnosis", "ci", "findings and the manual's procedures, over udpu and knet", CLUSTER),
    Suite("hot", "ci", "hot rings through faults, and under the suites diagnosis and faults",
          CLUSTER, run_hot),
), (
    Suite("seeds", "full", "every simulator on seeds that the date chooses"),
    Suite("gfs2", "full", "a fault harms GFS2 no more than on Corosync; in User-mode Linux",
          (*CLUSTER, "parity", "gfs2")),
    Suite("large", "full", "clusters of many nodes, simulated and real; a large state", CLUSTER),
    Suite("bench", "full", "`coronet-bench suite` over ssh", (*CLUSTER, "bench")),
    Suite("arm64-syntax", "full", "the sources pass the front end of gcc for arm64", ("cross",),
          run_arm64_syntax),
    Suite("vm-drivers", "full", "network drivers, dlm, nbd and the watchdog in a QEMU guest",
          (*CLUSTER, "vm", "disk", "nbd")),
    Suite("browser", "full", "the live page in Chromium", (*CLUSTER, "browser")),
    Suite("arm64", "full", "a cross build, and its unit tests under qemu-user", ("cross", "arm64"),
          run_arm64),
    Suite("debian13", "full", "./quickstart and ./tests/run in a fresh Debian 13", ("debian13",),
          run_debian13),
    Suite("packages", "full", "the Debian packages on fresh hosts with systemd", ("packages",),
          run_packages),
    Suite("el9", "full", "the RPM packages, with Enterprise Linux 9's gcc and glibc", ("el9",),
          run_el9),
    Suite("clang", "full", "a clang build, its unit tests, clang-tidy on the old files",
          ("clang", "lint"), run_clang),
    Suite("options", "full", "release builds; builds without the optional parts", ("clang",),
          run_options),
    Suite("perf", "full", "the benchmarks, on a release build",
          (*CLUSTER, "perf", "disk", "nbd", "vm", "parity", "gfs2"), build=RELEASE),
))
SUITES = {suite.name: suite for stage in STAGES for suite in stage}


def needs_hugepages(session, suite):
    """Whether the suite runs scripts of which some parts need hugepages."""
    return suite.name in ("replicas", "eal") or (suite.name == "asan" and session.full)


def start_stage(session, selected):
    """Runs the steps of these suites, and schedules their scripts."""
    found = scripts.find()
    chosen = [(suite, script) for suite in selected for script in found
              if scripts.suite_of(script) == suite.name]
    # The pool is filled first, so that it works while the steps compute.
    for suite, script in chosen:
        if scripts.schedule_of(script) is When.POOL:
            scripts.start(session, suite.name, suite.build, script)
    for suite in selected:
        if suite.step:
            suite.step(session)
        for owner, script in chosen:
            if owner is suite and scripts.schedule_of(script) is not When.POOL:
                scripts.start(session, suite.name, suite.build, script)


def run_stage(session, selected):
    """Runs these suites, but for checks that go on in the background."""
    with contextlib.ExitStack() as pages:
        if any(needs_hugepages(session, suite) for suite in selected) and not session.is_late():
            session.report.write(f"  with {pages.enter_context(hugepages.reserved())} hugepages")
        start_stage(session, selected)
        session.wait_for_pool()
    session.finish(last=False)


def conclude(session, name):
    """Records whether a whole suite is done. A build that has failed belongs to no suite, so it
    counts against all."""
    results = session.report.results
    if all(r.suite != name for r in results):
        session.report.add(Result(name, "none", "all", NOT_RUN, text="the suite has no checks"))
    states = {r.state for r in results if r.suite in (name, "build")}
    if session.history and states <= {PASSED, PASSED_BEFORE, KNOWN}:
        session.history.record(name, WHOLE, KNOWN if KNOWN in states else PASSED)


def run(session, selected):
    """Runs these suites to their end, or until the deadline."""
    due = [suite for suite in selected if not session.skip_if_done(suite.name)]
    started = time.monotonic()
    for stage in STAGES:
        names = [suite.name for suite in stage]
        if chosen := [suite for suite in due if suite.name in names]:
            session.report.write(f"After {time.monotonic() - started:.0f} s: "
                                 + ", ".join(suite.name for suite in chosen))
            run_stage(session, chosen)
    session.finish()
    for suite in due:
        conclude(session, suite.name)
