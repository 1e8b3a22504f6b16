# SPDX-License-Identifier: BSD-3-Clause
"""The quorum section of a configuration, and the program that calls libquorum."""

import os

HERE = os.path.dirname(os.path.abspath(__file__))
CALLS = os.path.join(HERE, "quorumcalls.py")


def quorum(lines="", device=""):
    """A quorum section. lines, device: directives, joined by semicolons."""
    text = "".join(f"\t{line.strip()}\n" for line in lines.split(";") if line)
    if device:
        inner = "".join(f"\t\t{line.strip()}\n" for line in device.split(";"))
        text += f"\tdevice {{\n{inner}\t}}\n"
    return f"quorum {{\n\tprovider: corosync_votequorum\n{text}}}\n"
