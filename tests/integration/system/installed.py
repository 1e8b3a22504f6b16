# SPDX-License-Identifier: BSD-3-Clause
"""A build that is installed into a private view of the host."""

import json
import os
import shlex
import shutil
import subprocess

import harness  # noqa: F401
import isolate
import vsrun

PACEMAKER = "/lib/systemd/system/pacemaker.service"
ETC, LOCAL = "/etc/systemd/system", "/usr/local/lib/systemd/system"


def run(argv, **kw):
    """Runs a program to its end; its output, or Failed."""
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False, timeout=120, **kw)
    if done.returncode != 0:
        raise vsrun.Failed(f"{' '.join(argv)}: status {done.returncode}\n{done.stdout}")
    return done.stdout


class Tree:
    """An installed build, at its own prefix."""

    def __init__(self, build):
        out = run(["meson", "introspect", "--buildoptions", build])
        options = {o["name"]: o["value"] for o in json.loads(out)}
        self.prefix = options["prefix"]
        self.lib = os.path.join(self.prefix, options["libdir"], "coronet")
        self.bin = {n: os.path.join(self.prefix, options[where], n)
                    for n, where in (("coronetd", "sbindir"), ("coronet", "bindir"),
                                     ("coronet-bench", "bindir"))}
        self.examples = os.path.join(self.prefix, options["datadir"], "doc/coronet/examples")
        self.tools = os.path.join(self.prefix, options["libexecdir"], "coronet")
        self.man = os.path.join(self.prefix, options["mandir"])
        dest = os.path.join(isolate.directory(), "dest")
        run(["meson", "install", "-C", build, "--no-rebuild", "--quiet"],
            env={**os.environ, "DESTDIR": dest})
        self.files = [os.path.join(folder, f)[len(dest):]
                      for folder, _, files in os.walk(dest) for f in files]
        run(["mount", "--bind", dest + self.prefix, self.prefix])

    def pkg_config(self, *args):
        """What pkg-config says, as arguments."""
        path = os.path.join(self.lib, "pkgconfig")
        return shlex.split(run(["pkg-config", *args], env={**os.environ, "PKG_CONFIG_PATH": path,
                                                           "PKG_CONFIG_ALLOW_SYSTEM_CFLAGS": "1"}))


def make_host(tree, root):
    """A root directory with this machine's programs, the installed build, and its own /etc."""
    for path in [f"/usr/{name}" for name in ("bin", "sbin", "lib", "lib64")] + [tree.prefix]:
        os.makedirs(root + path)
        run(["mount", "--rbind", path, root + path])
    for name in ("bin", "sbin", "lib", "lib64"):
        os.symlink(f"usr/{name}", os.path.join(root, name))
    os.makedirs(root + ETC)
    shutil.copytree("/etc/ld.so.conf.d", os.path.join(root, "etc/ld.so.conf.d"))
    shutil.copy("/etc/ld.so.conf", os.path.join(root, "etc"))
