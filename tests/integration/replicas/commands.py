# SPDX-License-Identifier: BSD-3-Clause
"""Programs that run beside a service, and what they have printed."""

import signal
import time

import harness  # noqa: F401
import chain_check
import vsrun
from chain import FIRST_HOST, PATIENCE
from checks import expect, expect_equal, expect_kept, expect_safe


class Command:
    """`coronet replica` on a host outside the cluster, with the key that only reads."""

    def __init__(self, g, verb, *argv, prefix=(), to=None, credentials=None):
        self.out, self.err = (g.dir / f"{name}{time.monotonic_ns()}" for name in ("out", "err"))
        with open(self.out, "wb") as out, open(self.err, "wb") as err:
            self.process = g.cluster.popen(
                FIRST_HOST, [*prefix, f"{g.build}/apps/coronet/coronet", "replica", verb,
                             to or g.addresses(),
                             *map(str, (*(credentials or ("--key", g.read_key)), *argv))],
                stdout=out, stderr=err)

    def text(self):
        return self.out.read_text() + self.err.read_text()

    def says(self, words):
        vsrun.wait_for(lambda: words in self.text() or self.process.poll() is not None, PATIENCE,
                       lambda: f"no {words!r} in {self.text()[-600:]}")
        expect(words in self.text(), f"no {words!r} in {self.text()[-600:]}")
        return self

    def ends(self, status, words=""):
        expect_equal(f"the status after {self.says(words).text()[-600:]}",
                     self.process.wait(PATIENCE), status)

    def kill(self):
        self.process.kill()
        self.ends(-signal.SIGKILL)


def replay(g, directory, *options):
    """apply() must get what the replicas got. Returns the index at which it has ended."""
    trace = g.dir / f"replayed{time.monotonic_ns()}"
    done = g.cluster.run(FIRST_HOST, [g.program, "-", "-", "0", "replay=1", f"dir={directory}",
                                      f"trace={trace}", *options])
    index, digest = map(int, done.stdout.split())
    model = g.model()
    expect_kept("the hash of a replay", digest, model.hashes[index])
    expect_safe(set(chain_check.writes(chain_check.parse(trace.read_text()))) <= set(model.log),
                "a replay gives other writes")
    return index
