#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Messages of 1.5, 5 and 20 MB from all nodes at once: each arrives whole, everywhere, in one
order; one that is cut off by a fault is delivered to nobody."""

import time

import harness  # noqa: F401
import vsrun

MB = 1000 * 1000


def at_once(size, count):
    """All three nodes send so many messages of that size without a pause."""
    def part(args):
        with vsrun.Run(args.build, 3, seed=args.seed) as run:
            run.up()
            started = time.monotonic()
            for i in run.nodes:
                run.client(i, "--min", size, "--max", size, "--rate", 0, "--count", count,
                           "--await", len(run.nodes))
            run.clients_have(count * len(run.nodes), 200)
            seconds = time.monotonic() - started
            run.finish()
            text = run.verdict(least=9 * count)
            run.stop()
            return f"{text}; {3 * count * size / seconds / MB:.0f} MB/s"
    return part


def mixed(args):
    """Large and small ones side by side, while nodes are killed and cut off."""
    seconds = 10 if args.full else 1.2
    with vsrun.Run(args.build, 3, quick=not args.full, seed=args.seed) as run:
        run.up()
        for i in run.nodes:
            run.client(i, "--rate", 100)
            run.client(i, "--min", MB, "--max", 6 * MB, "--rate", 2)
        time.sleep(2)
        run.fault()
        run.cluster.partition([1, 2], [3])
        run.wait([1, 2])
        run.wait([3])
        time.sleep(seconds)
        run.fault()
        run.cluster.merge()
        run.wait()
        time.sleep(seconds)
        run.kill(2)
        run.wait()
        time.sleep(seconds)
        run.cluster.start(2)
        run.client(2, "--min", 20, "--max", 6 * MB, "--rate", 10)
        run.wait()
        time.sleep(seconds)
        run.finish()
        text = run.verdict(least=300)
        run.stop()
        return text


def main():
    args = vsrun.arguments(__doc__)
    count = 10 if args.full else 2
    vsrun.parts(args, [
        ("1.5 MB from all", at_once(1500 * 1000, 5 * count)),
        ("5 MB from all", at_once(5 * MB, 2 * count)),
        ("20 MB from all", at_once(20 * MB, count)),
        ("large and small under faults", mixed)])


if __name__ == "__main__":
    main()
