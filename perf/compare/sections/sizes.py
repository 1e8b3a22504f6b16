# SPDX-License-Identifier: BSD-3-Clause
"""The interfaces on a small and a large input. A unit of the large one should cost no more. Logs
are on tmpfs, and a tool's time includes its start."""

import json
import os
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from console import Console
from results import Figures
from section import BASELINE, CORONET, DAEMONS, Ratio, Run, Section
from sections.replicas import mount_tmpfs
from testbed import Setup, Testbed

LOAD = Path(__file__).parents[1] / "sized_load.py"
HOSTS = (1, 2, 3)
SYSTEMS = {system: DAEMONS[system] for system in (BASELINE, CORONET)}
SIZES = {"message": (1, 100), "groups": (10, 500), "keys": (1000, 100_000),
         "shared_keys": (10, 1000), "service": (1000, 50_000)}
QUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"


def load(bed: Testbed, build: str, play: str, size: int, *words: str) -> dict[str, Figures]:
    """Debian's interpreter has cffi. The package is that of the build's source tree."""
    info = json.loads(Path(build, "meson-info/meson-info.json").read_text(encoding="utf-8"))
    env = {"PATH": f"{build}/apps/coronet:{build}/apps/corosync-tools:{os.environ['PATH']}",
           "PYTHONPATH": f"{info['directories']['source']}/python"}
    argv = ["/usr/bin/python3", "-B", str(LOAD), play, str(size), *words]
    done = bed.cluster.run(1, argv, env=env)
    return {operation: {"[us]": us} for operation, us in json.loads(done.stdout).items()}


@contextmanager
def order_books(bed: Testbed, build: str, tmpfs: str) -> Iterator[tuple[str, str, str]]:
    """Gives a replica's address, the key, and its directory."""
    with tempfile.TemporaryDirectory(dir=tmpfs) as top, ExitStack() as stack:
        bed.cluster.run(1, [f"{build}/apps/coronet/coronet", "replica", "keygen", f"{top}/key"])
        books = [Console(f"book {host}", bed.cluster.popen(
            host, [f"{build}/apps/examples/order_book", "3", "--dir", f"{top}/{host}", "--listen",
                   ":7100", "--key", f"{top}/key"],
            text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)) for host in HOSTS]
        for book in books:
            stack.callback(book.kill)
        for book in books:
            book.wait_ready(len(HOSTS))
        yield f"{bed.address(1)}:7100", f"{top}/key", f"{top}/1"


def catch_up(bed: Testbed, build: str) -> Figures:
    """Host 3 misses one change."""
    bed.cluster.stop(3)
    bed.cluster.wait_ring(HOSTS[:2])
    load(bed, build, "shared_keys", 1, "b")
    before = bed.datagrams([3])
    bed.cluster.start(3)
    bed.cluster.wait_log(3, "Shared keys updated: 1 changed")
    return {"[datagrams]": bed.datagrams([3]) - before}


def measure(run: Run) -> None:
    def play_once(system: str, build: str, play: str, size: int) -> dict[str, Figures]:
        hosts = HOSTS if play in ("shared_keys", "service") else HOSTS[:1]
        with bed.ring(Setup(run.daemons()[system], extra=QUORUM), hosts):
            if play == "service":
                with order_books(bed, build, tmpfs) as words:
                    return load(bed, build, play, size, *words)
            if play == "shared_keys":
                return {**load(bed, build, play, size, "a"),
                        "a node that has missed one shared key": catch_up(bed, build)}
            return load(bed, build, play, size)

    tmpfs = mount_tmpfs()
    with Testbed(len(HOSTS)) as bed:
        for _ in run.turns(3):
            for play, sizes in SIZES.items():
                for size in sizes[:1] if run.options.quick else sizes:
                    for system, build in run.builds().items():
                        if not run.wants(play, system):
                            continue
                        with run.attempt([f"{play}, of {size:,}"], system):
                            for name, figures in play_once(system, build, play, size).items():
                                run.sheet.add(f"{name}, of {size:,}", system, figures)


SECTION = Section("sizes", "the interfaces on small and large inputs", measure, 120, SYSTEMS,
                  (Ratio("Coronet against the baseline", other=BASELINE),), on_request=True)
