#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Resident memory of coronetd: at most 64 KiB for each idle handle, nothing for one that is gone.

memory_use.py measures; --full does so with 1,000 handles, too, with more clients that
come and go, and beside Debian's corosync.
"""
import os
import subprocess

import harness
import vsrun

MEMORY = os.path.join(harness.LIB, "memory_use.py")
# A sanitizer's own bookkeeping counts as the daemon's, and it keeps 256 MiB of what was freed: then
# it is shown only that nothing explodes.
LIMIT_KIB = {False: 64, True: 1024}
REMAINS = {False: 64, True: 131072}


def memory(args):
    sanitized = vsrun.sanitized(args.build)
    argv = [MEMORY, "--build", args.build, "--limit", str(LIMIT_KIB[sanitized]),
            "--remains", str(REMAINS[sanitized])]
    if not args.full:
        argv += ["--only", "coronet", "--handles", "0,25,300", "--seconds", "1",
                 "--passing", "4000"]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise vsrun.Failed(done.stdout + done.stderr)
    return "\n" + done.stdout.rstrip()


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("idle handles, clients that go, load", memory)])


if __name__ == "__main__":
    main()
