# SPDX-License-Identifier: BSD-3-Clause
"""The host's own stalls: how late it wakes a thread that only sleeps. A hypervisor, firmware or the
kernel causes them, and they are part of every latency that is measured meanwhile."""

import os
import threading
import time
from contextlib import suppress

# Each wake-up disturbs the measured threads, so they are few. A shorter stall may go unseen.
PERIOD_S = 0.005
STALL_S = 0.001

Stalls = dict[str, float]


class Meter:
    """Runs as long as the process, whose other threads must mostly wait."""

    def __init__(self) -> None:
        self.realtime = False
        self.since = time.monotonic()
        self.delays: list[float] = []
        threading.Thread(target=self.watch, daemon=True).start()

    def watch(self) -> None:
        with suppress(PermissionError):
            os.sched_setscheduler(0, os.SCHED_FIFO,
                                  os.sched_param(os.sched_get_priority_max(os.SCHED_FIFO)))
            self.realtime = True
        while True:
            due = time.monotonic() + PERIOD_S
            time.sleep(PERIOD_S)
            if (delay := time.monotonic() - due) >= STALL_S:
                self.delays.append(delay)

    def take(self) -> Stalls:
        """Those since the last call. Without `realtime`, waits for a busy CPU are among them."""
        delays, self.delays = self.delays, []
        began, self.since = self.since, time.monotonic()
        return {"per_second": round(len(delays) / max(self.since - began, PERIOD_S), 2),
                "longest_ms": round(max(delays, default=0) * 1e3, 1), "realtime": self.realtime}


def text(stalls: Stalls) -> str:
    if not stalls["longest_ms"]:
        return "none"
    return (f"{stalls['per_second']:g}/s, up to {stalls['longest_ms']:g} ms"
            + ("" if stalls["realtime"] else ", with waits for a CPU"))
