# SPDX-License-Identifier: BSD-3-Clause
"""Where a build has its libraries and engines, and what a library loads. A script asks for each
cluster and each client, so the slow answers are kept."""

import functools
import os
import re
import shutil
import subprocess

from netns_errors import NotInstalled


@functools.cache
def library_folders(build):
    """The folders with client libraries."""
    return sorted(folder for folder, _, files in os.walk(build)
                  if any(re.fullmatch(r"lib[a-z_]+\.so\.\d", name) for name in files))


def engines(build):
    """The paths of the engine modules."""
    return sorted(os.path.join(folder, name)
                  for folder, _, files in os.walk(os.path.join(build, "controlplane", "engines"))
                  for name in files if name.endswith(".so"))


@functools.cache
def ldd(library):
    """The lines that ldd prints."""
    return subprocess.run(["ldd", library], capture_output=True, text=True,
                          check=False).stdout.splitlines()


def sanitizer(folders):
    """The path of the sanitizer that the client libraries in these folders load; None without."""
    libraries = [os.path.join(folder, "libcpg.so.4") for folder in folders]
    lines = (line for library in libraries if os.path.exists(library) for line in ldd(library))
    found = re.search(r"/\S*/lib[at]san\.so\S*", "\n".join(lines))
    return found and found[0]


def system_folder(soname):
    """The folder in which the host has this library; None if it is not installed."""
    out = subprocess.run(["ldconfig", "-p"], capture_output=True, text=True, check=False,
                         env={"PATH": "/usr/sbin:/sbin:/usr/bin:/bin"}).stdout
    for line in out.splitlines():
        if line.split()[:1] == [soname]:
            return os.path.dirname(line.rpartition("=> ")[2].strip())
    return None


def real_corosync():
    """(the host's Corosync, the folder of its libraries); NotInstalled if it has none."""
    daemon = shutil.which("corosync", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")
    libdir = system_folder("libcpg.so.4")
    if daemon is None or libdir is None:
        raise NotInstalled("not installed: corosync, or its libcpg")
    # After coronet-corosync or `coronet enable`, a test would compare Coronet with itself.
    for path in (daemon, f"{libdir}/libcpg.so.4"):
        if re.search(r"/coronetd$|/coronet/lib[^/]*$", os.path.realpath(path)):
            raise NotInstalled(f"{path} is Coronet's, and the real Corosync is needed")
    return daemon, libdir
