# SPDX-License-Identifier: BSD-3-Clause
"""The suites: their tier, the packages they need, and what each runs besides its scripts."""

import dataclasses
import glob
import os
import re

import builds
import scripts
from builds import ASAN, CLANG, GCC, LIBFUZZER, RELEASE, ROOT, THREADED, TSAN, Build
from report import NOT_RUN, Result
from session import When

SYSTEMS = os.path.join(ROOT, "tests", "systems")

# Meson tests that would take the default tier past its 10 minutes: (their meson suite, the suite
# that runs them instead).
DEFERRED = {"lint_format": ("lint", "tidy"), "lint_headers": ("lint", "headers"),
            "dpdk_cards": ("unit", "dpdk"), "sim_failover": ("unit", "swarm"),
            "sim_scale": ("sim", "swarm")}
NOT_DEFERRED = re.compile(f"^(?!({'|'.join(DEFERRED)})$)")
# Not for a sanitizer's build: these install it, count its system calls, or use nothing of it.
PLAIN_ONLY = ("test_install.py", "test_service.py", "test_dpdk_silence.py", "test_quickstart.py",
              "test_serve_page.py", "test_serve_prometheus.py", "test_vscheck.py",
              "test_dpdk_prefix.py", "test_disk_manual.py", "test_quickstart_root.py")
# Most programs of these folders are run by scripts only.
FOR_SCRIPTS = ("apps/", "perf/", "tests/integration/", "tests/interop/")
# In its long form under AddressSanitizer too: only there a leak of a few bytes shows.
LONG_UNDER_ASAN = ("integration/hostile/test_hostile_net.py",)
# These are slow under AddressSanitizer, and other tests take their paths there: the suite asan
# leaves them to asan-slow.
SLOW_UNDER_ASAN = re.compile(
    "^(sim_(failover|scale|park|quorum|replica|mirror|narrow|store)|"
    "model_(keys|votes|batch|membership_hostile)|membership_evs|cpg_sync|"
    "durable_(direct|service)|service_(load|fitness|upgrade|failover)|ipc_killstep)$")
QUICK_UNDER_ASAN = re.compile(f"^(?!{SLOW_UNDER_ASAN.pattern})")
# The planes hand the ring over under faults, report statistics, reload and store keys.
TSAN_SCRIPTS = ("integration/test_ring.py", "integration/test_coronet.py", "interop/test_cfg.py",
                "integration/test_shared_keys.py", "integration/test_embedded.py",
                "integration/diagnosis/test_diagnose.py",
                "integration/replicas/test_durable_files.py")
# The daemon "$0" has the transports that need no library, and no optional part.
ONLY_BUILT_IN = """"$0" --version; test "$("$0" --version | sed -n 's/: yes$//p' | xargs)" = \
    'transport udpu transport udp transport knet'"""
# Unit tests with a case that needs more of Linux than the emulator passes on.
NOT_UNDER_QEMU = {
    "crypto_secret": "ignores MADV_WIPEONFORK",
    "engine_assert": "reports an abort on standard error, which the test has blocked",
    "host_realtime": "ignores the madvise() that drops pages",
    "ipc_dispatch": "has no robust futexes",
    "rings_shm": "ignores MADV_REMOVE",
    "transport_direct_sockets": "passes on only the first word of SO_MEMINFO",
    "transport_udp_form": "has threads, so it cannot enter a user namespace",
}


def meson_suite(name):
    """A step that runs the meson tests of this suite in the gcc build, but for the deferred."""
    return lambda session: session.meson(name, GCC, name, only=NOT_DEFERRED)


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


def lint_new_files(session, suite, *options):
    """Minutes of CPU time without a timeout that matters, so it runs in the background."""
    path = session.require(suite, GCC, "tidy_new_files")
    if path is not None:
        session.check(suite, GCC, "tidy_new_files",
                      [os.path.join(ROOT, "tests/lint/new_files.py"), "--build", path, *options],
                      When.SPARE)


def run_tidy(session):
    """All linters but clang-tidy's static analyzer."""
    deferred("tidy")(session)
    lint_new_files(session, "tidy", "--no-analyzer")


def run_analyzer(session):
    """clang-tidy with its static analyzer."""
    lint_new_files(session, "analyzer", "--linter", "clang-tidy",
                   *(() if session.full else ("--short",)))


def run_fuzz(session):
    """Blind mutations of the corpora. Coverage-guided ones need a build of their own, and minutes
    to get beyond the corpora."""
    session.meson("fuzz", GCC, "fuzz")
    if session.full:
        session.meson("fuzz", LIBFUZZER, "libfuzzer")


def sanitize(session, name, meson_suites, only):
    """What a sanitizer finds lies in what is done, not in how often: most forms stay short."""
    session.build(ASAN if session.full else dataclasses.replace(ASAN, without=FOR_SCRIPTS))
    for suite in meson_suites:
        session.meson(name, ASAN, suite, only=only, long=suite == "fuzz",
                      CORONET_TEST_QUICK="0" if session.full else "1")


def run_asan_slow(session):
    """The C tests that the suite asan leaves out."""
    sanitize(session, "asan-slow", ("unit", "model", "sim", "integration"), SLOW_UNDER_ASAN)


def run_asan(session):
    """The C tests and a sample of the swarm; with --full, real daemons too."""
    sanitize(session, "asan", ("unit", "model", "fuzz", "sim", "integration"), QUICK_UNDER_ASAN)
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
        CLANG, options=("-Dbuildtype=plain", "-Dwerror=true"))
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
        return Build(name, "gcc", ("-Dbuildtype=plain", "-Dwerror=true", *choice), folder="partial")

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
    """A cross build with every optional part. Emulation is slow, so the forms stay short."""
    cache = os.path.join(session.out, "arm64-root")
    build = Build("arm64", "aarch64-linux-gnu-gcc",
                  ("-Doptimization=1", "-Ddebug=false", "-Dwerror=true", "-Ddassert=on",
                   "--cross-file", os.path.join(cache, "cross.ini"),
                   *(f"-D{part}=enabled" for part in builds.optional_parts()
                     if part != "ipsec_mb")), slowdown=10,
                  without=("tests/",), suite="unit")
    session.check("arm64", build, "sysroot", [os.path.join(SYSTEMS, "arm64_sysroot.sh"), cache])
    if os.path.exists(os.path.join(cache, "cross.ini")):
        for name, reason in NOT_UNDER_QEMU.items():
            session.report.write(f"  arm64: {name} is only compiled: qemu-user {reason}")
        others = re.compile(f"^(?!({'|'.join(NOT_UNDER_QEMU)})$)")
        session.meson("arm64", build, "unit", only=others, long=False)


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
    tier: str  # default, slow, nightly or full
    summary: str
    packages: tuple = ()  # groups of tests/packages.txt, besides build and test
    step: object = None  # a function of the session that runs what is not a script
    build: Build = GCC  # for its scripts
    packages_full: tuple = ()  # further groups that its long form needs


CLUSTER = ("cluster",)

# The steps run in this order.
SUITES = {suite.name: suite for suite in (
    Suite("lint", "default", "rules of the source tree", ("lint",),
          meson_suite("lint")),
    Suite("unit", "default", "one unit at a time, against fakes", (), meson_suite("unit")),
    Suite("model", "default", "random operations against naive implementations", (),
          meson_suite("model")),
    Suite("sim", "default", "whole clusters in virtual time, with checkers", (), run_sim),
    Suite("integration", "default", "real daemons in network namespaces; the IPC as a whole",
          CLUSTER, meson_suite("integration")),
    Suite("tidy", "slow", "clang-format; the linters and the type checker on new files", ("lint",),
          run_tidy),
    Suite("swarm", "slow", "simulated clusters; with --full they must cover every fault", (),
          deferred("swarm")),
    Suite("asan", "slow", "unit, model, fuzz, sim and IPC with AddressSanitizer and UBSan", (),
          run_asan, packages_full=(*CLUSTER, "vm")),
    Suite("tsan", "slow", "rings, IPC and the two planes with ThreadSanitizer", (), run_tsan,
          packages_full=CLUSTER),
    Suite("hostile", "slow", "real daemons against hostile clients and packets", CLUSTER),
    Suite("replicas", "slow", "the order book and the block store through faults; Python clients",
          (*CLUSTER, "python"), packages_full=("balancer", "java")),
    Suite("disk", "slow", "the nbdkit plugin under qemu-io, nbdcopy and fio, through faults",
          (*CLUSTER, "disk", "nbd"), packages_full=("failover",)),
    Suite("faults", "slow", "real daemons with failing disks, stuck threads, each form of UDP",
          CLUSTER),
    Suite("diagnosis", "slow", "findings and the manual's procedures, over udpu and knet", CLUSTER),
    Suite("dpdk", "slow", "real daemons on DPDK's virtual devices", CLUSTER, deferred("dpdk")),
    Suite("system", "slow", "installation, the systemd unit, hugepages", (*CLUSTER, "system")),
    Suite("monitoring", "slow", "Prometheus scrapes `coronet serve`; linters on its page",
          (*CLUSTER, "monitoring"), run_monitoring),
    Suite("interop", "slow", "with Debian's Corosync, its tools and Pacemaker",
          (*CLUSTER, "interop"), meson_suite("interop")),
    Suite("compat", "slow", "programs, state and daemons of the releases", (*CLUSTER, "python")),
    Suite("vm", "slow", "RDMA over soft RoCE in a QEMU guest", (*CLUSTER, "vm")),
    Suite("analyzer", "nightly", "clang's static analyzer on new files", ("lint",), run_analyzer),
    Suite("headers", "nightly", "each header compiles alone", (), deferred("headers")),
    Suite("mutants", "nightly", "the simulator must find deliberate protocol faults"),
    Suite("spin", "nightly", "Promela models of replicas and leases", ("spin",)),
    Suite("fuzz", "nightly", "the corpora with blind mutations; libFuzzer with --full", (),
          run_fuzz, packages_full=("clang",)),
    Suite("asan-slow", "nightly", "the C tests that take longest under AddressSanitizer", (),
          run_asan_slow),
    Suite("parity", "nightly", "a fault harms clients, Pacemaker and GFS2 no more than on Corosync",
          (*CLUSTER, "parity")),
    Suite("quickstart", "nightly", "./quickstart as an ordinary user; with --full also as root",
          ("disk", "dpdk", "python"), packages_full=("rdma",)),
    Suite("seeds", "full", "every simulator on seeds that the date chooses"),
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
          (*CLUSTER, "perf", "disk", "nbd"), build=RELEASE),
)}


def run(session, selected):
    """Runs these suites to their end."""
    names = [suite.name for suite in selected]
    chosen = [(SUITES[scripts.suite_of(s)], s) for s in scripts.find()
              if scripts.suite_of(s) in names]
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
    session.finish()
    for name in names:
        if all(r.suite != name for r in session.report.results):
            session.report.add(Result(name, "none", "all", NOT_RUN, text="the suite has no checks"))
