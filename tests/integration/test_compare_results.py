#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/compare without daemons: its parsers, its statistics, and the way of a result into the
manual's pages."""

import argparse
import contextlib
import io
import re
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
import ahead  # noqa: E402
import charts  # noqa: E402
import cpg_load  # noqa: E402
import driver  # noqa: E402
import headline  # noqa: E402
import results  # noqa: E402
import summary  # noqa: E402
import tables  # noqa: E402
import testbed  # noqa: E402
from results import SATURATED, Cell, Sheet, more_is_better, number  # noqa: E402
from section import BASELINE, CORONET, COROSYNC, NO_FAULT, P50, P99, Run, Void  # noqa: E402
from sections import SECTIONS, arrivals  # noqa: E402


def made_up_result():
    """Every figure that the short tables pick, with Coronet four times as good as the others."""
    found = {name: Sheet(machine="2 cores of X, Linux 1") for name in SECTIONS}
    for pair in dict.fromkeys((*ahead.CONTESTED, *sorted(summary.STATED, key=repr))):
        ours, theirs = (49380, 12345) if more_is_better(pair.figure) else (20, 80)
        found[pair.section].add(pair.case, pair.system, {pair.figure: ours})
        found[pair.section].add(pair.case, pair.other, {pair.figure: theirs})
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
                            (["--rates", "0/0"], "one host must send"),
                            (["--rates", "5000"], "is not like 200/0"),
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
                              ([1, 2, 96, 99, 100, 101, 110, 800, 900], "100"),
                              ([1, 96, 100, 110, 900], "100"), ([90, 94, 100, 110, 111], "100†")):
            self.assertEqual(str(Cell(samples)), text)

    def test_numbers_have_two_digits(self):
        self.assertEqual([number(x) for x in (0.12345, 98.3, 99.96, 745.5, 1234567)],
                         ["0.12", "98", "100", "750", "1,200,000"])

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


def sheet_of(figure: str, cases: dict[str, dict[str, float]], stall_ms: float = 0) -> Sheet:
    """One trial of each system in each case."""
    sheet = Sheet(stalls={"longest_ms": stall_ms})
    for case, systems in cases.items():
        for system, value in systems.items():
            sheet.add(case, system, {figure: value})
    return sheet


class Noise(unittest.TestCase):
    def test_no_ratio_within_the_spread(self) -> None:
        for ours, theirs, said in (
                ([99, 100, 101], [109, 110, 111], "1.1× better"),
                ([109, 110, 111], [99, 100, 101], "1.1× worse"),
                ([99, 100, 101], [98, 300, 301], tables.TIE),  # each has won a turn
                ([100] * 5, [80, 120, 121, 122, 150], tables.TIE),  # also among five
                ([70, 100, 110], [119, 120, 121], tables.TIE),  # from 1.1× to 1.7×
                ([10, 10, 10], [20, 30, 900], "3.0× better"),  # each turn is won by far
                ([10, 0, 10], [20, 20, SATURATED], ""),
                ([10, 10, 10], [20, 30, SATURATED], "3.0× better"),
                ([100, 100], [102, 102], tables.TIE),  # it would read 1.0×
                ([100], [114], tables.TIE), ([100], [120], "1.2× better"),
                ([10], [99.9], "10× better"), ([10], [538], "54× better"),
                ([0], [5], ""), ([SATURATED], [5], "")):
            self.assertEqual(tables.verdict(Cell(ours), Cell(theirs), P50), said, (ours, theirs))

    def test_a_drift_hides_no_lead_in_each_of_nine_turns(self) -> None:
        theirs = [100, 400, 200, 800, 300, 600, 500, 900, 700]
        ours = [ratio * sample for ratio, sample in zip([1.05, 1.3, 2] * 3, theirs)]
        self.assertEqual(tables.verdict(Cell(ours), Cell(theirs), P50), "1.3× worse")
        self.assertEqual(tables.verdict(Cell([99, *ours[1:]]), Cell(theirs), P50), tables.TIE)
        self.assertEqual(tables.verdict(Cell(ours[:6]), Cell(theirs[:6]), P50), tables.TIE)

    def test_turns_that_only_one_system_has_had_give_no_ratio(self) -> None:
        self.assertEqual(tables.verdict(Cell([20, 40]), Cell([10, 20, 90, 90, 90]), "[MB/s]"),
                         "2.0× better")

    def test_no_ratio_of_a_timeout_to_a_notification(self) -> None:
        for figure in ("[ms]", "longest pause [ms]", "delay [ms]"):
            self.assertEqual(tables.verdict(Cell([5]), Cell([8000]), figure), "")
        self.assertIn("failover | 80 ms | 20 ms |  |", headline.table(made_up_result()))

    def test_a_pause_no_longer_than_a_stall_is_noise(self) -> None:
        sheet = sheet_of("delay [ms]", {"cut": {"etcd": 3, CORONET: 0.24},
                                        "hang": {"etcd": 1590, CORONET: 19.5}}, 19.5)
        self.assertEqual(tables.published(SECTIONS["majority"], sheet), (
            [["", "etcd", "Coronet"], ["hang, delay [ms]", "1,600", "not measurable"]],
            ["A pause of up to 20 ms is not measurable here.",
             "These cases caused no measurable pause: cut."]))

    def test_so_is_one_no_longer_than_without_a_fault(self) -> None:
        sheet = sheet_of("[ms]", {NO_FAULT: {CORONET: 22}, "stop": {CORONET: 21},
                                  "silence": {CORONET: 23}}, 5)
        self.assertEqual(tables.published(SECTIONS["leader"], sheet), (
            [["", "Coronet, short patience"], ["silence [ms]", "23"]],
            ["A pause of up to 22 ms is not measurable here.",
             "These cases caused no measurable pause: stop."]))

    def test_other_figures_are_not(self) -> None:
        for name, figure in (("majority", "catches up [s]"), ("recovery", "[ms]")):
            sheet = sheet_of(figure, {"case": {CORONET: 5}}, 99)
            table, said = tables.published(SECTIONS[name], sheet)
            self.assertEqual((table[1][1], said), ("5", []))

    def test_a_figure_that_never_differs_becomes_a_sentence(self) -> None:
        sheet = sheet_of("longest pause [ms]", {"a": {CORONET: 4}, "b": {CORONET: 5},
                                                "c": {CORONET: 6}})
        for case in "abc":
            sheet.add(case, CORONET, {"changes": 1})
        table, said = tables.published(SECTIONS["kills"], sheet)
        self.assertEqual((table[0], said),
                         (["", "longest pause [ms]"], ["Changes: 1 in each case."]))
        sheet.add("c", CORONET, {"changes": 2})
        self.assertIn("changes", tables.published(SECTIONS["kills"], sheet)[0][0])

    def test_a_control_and_the_baseline_get_no_column(self) -> None:
        sheet = sheet_of(P50, {"one": {"own": 100, BASELINE: 300, CORONET: 150}})
        self.assertEqual(tables.published(SECTIONS["service"], sheet)[0],
                         [["", "Coronet", "against the own write"],
                          ["one, p50 [us]", "150", "1.5× worse"]])
        self.assertIn("baseline", tables.cells(SECTIONS["service"], sheet)[0])

    def test_nor_does_a_variant_of_the_baseline(self) -> None:
        for name, system in (("sharing", CORONET), ("sharing-rates", CORONET),
                             ("sharing-hot", "xdp")):
            alone, beside = (sheet_of(P50, dict.fromkeys("abc", {system: 1, **more}))
                             for more in ({}, {BASELINE: 2, "fixed": 3}))
            self.assertEqual(tables.published(SECTIONS[name], alone),
                             tables.published(SECTIONS[name], beside))

    def test_others_are_ahead_only_beyond_the_spread_and_the_furthest_is_first(self) -> None:
        found = made_up_result()
        found["answer"].samples["round trip"]["aeron"] = {P50: [19], P99: [10]}
        found["leader"].samples["its host falls silent"]["etcd"]["[ms]"] = [5]
        found["answer"].samples["round trip"]["aeron-driver"] = {P50: [15]}
        first, second, third = ahead.others_ahead(found).splitlines()[2:]
        self.assertIn("| etcd: 5 ms | 20 ms |", first)
        self.assertIn("p99, embedded, sockets | Aeron: 10 µs | 20 µs |", second)
        self.assertIn("sleeping daemon | Aeron: 15 µs | 20 µs |", third)
        self.assertEqual(re.findall(r"\| (\d+ .s) \| 20 .s", headline.table(found)),
                         ["80 µs", "80 ms", "80 ms", *["80 µs"] * 3, "10 µs", "80 µs", "80 µs",
                          "5 ms"])

    def test_one_stall_of_a_rival_does_not_hide_its_large_lead(self) -> None:
        found = made_up_result()
        row = found["answer"].samples["round trip"]
        row["embedded"][P99] = [50] * 5
        for theirs, listed in ([10, 10, 10, 10, 99], True), ([10, 10, 10, 99, 99], False):
            row["aeron"][P99] = theirs
            self.assertEqual("Aeron: 10 µs" in ahead.others_ahead(found), listed)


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
        found["arrivals"].samples["50,000 / 50,000"]["sockets"][P50] = [90]
        found["arrivals"].samples["50,000 / 50,000"]["xdp"][P99] = [300]
        found["latency"].samples[charts.ROUND_TRIP.case][COROSYNC][P50] = [30]
        del found["arrivals"].samples["5,000 / 5,000"]["sockets"]
        found["rdma-daemons"] = Sheet(skipped="there is no guest")
        self.store_and_publish(found)
        for part in ("| round trip of 64 bytes | 80 µs | 20 µs | 4.0× faster |",
                     "| 12,000 msg/s | 49,000 msg/s | 4.0× faster |", "| 12,000/s | 49,000/s |",
                     "share 2 cores of X.\n", "## Limits"):
            self.assertIn(part, self.text("README.md"))
        for part in ("`udpu` | 30 µs | 20 µs | 1.5× faster |",
                     "each | 80/80 | 90/20 (no clear difference) | 20/300 (4.0× faster) |",
                     "5,000/s each | 80/80 | not measured |"):
            self.assertIn(part, self.text(publish.PAGE))
        for part in ("| 16 nodes, p50 [us] | void | 20 |  |",
                     "| 1,000 msg/s, p50 / p99 [us] | saturated | 20 / 30 |\n",
                     "| Coronet, daemon | 20 / - |", "`coronet init` | 80 / 80 / 20 |",
                     "Not measured: there is no guest."):
            self.assertIn(part, self.text(publish.PAGE) + self.text(publish.FURTHER))
        plot = ElementTree.fromstring(self.text("docs/img/aeron.svg"))
        _, theirs, ours, *_ = (float(rect.get("width")) for rect in plot.findall("{*}rect"))
        self.assertAlmostEqual(ours / theirs, 4, places=2)

    def test_bars_leave_room_for_long_labels(self):
        bar = charts.bar(charts.SERIES[CORONET], 1200000, "[msg/s]")
        plot = ElementTree.fromstring(charts.plot.bars("", "", {("n" * 30, ""): [bar]}))
        self.assertGreater(float(plot.findall("{*}rect")[1].get("x")), 24 + 30 * 8)
        label = plot.findall("{*}text")[-1]
        self.assertLess(float(label.get("x")) + len(label.text) * 8, float(plot.get("width")))

    def test_the_readme_is_short_and_has_no_footnotes_or_gaps(self):
        self.assertLessEqual(len(self.text("README.md").split()), 900)
        self.assertNotRegex(self.text("README.md"), "†|not measured")

    def test_the_main_page_is_short_and_has_no_footnotes(self) -> None:
        page = (ROOT / publish.PAGE).read_text(encoding="utf-8")
        self.assertLessEqual(len(page.split()), 1332)
        self.assertNotRegex(page, r"†|void|\|  \|")

    def test_a_table_must_name_its_nodes(self) -> None:
        found = made_up_result()
        self.assertIn("| two nodes | Corosync |",
                      publish.table_block("default: two nodes", found, set()))
        self.assertRaisesRegex(ValueError, "nodes of the table default",
                               publish.table_block, "default", found, set())

    def test_every_ratio_is_the_median_of_the_turns_ratios(self) -> None:
        """The turns give 3.0, 2.5 and 3.1. The medians, 250 and 100, would give 2.5."""
        found, slow, fast = made_up_result(), [240, 250, 341], [80, 100, 110]
        found["default"].samples[charts.ROUND_TRIP.case] = {COROSYNC: {P50: slow},
                                                            CORONET: {P50: fast}}
        found["durable"].samples["one in flight"] = {"libraft": {P50: fast}, CORONET: {P50: slow}}
        self.store_and_publish(found)
        for page in "README.md", publish.PAGE:
            self.assertIn("| 250 µs | 100 µs | 3.0× faster |", self.text(page))
            self.assertEqual(self.text(page).count("100 µs | 250 µs | 3.0× **slower** |"), 1)
        self.assertIn("3.0× better", self.text(publish.FURTHER))
        found["default"].stalls = {"longest_ms": 0}
        with contextlib.redirect_stdout(io.StringIO()) as terminal:
            driver.show(SECTIONS["default"], found["default"])
        self.assertIn("3.0× better", terminal.getvalue())

    def test_a_shared_ring_shows_its_gain_and_its_cost(self) -> None:
        found = made_up_result()
        for name, case, other in (("sharing", charts.SHARED.case, COROSYNC),
                                  ("sharing-hot", "a flood, other host", "aeron")):
            found[name].samples[case][other]["the flood [MB/s]"] = [2 * 49380]
        self.store_and_publish(found)
        self.assertRegex(self.text("README.md"), r"beside bulk data.* 80 ms \| 20 ms \| 4.0× fast")
        self.assertEqual(len(re.findall(r"rate of .* 99,000 MB/s \| 49,000",
                                        self.text("README.md"))), 2)
        self.assertEqual(self.text(publish.PAGE).count("49,000 MB/s | 2.0× **slower**"), 2)

    def test_a_loss_is_called_one(self):
        found = made_up_result()
        found["durable"].samples["one in flight"]["libraft"][P50] = [12.5]
        found["arrivals"].samples["5,000 / 5,000"]["aeron"][P50] = [12.5]
        self.store_and_publish(found)
        self.assertEqual(self.text("README.md").count("| 12 µs | 20 µs | 1.6× **slower** |"), 3)
        self.assertIn("| 20/20 (1.6× **slower**) |", self.text(publish.PAGE))
        self.assertIn("| 1.6× worse / 4.0× better |", self.text(publish.FURTHER))
        self.assertEqual((len(ahead.losses(found)), ahead.others_ahead(found)), (4, ""),
                         "the page states each of these losses in another table")

    def test_arrivals_fill_their_table_with_multiples_within_each_turn(self):
        found = made_up_result()
        found["arrivals"].samples.clear()
        run = Run(mock.Mock(), found["arrivals"])
        for aeron, ours in (10, 5), (40, 30), (20, 40):
            arrivals.record(run, arrivals.ROWS[0], {"aeron": {P50: aeron, P99: 100},
                                                    "xdp": {P50: ours, P99: 100},
                                                    "baseline-xdp": {P50: 1, P99: 1}})
        self.store_and_publish(found)
        self.assertIn("| 10,000 / 0, p50 / p99 [× Aeron's] |  | 0.75† / 1 |\n",
                      self.text(publish.FURTHER))

    def test_a_result_of_two_machines_changes_nothing(self):
        found = made_up_result()
        found["cmap"].machine = "2 cores of Y, Linux 1"
        self.assertRaisesRegex(ValueError, "one machine, but .* cmap ran on 2 cores of Y",
                               self.store_and_publish, found)
        self.assertEqual(self.text("README.md"), (ROOT / "README.md").read_text(encoding="utf-8"))
        self.assertFalse((self.tree / "docs").exists())

    def test_a_section_that_has_not_run_leaves_no_stub(self):
        found = made_up_result()
        del found["misbehaving"]
        self.store_and_publish(found)
        self.assertNotIn("misbehaving", self.text(publish.FURTHER))
        self.assertIn("Soaks", self.text(publish.FURTHER))
        del found["soak"], found["alarms"]
        self.store_and_publish(found)
        self.assertNotIn("Soaks", self.text(publish.FURTHER))
        del found["apis"], found["neighbours"], found["pinned"]
        self.assertNotIn("\n## Clients", publish.pages(self.tree, found)[publish.FURTHER])

    def test_the_pages_have_each_section_once(self):
        template = "".join(map(publish.template, publish.PAGES))
        self.assertEqual([name for name in SECTIONS if template.count(f"{{{{{name}: ") != 1], [])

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
