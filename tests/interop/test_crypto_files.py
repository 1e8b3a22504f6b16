#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Corosync and Coronet agree on the encryption of each file that Coronet accepts.

Corosync runs in the clear with a file that Coronet refuses, so the refusal's remedy lets a node
join it. --full tries each such file.
"""

import argparse
import functools
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../integration/lib"))

import netns  # noqa: E402
import vsrun  # noqa: E402
from crypto_lines import ACCEPTED, REFUSED, configure, kept_clear, keyed_cluster  # noqa: E402


def one_ring(args: argparse.Namespace, transport: str, theirs: str, ours: str) -> None:
    with keyed_cluster({1: netns.Corosync(), 2: netns.Coronet.of_build(args.build)}) as c:
        configure(c, 1, transport, theirs)
        configure(c, 2, transport, ours)
        c.start()
        c.wait_ring([1, 2])


def main() -> None:
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    files = [*((transport, lines, lines) for transport, lines, _ in ACCEPTED),
             *((transport, lines, kept_clear(lines, remedy))
               for transport, lines, remedy in REFUSED[::1 if args.full else 5])]
    vsrun.parts(args, [
        (f"{transport}: {theirs[:70]!r}",
         functools.partial(one_ring, transport=transport, theirs=theirs, ours=ours))
        for transport, theirs, ours in files])


if __name__ == "__main__":
    main()
