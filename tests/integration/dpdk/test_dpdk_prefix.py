#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A build links the DPDK that pkg-config names, even if the system has another one."""

import glob
import os
import re
import subprocess
import tempfile

import harness
import vsrun

ROOT = harness.ROOT


def pkg_config(option):
    done = subprocess.run(["pkg-config", option, "libdpdk"], capture_output=True, text=True,
                          check=False)
    if done.returncode != 0:
        raise vsrun.NotRun("DPDK is not installed")
    return done.stdout.strip()


def other_prefix(_args):
    prefix = tempfile.mkdtemp(prefix="c")
    for library in glob.glob(pkg_config("--variable=libdir") + "/librte_*.so"):
        os.symlink(library, f"{prefix}/{os.path.basename(library)}")
    with open(f"{prefix}/libdpdk.pc", "w", encoding="utf-8") as f:
        f.write(f"libdir={prefix}\nName: DPDK\nDescription: in a prefix\n"
                f"Version: {pkg_config('--modversion')}\nCflags: {pkg_config('--cflags')}\n"
                "Libs: -L${libdir} -lrte_eal\n")
    subprocess.run(["meson", "setup", f"{prefix}/build", ROOT, "-Dauto_features=disabled",
                    "-Ddpdk=enabled"], env={**os.environ, "PKG_CONFIG_PATH": prefix}, check=True,
                   stdout=subprocess.DEVNULL)
    with open(f"{prefix}/build/build.ninja", encoding="utf-8") as f:
        linked = set(re.findall(r"-lrte_\w+|/\S*librte_\w+\.so", f.read()))
    astray = sorted(name for name in linked if not name.startswith(prefix))
    if astray or not linked:
        raise vsrun.Failed(f"not linked from {prefix}: {astray}")
    return f"{len(linked)} libraries"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("other_prefix", other_prefix)])
