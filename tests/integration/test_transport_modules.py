#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The DPDK and RDMA transports are modules: one coronetd serves hosts with and without their
libraries, and says what is wrong with a module that it cannot load."""

import os
import re
import shutil
import subprocess

import harness  # noqa: F401
import vsrun
from checks import expect
from conf_host import Host

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BYPASS_LIBRARIES = re.compile(r"librte_|libibverbs|librdmacm|coronet-(dpdk|rdma)\.so")
NAMES = ("dpdk", "rdma")
STATUS_CONFIG = 8
CONF = """totem {
version: 2
cluster_name: modules
transport: %s
}
nodelist {
node {
nodeid: 1
ring0_addr: 127.0.0.1
}
}
system {
state_dir: %s/state
}
logging {
to_stderr: yes
to_syslog: no
}
"""
DPDK = "dpdk {\nfallback: %s\nport {\ndevice: net_null0\naddress: 127.0.0.1/8\n}\n}\n"


def output(*argv):
    return subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=True).stdout


class Moved(Host):
    """A host with copies of the programs, whose run path leads to an empty module directory."""

    def __init__(self, args):
        super().__init__(args)
        self.modules = f"{self.dir}/dataplane/transport"
        os.makedirs(self.modules)
        os.makedirs(f"{self.dir}/apps/bin")
        os.symlink(f"{args.build}/ipc-shm", f"{self.dir}/ipc-shm")
        self.argv[0] = shutil.copy(self.argv[0], f"{self.dir}/apps/bin")
        self.coronet = shutil.copy(self.coronet, f"{self.dir}/apps/bin")
        # The library path of a sanitizer's build would lead to the build's modules.
        self.env["LD_LIBRARY_PATH"] = self.env["LD_LIBRARY_PATH"].replace(
            f"{args.build}/dataplane/transport", self.modules)

    def configure(self, transport, fallback="none"):
        with open(self.conf, "w", encoding="utf-8") as f:
            f.write(CONF % (transport, self.dir) + (DPDK % fallback if transport == "dpdk" else ""))

    def compile_module(self, name, *argv):
        output("cc", "-shared", "-fPIC", "-I", ROOT, "-o", f"{self.modules}/coronet-{name}.so",
               *argv)

    def refuses(self, name, pattern):
        """The start and both checks give the same cause and status; --version gives the cause."""
        self.configure(name)
        for argv in ([*self.argv, "-f"], [*self.argv, "-t"],
                     [self.coronet, "conf", "check", "-n", "1", self.conf]):
            status, text = self.run(*argv)
            expect(status == STATUS_CONFIG and re.search(f':4: .*"{name}", but .*{pattern}', text),
                   f"{argv}: status {status}: {text}")
        text = output(self.argv[0], "--version")
        expect(f"transport {name}: no\n" in text and re.search(f"module {name}: .*{pattern}", text),
               text)


def built_module(args, name):
    path = f"{args.build}/dataplane/transport/coronet-{name}.so"
    if not os.path.exists(path):
        raise vsrun.NotRun(f"the build has no {name} module")
    return path


def udp_needs_no_library(args):
    host = Host(args)
    for program in (host.argv[0], host.coronet):
        needed = output("readelf", "--dynamic", program)
        expect(not BYPASS_LIBRARIES.search(needed), f"{program} needs\n{needed}")
    host.write()
    with host.daemon() as proc, open(f"/proc/{proc.pid}/maps", encoding="utf-8") as maps:
        found = BYPASS_LIBRARIES.search(maps.read())
    expect(not found, f"a UDP daemon has loaded {found}")


def found_in_build(args):
    text = output(Host(args).argv[0], "--version")
    for name in NAMES:
        path = built_module(args, name)
        said = re.search(f"^module {name}: (/.*)$", text, re.M)
        expect(f"transport {name}: yes\n" in text and said and os.path.samefile(said[1], path),
               text)
        # Any other symbol of ours would be called through the PLT.
        ours = re.findall(r" (cn_\w+)", output("nm", "--dynamic", path))
        expect(ours == [f"cn_{name}_module"], f"{path} shares {ours}")


def missing_module(args):
    host = Moved(args)
    for name in NAMES:
        host.refuses(name, f"not installed .*No such file.*-D{name}=enabled")


def missing_library(args):
    """The real module, asking for a library that no host has."""
    host = Moved(args)
    for name, library, absent in (("dpdk", "librte_eal.so", "librte_xxx.so"),
                                  ("rdma", "libibverbs.so", "libxxverbs.so")):
        with open(built_module(args, name), "rb") as f:
            image = f.read()
        with open(f"{host.modules}/coronet-{name}.so", "wb") as f:
            f.write(image.replace(library.encode(), absent.encode()))
        host.refuses(name, f"{absent}.*cannot open shared object file.*; install ")


def foreign_module(args):
    host = Moved(args)
    source = f"{host.dir}/module.c"
    version = output(host.argv[0], "--version").split()[1]
    for fields, pattern in (('"0.0.9", CN_TRANSPORT_LAYOUT', r"another build \(Coronet 0\.0\.9"),
                            (f'"{version}", CN_TRANSPORT_LAYOUT + 8', "another build")):
        with open(source, "w", encoding="utf-8") as f:
            f.write('#include "dataplane/transport/module.h"\n'
                    f"const struct cn_transport_module cn_rdma_module = {{{fields}, 0}};\n")
        host.compile_module("rdma", source)
        host.refuses("rdma", pattern)
    host.compile_module("rdma", "-x", "c", os.devnull)
    host.refuses("rdma", "is not a transport module")
    os.truncate(f"{host.modules}/coronet-rdma.so", 0)
    host.refuses("rdma", "file too short")


def fallback(args):
    host = Moved(args)
    output("ip", "link", "set", "lo", "up")
    host.configure("dpdk", fallback="udp")
    status, text = host.run(*host.argv, "-t")
    expect(status == 0 and re.search("warning: .*not installed.*dpdk.fallback", text), text)
    with host.daemon():
        vsrun.wait_for(lambda: re.search(r"members: +1\b", host.run(host.coronet, "status")[1]), 60,
                       host.logged)
    expect(re.search("not installed.*falling back to kernel UDP", host.logged()), host.logged())


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [(part.__name__, part) for part in (
        udp_needs_no_library, found_in_build, missing_module, missing_library, foreign_module,
        fallback)])
