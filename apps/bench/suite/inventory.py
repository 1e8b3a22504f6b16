# SPDX-License-Identifier: BSD-3-Clause
"""What a report says about this host: its daemon's version, transport, driver and pages, and the
machine."""

import json
import os
import re
import subprocess
from contextlib import suppress
from pathlib import Path

UNKNOWN = "unknown"


def output_of(*argv: str | Path) -> str:
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=False)
    if not done.stdout:
        raise OSError(done.stderr.strip() or f"{argv[0]} ended with status {done.returncode}")
    return done.stdout


def kernel_driver(which: str) -> str:
    """Of the interface that has this name or address."""
    with suppress(OSError, LookupError):
        for link in json.loads(output_of("ip", "-json", "-details", "address")):
            if which in (link["ifname"], *(entry.get("local") for entry in link["addr_info"])):
                bound = Path("/sys/class/net", link["ifname"], "device/driver")
                driver = link.get("linkinfo", {}).get("info_kind") or (
                    bound.resolve().name if bound.exists() else link["link_type"])
                return f"{driver} ({link['ifname']}, MTU {link['mtu']})"
    return UNKNOWN


def dpdk_driver(device: str) -> str:
    """A virtual device's name is that of its driver. A card is named by its PCI ids."""
    if (shared := kernel_driver(device.split(",")[0])) != UNKNOWN:
        return f"af_xdp on {shared}"
    card = Path("/sys/bus/pci/devices", device.split(",")[0])
    if not card.exists():
        return device
    ids = ":".join((card / name).read_text().strip()[2:] for name in ("vendor", "device"))
    return f"{device} (PCI {ids} on {(card / 'driver').resolve().name})"


def file_system(directory: str) -> str:
    if not os.path.isdir(directory) or not os.access(directory, os.W_OK):
        raise OSError(f"cannot write to {directory}; choose another --dir, or --no-durable")
    mounts = output_of("findmnt", "--noheadings", "--output=FSTYPE,SOURCE", "--target", directory)
    return " on ".join(mounts.splitlines()[-1].split(maxsplit=1))


def describe(bench: Path, directory: str | None) -> dict[str, object]:
    coronet = bench.with_name("coronet")
    if not coronet.exists():
        coronet = bench.parents[1] / "coronet/coronet"  # in a build directory
    status = json.loads(output_of(coronet, "status", "--json", "--all"))
    conf = output_of(coronet, "conf", "show")

    def values(key: str) -> list[str]:
        return re.findall(rf"(?m)^{key} = (\S+)", conf)

    transport = values(r"totem\.transport")[0]
    if transport == "dpdk" and "DPDK" not in status["memory"]:
        transport = "kernel UDP (dpdk.fallback)"
    drivers = (map(dpdk_driver, values(r"dpdk\.port\S*\.device")) if transport == "dpdk" else
               (kernel_driver(link["address"]) for link in status["link"] if link["local"]))
    cpu = re.search(r"(?m)^model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return {"node": status["node"], "cluster": status["cluster_name"], "ring": status["ring"],
            "ring_size": status["members"], "version": status["version"],
            "transport": transport, "cipher": values(r"totem\.crypto_cipher")[0],
            "driver": ", ".join(drivers) or UNKNOWN,
            "pages": re.findall("hugepages|normal pages", status["memory"])[-1],
            "memory": status["memory"], "idle": values(r"totem\.idle")[0],
            "cpu": f"{os.cpu_count()} x {cpu[1] if cpu else os.uname().machine}",
            "kernel": os.uname().release, "disk": directory and file_system(directory)}
