#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The published pages compare like with like: both of Coronet's devices beside Aeron, and Corosync
with its shortest working token timeout. Starts no daemon.

Called by tests/run --full: test_like_beside_like.py --build DIR [--full].
"""

import argparse
import sys
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "perf/compare"))

import publish  # noqa: E402 (first, since it sets the path for the others)
import ahead  # noqa: E402
import charts  # noqa: E402
import shortest_token  # noqa: E402
from charts import Pair  # noqa: E402
from results import Results, Sheet  # noqa: E402
from section import COROSYNC, P50, P99, Run  # noqa: E402
from sections import SECTIONS, failover  # noqa: E402
from shortest_token import TOKEN, TUNED  # noqa: E402


class Pages(unittest.TestCase):
    def setUp(self) -> None:
        self.found: Results = {name: Sheet(machine="X") for name in SECTIONS}

    def add(self, pair: Pair, theirs: float, ours: float) -> None:
        for system, value in (pair.other, theirs), (pair.system, ours):
            self.found[pair.section].add(pair.case, system, {pair.figure: value})

    def page(self, name: str) -> str:
        return publish.pages(ROOT, self.found)[name]

    def test_each_device_has_its_verdict_for_safe_and_confirmed_messages(self) -> None:
        for case, aeron in (charts.SAFE.case, 10), (f"{charts.SAFE.case}, confirmed", 20):
            for system, p50 in ("aeron", aeron), ("sockets", 30), ("xdp", 5):
                self.found["arrivals"].add(case, system, {P50: p50, P99: 99})
        self.assertIn("SAFE | 10/99 | 30/99 (3.0× **slower**) | 5/99 (2.0× faster) |",
                      self.page(publish.PAGE))
        self.assertIn("confirmed | 20/99 | 30/99 (1.5× **slower**) | 5/99 (4.0× faster) |",
                      self.page(publish.PAGE))

    def test_the_readme_has_a_loss_on_equal_sockets(self) -> None:
        self.add(Pair("", "", "arrivals", "5,000 / 5,000", P50, "aeron", "sockets"), 10, 20)
        self.assertIn("on sockets | 10 µs | 20 µs | 2.0× **slower** |", self.page("README.md"))

    def test_tuned_corosync_stands_beside_its_defaults(self) -> None:
        self.assertIn("Corosync tuned | not measured |", self.page(publish.PAGE))
        self.add(charts.KILL, 8000, 5)
        self.found["failover"].add(charts.KILL.case, TUNED, {failover.PAUSE: 88, TOKEN: 40})
        self.add(charts.SILENCE_TUNED, 80, 100)
        self.assertIn("fast failover | 88 ms | 5 ms |", self.page("README.md"))
        self.assertIn("(`token: 40`) | 88 ms | 5 ms |", self.page(publish.PAGE))
        self.assertEqual(self.page(publish.PAGE).count("80 ms | 100 ms |"), 1)

    def test_a_loss_names_its_conditions(self) -> None:
        for case, ours in ("20 of 1 MB a second, own host", 2500), ("a flood, other host", 200):
            self.add(Pair("", "", "sharing-hot", case, P99, "aeron", "sockets"), 100, ours)
        self.assertEqual(ahead.others_ahead(self.found).splitlines()[2:], [
            "| p99 beside 1 MB messages from the same host, sockets | Aeron: 100 µs | 2,500 µs |"])


class Search(unittest.TestCase):
    def search(self, shortest_ms: int) -> Sheet:
        """The sheet of a machine on which shorter timeouts cause a false change."""
        def trials(_run: Run, _cases: object, _titles: object, token_ms: int) -> Sheet:
            sheet = Sheet()
            sheet.add("kill", TUNED, {TOKEN: token_ms})
            if token_ms < shortest_ms:
                sheet.add_void("kill", TUNED, shortest_token.FALSE_CHANGE)
            return sheet

        run = Run(mock.Mock(only=None, rows=""), Sheet())
        with mock.patch.object(shortest_token, "trials", trials), \
                mock.patch.object(Run, "daemons", return_value={COROSYNC: None}):
            shortest_token.measure(run, {"kill": False}, {})
        return run.sheet

    def test_only_the_first_timeout_without_a_false_change_counts(self) -> None:
        sheet = self.search(50)
        self.assertEqual(sheet.cell("kill", TUNED, TOKEN).samples, [50])
        self.assertTrue(sheet.sound)
        self.assertRegex(sheet.notes[0], "`token: 50`.*`hold: 30`.*35, 40 ms failed")

    def test_the_case_is_void_if_no_timeout_works(self) -> None:
        self.assertEqual(str(self.search(10000).cell("kill", TUNED, TOKEN)), "void")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", help="not used")
    parser.add_argument("--full", action="store_true", help="not used")
    parser.parse_args()
    unittest.main(argv=sys.argv[:1])
