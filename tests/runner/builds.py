# SPDX-License-Identifier: BSD-3-Clause
"""The builds that the tests use, and what meson knows about them."""

import dataclasses
import json
import os
import platform
import re
import shutil
import subprocess

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

# The meson tests in which two threads take part. ThreadSanitizer sees nothing between processes.
THREADED = re.compile(r"rings_|stress_rings|ipc_(?!processes)|core_|(?<!sim_)link|planes|"
                      r"host_|model_(spsc|bell|pool)|(keys_|number_|^)store|conf_names|"
                      r"rdma_parts")


@dataclasses.dataclass(frozen=True)
class Build:
    """A configuration of the tree."""

    name: str
    compiler: str
    options: tuple
    slowdown: int = 1  # multiplies the timeouts of its meson tests
    only: re.Pattern = None  # compile only what the meson tests with a matching name need
    without: tuple = ()  # of these folders, compile only what a meson test needs
    suite: str = None  # with `without`: only the meson tests of this suite count
    programs: tuple = ()  # with `without`: compile these, and nothing for the meson tests
    incremental: bool = False  # an existing build is not configured again, unless ninja has to
    folder: str = None  # below --out; by default the name
    # The runtimes of gcc 12's ThreadSanitizer and clang 14's AddressSanitizer crash at start where
    # the kernel randomizes more than 28 address bits.
    needs_fixed_addresses: bool = False

    def prefix(self):
        """The words to put before a command that runs programs of this build."""
        if not self.needs_fixed_addresses:
            return []
        setarch = ["setarch", platform.machine(), "-R"]
        permitted = subprocess.run([*setarch, "true"], check=False, stderr=subprocess.DEVNULL)
        return setarch if permitted.returncode == 0 else []


IS_CI = os.environ.get("CI") == "true"
# A newer compiler has new warnings, which must not keep its user from running the tests.
WERROR = "-Dwerror=true" if IS_CI else "-Dwerror=false"
# Line tables are enough for backtraces, and full debug information takes a fifth of the build.
CHECKED = ("-Dbuildtype=debugoptimized", "-Dc_args=-g1", WERROR, "-Ddassert=on")
OPTIMIZED = ("-Dbuildtype=release", WERROR)
# -O1 -g1 halves the time to compile and adds a tenth to the time to run.
QUICK_TO_COMPILE = ("-Doptimization=1", "-Ddebug=true", "-Ddassert=on")
# The first report ends a test anyway, and code that need not go on after one compiles faster. The
# other builds give the warnings.
SANITIZED = (*QUICK_TO_COMPILE, "-Dc_args=-g1 -w -fno-sanitize-recover=all",
             "-Db_sanitize=address,undefined")
# gold links the sanitizers' large objects in half the time. Debian 13 does not install it.
QUICK_TO_LINK = ("-Dc_link_args=-fuse-ld=gold",) if shutil.which("ld.gold") else ()

GCC = Build("gcc", "gcc", CHECKED)
ASAN = Build("asan", "gcc", (*SANITIZED, *QUICK_TO_LINK), slowdown=4)
TSAN = Build("tsan", "gcc",
             (*QUICK_TO_COMPILE, *QUICK_TO_LINK, "-Dc_args=-g1", WERROR,
              "-Db_sanitize=thread"),
             slowdown=10, needs_fixed_addresses=True)
LIBFUZZER = Build("libfuzzer", "clang", (*SANITIZED, "-Dfuzz=true", "-Db_lundef=false"),
                  only=re.compile("^libfuzzer_"), needs_fixed_addresses=True)
CLANG = Build("clang", "clang", OPTIMIZED)
RELEASE = Build("release", "gcc", OPTIMIZED)


def shipped():
    """The product as debian/rules builds it: with its options of meson, and with Debian's flags for
    its hardening. Of the tests it has only the two programs that the suite shipped needs."""
    with open(os.path.join(ROOT, "debian", "rules"), encoding="utf-8") as f:
        rules = f.read().replace("\\\n", " ")
    options = re.findall(r"-D(?!tests=)\S+", re.search(r"\tdh_auto_configure .*", rules)[0])
    hardening = re.search(r"DEB_BUILD_MAINT_OPTIONS = (.*)", rules)[1]
    flags = {name: subprocess.run(["dpkg-buildflags", "--get", name], cwd=ROOT, text=True,
                                  env={**os.environ, "DEB_BUILD_MAINT_OPTIONS": hardening},
                                  stdout=subprocess.PIPE, check=True).stdout.strip()
             for name in ("CFLAGS", "CPPFLAGS", "LDFLAGS")}
    return Build("shipped", "gcc",
                 ("-Dbuildtype=plain", *options, "-Dtests=enabled",
                  f"-Dc_args={flags['CFLAGS']} {flags['CPPFLAGS']} -g1",
                  f"-Dc_link_args={flags['CFLAGS']} {flags['LDFLAGS']} -g1"),
                 without=("tests/", "perf/", "docs/", "apps/examples/", "apps/bench/"),
                 programs=("tests/integration/vsclient", "tests/integration/ledger"))


def introspect(path, what):
    """The answer of `meson introspect` about a build, without the second that meson takes."""
    with open(os.path.join(path, "meson-info", f"intro-{what}.json"), encoding="utf-8") as f:
        return json.load(f)


def test_names(path, suite, only):
    """The meson tests of a suite; with `only`, those whose name matches it."""
    return [t["name"] for t in introspect(path, "tests")
            if any(s.split(":")[-1] == suite for s in t["suite"])
            and (only is None or only.search(t["name"]))]


def test_targets(path, only):
    """The ninja targets that the tests run or load; with `only`, those with a matching name."""
    tests = [t for t in introspect(path, "tests") if only is None or only.search(t["name"])]
    files = {t["id"]: t["filename"] for t in introspect(path, "targets")}
    needed = {t["cmd"][0] for t in tests}
    needed.update(f for t in tests for target in t["depends"] for f in files.get(target, []))
    return sorted(os.path.relpath(p, path) for p in needed if p.startswith(path + os.sep))


def targets(path, build):
    """The ninja targets of a build that is configured at this path; none stands for all."""
    if build.only:
        return test_targets(path, build.only)
    if not build.without:
        return []
    files = [os.path.relpath(f, path) for t in introspect(path, "targets")
             if t["build_by_default"] for f in t["filename"]]
    only = build.suite and re.compile(f"^({'|'.join(test_names(path, build.suite, None))})$")
    return [*(f for f in files if not f.startswith(build.without)),
            *(build.programs or test_targets(path, only))]


def optional_parts():
    """The feature options that leave code out. `knet` has no code to leave out."""
    options = json.loads(subprocess.run(
        ["meson", "introspect", "--buildoptions", os.path.join(ROOT, "meson.build")],
        stdout=subprocess.PIPE, check=True).stdout)
    return sorted(o["name"] for o in options if o["section"] == "user"
                  and "disabled" in o.get("choices", ()) and o["name"] != "knet")
