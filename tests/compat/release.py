# SPDX-License-Identifier: BSD-3-Clause
"""The sides of the compat suite as installed trees: the last release, and the build under test.

The release is built from the git history, once, into $CORONET_COMPAT_CACHE (default: the parent of
the build directory). Importing this module makes tests/integration/lib importable.
"""

import contextlib
import copy
import fcntl
import glob
import os
import shlex
import shutil
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
sys.path.insert(0, os.path.join(ROOT, "tests/integration/lib"))

import isolate  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402

VERSION, COMMIT = "0.9.0", "f5a253e89d9f5bc211875d2313d461abb528feb4"
# The product alone, unoptimized: the build time matters here and the speed does not.
OPTIONS = ["-Dtests=disabled", "-Dperf=disabled", "-Doptimization=0", "-Ddebug=false"]
VSCLIENT = f"{ROOT}/tests/integration/programs/vsclient.c"
VOTEQUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
# Limit of every wait for a condition [s].
PATIENCE = 60


class Tree:
    """A build that is installed below `destdir`."""

    def __init__(self, name, destdir):
        self.name, self.destdir = name, destdir
        self.daemon = self._find("sbin/coronetd")
        self.prefix = os.path.dirname(os.path.dirname(self.daemon))
        self.libdir = os.path.dirname(self._find("libcpg.so.4"))

    def _find(self, tail):
        found = glob.glob(f"{glob.escape(self.destdir)}/**/{tail}", recursive=True)
        if len(found) != 1:
            raise vsrun.Failed(f"{self.name} installs {len(found)} files named {tail}")
        return found[0]

    def program(self, name):
        """Path of an installed program."""
        return self.daemon if name == "coronetd" else os.path.join(self.prefix, "bin", name)

    def kind(self, *engines, cls=netns.Coronet):
        """A kind of node that runs this tree, with more engine modules if given."""
        return cls(self.daemon, self.libdir, [*glob.glob(f"{self.libdir}/engines/*.so"), *engines])

    def run(self, program, *args):
        """Runs an installed program that needs no daemon; returns the CompletedProcess."""
        return subprocess.run([self.program(program), *args], capture_output=True, text=True,
                              env={**os.environ, "LD_LIBRARY_PATH": self.libdir}, check=False,
                              timeout=PATIENCE)

    def compile(self, source, packages, *flags):
        """Compiles one file against this tree by pkg-config alone; returns the output's path.
        flags may name more files."""
        found = run(["pkg-config", f"--define-variable=prefix={self.prefix}", "--cflags", "--libs",
                     *packages], env={**os.environ, "PKG_CONFIG_PATH": f"{self.libdir}/pkgconfig"})
        name = os.path.basename(source).removesuffix(".c") + (".so" if "-shared" in flags else "")
        out = os.path.join(isolate.directory(), f"built-{self.name}", name)
        os.makedirs(os.path.dirname(out), exist_ok=True)
        run(["cc", "-std=gnu17", "-D_GNU_SOURCE", "-Werror=implicit-function-declaration", *flags,
             source, "-o", out, *shlex.split(found)])
        return out

    def compile_engine(self, source):
        """Compiles an engine module against this tree's headers; returns its path."""
        return self.compile(source, ["coronet-engine"], "-shared", "-fPIC", "-fvisibility=hidden")


def arguments(doc):
    """vsrun.arguments() plus .new, the Tree of the build under test."""
    args = vsrun.arguments(doc)
    if vsrun.sanitized(args.build):
        print("programs of a release cannot load libraries that are built with a sanitizer")
        sys.exit(77)
    destdir = os.path.join(isolate.directory(), "installed")
    with _locked(args, "install"):
        _install(args.build, destdir)
    args.new = Tree("today", destdir)
    return args


def beside(args):
    """A copy of args with .old, the Tree of the release, and .source, its source tree."""
    name = f"release-{VERSION}"
    home = os.path.join(_cache(args), name)
    with _locked(args, name):
        if not os.path.isdir(f"{home}/installed"):
            _build_release(home)
    args = copy.copy(args)
    args.source, args.old = f"{home}/source", Tree(VERSION, f"{home}/installed")
    return args


def test_program(source, name):
    """One of the programs of tests/integration in the release's source tree."""
    (path,) = glob.glob(f"{glob.escape(source)}/tests/integration/**/{name}.c", recursive=True)
    return path


def parts(args, named, more=()):
    """Runs parts [(name, function(args of beside()))]. Those of `more` need no release, and get
    `args`."""
    vsrun.parts(args, [(name, lambda a, p=part: p(beside(a))) for name, part in named] + list(more))


def run(argv, **kw):
    """Standard output of a command that must succeed."""
    done = subprocess.run(argv, capture_output=True, text=True, check=False, **kw)
    if done.returncode != 0:
        raise vsrun.Failed(f"{shlex.join(argv)}: status {done.returncode}\n"
                           f"{done.stdout[-4000:]}{done.stderr}")
    return done.stdout


def require(problems):
    """Fails the part if a comparison has found problems."""
    if problems:
        raise vsrun.Failed("\n  ".join([f"{len(problems)} incompatible:", *problems]))


def _cache(args):
    return os.path.abspath(os.environ.get("CORONET_COMPAT_CACHE") or os.path.dirname(args.build))


@contextlib.contextmanager
def _locked(args, name):
    os.makedirs(_cache(args), exist_ok=True)
    with open(os.path.join(_cache(args), f"{name}.lock"), "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def _install(build, destdir):
    run(["meson", "install", "-C", build, "--no-rebuild", "--quiet", "--destdir", destdir])


def _build_release(home):
    if not shutil.which("git") or subprocess.run(["git", "-C", ROOT, "cat-file", "-e", COMMIT],
                                                 capture_output=True, check=False).returncode:
        raise vsrun.NotRun(f"release {VERSION} (commit {COMMIT[:7]}) is not in the git history of "
                           f"{ROOT}; use a full clone")
    shutil.rmtree(home, ignore_errors=True)
    source, build = f"{home}/source", f"{home}/build"
    os.makedirs(source)
    run(["git", "-C", ROOT, "archive", "-o", f"{home}/source.tar", COMMIT])
    run(["tar", "-xf", f"{home}/source.tar", "-C", source])
    os.remove(f"{home}/source.tar")
    # A release is built once, so ccache could only miss, which costs almost half as much again.
    env = {**os.environ, "CCACHE_DISABLE": "1"}
    run(["meson", "setup", *OPTIONS, build, source], env=env)
    run(["ninja", "-C", build], env=env)
    # The rename marks the cache as complete, so an interrupted build starts over.
    _install(build, f"{home}/partial")
    shutil.rmtree(build)
    os.rename(f"{home}/partial", f"{home}/installed")
