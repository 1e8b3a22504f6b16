# SPDX-License-Identifier: BSD-3-Clause
"""A service that is offered more than its apply() can take, and a crowd that fails over."""

import json
import time
from functools import partial
from typing import Any

from results import Figures
from section import CORONET, Columns, Run, Section, Void
from sections.replicas import SMALL
from sections.service import all_descriptors
from systems import CLIENT, HOSTS, Service

APPLY_US = 1000
# Each has four times as many open as apply() takes in a second.
EAGER, EAGER_OPEN = 3, 4096
# Windows among which the best rate is sought.
MODERATE = (4, 16)
# Sessions with one request open each. The requests of the larger number wait for about a second.
FEW, MANY = 16, 1000
SESSION_S = 10
# One process has all these clients. It would take many seconds to poll twice as many once each, and
# the figure would be its own.
CROWD = 5000


def group(system: Service) -> dict[str, Any]:
    """As `coronet groups --json` shows it on the last host."""
    shown = system.cluster.run(HOSTS[-1], [system.tool, "groups", "--json"]).stdout
    first: dict[str, Any] = json.loads(shown)["replica_groups"][0]
    return first


def epoch(system: Service) -> int:
    return max(system.running[host].report()["epoch"] for host in HOSTS)


def overloaded(run: Run) -> Figures:
    """A client's process ends if its session does, and its report then fails."""
    seconds = max(run.seconds(4), 1)
    with Service(run.options.build, run.options.dir, apply_us=APPLY_US) as system:
        system.connect()
        best = max(system.measure_at([CLIENT], SMALL, window, seconds / 2)["per_second"]
                   for window in MODERATE)
        eager = [system.client() for _ in range(EAGER)]
        before = epoch(system)
        for console in eager:
            console.ask(f"load {SMALL} {EAGER_OPEN}")
        time.sleep(seconds / 4)
        for console in eager:
            console.report()
        lone = system.measure_at([CLIENT], SMALL, 1, seconds)
        rate = sum(console.report()["per_second"] for console in eager) + lone["per_second"]
        return {"best rate [1/s]": best, "overloaded [1/s]": rate,
                "a lone request's p99 [ms]": lone["p99_us"] / 1e3,
                "elections": epoch(system) - before}


def n_connects(system: Service) -> int:
    """The connections that the clients' host has opened."""
    lines = system.cluster.run(CLIENT, ["grep", "^Tcp:", "/proc/net/snmp"]).stdout.splitlines()
    names, values = map(str.split, lines)
    return int(values[names.index("ActiveOpens")])


def queued(run: Run) -> Figures:
    """All sessions are at one replica, as with a list of addresses in one order."""
    seconds = max(run.seconds(6), 2)
    with Service(run.options.build, run.options.dir, apply_us=APPLY_US) as system:
        system.connect(program="writes-crowd", sessions=MANY)
        best = system.measure_at([CLIENT], SMALL, FEW, seconds / 2)["per_second"]
        before = n_connects(system)
        rate = system.measure_at([CLIENT], SMALL, MANY, seconds)["per_second"]
        return {"best rate [1/s]": best, "overloaded [1/s]": rate,
                "reconnects": n_connects(system) - before}


def served(system: Service) -> list[dict[str, int]]:
    """The service at each replica that is left."""
    return [replica["service"] for replica in group(system)["replicas"]
            if replica["node"] != HOSTS[0]]


def crowd(run: Run, count: int) -> Figures:
    with Service(run.options.build, run.options.dir) as system:
        idle = system.client(sessions=count)
        idle.report()
        system.kill(HOSTS[0])
        began = time.monotonic()
        while sum(service["clients"] for service in served(system)) < count:
            if time.monotonic() > began + 5 * SESSION_S:
                raise Void("the sessions have not failed over")
            time.sleep(0.2)
        seconds = time.monotonic() - began
        time.sleep(run.seconds(SESSION_S))
        idle.report()
        return {"until all are served [s]": seconds,
                "expired": count - min(service["sessions"] for service in served(system))}


def overload(run: Run) -> None:
    with all_descriptors():
        for _ in run.turns(3):
            run.record("apply() takes 1 ms", CORONET, partial(overloaded, run))
            run.record(f"the same, and {MANY:,} sessions wait", CORONET, partial(queued, run))
        count = 1000 if run.options.quick else CROWD
        run.record(f"{count:,} sessions lose their replica", CORONET, partial(crowd, run, count))


OVERLOAD = Section("overload", "a service under overload, and a crowd's failover", overload, 130,
                   {CORONET: "Coronet"}, columns=Columns.FIGURES)
