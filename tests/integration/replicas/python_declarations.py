# SPDX-License-Identifier: BSD-3-Clause
"""Has the C compiler compare the Python package's declarations with coronet/client.h."""

import re
import subprocess
from pathlib import Path

import cffi

import coronet
import harness
from checks import expect, expect_equal
from coronet._library import DECLARATIONS

INCLUDE = Path(harness.ROOT, "ipc-shm", "include")
DRIFTS = (("serial, index", "index, serial"), ("reserved[7]", "reserved[9]"),
          ("uint32_t type", "int32_t type"), ("DONE = 2", "DONE = 5"),
          ("coronet_client_t, bool", "coronet_client_t, int"))


def facts(declarations):
    """What the package believes, as expressions in C."""
    ffi = cffi.FFI()
    ffi.cdef(declarations)
    for struct in re.findall(r"^(struct \w+) \{", declarations, re.M):
        yield f"sizeof({struct}) == {ffi.sizeof(struct)}"
        for name, field in ffi.typeof(struct).fields:
            yield f"offsetof({struct}, {name}) == {field.offset}"
            const = "const " * (field.type.kind == "pointer")  # cffi drops it
            yield (f"__builtin_types_compatible_p(typeof((({struct} *)0)->{name}), "
                   f"{const}{field.type.cname})")
    yield from (text.replace("=", "==") for text in re.findall(r"\w+ = \d+", declarations))
    yield from (f"CORONET_WRITE_{kind.name} == {kind.value}" for kind in coronet.Kind)
    yield from (f"CORONET_SESSION_{cause.name} == {cause.value}" for cause in coronet.Cause)
    yield f"CORONET_FOLLOW_OLDEST == {coronet.OLDEST} && CORONET_FOLLOW_NEW == {coronet.NEW}u"


def complaints(declarations):
    """A prototype that is repeated must agree, and a switch must name each enumerator."""
    enums = {"write_kind": [kind.value for kind in coronet.Kind],
             "session_end": [cause.value for cause in coronet.Cause],
             "client_event_type": re.findall(r"CORONET_CLIENT_\w+", declarations)}
    lines = ["#include <coronet/coronet.h>", *re.findall(r"^\w.*\([^;]*;", declarations, re.M),
             *(f'_Static_assert({fact}, "{fact}");' for fact in facts(declarations))]
    for name, values in enums.items():
        cases = "".join(f"case {value}:;" for value in values)
        lines.append(f"void {name}(enum coronet_{name} e) {{ switch (e) {{ {cases} }} }}")
    return subprocess.run(["cc", "-xc", "-Wall", "-fsyntax-only", f"-I{INCLUDE}", "-"], text=True,
                          input="\n".join(lines), capture_output=True, check=False).stderr


def check():
    expect_equal("the compiler says", complaints(DECLARATIONS), "")
    for drift in DRIFTS:
        expect(complaints(DECLARATIONS.replace(*drift)), f"the drift {drift} passes")
    header = (INCLUDE / "coronet" / "client.h").read_text()
    functions = re.compile(r"^\w.*\b(coronet_\w+)\(", re.M)
    expect_equal("functions", set(functions.findall(DECLARATIONS)), set(functions.findall(header)))
    expect_equal("undeclared errors",
                 [name for name in re.findall(r"CS_\w+", header) if name not in DECLARATIONS], [])
    expect_equal("the package's version", *(
        re.search(r"\bversion\W+([\d.]+)", Path(harness.ROOT, name).read_text())[1]
        for name in ("python/pyproject.toml", "meson.build")))
    return f"{len(DRIFTS)} planted drifts are caught"
