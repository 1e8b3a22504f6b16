# SPDX-License-Identifier: BSD-3-Clause
"""The command line of `coronet-bench suite`. coronet-bench starts this file, with its own path as
the first argument."""

import argparse
import json
import os
import re
import shlex
import signal
import sys
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import advice
import host_agent
import page
from baseline import Baseline
from remote import Hosts, SuiteError
from steps import Suite

HOSTS_MAX = 128  # members of a run of coronet-bench
REPLICAS_MAX = 32


def host_list(text: str) -> list[str]:
    names = text.split(",")
    if (not all(re.fullmatch(r"[^-\s]\S*", name) for name in names)
            or len(set(names)) != len(names) or len(names) > HOSTS_MAX):
        raise argparse.ArgumentTypeError(f"'{text}' is no list of 1 to {HOSTS_MAX} different hosts")
    return names


def number_list(least: int, most: int, kilo: int) -> Callable[[str], list[int]]:
    def number(word: str) -> int:
        match = re.fullmatch(r"([0-9]+)([KM]?)", word)
        value = int(match[1]) * {"": 1, "K": kilo, "M": kilo * kilo}[match[2]] if match else 0
        if not least <= value <= most:
            raise argparse.ArgumentTypeError(f"'{word}' is no number from {least} to {most}")
        return value

    return lambda text: sorted({number(word) for word in text.split(",")})


def seconds(text: str) -> float:
    if not 0.1 <= float(text) <= 3600:
        raise argparse.ArgumentTypeError(f"'{text}' is not from 0.1 to 3600")
    return float(text)


def baseline(path: str) -> Baseline:
    try:
        return Baseline(path)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def parse(argv: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="coronet-bench suite", allow_abbrev=False, usage="%(prog)s --hosts LIST [OPTION]...",
        description="Measures a running cluster over ssh: latency at fixed rates, round trips, "
        "rates by size and durable writes. The load saturates the ring. See coronet-bench(1).")
    add = parser.add_argument
    # argparse would report a required option as missing, and not name its misspelling.
    add("--hosts", type=host_list, metavar="LIST",
        help="nodes of one ring as ssh names them, with commas; the first is the sender")
    add("--output", default="coronet-bench", metavar="NAME",
        help="write NAME.json and NAME.html (%(default)s)")
    add("--baseline", type=baseline, metavar="FILE",
        help="compare each row, and the settings, with the JSON of an earlier run")
    add("--duration", default="5", type=seconds, metavar="SEC", help="of each step (%(default)s)")
    add("--rates", default="10K,50K,200K", type=number_list(10, 10_000_000, 1000), metavar="LIST",
        help="messages a second at which latency is measured (%(default)s)")
    add("--sizes", default="64,1K,8K,64K", type=number_list(16, 512 << 10, 1024), metavar="LIST",
        help="bytes of a message at which rates are measured (%(default)s)")
    add("--dir", default="/var/tmp", help="where durable writes go on each host (%(default)s)")
    add("--no-durable", action="store_true", help="leave durable writes out")
    add("--api", choices=("cpg", "native"), metavar="WAY",
        help="cpg (libcpg) or native (libcoronet's groups; the default without Corosync)")
    add("--spin", action="store_true", help="senders and receivers never sleep")
    add("--ssh", default="ssh", type=shlex.split, metavar="COMMAND", help="ssh with its options")
    add("--remote", default="coronet-bench", metavar="COMMAND",
        help="what starts coronet-bench on a host, such as 'sudo coronet-bench'")
    add("--timeout", default="30", type=seconds, metavar="SEC",
        help="give up on a host that is silent for this long (%(default)s)")
    options = parser.parse_args(argv)
    if options.hosts is None:
        parser.error("--hosts is required")
    if len(options.hosts) > REPLICAS_MAX and not options.no_durable:
        parser.error(f"a group has at most {REPLICAS_MAX} replicas: add --no-durable")
    if not os.access(Path(options.output + ".json").parent, os.W_OK):
        parser.error(f"--output: cannot write {options.output}.json")
    return options


def measure(options: argparse.Namespace) -> int:
    hosts = Hosts(options.timeout)
    suite = Suite(hosts, options)
    results = suite.results
    try:
        with closing(hosts):
            hosts.connect(options.hosts, options.ssh, options.remote)
            suite.run()
    except (SuiteError, KeyboardInterrupt) as error:
        results["error"] = str(error) or "interrupted"
        print(f"coronet-bench: {results['error']}", file=sys.stderr)
    if results["latency"]:  # the steps before a failure are kept
        Path(options.output + ".json").write_text(json.dumps(results, indent=2) + "\n", "utf-8")
        Path(options.output + ".html").write_text(page.render(results), "utf-8")
        print(f"Wrote {options.output}.json and {options.output}.html")
        print(advice.text(results))
    return 1 if results["error"] else 0


def main(bench: str, *argv: str) -> int:
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        if len(argv) == 2 and argv[0] == "--agent":
            return host_agent.serve(Path(bench), float(argv[1]))
        return measure(parse(list(argv)))
    except OSError as error:
        print(f"coronet-bench: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
