#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""knet's links with real daemons under load: one of two fails and returns, or a path narrows.

The ring must stay as it is, and no message may be lost. No time is asserted: the simulator bounds
the pause in virtual time, and perf/compare/failover measures it.
"""

import harness  # noqa: F401
import netns
import vsrun
from knet_paths import address_comes_late, one_link_fails, path_narrows


def main():
    args = vsrun.arguments(__doc__)
    forms = [netns.Knet(2, "openssl", "passive"), netns.Knet(2, None, "active", second_family=6),
             netns.Knet(2, None, "rr")]
    vsrun.parts(args, [*((str(k), lambda a, k=k: one_link_fails(a, k)) for k in forms),
                       ("a path narrows", path_narrows),
                       *[("an address comes late", address_comes_late)] * args.full])


if __name__ == "__main__":
    main()
