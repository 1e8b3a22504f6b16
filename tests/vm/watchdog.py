#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Run in the guest by test_dlm.py: a daemon on a watchdog of the kernel's. It has the timeout of
the configuration, is tickled, disarmed by a clean end, and runs out under a daemon that hangs. It
only says so in the kernel's log then, for the guest is still wanted."""

import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../integration/lib"))
import isolate    # pylint: disable=wrong-import-position
import netns      # pylint: disable=wrong-import-position

DEVICE = "/dev/watchdog0"
STATE = "/sys/class/watchdog/watchdog0/"
SECONDS = 8
PATIENCE = 120
RESOURCES = f"resources {{\n\twatchdog_device: {DEVICE}\n\twatchdog_timeout: {SECONDS}\n}}\n"


def state(name):
    """What the kernel says of the watchdog."""
    with open(STATE + name, encoding="ascii") as f:
        return f.read().strip()


def wait(what, seen):
    """Until seen() is true."""
    until = time.monotonic() + PATIENCE
    while not seen():
        if time.monotonic() > until:
            raise SystemExit(f"{what}: not within {PATIENCE} s")
        time.sleep(0.1)


def barked():
    """Whether the watchdog has run out."""
    log = subprocess.run(["dmesg"], capture_output=True, text=True, check=True).stdout
    return "softdog: Triggered" in log


def main():
    isolate.enter_or_skip()
    subprocess.run(["modprobe", "softdog", "soft_noboot=1"], check=True)
    with netns.Cluster({1: netns.Coronet.of_build(sys.argv[1])}, extra=RESOURCES) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        wait("armed", lambda: state("state") == "active")
        if state("timeout") != str(SECONDS):
            raise SystemExit(f"the timeout is {state('timeout')} s, not {SECONDS} s")
        if "does not support the watchdog ioctls" in cluster.log_text(1):
            raise SystemExit("the daemon takes it for a file")
        time.sleep(SECONDS + 2)  # in which it would run out
        if barked():
            raise SystemExit("it has run out under a daemon that is well")
        cluster.stop(1)
        wait("disarmed", lambda: state("state") == "inactive")
        cluster.start(1)
        wait("armed again", lambda: state("state") == "active")
        cluster.pause(1)
        wait("run out", barked)
        cluster.resume(1)
    print(f"a timeout of {SECONDS} s, tickled, disarmed, and run out under a daemon that hung")


if __name__ == "__main__":
    main()
