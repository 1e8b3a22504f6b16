#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Rings with Debian's corosync over knet: one order, large messages, a kill of each node, and
nothing unexpected in corosync's log.

--full runs every ring of knet_matrix.py. --only selects from those, in the short form.
"""

import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import mixed_ring  # noqa: E402
import netns  # noqa: E402
import vsrun  # noqa: E402
from knet_matrix import RINGS  # noqa: E402


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    rings = RINGS if args.full or args.only else [(netns.Knet(2, "nss"), "rrc")]
    vsrun.parts(args, [(f"kills, {letters}, {form}", mixed_ring.part(form, letters, 1 + turn % 3))
                       for turn, (form, letters) in enumerate(rings)])
    return 0


if __name__ == "__main__":
    sys.exit(main())
