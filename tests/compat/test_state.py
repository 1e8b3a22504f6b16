#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The ring id, shared keys and expected votes that a release stored open whole today, and what
today's daemon stores opens in the release."""

import json
import sys
import tempfile

import release
import stored_state

import vsrun


def expected_in(folder):
    with open(f"{folder}/expected.json", encoding="ascii") as f:
        return json.load(f)


def opens(reader, folder):
    expected = expected_in(folder)
    for node in stored_state.NODES:
        found = stored_state.open_state(reader, folder, node)
        if lost := stored_state.losses(expected, found):
            raise vsrun.Unsafe(f"node {node}: " + "\n  ".join(lost))
    return (f"{len(expected['keys'])} keys, ring {expected['ring']}, "
            f"{expected['expected votes']} expected votes")


def recorded(args, version):
    if sys.byteorder != "little":
        raise vsrun.NotRun("the recorded state is little-endian")
    return opens(args.new, stored_state.recorded(version))


def handed_over(writer, reader):
    folder = tempfile.mkdtemp()
    stored_state.write(writer, folder)
    return opens(reader, folder)


def control(args):
    """A node without the files must show all three losses, or the other parts prove nothing."""
    lost = stored_state.losses(expected_in(stored_state.recorded(args.old.name)),
                               stored_state.open_state(args.new, None, 1))
    for what in ("shared.", "ring id", "expected votes"):
        if not any(line.startswith(what) for line in lost):
            raise vsrun.Failed(f"no loss of {what} is noticed: {lost}")
    return f"{len(lost)} losses noticed"


def main():
    args = release.arguments(__doc__)
    vsrun.need_corosync()
    release.parts(args, [
        ("fresh state of the release", lambda a: handed_over(a.old, a.new)), ("no state", control),
        ("today's state in the release", lambda a: handed_over(a.new, a.old))
    ], more=[
        (f"{version}: recorded state of the release", lambda a, v=version: recorded(a, v))
        for version in stored_state.recorded_versions()])


if __name__ == "__main__":
    main()
