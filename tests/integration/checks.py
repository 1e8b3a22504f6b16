# SPDX-License-Identifier: BSD-3-Clause
"""How a test script checks, and how it runs and reports its parts. Shared by all folders."""

import os
import sys
import time
import traceback

import failed_files
import isolate

EXIT_NOT_RUN = 77


class Failed(Exception):
    """The run showed something that must not be; the text says what."""


class NotRun(Exception):
    """Raised by a part that this machine cannot run; the text says what is missing."""


def expect(condition, text):
    """Fails the part unless the condition holds. text may be a function that returns it."""
    if not condition:
        raise Failed(text() if callable(text) else text)


def expect_equal(what, got, *wanted):
    """Fails the part unless `got` equals one of the wanted values."""
    expect(got in wanted, lambda: f"{what}: {got!r:.600}, expected "
           + " or ".join(f"{value!r:.600}" for value in wanted))


def _run_part(name, part, errors):
    """Runs one part and prints how it ended. Returns None, or the exception that ended it."""
    started = time.monotonic()
    try:
        text = part()
    except NotRun as e:
        print(f"NOT RUN {name}: {e}", flush=True)
        return e
    except Exception as e:
        expected = isinstance(e, (Failed, *errors))
        print(f"FAILED  {name} ({time.monotonic() - started:.1f} s): "
              f"{e if expected else traceback.format_exc()}", flush=True)
        return e
    print(f"ok      {name} ({time.monotonic() - started:.1f} s): {text or ''}", flush=True)
    return None


def run_parts(named, only=None, errors=(), after=None):
    """Runs the parts [(name, function() -> text)] whose name contains `only`, and exits: with 1 if
    one failed or none was selected, else with 77 if one could not run; the last line then has the
    reasons. A part that could not run is not counted among those that ran.

    errors: exceptions besides Failed whose text says enough without a traceback.
    after: called after each part, with whether it failed."""
    ran, failed, missing = [], {}, []
    for name, part in named:
        if only and only not in name:
            continue
        error = _run_part(name, part, errors)
        if isinstance(error, NotRun):
            missing.append(f"{name}: {error}")
        else:
            ran.append(name)
            if error:
                failed[name] = error
                if isolate.MARK in os.environ:
                    failed_files.keep(isolate.directory(), name)
        if after:
            after(name in failed)
    # A report quotes only the end of the output, from which later parts would push a failure.
    for name, error in failed.items():
        if name != ran[-1]:
            print(f"again:  {name}: {' / '.join(str(error).splitlines()[:3]) or repr(error):.400}")
    print(f"ran {len(ran)} parts: {', '.join(ran)}"
          + (f"; FAILED: {', '.join(failed)}" if failed else ""))
    if missing and not failed:
        print("not run: " + "; ".join(missing))
        sys.exit(EXIT_NOT_RUN)
    sys.exit(1 if failed or not ran else 0)
