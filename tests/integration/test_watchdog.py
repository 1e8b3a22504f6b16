#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The watchdog of a host, which here is a file: the daemon tickles it while all is well, and stops
when a program of libsam fails or memory is beyond its limit."""

import os
import subprocess
import time

import harness  # noqa: F401
import isolate
import netns
import vsrun

CTL = "corosync-cmapctl"
RESOURCES = """resources {{
	watchdog_timeout: 2
	watchdog_device: {device}
	system {{
		memory_used {{
			max: 100
			poll_period: 500
			recovery: watchdog
		}}
	}}
}}
"""


class Host:
    """One daemon and its watchdog."""

    def __init__(self, args):
        self.device = os.path.join(isolate.directory(), f"watchdog{time.monotonic_ns()}")
        with open(self.device, "wb"):
            pass
        kind = netns.Coronet.of_build(args.build)
        self.kind = kind
        self.program = os.path.join(args.build, "tests", "interop", "samcalls")
        self.cluster = netns.Cluster({1: kind}, extra=RESOURCES.format(device=self.device))

    def __enter__(self):
        self.cluster.__enter__()
        self.cluster.start()
        self.cluster.wait_ring([1])
        return self

    def __exit__(self, *exc):
        self.cluster.__exit__(*exc)

    def tickles(self):
        return os.path.getsize(self.device)

    def wait(self, what, seconds=60):
        until = time.monotonic() + seconds
        while not what():
            if time.monotonic() > until:
                raise vsrun.Failed(f"not within {seconds} s; the log ends:\n" +
                                   "\n".join(self.cluster.log_text(1).splitlines()[-8:]))
            time.sleep(0.1)

    def ctl(self, *argv):
        return self.cluster.run(1, [CTL, *argv], env=self.kind.load_env()).stdout

    def stops_tickling(self):
        self.wait(lambda: "keepalives stopped" in self.cluster.log_text(1))
        before = self.tickles()
        time.sleep(2.5)
        if self.tickles() != before:
            raise vsrun.Failed("it is still tickled")


def well(args):
    """Tickles while all is well; at the end the device is told that it is one."""
    with Host(args) as h:
        h.wait(lambda: h.tickles() >= 4)
        keys = h.ctl("resources.")
        if "memory_used.state (str) = running" not in keys:
            raise vsrun.Failed(keys)
        h.cluster.stop(1)
        with open(h.device, "rb") as f:
            text = f.read()
        if text.strip(b"\0") != b"V":
            raise vsrun.Failed(f"the device was given {text!r}")
    return f"{len(text) - 1} tickles"


def limit(args):
    """Memory beyond its limit, which is below zero: a large, idle host uses 0 per cent."""
    with Host(args) as h:
        h.ctl("-s", "--", "resources.system.memory_used.max", "str", "-1")
        h.stops_tickling()
        if "memory_used.state (str) = failed" not in h.ctl("resources."):
            raise vsrun.Failed("the state does not say so")
    return "stops"


def program(args):
    """A program that ends while it is looked after, with the policy to quit."""
    with Host(args) as h:
        p = h.cluster.popen(1, [h.program, "cmap-quit"], stdout=subprocess.DEVNULL,
                            env=h.kind.load_env())
        p.wait(60)
        h.stops_tickling()
    return "stops"


def main():
    args = vsrun.arguments(__doc__)
    if not os.path.exists("/usr/sbin/" + CTL):
        print("Debian's corosync is not installed")
        raise SystemExit(77)
    vsrun.parts(args, [("all is well", well), ("limit", limit), ("program", program)])


if __name__ == "__main__":
    main()
