#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs each simulator on seeds that no other test runs. The date chooses them, so a scheduled job
explores a new range each day, and a failure can be repeated with the command that is printed."""

import argparse
import concurrent.futures
import datetime
import os
import subprocess
import sys

# Seeds of the long form, about five minutes of CPU time each or less; the short form has a 50th.
SEEDS = {"sim_swarm": 3000, "sim_quorum": 1500, "sim_durable": 3000, "sim_service": 3000,
         "load/sim_load": 1000, "sim_replica": 3000, "sim_store": 10000, "sim_mirror": 10000,
         "sim_knet": 1000, "sim_links": 1000, "sim_narrow": 1000, "sim_rdma": 10000,
         "sim_rdma_dual": 1000, "sim_paths": 1000, "sim_keys": 10000, "sim_volume": 3000}
SEEDS_A_DAY = 100000


def explore(build, program, first, count):
    """Whether these seeds pass. Prints the command, and the violations, known ones too."""
    command = [os.path.join(build, "tests", "sim", program), "--first", str(first),
               "--seeds", str(count), "--no-coverage"]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False)
    shown = [line for line in done.stdout.splitlines()
             if done.returncode or line.startswith("known:")]
    print("\n".join([f"{'FAILED' if done.returncode else 'ok':8}{' '.join(command)}", *shown]),
          flush=True)
    return done.returncode == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True, help="a meson build folder")
    parser.add_argument("--full", action="store_true", help="50 times as many seeds")
    parser.add_argument("--date", type=datetime.date.fromisoformat, default=datetime.date.today(),
                        help="take the seeds of this day, as in 2027-01-31")
    args = parser.parse_args()
    first = int(f"{args.date:%Y%m%d}") * SEEDS_A_DAY
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        runs = [pool.submit(explore, args.build, program, first, n if args.full else n // 50)
                for program, n in SEEDS.items()]
    return 0 if all(run.result() for run in runs) else 1


if __name__ == "__main__":
    sys.exit(main())
