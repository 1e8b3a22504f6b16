#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/compare without daemons: its parsers, its statistics, and the way of a result into the
manual's pages."""

import argparse
import contextlib
import io
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "perf/compare"))

import publish  # noqa: E402 (first, since it sets the path for the others)
import charts  # noqa: E402
import cpg_load  # noqa: E402
import driver  # noqa: E402
import results  # noqa: E402
import tables  # noqa: E402
import testbed  # noqa: E402
from results import SATURATED, Cell, Sheet, more_is_better, number  # noqa: E402
from section import CORONET, COROSYNC, P50, P99, Void  # noqa: E402
from sections import SECTIONS  # noqa: E402


def made_up_result():
    """Every figure that charts.py picks, with Coronet four times as good as the others."""
    found = {name: Sheet(machine="2 cores of X, Linux 1") for name in SECTIONS}
    for pair in charts.HEADLINE + charts.CONTESTED:
        ours, theirs = (49380, 12345) if more_is_better(pair.figure) else (20, 80)
        found[pair.section].add(pair.case, pair.system, {pair.figure: ours})
        found[pair.section].add(pair.case, pair.peer, {pair.figure: theirs})
    return found


class Parsers(unittest.TestCase):
    def test_datagrams_count_segments_and_leave_out_loopback(self):
        netstat = ("TcpExt: A\nTcpExt: 9\n"
                   "IpExt: InOctets InNoECTPkts InECT1Pkts InECT0Pkts InCEPkts\n"
                   "IpExt: 99999 100 1 2 4\n")
        dev = "Inter-| Receive\n face |bytes packets\n    lo: 700 7 0\n  eth0:9000 30 0\n"
        self.assertEqual(testbed.datagrams_received(netstat, dev), 100)

    def test_only_a_good_report_counts(self):
        def check(output):
            return cpg_load.checked_report("node 2", 1, output, "first\nlast words\n")

        self.assertTrue(check('a warning\n{\n"order_equal": true, "good": true}')["good"])
        for output, reason in (('{\n"order_equal": false, "good": false}', "different orders"),
                               ('{\n"order_equal": true, "good": false}', "node 2: messages lost"),
                               ('{\n"order_eq', "node 2: status 1: last words"),
                               ("", "last words")):
            self.assertRaisesRegex(Void, reason, check, output)


class CommandLine(unittest.TestCase):
    def run_with(self, *words, sheet=None):
        """The exit status, the sections that were started, and what went to standard error."""
        with mock.patch.object(sys, "argv", ["compare", "--build", str(ROOT), *words]), \
                mock.patch.object(driver, "measure", return_value=sheet or Sheet()) as measure, \
                contextlib.redirect_stdout(io.StringIO()), \
                contextlib.redirect_stderr(io.StringIO()) as errors:
            try:
                status = driver.main("", list(SECTIONS.values()))
            except SystemExit as ended:
                status = ended.code
        return status, [call.args[0].name for call in measure.call_args_list], errors.getvalue()

    def test_wrong_words_are_named(self):
        for words, said in ((["--sections", "speed"], "'speed' is none of default"),
                            (["--sections", "cmap", "--only", "aeron"], "'aeron' is none of"),
                            (["--aeron", "/nowhere"], "is no folder"),
                            (["--continue"], "needs --json")):
            status, started, errors = self.run_with(*words)
            self.assertEqual((status, started), (2, []))
            self.assertIn(said, errors)

    def test_a_broken_section_stops_no_other(self):
        status, started, _ = self.run_with("--sections", "cmap,load", sheet=Sheet(failed="crash"))
        self.assertEqual((status, started), (1, ["cmap", "load"]))

    def test_continue_measures_what_is_not_whole(self):
        with tempfile.TemporaryDirectory() as tmp:
            path = Path(tmp, "result.json")
            results.save(path, {"cmap": Sheet(notes=["kept"]), "load": Sheet(draft=["--quick"]),
                                "apis": Sheet(void={"case": {"cpg": "lost"}})})
            _, started, _ = self.run_with("--json", str(path), "--continue",
                                          "--sections", "cmap", "load", "apis", "nodes")
            self.assertEqual(started, ["load", "apis", "nodes"])
            self.assertEqual(results.load(path)["cmap"].notes, ["kept"])
            self.assertTrue(all(sheet.whole for sheet in results.load(path).values()))


class Statistics(unittest.TestCase):
    def test_datagrams_of_joining_and_leaving_are_subtracted(self):
        wire = [1000]

        def send(single):
            messages = 1 if single else 101
            wire[0] += 50 + 3 * messages
            return {"sent": {"messages": messages}, "latency_ns": {"p50": 1500, "p99": 2000}}

        case = cpg_load.InFlight("own", datagrams=True)
        self.assertEqual(cpg_load.in_flight_figures(case, lambda: wire[0], send),
                         {P50: 1.5, P99: 2, cpg_load.DATAGRAMS: 3})

    def test_median_needs_most_turns_unsaturated_and_none_void(self):
        cells = Cell([9, 9, SATURATED, 9, 1]), Cell([1, SATURATED]), Cell([1], void=True), Cell()
        self.assertEqual(list(map(str, cells)), ["9", "saturated", "void", ""])

    def test_a_spread_above_15_percent_is_marked(self):
        for samples, text in (([100, 110, 96], "100"), ([100, 110, 94], "100†"), ([100], "100"),
                              ([1, 96, 100, 110, 900], "100"), ([90, 94, 100, 110, 111], "100†")):
            self.assertEqual(str(Cell(samples)), text)

    def test_numbers_have_three_digits(self):
        self.assertEqual([number(x) for x in (0.12345, 99.96, 999.9, 1234567)],
                         ["0.123", "100", "1,000", "1,230,000"])

    def test_the_file_keeps_saturated_and_void_turns(self):
        sheet = Sheet()
        for value in (1.5, SATURATED, 2):
            sheet.add("case", CORONET, {P50: value})
        sheet.add_void("case", COROSYNC, "lost")
        with tempfile.TemporaryDirectory() as tmp:
            path = Path(tmp, "result.json")
            results.save(path, {"load": sheet})
            self.assertIn("[1.5, null, 2]", path.read_text(encoding="utf-8"))
            self.assertEqual(results.load(path), {"load": sheet})


class Publishing(unittest.TestCase):
    def setUp(self):
        self.tree = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.tree)
        (self.tree / "perf/results").mkdir(parents=True)
        shutil.copy(ROOT / "README.md", self.tree)

    def store_and_publish(self, found):
        results.save(self.tree / publish.RESULT, found)
        publish.publish(self.tree, draft=False)

    def text(self, name):
        return (self.tree / name).read_text(encoding="utf-8")

    def test_figures_reach_pages_and_plots(self):
        found = made_up_result()
        found["nodes"].add("16 nodes", CORONET, {P50: 20})
        found["nodes"].add_void("16 nodes", COROSYNC, "messages lost")
        found["load"].add("1,000 msg/s", COROSYNC, {P50: SATURATED, P99: SATURATED})
        found["load"].add("1,000 msg/s", CORONET, {P50: 20, P99: 30})
        found["rdma"] = Sheet(machine="another", commit="0123abcd", skipped="there is no guest")
        self.store_and_publish(found)
        for part in ("| 49,400 msg/s | Corosync: 12,300 msg/s | 4.0× faster |",
                     "2 cores of X. ", "## Using it"):
            self.assertIn(part, self.text("README.md"))
        for part in ("| 16 nodes, p50 [us] | void | 20 |  |",
                     "| 1,000 msg/s, p50 / p99 [us] | saturated | 20 / 30 |  |",
                     "| Coronet, daemon | 20 / - |", "`coronet init` | 80 / 20 |",
                     "Not measured: there is no guest.", "| `rdma` | 0123abcd | another |"):
            self.assertIn(part, self.text(publish.PAGE) + self.text(publish.FURTHER))
        plot = ElementTree.fromstring(self.text("docs/img/headline.svg"))
        _, theirs, ours, *_ = (float(rect.get("width")) for rect in plot.findall("{*}rect"))
        self.assertAlmostEqual(ours / theirs, 4, places=2)  # the first pair is a rate

    def test_a_loss_is_called_one(self):
        found = made_up_result()
        found["durable"].samples["one in flight"]["libraft"][P50] = [16]
        self.store_and_publish(found)
        self.assertIn("| 20 µs | libraft: 16 µs | 1.25× **slower** |", self.text("README.md"))
        self.assertIn("| 1.25× worse / 4.0× better |", self.text(publish.PAGE))
        self.assertRegex(charts.peers_ahead(found), r"^(- libraft .* 1.25× faster .*\n?){2}$")

    def test_a_tie_is_called_one(self):
        self.assertEqual([tables.verdict(ratio) for ratio in (0.997, 1, 1.01)],
                         ["equal", "equal", "1.01× better"])

    def test_one_commit_needs_no_table(self):
        found = {name: Sheet(machine="X", commit="0123abcd") for name in ("cmap", "load")}
        self.assertEqual(publish.origins(found), "All figures are of commit 0123abcd, on X.")

    def test_a_section_that_has_not_run_leaves_no_stub(self):
        found = made_up_result()
        del found["misbehaving"]
        self.store_and_publish(found)
        self.assertNotIn("misbehaving", self.text(publish.FURTHER))
        self.assertIn("Soaks", self.text(publish.FURTHER))
        del found["soak"], found["alarms"]
        self.store_and_publish(found)
        self.assertNotIn("Soaks", self.text(publish.FURTHER))

    def test_the_pages_have_each_section_once(self):
        template = publish.template(publish.PAGE) + publish.template(publish.FURTHER)
        self.assertEqual([name for name in SECTIONS if template.count(f"{{{{{name}}}}}") != 1], [])

    def test_a_partial_or_shortened_run_changes_nothing(self):
        found = made_up_result()
        found["load"].draft = ["--quick"]
        self.assertRaisesRegex(ValueError, "load was measured with --quick",
                               self.store_and_publish, found)
        del found["cmap"]
        self.assertRaisesRegex(ValueError, "lacks cmap", self.store_and_publish, found)
        self.assertEqual(self.text("README.md"), (ROOT / "README.md").read_text(encoding="utf-8"))
        self.assertFalse((self.tree / "docs").exists())

    @unittest.skipUnless((ROOT / publish.RESULT).exists(), "no result is stored")
    def test_the_manual_shows_the_stored_result(self):
        found = results.load(ROOT / publish.RESULT)
        publish.require_whole(found)
        for name, text in publish.pages(ROOT, found).items():
            self.assertEqual(text, (ROOT / name).read_text(encoding="utf-8"), "run publish.py")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", help="not used")
    parser.add_argument("--full", action="store_true", help="not used")
    parser.parse_args()
    unittest.main(argv=sys.argv[:1])
