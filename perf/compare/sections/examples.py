# SPDX-License-Identifier: BSD-3-Clause
"""Two programs of apps/examples at work: the replicated disk, and the block store's transfer."""

import json
import os
import subprocess
import tempfile
import time
from functools import partial
from pathlib import Path

import vsrun
from console import Console, final_states
from cpg_load import THREE
from faults import VOTES
from machine import peak_mb
from nbd_disk import Disk, connect
from results import Figures
from section import BASELINE, CORONET, Ratio, Run, Section, Skipped, Void
from testbed import Setup, Testbed, split_batches

# Each write is followed by a flush, since the replicated disk has no writes that are not durable.
JOBS = {"4 KiB random, each synced": "--rw=randwrite --bs=4k --fsync=1",
        "1 MiB sequential, each synced": "--rw=write --bs=1m --fsync=1",
        "1 MiB sequential, 4 in flight, synced at the end":
            "--rw=write --bs=1m --iodepth=4 --end_fsync=1",
        "4 KiB random, 32 in flight": "--rw=randwrite --bs=4k --iodepth=32",
        "4 KiB random reads, 32 in flight": "--rw=randread --bs=4k --iodepth=32",
        "1 MiB sequential reads, 4 in flight": "--rw=read --bs=1m --iodepth=4"}
BLOCK = 4096
# The block store's load leaves so many of its mebibytes alone.
RESERVED_MIB = 4
# Blocks that each replica writes in a second, and the titles of those rates.
WRITE_RATES = {"slow": 1000, "fast": 10000}


def fio(uri: str, job: str) -> Figures:
    out = subprocess.run(["fio", "--name=disk", "--ioengine=nbd", f"--uri={uri}",
                          "--output-format=json", *job.split()],
                         stdout=subprocess.PIPE, text=True, check=True).stdout
    result = json.loads(out[out.index("{"):])["jobs"][0]["read" if "read" in job else "write"]
    return {"[1/s]": result["iops"]} if "4k" in job else {"[MB/s]": result["bw_bytes"] / 1e6}


def serve_file(replicated: Disk, path: Path) -> str:
    """Starts nbdkit's file plugin on host 1, and returns its URI."""
    socket = os.path.join(replicated.cluster.dir, "plain")
    with path.open("wb") as f:
        f.truncate(replicated.size)
    replicated.cluster.popen(1, ["nbdkit", "-f", "-U", socket, "file", str(path)])
    vsrun.wait_for(partial(os.path.exists, socket), 60, "nbdkit does not start")
    return f"nbd+unix://?socket={socket}"


def disk_turn(run: Run, system: str, build: str) -> None:
    """Each system has the machine to itself, since a disk writes its volume out later."""
    size = (16 if run.options.quick else 256) << 20
    timed = f"--time_based --runtime={round(run.seconds(2) * 1e3)}ms"
    with run.attempt(JOBS, system), tempfile.TemporaryDirectory(dir=run.options.dir) as folder, \
            Disk(build, size, folder) as replicated:
        split_batches(replicated.cluster)
        if system == "file":
            uri = serve_file(replicated, Path(folder, "plain"))
        else:
            replicated.start(*THREE)
            uri = replicated.uri(1)
        fio(uri, "--rw=write --bs=1m --end_fsync=1")  # allocates the files, and trims the log
        for case, job in JOBS.items():
            run.record(case, system, partial(fio, uri, f"{job} {timed}"))


def disk(run: Run) -> None:
    try:
        for _ in run.turns(3):
            for system, build in {"file": run.options.build, **run.builds()}.items():
                if any(run.wants(case, system) for case in JOBS):
                    os.sync()
                    disk_turn(run, system, build)
    except vsrun.NotRun as reason:
        raise Skipped(f"it {reason}") from None


def make_file_system(replicated: Disk) -> Figures:
    """nbdfuse shows the disk as a file, and passes the discards of mkfs on as trims."""
    folder = Path(replicated.cluster.dir, "fuse")
    folder.mkdir()
    with subprocess.Popen(["nbdfuse", folder, replicated.uri(1)]) as fuse:
        try:
            vsrun.wait_for((folder / "nbd").exists, 60, "nbdfuse does not start")
            began = time.monotonic()
            subprocess.run(["mkfs.ext4", "-q", "-F", folder / "nbd"], check=True)
            return {"[ms]": (time.monotonic() - began) * 1e3}
        finally:
            if subprocess.run(["umount", folder], check=False).returncode != 0:
                fuse.terminate()


def mkfs(run: Run) -> None:
    for _ in run.turns():
        for system, build in run.builds().items():
            os.sync()
            with tempfile.TemporaryDirectory(dir=run.options.dir) as folder, \
                    Disk(build, 512 << 30, folder) as replicated:
                replicated.start(*THREE)
                connect(replicated, 1).write(0, b"\0")  # waits until the group serves
                run.record("mkfs.ext4 on 512 GiB", system, partial(make_file_system, replicated))


def one_transfer(bed: Testbed, program: str, mebibytes: int, rate: int) -> dict[str, Figures]:
    """Two replicas write while the third joins, and its donor is killed at half of the snapshot."""
    def start(host: int, *options: str) -> Console:
        return Console(f"the store of host {host}", bed.cluster.popen(
            host, [program, "3", str(mebibytes + RESERVED_MIB), *options],
            text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))

    def pause(*some: Console) -> Figures:
        return {"[ms]": max(store.report()["pause_us"] for store in some) / 1e3}

    def beyond_state(store: Console) -> float:
        return peak_mb(store.process.pid) - size / 1e6

    size = mebibytes << 20
    stores = {host: start(host, "--bootstrap") for host in (1, 2)}
    stores[1].wait_ready(2)
    stores[1].ask("load 1000000000")
    stores[1].wait("full", lambda status: int(status["index"]) * BLOCK >= size)
    for store in stores.values():
        store.ask(f"load {rate}")
    time.sleep(1)
    found = {"longest pause between acknowledgements, before": pause(*stores.values())}
    for store in stores.values():  # the peak becomes the present resident memory
        Path(f"/proc/{store.process.pid}/clear_refs").write_text("5", encoding="ascii")

    joiner = start(3)
    half = joiner.wait("half loaded", lambda status: int(status["loaded"]) >= size // 2)
    donor = stores.pop(int(half["donor"]))
    (survivor,) = stores.values()
    found["the same until the kill"] = pause(donor, survivor)
    first_donor = beyond_state(donor)
    donor.process.kill()
    killed = time.monotonic()
    end = joiner.wait("ready", lambda status: status["state"] == "ready")
    found["the same until the joiner is ready"] = pause(survivor)
    found["the second snapshot"] = {"[MB/s]": size / 1e6 / (time.monotonic() - killed)}
    found["peak memory beyond the state"] = {"donor [MB]": max(first_donor, beyond_state(survivor)),
                                             "joiner [MB]": beyond_state(joiner)}
    if end["restarts"] != "1" or len(set(final_states([survivor, joiner], "checksum"))) != 1:
        raise Void(f"the transfer did not start again once, or the stores differ: {end}")
    return found


def transfer(run: Run) -> None:
    program = run.program("apps/examples/block_store")
    mebibytes = 100 if run.options.quick else 256
    run.note(f"The state has {mebibytes} MiB.")
    for _ in run.turns(1):
        for system, rate in WRITE_RATES.items():
            if not run.wants("", system):
                continue
            with run.attempt(["the transfer"], system), Testbed(3) as bed, \
                    bed.ring(Setup(run.coronet(), realtime=False, extra=VOTES), THREE):
                for case, figures in one_transfer(bed, program, mebibytes, rate).items():
                    run.sheet.add(case, system, figures)


DISK = Section("disk", "fio on the replicated disk, beside nbdkit's file plugin", disk, 60,
               {"file": "file plugin", BASELINE: "baseline", CORONET: "replicated"},
               (Ratio("replicated is", other="file"),
                Ratio("against the baseline", other=BASELINE)))
MKFS = Section("mkfs", "a file system is made on a large replicated disk", mkfs, 30,
               {BASELINE: "baseline", CORONET: "Coronet"},
               (Ratio("Coronet is", CORONET, BASELINE),), on_request=True)
TRANSFER = Section("transfer", "a state transfer whose donor is killed halfway", transfer, 25,
                   {system: f"{rate:,} writes/s" for system, rate in WRITE_RATES.items()})
