# SPDX-License-Identifier: BSD-3-Clause
"""How a test script checks, and how it runs and reports its parts. Shared by all folders.

The simulator asserts counts and sequences. A script on real daemons asserts safety, which no stall
can break, and what becomes true in the end.
"""

import os
import shutil
import sys
import time
import traceback

import failed_files
import host_stalls
import isolate

EXIT_NOT_RUN = 77
# A stall of the host that is shorter than this explains no failure [s].
STALL_S = 0.2

_attempt = None


class Failed(Exception):
    """The run showed something that must not be; the text says what."""


class Unsafe(Failed):
    """A write or message was lost, reordered, repeated or damaged, a read was stale, two sides had
    quorum, or a process crashed. Each instance is counted, so that its part is not repeated even if
    a fixture wraps it or a later exception replaces it."""

    count = 0

    def __init__(self, *args):
        super().__init__(*args)
        Unsafe.count += 1


class NotRun(Exception):
    """Raised by a part that this machine cannot run; the text says what is missing."""


def need_programs(*names):
    """Their paths; NotRun if one is not installed."""
    if missing := [name for name in names if shutil.which(name) is None]:
        raise NotRun(f"not installed: {', '.join(missing)}")
    return [shutil.which(name) for name in names]


def expect(condition, text):
    """Fails the part unless the condition holds. text may be a function that returns it."""
    if not condition:
        raise Failed(text() if callable(text) else text)


def expect_equal(what, got, *wanted):
    """Fails the part unless `got` equals one of the wanted values."""
    expect(got in wanted, lambda: f"{what}: {got!r:.600}, expected "
           + " or ".join(f"{value!r:.600}" for value in wanted))


def expect_safe(condition, text):
    """As expect(), for what no stall could excuse."""
    if not condition:
        raise Unsafe(text() if callable(text) else text)


def expect_kept(what, got, wanted):
    """As expect_equal(), for what no stall could excuse."""
    expect_safe(got == wanted, lambda: f"{what}: {got!r:.600}, expected {wanted!r:.600}")


def subject_is_a_pause(why):
    """Declares that the running part is about pauses or silences as short as an injected stall.
    None is injected from here to its end, and the report names the part with this reason."""
    if _attempt and _attempt.injector:
        _attempt.injector.stop()
        _attempt.spared = why


def met_stalls(measured, injected):
    """For a part whose daemons have run in another process: the lengths of the stalls there."""
    _attempt.measured_elsewhere += measured
    _attempt.injected_elsewhere += injected


def stall_times():
    """(earliest, latest) time.monotonic() of each stall beside the running part. The meter notes
    one at its end, and the injector at its start."""
    watchers = [w for w in (_attempt.meter, _attempt.injector) if w] if _attempt else []
    return [(when - length, when + length) for w in watchers for when, length in w.noted()
            if length >= STALL_S]


class _Attempt:
    """One run of a part. `error` is None, or the exception that ended it."""

    def __init__(self, name, seed, meter):
        self.name, self.error, self.spared, self.meter = name, None, None, meter
        self.started, self._n_unsafe = time.monotonic(), Unsafe.count
        self.measured_elsewhere, self.injected_elsewhere = [], []
        self.injector = host_stalls.Injector(f"{seed} {name}") if seed else None

    def run(self, part, errors):
        """Returns the part's text, or that of its failure."""
        global _attempt
        _attempt = self
        try:
            return part() or ""
        except Exception as e:
            self.error = e
            return e if isinstance(e, (Failed, NotRun, *errors)) else traceback.format_exc()
        finally:
            _attempt = None
            if self.injector:
                self.injector.stop()

    def has_failed(self):
        return self.error is not None and not isinstance(self.error, NotRun)

    def is_unsafe(self):
        return Unsafe.count != self._n_unsafe

    def cause(self):
        """Its failure in one line."""
        text = " / ".join(str(self.error).splitlines()[:3]) or repr(self.error)
        return "unsafe: " * self.is_unsafe() + text[:400]

    def injected(self):
        return self.injected_elsewhere + (self.injector.since(0) if self.injector else [])

    def excuse(self):
        """The stalls beside which the part has failed, in words; None if it may not be repeated."""
        if not self.has_failed() or self.is_unsafe():
            return None
        if measured := self.measured_elsewhere + self.meter.since(self.started, STALL_S):
            return f"a stall of the host of {max(measured):.2f} s"
        injected = [] if self.spared else self.injected()
        return f"{len(injected)} injected stalls" if injected else None


class _Parts:
    """Runs parts, prints how each has ended, and remembers that for the summary."""

    def __init__(self, errors, after, meter):
        self.errors, self.after, self.meter = errors, after, meter
        self.seed = os.environ.get(host_stalls.VARIABLE) if os.getpid() == 1 else None
        self.ran, self.missing, self.repeated, self.spared, self.failed = [], [], [], [], {}
        self.n_injected = 0

    def _try(self, name, part, is_repeat):
        """Returns whether the part is to be repeated."""
        attempt = _Attempt(name, self.seed and self.seed + "'" * is_repeat, self.meter)
        text = attempt.run(part, self.errors)
        title = f"{name} ({time.monotonic() - attempt.started:.1f} s)"
        self.n_injected += len(attempt.injected())
        excuse = None if is_repeat else attempt.excuse()
        if excuse:
            print(f"REPEAT  {title}, which failed beside {excuse}: {text}", flush=True)
            self.repeated.append(name)
        elif isinstance(attempt.error, NotRun):
            print(f"NOT RUN {name}: {text}", flush=True)
            self.missing.append(f"{name}: {text}")
        else:
            print(f"{'FAILED' if attempt.error else 'ok':8}{title}: {text}", flush=True)
            self.ran.append(name)
            self.spared += [f"{name}: {attempt.spared}"] if attempt.spared else []
            if attempt.error:
                self.failed[name] = attempt.cause()
        if attempt.has_failed() and isolate.MARK in os.environ:
            failed_files.keep(isolate.directory(), name + (" before its repeat" if excuse else ""))
        if self.after:
            self.after(attempt.has_failed())
        return bool(excuse)

    def run(self, name, part):
        if self._try(name, part, False):
            self._try(name, part, True)

    def summary(self):
        """Prints it, and returns the exit status. tests/run reads these lines."""
        for line in self.spared:
            print(f"about pauses, so not stalled: {line}")
        for name in self.repeated:
            print(f"repeated: {name}")
        # A report quotes only the end of the output, from which later parts would push a failure.
        for name, cause in self.failed.items():
            print(f"again:  {name}: {cause}")
        print(f"ran {len(self.ran)} parts"
              + (f" beside {self.n_injected} injected stalls" if self.n_injected else "")
              + f": {', '.join(self.ran)}"
              + (f"; FAILED: {', '.join(self.failed)}" if self.failed else ""))
        if self.missing and not self.failed:
            print("not run: " + "; ".join(self.missing))
            return EXIT_NOT_RUN
        return 1 if self.failed or not self.ran else 0


def run_parts(named, only=None, errors=(), after=None):
    """Runs the parts [(name, function() -> text)] whose name contains `only`, and exits: with 1 if
    one failed or none was selected, else with 77 if one could not run; the last line then has the
    reasons. A part that could not run is not counted among those that ran.

    A part that has failed beside a stall runs once more, unless it has met something Unsafe.

    errors: exceptions besides Failed whose text says enough without a traceback.
    after: called after each run of a part, with whether it failed."""
    with host_stalls.Meter() as meter:
        parts = _Parts(errors, after, meter)
        for name, part in named:
            if not only or only in name:
                parts.run(name, part)
    sys.exit(parts.summary())
