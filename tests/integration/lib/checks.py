# SPDX-License-Identifier: BSD-3-Clause
"""How a test script checks, and how it runs and reports its parts. Shared by all folders.

The simulator asserts counts and sequences. A script on real daemons asserts safety, which no stall
can break, and what becomes true in the end.

One run of a part is a play. A part is played again for three reasons, and the summary names each:

- The play is void: the part has measured a cause outside Coronet, and raises Void. After
  VOID_PLAYS_MAX void plays in a row the part counts as not run, never as passed.
- The play has failed beside a measured stall of the host. It is repeated once, with the same
  injected stalls. A stall that `--stalls` has injected excuses nothing.
- The play has failed as an entry with the key `sometimes` says. shares.py judges how often it does.

A play that has met something Unsafe fails its part at once, whatever else has happened.
"""

import os
import shutil
import sys
import time
import traceback

import failed_files
import host_stalls
import isolate
import shares

EXIT_NOT_RUN = 77
# A stall of the host that is shorter than this explains no failure [s].
STALL_S = 0.2
VOID_PLAYS_MAX = 4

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


class Void(Exception):
    """The play says nothing about Coronet, for a cause outside it that the part has measured. The
    text gives that measurement. Raise it only if the cause explains all that has gone wrong."""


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


def outcome(function):
    """For a test that plants a fault: how function() ends, as `ok`, `Void`, `Failed` or `Unsafe`.
    What it has met does not count against the running part."""
    n_unsafe = Unsafe.count
    try:
        function()
    except (Failed, Void) as error:
        return "Unsafe" if Unsafe.count != n_unsafe else type(error).__name__
    finally:
        Unsafe.count = n_unsafe
    return "ok"


def subject_is_a_pause(why):
    """Declares that the running part is about pauses or silences as short as an injected stall.
    None is injected from here to its end, and the report names the part with this reason."""
    if _attempt and _attempt.injector:
        _attempt.injector.stop()
        _attempt.spared = why


def met_stalls(measured, injected):
    """For a part whose daemons have run in another process: the lengths of the stalls there.
    Those that this process has measured meanwhile then do not count."""
    _attempt.measured_elsewhere = (_attempt.measured_elsewhere or []) + measured
    _attempt.injected_elsewhere += injected


def stall_times():
    """(earliest, latest) time.monotonic() of each stall beside the running part. The meter notes
    one at its end, and the injector at its start."""
    watchers = [w for w in (_attempt.meter, _attempt.injector) if w] if _attempt else []
    return [(when - length, when + length) for w in watchers for when, length in w.noted()
            if length >= STALL_S]


class _Attempt:
    """One play. `error` is None, or the exception that ended it."""

    def __init__(self, name, seed, meter):
        self.name, self.error, self.spared, self.meter = name, None, None, meter
        self.started, self._n_unsafe = time.monotonic(), Unsafe.count
        self.measured_elsewhere, self.injected_elsewhere = None, []
        self.injector = host_stalls.Injector(f"{seed} {name}") if seed else None

    def run(self, part, errors):
        """Returns the part's text, or that of its failure."""
        global _attempt
        _attempt = self
        try:
            return part() or ""
        except Exception as e:
            self.error = e
            return e if isinstance(e, (Failed, NotRun, Void, *errors)) else traceback.format_exc()
        finally:
            _attempt = None
            if self.injector:
                self.injector.stop()

    def has_failed(self):
        return self.error is not None and (self.is_unsafe() or not isinstance(self.error, NotRun))

    def is_void(self):
        return isinstance(self.error, Void) and not self.is_unsafe()

    def is_unsafe(self):
        return Unsafe.count != self._n_unsafe

    def cause(self):
        """Its failure in one line."""
        text = " / ".join(str(self.error).splitlines()[:3]) or repr(self.error)
        return "unsafe: " * self.is_unsafe() + text[:400]

    def injected(self):
        return self.injected_elsewhere + (self.injector.since(0) if self.injector else [])

    def stall(self):
        """The longest measured stall beside a failure that may be repeated [s], or 0."""
        if not self.has_failed() or self.is_unsafe():
            return 0
        measured = self.measured_elsewhere
        return max(self.meter.since(self.started, STALL_S) if measured is None else measured,
                   default=0)

    def share(self):
        """The share of plays that may fail as this one has, or None."""
        if not self.has_failed() or self.is_unsafe():
            return None
        return shares.listed(self.name, self.cause())


class _Parts:
    """Runs parts, prints how each has ended, and remembers that for the summary."""

    def __init__(self, errors, after, meter):
        self.errors, self.after, self.meter = errors, after, meter
        self.seed = os.environ.get(host_stalls.VARIABLE) if os.getpid() == 1 else None
        self.ran, self.missing, self.repeated, self.spared, self.failed = [], [], [], {}, {}
        self.void, self.n_injected = [], 0

    def _play(self, name, part):
        """Returns the first play that is neither void nor excused by a stall; None if the part
        cannot be run. Each play has the same seed, so that a repeat evades no injected stall."""
        n_void, is_repeat = 0, False
        while True:
            attempt = _Attempt(name, self.seed, self.meter)
            text = attempt.run(part, self.errors)
            title = f"{name} ({time.monotonic() - attempt.started:.1f} s)"
            self.n_injected += len(attempt.injected())
            if attempt.is_void():
                print(f"VOID    {title}: {text}", flush=True)
                self.void.append(f"{name}: {attempt.cause()}")
                self._clear(attempt, f"{name}, void")
                if (n_void := n_void + 1) == VOID_PLAYS_MAX:
                    return self._cannot_run(name, f"{n_void} plays are void: {attempt.cause()}")
            elif not is_repeat and (stall := attempt.stall()):
                print(f"REPEAT  {title}, which failed beside a stall of the host of {stall:.2f} s: "
                      f"{text}", flush=True)
                self.repeated.append(name)
                self._clear(attempt, f"{name} before its repeat")
                is_repeat = True
            elif attempt.error and not attempt.has_failed():
                self._clear(attempt, name)
                return self._cannot_run(name, text)
            else:
                print(f"{'FAILED' if attempt.error else 'ok':8}{title}: {text}", flush=True)
                self._clear(attempt, name)
                return attempt

    def _clear(self, attempt, folder):
        if attempt.has_failed() and isolate.MARK in os.environ:
            failed_files.keep(isolate.directory(), folder)
        if self.after:
            self.after(attempt.has_failed())

    def _cannot_run(self, name, why):
        print(f"NOT RUN {name}: {why}", flush=True)
        self.missing.append(f"{name}: {why}")

    def _judge_share(self, first, part):
        """Plays a part until its share of failures is judged. Returns the text of its failure, or
        None if it cannot be run any more."""
        share, failed, played = first.share(), 1, 1
        while (is_within := shares.is_within(share, failed, played)) is None:
            attempt = self._play(first.name, part)
            if attempt is None:
                return None
            if attempt.error and attempt.share() is None:
                return attempt.cause()
            failed, played = failed + bool(attempt.error), played + 1
        return "too often, " * (not is_within) + f"in {failed} of {played} plays: {first.cause()}"

    def run(self, name, part):
        attempt = self._play(name, part)
        if attempt is None:
            return
        if attempt.error:
            cause = self._judge_share(attempt, part) if attempt.share() else attempt.cause()
            if cause is None:
                return
            self.failed[name] = cause
        self.ran.append(name)
        if attempt.spared:
            self.spared[name] = attempt.spared

    def summary(self):
        """Prints it, and returns the exit status. tests/run reads these lines."""
        for name, why in self.spared.items():
            print(f"about pauses, so not stalled: {name}: {why}")
        for line in self.void:
            print(f"void play: {line}")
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

    errors: exceptions besides Failed whose text says enough without a traceback.
    after: called after each play, with whether it failed."""
    with host_stalls.Meter() as meter:
        parts = _Parts(errors, after, meter)
        for name, part in named:
            if not only or only in name:
                parts.run(name, part)
    sys.exit(parts.summary())
