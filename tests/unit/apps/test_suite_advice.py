#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The advice of `coronet-bench suite`, from doctors and hosts that are fakes."""
import argparse
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "apps/bench/suite"))

import advice  # noqa: E402
import page  # noqa: E402
from steps import Suite, SuiteError  # noqa: E402

CURRENT = {"version": "Coronet 1.0.0", "can_advise": True}


class Hosts:
    def __init__(self, answers):
        self.answers = answers

    def ask(self, requests):
        return {name: self.answers[name] for name in requests}


def suite_of(hosts, answers):
    return Suite(Hosts(answers), argparse.Namespace(
        hosts=list(hosts), **dict.fromkeys(("duration", "api", "spin", "rates", "sizes", "dir",
                                            "timeout"))))


def results_of(hosts, answers):
    suite = suite_of(hosts, answers)
    suite.results["hosts"] = hosts
    suite.ask_doctors()
    return suite.results


def finding(kind, setting="`a: <b>`"):
    return {"kind": kind, "seen": "seen", "setting": setting, "price": "price"}


class Advice(unittest.TestCase):
    def test_tuned_cluster_gets_no_advice(self):
        results = results_of(dict.fromkeys("ab", CURRENT), dict.fromkeys("ab", {"advice": []}))
        self.assertEqual(advice.paragraphs(results), [["Nothing was found missing on a, b."]])

    def test_corosync_is_neither_asked_nor_called_tuned(self):
        results = results_of({"a": {"version": "Corosync 3.1.7"}, "b": CURRENT},
                             {"b": {"advice": []}})
        self.assertEqual(advice.paragraphs(results),
                         [["Nothing was found missing on b."],
                          ["Not checked: a (it runs Corosync)."]])

    def test_host_that_is_too_old_is_refused(self):
        host = dict.fromkeys(("node", "version", "transport", "driver", "pages"), "?")
        suite = suite_of("ab", {})
        suite.describe = lambda: {"a": host | CURRENT, "b": host}
        with self.assertRaisesRegex(SuiteError, "b: its coronet-bench is older than 0.9.0"):
            suite.prepare()

    def test_only_equal_findings_are_merged(self):
        results = results_of(dict.fromkeys("ab", CURRENT), {
            "a": {"advice": [finding("future"), finding("gcm"), finding("hugepages")]},
            "b": {"advice": [finding("polling"), finding("gcm"), finding("hugepages", "more")]}})
        self.assertEqual([(row["kind"], "".join(row["hosts"])) for row in results["advice"]],
                         [("polling", "b"), ("gcm", "ab"), ("hugepages", "a"), ("hugepages", "b"),
                          ("future", "a")])
        self.assertIn("<code>a: &lt;b&gt;</code>", page.advice_section(results))

    def test_doctor_without_a_readable_answer_is_no_check(self):
        for script, cause in (("kill -9 $$", "status -9"), ("echo ok", "cannot be read"),
                              ("echo []", "cannot be read"), (r"printf '\377'", "cannot be read"),
                              ("""echo '{"advice": [{}]}'""", "cannot be read")):
            with subprocess.Popen(["sh", "-c", script], text=True, stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE) as doctor:
                self.assertIn(cause, advice.of_doctor(doctor, 60)["not_checked"])


if __name__ == "__main__":
    unittest.main()
