# SPDX-License-Identifier: BSD-3-Clause
"""The system calls that perf/compare/quiet_client.c makes to send after a pause."""

import re
import resource
import shutil
from dataclasses import dataclass
from pathlib import Path

import netns
from checks import NotRun, expect_equal

# Like `spin`, but it leaves the CPU to the other tests.
POLLING = {"idle": "yield"}
# How libcpg asks the kernel whether the daemon lives.
LIVENESS = {"poll", "ppoll"}


@dataclass
class Sender:
    """A client of node 1."""

    cluster: netns.Cluster
    program: str
    env: dict[str, str] | None = None

    def calls(self, api: str, messages: int, pause_ms: int, listeners: int = 0) -> list[set[str]]:
        """The names of the system calls, for each message."""
        if not shutil.which("strace"):
            raise NotRun("strace is not installed")
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65536), hard))
        trace = Path(self.cluster.dir, "sender.strace")
        # Some hosts have no clock in the vDSO, and LeakSanitizer cannot run under a tracer.
        argv = ["strace", "-o", trace, "-e", "trace=!clock_gettime", "-E",
                "ASAN_OPTIONS=detect_leaks=0", self.program, api, messages, pause_ms * 1000,
                listeners, 0, "traced"]
        self.cluster.run(1, list(map(str, argv)), env=self.env)
        sends = re.split(r"(?m)^getppid.*", trace.read_text(encoding="ascii"))[1::2]
        expect_equal("traced messages", len(sends), messages)
        return [set(re.findall(r"(?m)^(\w+)\(", send)) for send in sends]
