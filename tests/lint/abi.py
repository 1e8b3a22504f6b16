#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the binary interface of the client libraries against the lists in tests/data/abi.

usage: abi.py DATA_DIR INCLUDE_DIR CC LIBRARY...

Each library must export exactly the names of symbols.txt, in their version nodes, under its soname,
and need nothing but the C library and its siblings. The public headers must have the sizes, offsets
and values of layouts.txt.
"""
import pathlib
import re
import subprocess
import sys

import tree

ALLOWED_NEEDED = {"libc.so.6", "libcorosync_common.so.4"}
# What one library may need besides: as Corosync's does, or as the daemon.
MORE_NEEDED = {"libsam.so.4": {"libquorum.so.5", "libcmap.so.4"},
               "libcoronet.so.1": {"libcrypto.so.3", "libssl.so.3", "libxxhash.so.0"},
               "libcoronet-node.so.1": {"libcrypto.so.3", "libhugetlbfs.so.0", "libqb.so.100"}}
# Sanitizers bring libraries of their own, and thread-local variables need the dynamic linker.
RUNTIME = re.compile(r"^(lib(asan|ubsan|tsan|m|gcc_s|dl|pthread|rt)\.so|ld-linux)")


def run(*argv):
    return subprocess.run(argv, capture_output=True, text=True, check=True).stdout


def wanted_symbols(path):
    libs = {}
    for line in path.read_text().splitlines():
        if line and not line.startswith("#"):
            lib, name, node = line.split()
            libs.setdefault(lib, set()).add((name, node))
    return libs


def exported(lib):
    """(name, node) of every defined dynamic symbol; nodes' own names left out."""
    out = set()
    for line in run("readelf", "--dyn-syms", "-W", lib).splitlines():
        f = line.split()
        if len(f) < 8 or not f[0].endswith(":") or f[6] in ("UND", "Ndx"):
            continue
        if f[4] not in ("GLOBAL", "WEAK") or f[6] == "ABS":
            continue
        name, _, node = f[7].partition("@@")
        out.add((name, node or "-"))
    return out


def check_library(lib, wanted):
    dyn = run("readelf", "-d", lib)
    soname = re.search(r"\(SONAME\).*\[(.*)\]", dyn).group(1)
    needed = set(re.findall(r"\(NEEDED\).*\[(.*)\]", dyn))
    bad = []
    if soname not in wanted:
        return [f"{lib}: soname {soname} is in no list"]
    have = exported(lib)
    for name, node in sorted(wanted[soname] - have):
        bad.append(f"{soname}: {name} in {node} is not exported")
    for name, node in sorted(have - wanted[soname]):
        bad.append(f"{soname}: {name} in {node} is exported and should not be")
    for n in sorted(needed - ALLOWED_NEEDED - MORE_NEEDED.get(soname, set())):
        if not RUNTIME.match(n):
            bad.append(f"{soname} needs {n}")
    return bad


def layout_program(path):
    """A C file of assertions. Types, then their members, then constants."""
    out = ["#include <stddef.h>"]
    kind = None
    for line in path.read_text().splitlines():
        if not line or line.startswith("#"):
            continue
        if line.startswith("header "):
            out.append(f"#include <{line.split()[1]}>")
        elif m := re.match(r"\s+\.(\w+)\s+off=(\d+) size=(\d+)", line):
            member, off, size = m.groups()
            out.append(f'_Static_assert(offsetof({kind}, {member}) == {off}, "{kind}.{member}");')
            out.append(f'_Static_assert(sizeof((({kind} *)0)->{member}) == {size}, '
                       f'"{kind}.{member}");')
        elif m := re.match(r"(.*?)\s+size=(\d+) align=(\d+)", line):
            kind, size, align = m.groups()
            out.append(f'_Static_assert(sizeof({kind}) == {size}, "size of {kind}");')
            out.append(f'_Static_assert(_Alignof({kind}) == {align}, "alignment of {kind}");')
        elif m := re.match(r"(\w+)\s*=\s*(-?\d+)", line):
            out.append(f'_Static_assert(({m[1]}) == {m[2]}, "{m[1]}");')
        else:
            sys.exit(f"{path}: cannot read: {line}")
    return "\n".join(out) + "\n"


def check_headers(include, cc, program):
    bad = []
    headers = sorted(p.relative_to(include) for p in include.glob("corosync/*.h"))
    # The assertions, and each header alone, as C and as C++.
    sources = [("c", program)] + [(x, f"#include <{h}>\n") for h in headers for x in ("c", "c++")]
    for lang, text in sources:
        argv = [*cc.split(), "-x", lang, "-I", str(include), "-Wall", "-Wextra", "-Werror",
                "-fsyntax-only", "-"]
        r = subprocess.run(argv, input=text, capture_output=True, text=True)
        if r.returncode != 0:
            bad.append(f"{text.splitlines()[-1]} as {lang}:\n{r.stderr}")
    return bad


def main(argv):
    tree.need("c++")
    data, include, cc, libs = pathlib.Path(argv[1]), pathlib.Path(argv[2]), argv[3], argv[4:]
    wanted = wanted_symbols(data / "symbols.txt")
    bad = check_headers(include, cc, layout_program(data / "layouts.txt"))
    seen = set()
    for lib in libs:
        seen.add(re.search(r"\(SONAME\).*\[(.*)\]", run("readelf", "-d", lib)).group(1))
        bad += check_library(lib, wanted)
    bad += [f"{lib} was not given" for lib in sorted(set(wanted) - seen)]
    print("\n".join(bad) if bad else f"{len(libs)} libraries, all as listed")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv))
