# SPDX-License-Identifier: BSD-3-Clause
"""What a report says about this host: its daemon's version, transport, driver, pages and settings,
and the machine. The daemon is Coronet's or Corosync's."""

import json
import os
import re
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path

UNKNOWN = "unknown"
# The sections of the configuration that bear on speed, without the one key that is a secret.
SETTING = r"(?!totem\.key )((?:totem|coronet|ipc|dpdk|rdma|system)\.\S+)"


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


def corosync_tool(name: str) -> str:
    return shutil.which(name, path=f"{os.environ.get('PATH', os.defpath)}:/usr/sbin") or name


def corosync_libraries() -> str:
    """Their folder. coronet-bench would load Coronet's libcpg, which cannot reach Corosync."""
    linked = output_of("ldd", corosync_tool("corosync-cpgtool"))
    return str(re.findall(r"=> (\S+)/libcpg\.so", linked)[0])


def corosync_daemon() -> dict[str, object]:
    keys = output_of(corosync_tool("corosync-cmapctl"))
    ring = None  # without a quorum provider no tool shows it
    with suppress(OSError, LookupError):
        ring = re.findall(r"Ring ID: +(\S+)",
                          output_of(corosync_tool("corosync-quorumtool"), "-s"))[0]
    links = output_of(corosync_tool("corosync-cfgtool"), "-s")
    version = re.findall("version '(.*?)'", output_of(corosync_tool("corosync"), "-v"))[0]
    settings = {key: value for prefix in ("", r"runtime\.config\.")
                for key, value in re.findall(rf"(?m)^{prefix}{SETTING} \(\w+\) = (.*)", keys)}
    node = re.findall(r"Local node ID (\d+)", links)[0]
    addresses = re.findall(r"ip\((.*?)\)", "".join(re.findall(rf"members\.{node}\.ip .*", keys)))
    return {"node": int(node), "cluster": settings.get("totem.cluster_name", ""),
            "ring": ring, "ring_size": keys.count(".status (str) = joined"),
            "version": f"Corosync {version}", "transport": settings.get("totem.transport", "knet"),
            "cipher": settings.get("totem.crypto_cipher", "none"),
            "driver": ", ".join(map(kernel_driver, addresses)) or UNKNOWN,
            "pages": "normal pages", "memory": UNKNOWN, "idle": "block", "settings": settings}


def is_corosync(host: dict[str, object]) -> bool:
    return str(host["version"]).startswith("Corosync")


def coronet_tool(bench: Path) -> Path:
    coronet = bench.with_name("coronet")
    if not coronet.exists():
        coronet = bench.parents[1] / "coronet/coronet"  # in a build directory
    return coronet


def coronet_daemon(bench: Path) -> dict[str, object]:
    coronet = coronet_tool(bench)
    status = json.loads(output_of(coronet, "status", "--json", "--all"))
    conf = output_of(coronet, "conf", "show")

    def values(key: str) -> list[str]:
        return re.findall(rf"(?m)^{key} = (\S+)", conf)

    transport = values(r"totem\.transport")[0]
    if transport == "dpdk" and "DPDK" not in status["memory"]:
        transport = "kernel UDP (dpdk.fallback)"
    drivers = (map(dpdk_driver, values(r"dpdk\.port\S*\.device")) if transport == "dpdk" else
               (kernel_driver(link["address"]) for link in status["link"] if link["local"]))
    return {"node": status["node"], "cluster": status["cluster_name"], "ring": status["ring"],
            "ring_size": status["members"], "version": status["version"],
            "transport": transport, "cipher": values(r"totem\.crypto_cipher")[0],
            "driver": ", ".join(drivers) or UNKNOWN,
            "pages": re.findall("hugepages|normal pages", status["memory"])[-1],
            "memory": status["memory"], "idle": values(r"totem\.idle")[0], "has_stages": True,
            "settings": dict(re.findall(rf"(?m)^{SETTING} = (.*?) \(", conf))}


def describe(bench: Path, directory: str | None) -> dict[str, object]:
    try:
        daemon = coronet_daemon(bench)
    except OSError as error:
        try:
            daemon, directory = corosync_daemon(), None
        except (OSError, LookupError):
            raise error from None
    cpu = re.search(r"(?m)^model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return {**daemon, "cpu": f"{os.cpu_count()} x {cpu[1] if cpu else os.uname().machine}",
            "kernel": os.uname().release, "disk": directory and file_system(directory)}
