#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""debian/ fits the tree, as far as that shows without building the packages: it has the version and
the build dependencies, and every file that meson installs goes into exactly one package."""

import fnmatch
import glob
import json
import os
import re
import sys

import tree

# Debian implies the first two, and has another name for the third.
IMPLIED = {"gcc", "libc6-dev", "pkg-config"}
# The build at hand may lack their libraries.
OPTIONAL = {"coronet-disk", "coronet-dpdk", "coronet-rdma"}


def introspect(build, name):
    """One of meson's descriptions of a build."""
    return json.loads(tree.read(build, f"meson-info/intro-{name}.json"))


def installed(build):
    """The paths that the package build installs, without the leading slash."""
    options = {option["name"]: option["value"] for option in introspect(build, "buildoptions")}
    libdir = re.compile(f"^{re.escape(options['libdir'])}/(?!ocf|systemd|sysusers)")
    return sorted("usr/" + libdir.sub("lib/TRIPLET/", os.path.relpath(path, options["prefix"]))
                  for path in introspect(build, "installed").values())


def sources(root, kind):
    """(package, first word) of each line of the files debian/PACKAGE.KIND."""
    for path in sorted(glob.glob(f"debian/*.{kind}", root_dir=root)):
        package = os.path.basename(path).removesuffix("." + kind)
        for word in re.findall(r"^[^#\s]\S*", tree.read(root, path), re.M):
            yield package, word


def matches(paths, pattern):
    """The paths that a pattern of debhelper names, by themselves or by a directory."""
    parts = pattern.split("/")
    return [path for path in paths if path.count("/") >= len(parts) - 1 and
            all(map(fnmatch.fnmatchcase, path.split("/"), parts))]


def check_files(root, paths):
    """Problems with the lists of files."""
    problems, owners = [], {path: [] for path in paths}
    for kind in ("install", "manpages", "links"):
        for package, pattern in sources(root, kind):
            found = matches(paths, pattern.removesuffix(".gz"))
            if not found and package not in OPTIONAL and not glob.glob(pattern, root_dir=root):
                problems.append(f"debian/{package}.{kind}: nothing is installed as {pattern}")
            for path in found if kind != "links" else ():
                owners[path].append(package)
    for path, packages in owners.items():
        if not packages:
            problems.append(f"no package takes {path}: add it to a file debian/*.install")
        elif len(packages) > 1:
            problems.append(f"{path} is in {' and '.join(packages)}")
    return problems


def check_source(root, version):
    """Problems with the version and the build dependencies."""
    problems = []
    packaged = re.match(r"\S+ \((.*?)\)", tree.read(root, "debian/changelog"))[1]
    if packaged != version:
        problems.append(f"debian/changelog: version {packaged}, but {version} in meson.build")
    field = re.search(r"^Build-Depends:(.*\n(?: .*\n)*)", tree.read(root, "debian/control"), re.M)
    needed = set(re.findall(r"^build (\S+)", tree.read(root, "tests/packages.txt"), re.M))
    missing = needed - IMPLIED - set(re.split(r"[\s,]+", field[1]))
    return problems + [f"debian/control: Build-Depends lacks {name}" for name in sorted(missing)]


def main():
    """Exit status 1 if the packages would not build, or would lack a file."""
    parser = tree.root_option("the Debian packaging")
    parser.add_argument("--build", required=True, help="a configured build directory")
    args = parser.parse_args()
    paths = installed(args.build)
    problems = check_source(args.root, introspect(args.build, "projectinfo")["version"])
    return tree.finish("debian", problems + check_files(args.root, paths), f"{len(paths)} files")


if __name__ == "__main__":
    sys.exit(main())
