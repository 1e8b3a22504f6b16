#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Programs and an outside engine that are built against the last release run on today's tree."""

import glob
import json
import os
import pathlib
import re

import release
import surface

import isolate
import netns
import vsrun

LIBRARIES = ["libcfg", "libcmap", "libcoronet", "libcorosync_common", "libcpg", "libquorum",
             "libsam", "libvotequorum"]
# test_groups.py runs this one.
NODE_LIBRARY = "libcoronet-node"
# An engine states the size of its cn_engine, and the daemon owns the others: they may grow at the
# end. So may libcoronet's settings, which state their size, and what it lends to a callback. A new
# member may take the place of reserved bytes. A new enumerator changes the count at its end.
MAY_GROW = re.compile(r"sizeof cn_(engine|client_api|host|manage|map_ops)$|CN_\w+_N$|"
                      r"sizeof coronet_(client_config|replica_config|node_options|write)$|"
                      r"coronet_\w+\.reserved$")
# Programs load a library by its soname. The file behind that link is renamed when functions are
# added.
MINOR_VERSION = re.compile(r"\.so\.\d+\.\d+\.\d+$")


def files(args):
    def installed(tree):
        paths = filter(os.path.isfile, glob.glob(f"{glob.escape(tree.prefix)}/**", recursive=True))
        return {path.replace(tree.libdir, "LIBDIR").replace(tree.prefix, "PREFIX"): "installed"
                for path in paths if not MINOR_VERSION.search(path)}

    old = installed(args.old)
    for name in "udpu", "multicast":  # withdrawn, as the release notes say
        old.pop(f"PREFIX/share/doc/coronet/examples/{name}.conf", None)
    release.require(surface.compare(old, installed(args.new)))
    return f"{len(old)} files"


def symbols(args):
    sonames = sorted(glob.glob("lib*.so.?", root_dir=args.old.libdir))
    if [name.split(".")[0] for name in sonames if NODE_LIBRARY not in name] != LIBRARIES:
        raise vsrun.Failed(f"the release installs {sonames}, not {LIBRARIES}")

    def exported(tree):
        facts = {}
        for name in sonames:
            listed = release.run(["nm", "-D", "--defined-only", f"{tree.libdir}/{name}"])
            facts.update(surface.labelled(name, surface.symbols(listed)))
        return facts

    old = exported(args.old)
    release.require(surface.compare(old, exported(args.new)))
    return f"{len(old)} symbols of {len(sonames)} libraries"


def headers(args):
    """The ABI of the public and the engine headers, also where no program here depends on it."""
    top = pathlib.Path(args.old.prefix, "include", "coronet")
    names = sorted(str(path.relative_to(top)) for path in top.rglob("*.h"))
    # Both sides get the system headers that the release includes, so only our own types can differ.
    system = sorted({found for name in names
                     for found in re.findall(r"^#include <(.*)>", (top / name).read_text(), re.M)})
    source = os.path.join(isolate.directory(), "headers.c")
    with open(source, "w", encoding="ascii") as f:
        f.writelines(f"#include <{name}>\n" for name in system + names)

    def layouts(tree):
        built = tree.compile(source, ["libcpg", "coronet-engine"], "-c", "-g",
                             "-fno-eliminate-unused-debug-types")
        found = surface.layouts(release.run(["readelf", "--debug-dump=info", built]))
        return {name: value for name, value in found.items() if not MAY_GROW.match(name)}

    old = layouts(args.old)
    release.require(surface.compare(old, layouts(args.new)))
    return f"{len(old)} sizes, offsets and enumerators of {len(names)} headers"


def programs(built_against, libraries, daemon):
    """A part that runs the programs with one choice of "old" or "new" for each of the three."""
    def part(args):
        headers_of, libdir = getattr(args, built_against), getattr(args, libraries).libdir
        built = [headers_of.compile(source, LIBRARIES) for source in (
            f"{args.source}/tests/interop/every_call.c", f"{release.HERE}/all_libraries.c")]
        env, loaded = {"LD_LIBRARY_PATH": libdir}, set()
        with netns.Cluster({1: getattr(args, daemon).kind()}, extra=release.VOTEQUORUM) as c:
            c.start()
            c.wait_ring([1])
            for program in built:
                c.run(1, [program], env=env)
                loaded.update(re.findall(rf"{re.escape(libdir)}/(\w+)\.so",
                                         c.run(1, ["ldd", program], env=env).stdout))
            c.run(1, [args.old.program("coronet-bench"), "integrity", "-s", "16-100K", "-n", "200"],
                  env=env)
            if c.stop() != {1: 0}:
                raise vsrun.Failed(f"the daemon has failed:\n{c.log_text(1)}")
        if sorted(loaded) != LIBRARIES:
            raise vsrun.Failed(f"the programs load only {sorted(loaded)} from {libdir}")
        return f"{len(loaded)} libraries"
    return part


def other_command(args):
    """Between a package upgrade and the restart, `coronet` meets the other version's daemon, and
    gives the right answer."""
    for command, daemon in ((args.new, args.old), (args.old, args.new)):
        with netns.Cluster(dict.fromkeys((1, 2), daemon.kind()), extra=release.VOTEQUORUM) as c:
            def ask(tree, what):
                return c.run(1, [tree.program("coronet"), what, "--json"], check=False,
                             env={"LD_LIBRARY_PATH": tree.libdir})

            c.start(1)
            vsrun.wait_for(lambda: '"OPERATIONAL"' in ask(daemon, "status").stdout,
                           release.PATIENCE, f"{daemon.name} forms no ring")
            for what, key, truth in (("status", "quorum", "no"), ("diagnose", "healthy", False)):
                done = ask(command, what)
                answer = json.loads(done.stdout or "{}")
                if answer.get(key) != truth:
                    raise vsrun.Failed(f"{command.name}'s command on {daemon.name}'s daemon, which "
                                       f"has no quorum: {done}")


def engine(args):
    """The release's example engine, on a ring of two daemons of today and one of the release."""
    source = f"{args.old.prefix}/share/doc/coronet/examples/notice.c"
    module = args.old.compile_engine(source)
    args.new.compile_engine(source)  # the source still compiles, too
    kinds = {1: args.new.kind(module), 2: args.old.kind(module), 3: args.new.kind(module)}
    with netns.Cluster(kinds, totem=vsrun.SHORT) as c:
        def notices(node):
            listed = c.run(node, ["corosync-cmapctl", "runtime.notice."], check=False).stdout
            return re.findall(r"^runtime\.notice\.\d+ \(str\) = (.*)$", listed, re.M)

        def shown(wanted, *nodes):
            vsrun.wait_for(lambda: all(notices(node) == wanted for node in nodes), release.PATIENCE,
                           lambda: f"notices are {[notices(n) for n in nodes]}, not {wanted}")

        c.start(1, 2)
        c.wait_ring([1, 2])
        c.run(1, ["corosync-cmapctl", "-s", "notice.text", "str", "first"])
        c.run(2, ["corosync-cmapctl", "-s", "notice.text", "str", "second"])
        shown(["first", "second"], 1, 2)
        c.start(3)
        c.wait_ring([1, 2, 3])
        shown(["first", "second"], 3)
        c.kill(2)
        shown(["first"], 1, 3)
    return "orders messages, synchronises a new node and sees one leave"


def main():
    args = release.arguments(__doc__)
    vsrun.need_corosync()
    release.parts(args, [
        ("installed files", files), ("symbols", symbols), ("headers", headers),
        ("all old", programs("old", "old", "old")),
        ("old sources", programs("new", "new", "new")),
        ("old programs", programs("old", "new", "new")),
        ("old programs and libraries", programs("old", "old", "new")),
        ("old programs and daemon", programs("old", "new", "old")),
        ("command of the other version", other_command), ("outside engine", engine)])


if __name__ == "__main__":
    main()
