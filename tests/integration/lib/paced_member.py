# SPDX-License-Identifier: BSD-3-Clause
"""A member of a group that reads and sends as a test tells it; pacedclient.py is its program."""

import json
import os
import subprocess
import sys

import vsrun
from checks import expect

HERE = os.path.dirname(os.path.abspath(__file__))


class Member:
    """One pacedclient.py, which has joined its group."""

    def __init__(self, run, node, group):
        self.proc = run.cluster.popen(
            node, [sys.executable, "-S", os.path.join(HERE, "pacedclient.py"), group],
            env=run.cluster.nodes[node].kind.load_env(), stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, text=True)
        self.pid = self.proc.pid
        self.wait(lambda state: state["members"] != 0, "its join")

    def ask(self, command="state"):
        """The member's state after a command."""
        print(command, file=self.proc.stdin, flush=True)
        line = vsrun.read_until(self.proc, "\n")
        if not line:
            raise vsrun.Failed(f"no answer to `{command}`; exit status {self.proc.poll()}")
        return json.loads(line)

    def wait(self, true, what):
        """Waits until true(state) is."""
        vsrun.wait_for(lambda: true(self.ask()), 60, lambda: f"{what}: not in {self.ask()}")

    def got(self, sender):
        """How many messages of a sender it has received."""
        return self.ask()["got"].get(str(sender.pid), 0)

    def wait_messages(self, sender, count):
        """Waits for exactly so many messages of a sender, with none missing in between."""
        vsrun.wait_for(lambda: self.got(sender) >= count, 60,
                       lambda: f"{self.got(sender)} of {count} messages have arrived")
        expect(self.got(sender) == count and self.ask()["holes"] == 0,
               f"messages are lost or doubled: {self.ask()}")
