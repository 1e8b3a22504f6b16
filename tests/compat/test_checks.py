#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Each comparison of the compat suite refuses a planted fault and accepts an addition.

Needs neither the release nor a daemon. tests/integration/test_vscheck.py does the same for the
order of messages.
"""

import json
import tempfile

import release
import stored_state
import surface

import vsrun


def of_json(text):
    return surface.json_types(json.loads(text))


def of_c(text):
    with tempfile.NamedTemporaryFile() as built:
        release.run(["cc", "-xc", "-", "-c", "-g", "-fno-eliminate-unused-debug-types", "-o",
                     built.name], input=text)
        return surface.layouts(release.run(["readelf", "--debug-dump=info", built.name]))


def of_conf_doc(text):
    return {(key, value): "allowed" for key, allowed in surface.conf_keys(text).items()
            for value in surface.conf_values(allowed)}


def of_usage(text):
    return dict.fromkeys(surface.usage_words(text), "offered")


# Name: (parser, the release's text, an addition, faults). An edit is (text, its replacement).
CASES = {
    "JSON": (of_json, '{"quorum": "no", "member": [{"node": 1}, {"node": 2}], "clients": 1}',
             ("{", '{"quorate": false, '),
             [('"quorum"', '"quorate"'), ('"no"', "false"), ('"node": 2', '"node": "2"'),
              ('"clients": 1', '"clients": true'), ('{"node": 1}, {"node": 2}', "")]),
    "counters": (surface.counters, "srp.msg_tx 4\nipc.backlog 0\n", ("ipc", "new 1\nipc"),
                 [("msg_tx", "sent"), (" 4", " four")]),
    "metrics": (surface.metrics, "# TYPE coronet_a gauge\ncoronet_a 1\n",
                ("# TYPE", "# HELP coronet_a A.\n# TYPE"),
                [("gauge", "counter"), ("coronet_a", "coronet_b"), ("coronet_a 1\n", "")]),
    "cmap": (surface.cmap_keys, "totem.token (u32) = 1\nstats.ipcs.service0.7.0x1.sent (u64) = 0\n",
             (".7.0x1.", ".8.0x2."), [("u32", "u64"), ("token", "timeout"), ("sent", "tx")]),
    "symbols": (surface.symbols, "01 T cpg_join@@CPG_1.0\n02 T cpg_leave\n",
                ("@@CPG_1.0", "@CPG_1.0\n03 T cpg_join@@CPG_2.0"),
                [("1.0", "2.0"), ("02 T cpg_leave\n", "")]),
    "layouts": (of_c, "struct s { int a; int b; }; typedef struct { char c; } t; enum e { X, Y };",
                ("Y", "Y, Z"),
                [("int a; int b;", "int b; int a;"), ("char c;", "char c, d;"), ("X, Y", "Y, X")]),
    "configuration": (of_conf_doc, "### totem\n| `idle` | spin or block | - |\n"
                      "| `port` | numbers from -1 to 9 (ms) | - |\n", ("spin", "yield, spin"),
                      [("spin or ", ""), ("`idle`", "`wait`"), ("totem", "ipc"), ("-1", "1")]),
    "usage": (of_usage, "usage: coronet conf check [-n ID] [--json]\n", ("[-n", "[-q] [-n"),
              [("check", "verify"), ("-n", "-N"), ("--json", "--format")]),
}


def refuses(parse, text, addition, faults):
    def part(_args):
        release.require(surface.compare(parse(text), parse(text.replace(*addition))))
        for fault in faults:
            if not surface.compare(parse(text), parse(text.replace(*fault))):
                raise vsrun.Failed(f"{fault[0]!r} -> {fault[1]!r} is not noticed")
        return f"{len(faults)} faults refused"
    return part


def state(_args):
    stored = {"keys": {"shared.a": "1", "shared.b": "2"}, "ring": 13, "expected votes": "3"}
    opened = {**stored, "ring": 14}
    faults = [{"keys": {"shared.a": "1"}}, {"keys": {"shared.a": "1", "shared.b": "3"}},
              {"keys": {**stored["keys"], "shared.deleted": "4"}}, {"ring": 13},
              {"expected votes": "2"}]
    release.require(stored_state.losses(stored, opened))
    for fault in faults:
        if not stored_state.losses(stored, {**opened, **fault}):
            raise vsrun.Failed(f"{fault} is not noticed")
    return f"{len(faults)} faults refused"


def nulls(_args):
    old = of_json('{"rtt": 1, "node": null, "votes": 3}')
    for text, compatible in (('{"rtt": null, "node": 2, "votes": 3}', True),
                             ('{"rtt": 1, "votes": 3}', False),
                             ('{"rtt": "1", "node": null, "votes": 3}', False),
                             ('{"rtt": 1, "node": null, "votes": null}', False)):
        new = surface.null_aside(old, of_json(text), (".rtt", ".node"))
        if bool(surface.compare(old, new)) == compatible:
            raise vsrun.Failed(f"{text} is misjudged")
    return "3 faults refused"


def nothing(_args):
    if not surface.compare({}, {}):
        raise vsrun.Failed("a parser that finds nothing would pass")
    return "refused"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__),
                [*((name, refuses(*case)) for name, case in CASES.items()),
                 ("stored state", state), ("null", nulls), ("no facts", nothing)])
