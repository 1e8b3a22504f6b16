# SPDX-License-Identifier: BSD-3-Clause
"""Runs tshark with the dissector of apps/wireshark, and makes capture files for it to read."""

import contextlib
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import xml.etree.ElementTree

import isolate
import vsrun

TIMEOUT = 120
LINKTYPE_IPV4 = 228


def install(build):
    """Puts the dissector of a build into Wireshark's plugin folder, as meson installs it. The
    folder is replaced in this mount namespace only."""
    folders = subprocess.run(["tshark", "-G", "folders"], capture_output=True, text=True,
                             check=True).stdout
    folder = re.search(r"^Global Lua Plugins:\s*(.*)", folders, re.M).group(1)
    subprocess.run(["mount", "-t", "tmpfs", "plugins", folder], check=True)
    shutil.copy(os.path.join(build, "apps", "wireshark", "coronet.lua"), folder)


def run(path, *options, prefs=None):
    """tshark's output for a capture, with these preferences of the dissector and no others."""
    env = {**os.environ, "HOME": isolate.directory()}
    env.pop("XDG_CONFIG_HOME", None)
    argv = ["tshark", "-n", "-r", path, *options]
    argv += [f"-ocoronet.{name}:{value}" for name, value in (prefs or {}).items()]
    done = subprocess.run(argv, env=env, capture_output=True, text=True, errors="replace",
                          timeout=TIMEOUT, check=False)
    if done.returncode != 0 or "Lua" in done.stderr:
        raise vsrun.Failed(f"{' '.join(argv)}: status {done.returncode}: {done.stderr}")
    return done.stdout


def fields(path, names, *options, prefs=None):
    """A dict per packet, which maps each name to the list of that field's values. A name that
    begins with a dot is the dissector's. Fails if any packet raises a Lua error."""
    names = [*names, "frame.number", "_ws.lua.error"]
    columns = [f"-ecoronet{name}" if name.startswith(".") else f"-e{name}" for name in names]
    text = run(path, "-Tfields", "-Eaggregator=|", *columns, *options, prefs=prefs)
    rows = [{name: cell.split("|") if cell else [] for name, cell in zip(names, line.split("\t"))}
            for line in text.split("\n")[:-1]]
    for row in rows:
        if row["_ws.lua.error"]:
            details = run(path, "-V", f"-Yframe.number == {row['frame.number'][0]}", prefs=prefs)
            raise vsrun.Failed(f"Lua error in {path}:\n{details}")
    return rows


def cpg_messages(path, prefs=None):
    """The set of (node, pid, group, payload) of the cpg messages in a capture."""
    pdml = run(path, "-Tpdml", "-Jcoronet", "-Ycoronet.cpg.payload", prefs=prefs)
    messages, node = set(), None
    for element in xml.etree.ElementTree.fromstring(pdml).iter("field"):
        if element.get("name") == "coronet.totem.origin":
            node = int(element.get("show"))
        elif element.get("name") == "coronet.cpg":
            child = {c.get("name").rsplit(".")[-1]: c.attrib for c in element}
            if "payload" in child:
                pid, group = (child.get(name, {}).get("show") for name in ("pid", "group"))
                messages.add((node, pid, group, bytes.fromhex(child["payload"]["value"])))
    return messages


def write(name, datagrams, port=5405):
    """Writes UDP payloads, or pairs (payload, bytes of it that are captured), to a capture file.
    Returns its path."""
    path = os.path.join(isolate.directory(), name + ".pcap")
    with open(path, "wb") as f:
        f.write(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, LINKTYPE_IPV4))
        for item in datagrams:
            payload, captured = item if isinstance(item, tuple) else (item, len(item))
            headers = struct.pack("!BxH4xBB2x4B4BHHH2x", 0x45, 28 + len(payload), 64, 17,
                                  192, 0, 2, 1, 192, 0, 2, 2, 40000, port, 8 + len(payload))
            f.write(struct.pack("<4I", 0, 0, 28 + captured, 28 + len(payload)))
            f.write(headers + payload[:captured])
    return path


def _has_marker(path, interface):
    """Sends a frame of the experimental EtherType. True if an earlier one has reached the file."""
    marker = b"end of this capture"
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as s:
        s.bind((interface, 0))
        s.send(b"\xff" * 6 + b"\x02" + bytes(5) + b"\x88\xb5" + marker.ljust(46))
    with open(path, "rb") as f:
        return marker in f.read()


@contextlib.contextmanager
def capture(interface, path):
    """Captures every packet that an interface sees during the `with` block."""
    with open(path, "wb") as f, subprocess.Popen(
            ["dumpcap", "-q", "-i", interface, "-B", "32", "-w", "-"], stdout=f,
            stderr=subprocess.PIPE) as dumpcap:
        try:
            # The file's header is written once the interface is open.
            vsrun.wait_for(lambda: os.path.getsize(path) > 0 or dumpcap.poll() is not None, TIMEOUT,
                           "dumpcap does not start")
            if dumpcap.poll() is not None:
                raise vsrun.Failed(f"dumpcap: {dumpcap.stderr.read().decode()}")
            yield
            vsrun.wait_for(lambda: _has_marker(path, interface), TIMEOUT, "dumpcap lags behind")
        finally:
            dumpcap.send_signal(signal.SIGTERM)
