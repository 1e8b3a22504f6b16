#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/compare without daemons: its parsers, its statistics, and the way of a result into the
manual's pages."""

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "perf/compare"))

import cases  # noqa: E402
import contenders  # noqa: E402
import summary  # noqa: E402
import testbed  # noqa: E402
from results import CORONET, COROSYNC, SATURATED, Row, Table, number  # noqa: E402

PAGES = ("README.md", "docs/performance.md")


def made_up_table():
    """Every row, with Coronet four times as good as Corosync."""
    table = Table()
    for stage in cases.stages(cases.SECTIONS):
        for section, case in stage.cases:
            for figure, unit in case.units().items():
                row = table.row(section, cases.row_name(case, figure), unit)
                row.samples[CORONET] = [49380 if row.higher_is_better else 20]
                if case != cases.SAFE:
                    row.samples[COROSYNC] = [12345 if row.higher_is_better else 80]
    return table


class Parsers(unittest.TestCase):
    def test_datagrams_count_segments_and_leave_out_loopback(self):
        netstat = ("TcpExt: A\nTcpExt: 9\n"
                   "IpExt: InOctets InNoECTPkts InECT1Pkts InECT0Pkts InCEPkts\n"
                   "IpExt: 99999 100 1 2 4\n")
        dev = "Inter-| Receive\n face |bytes packets\n    lo: 700 7 0\n  eth0:9000 30 0\n"
        self.assertEqual(testbed.datagrams_received(netstat, dev), 100)

    def test_only_a_good_report_counts(self):
        def check(output):
            return contenders.checked_report("node 2", 1, output, "first\nlast words\n")

        self.assertTrue(check('a warning\n{\n"order_equal": true, "good": true}')["good"])
        for output, reason in (('{\n"order_equal": false, "good": false}', "different orders"),
                               ('{\n"order_equal": true, "good": false}', "node 2: messages lost"),
                               ('{\n"order_eq', "node 2: status 1: last words"),
                               ("", "last words")):
            self.assertRaisesRegex(contenders.Void, reason, check, output)

    def test_selection_keeps_only_the_stages_needed(self):
        self.assertEqual([(s.nodes, s.sched_rr) for s in cases.stages(["no-rr"])], [(3, False)])
        self.assertEqual([s.cases for s in cases.stages(cases.SECTIONS, "1 KB, three")],
                         [[("throughput", cases.three_senders("1 KB"))]])
        self.assertEqual(cases.stages(["load"], "1 KB"), [])

    def test_wrong_command_lines_are_named(self):
        for words, said in ((["--sections", "speed"], "'speed' is none of latency"),
                            (["--only", "baseline"], "needs --baseline"),
                            (["--rows", "no such"], "contains 'no such'")):
            done = subprocess.run([ROOT / "perf/compare/compare", *words], capture_output=True,
                                  text=True, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(said, done.stderr)


class Statistics(unittest.TestCase):
    def test_datagrams_of_joining_and_leaving_are_subtracted(self):
        wire = [1000]

        def run(single):
            messages = 1 if single else 101
            wire[0] += 50 + 3 * messages
            return {"sent": {"messages": messages},
                    "latency_ns": {"p50": 1500, "p99": 2000, "p99_9": 3000}}

        self.assertEqual(contenders.in_flight_figures(cases.OWN, lambda: wire[0], run),
                         {"p50": 1.5, "p99": 2, "p99.9": 3, "datagrams": 3})

    def test_median_needs_most_turns_unsaturated_and_none_void(self):
        row = Row("load", "x", "us", {"a": [9, SATURATED, 1], "b": [1, SATURATED], "c": [1]},
                  {"c": ["lost"]})
        self.assertEqual([row.cell(s) for s in "abcd"], ["9", "saturated", "void", ""])
        self.assertIsNone(row.ratio("a", "c"))

    def test_numbers_have_three_digits(self):
        self.assertEqual([number(x) for x in (0.12345, 99.96, 999.9, 1234567)],
                         ["0.123", "100", "1,000", "1,230,000"])

    def test_json_keeps_saturated_and_void_turns(self):
        table = Table()
        row = table.row("load", "x", "us")
        row.samples[CORONET], row.void[COROSYNC] = [1.5, SATURATED], ["lost"]
        text = json.dumps(table.to_json(), allow_nan=False)
        self.assertEqual(Table.from_json(json.loads(text)).rows, table.rows)

    def test_key_figures_are_shares_of_the_right_row(self):
        table = made_up_table()
        table.rows[cases.row_name(cases.SAFE, "p50")].samples[CORONET] = [60]
        text = summary.text(table)
        self.assertRegex(text, r"own delivery, p50 +Corosync +0.25 +<= 0.25 +met")
        self.assertRegex(text, r"against AGREED +Corosync +0.75 +<= 0.7 +missed")
        self.assertRegex(text, r"64 B, one sender, alone +Corosync +4 +>= 30 +missed")
        self.assertNotIn("baseline", text)


class Publishing(unittest.TestCase):
    def setUp(self):
        self.tree = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.tree)
        (self.tree / "docs").mkdir()
        (self.tree / "perf/results").mkdir(parents=True)
        for page in PAGES:
            shutil.copy(ROOT / page, self.tree / page)

    def publish(self, table=None):
        """Runs publish.py on the copies. Returns its outcome and the pages' texts."""
        if table:
            result = {"options": ["--runs", "1"], "header": "a made-up machine",
                      "machine": {"cores": 2, "processor": "X"}, "rows": table.to_json()}
            (self.tree / "perf/results/performance.json").write_text(json.dumps(result), "utf-8")
        done = subprocess.run([ROOT / "perf/compare/publish.py", "--root", self.tree],
                              capture_output=True, text=True, check=False)
        return done, [(self.tree / page).read_text(encoding="utf-8") for page in PAGES]

    def assert_unchanged(self, pages):
        self.assertEqual(pages, [(ROOT / page).read_text(encoding="utf-8") for page in PAGES])

    def test_figures_reach_pages_and_plots(self):
        table = made_up_table()
        table.rows["8 KB, three senders, sum"].void[COROSYNC] = ["messages lost"]
        for figure in ("p50", "p99"):
            table.rows[f"64 B at 1,000,000 msg/s: {figure}"].samples[COROSYNC] = [SATURATED]
        done, (readme, page) = self.publish(table)
        self.assertEqual(done.returncode, 0, done.stderr)
        for part in ("one sender [msg/s] | 12,300 | 49,400 | 4.0 |", "[us] | 80 | 20 | 4.0 |",
                     "## Using it"):
            self.assertIn(part, readme)
        for part in ("| 8 KB, three senders, sum [MB/s] | void | 49,400 |  |",
                     "| own delivery | 80 / 80 | 20 / 20 | 4.0 / 4.0 |",
                     "| 1,000,000 msg/s | saturated | 20 / 20 |  |",
                     "compare --runs 1 --json", "a made-up machine"):
            self.assertIn(part, page)
        plots = {path.stem: ElementTree.parse(path) for path in self.tree.glob("docs/img/*.svg")}
        # Two panels of two lines each, less the void and the saturated points.
        self.assertEqual({name: len(svg.findall("{*}circle")) for name, svg in plots.items()},
                         {"latency": 0, "load": 4 * 7 - 2, "nodes": 4 * 4, "throughput": 4 * 5 - 1})
        _, theirs, ours, *_ = (float(r.get("width")) for r in plots["latency"].findall("{*}rect"))
        self.assertAlmostEqual(theirs / ours, 4, places=2)

    def test_incomplete_result_changes_nothing(self):
        table = made_up_table()
        del table.rows["1 MB, three senders, sum"]
        done, pages = self.publish(table)
        self.assertEqual(done.returncode, 1)
        self.assertIn("no row '1 MB, three senders, sum'", done.stderr)
        self.assert_unchanged(pages)

    def test_the_manual_shows_the_stored_result(self):
        for result in ("performance.json", "performance-knet.json", "failover.json"):
            shutil.copy(ROOT / "perf/results" / result, self.tree / "perf/results")
        done, pages = self.publish()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assert_unchanged(pages)
        for plot in self.tree.glob("docs/img/*.svg"):
            self.assertEqual(plot.read_bytes(), (ROOT / "docs/img" / plot.name).read_bytes())


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", help="not used")
    parser.add_argument("--full", action="store_true", help="not used")
    parser.parse_args()
    unittest.main(argv=sys.argv[:1])
