#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An application probes a virtio card on vfio and lends it to its embedded node, twice. Virtio
keeps the node's buffers meanwhile. The application then uses the card and closes it."""

import os
import re
import sys

import vmtest
from vmtest import Failed

import netns  # pylint: disable=wrong-import-order

# The allowed address is no card, so the application's own ports get the first numbers.
EAL = ["--lcores=(0,1)@0", "--no-telemetry", "--in-memory", "--iova-mode=va", "-a", "0000:00:00.0",
       "--vdev=net_af_packet8,iface=own0", "--vdev=net_af_packet9,iface=own1"]
PORT = "dpdk {{\n\tmemory: 64\n\tport {{\n\t\tdevice: {}\n\t\taddress: 10.77.0.1/24\n\t}}\n}}\n"


def host(g, build, nodeid, transport, more=""):
    """Writes a node's configuration, and returns the command that embeds it."""
    kind = netns.Coronet.of_build(build)
    folder = os.path.join(g.share_dir, f"n{nodeid}")
    os.makedirs(os.path.join(folder, "engines"), exist_ok=True)
    for engine in kind.engines:
        link = os.path.join(folder, "engines", os.path.basename(engine))
        if not os.path.lexists(link):
            os.symlink(engine, link)
    with open(os.path.join(folder, "conf"), "w", encoding="utf-8") as f:
        f.write(netns.conf_text({n: f"10.77.0.{n}" for n in (1, 2)}, transport,
                                {"token": 5000, "idle": "block"})
                + "ipc {\n\thugepages: no\n}\n" + more)
    return ["env", f"CORONET_RUNTIME_DIR=/run/coronet-{nodeid}", f"LD_LIBRARY_PATH={kind.libdir}",
            os.path.join(build, "tests", "integration", "dpdk_host"), f"/run/share/n{nodeid}/conf",
            str(nodeid), f"/run/share/n{nodeid}/engines"]


def lent(g, build, pci):
    """The pools stay until the card has given its buffers back."""
    echo = g.popen([*host(g, build, 2, "udpu"), "echo"])
    done = g.run([*host(g, build, 1, "dpdk", PORT.format(pci)), f"card={pci}", "--", *EAL],
                 timeout=600, check=False)
    pools = re.findall("closed: the pool (.*)", done.text)
    if done.status != 0 or pools != ["stays", "stays", "is freed"]:
        raise Failed(f"status {done.status}, pools {pools}:\n{done.text[-3000:]}\n"
                     f"the other node:\n{echo.text[-1000:]}")
    return f"{len(pools)} rounds"


def main():
    args = vmtest.arguments(__doc__)
    if not os.path.exists(os.path.join(args.build, "tests", "integration", "dpdk_host")):
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(vmtest.NOT_RUN)
    with vmtest.boot_or_skip(nics=["virtio"] * 2, iommu=True, hugepages=80, modules=["veth"]) as g:
        g.run(["sh", "-ec", "vmctl bind vfio-pci n0; vmctl bind kernel n1"], timeout=600)
        ours, other = (line.split() for line in g.run(["vmctl", "nics"]).text.splitlines())
        g.run(["sh", "-ec", f"ip addr add 10.77.0.2/24 dev {other[-1]}; ip link set {other[-1]} up;"
               "ip link add own0 up type veth peer name own1; ip link set own1 up"])
        vmtest.parts(g, args, [("a lent virtio card", lambda: lent(g, args.build, ours[1]))])


if __name__ == "__main__":
    main()
