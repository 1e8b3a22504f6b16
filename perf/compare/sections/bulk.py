# SPDX-License-Identifier: BSD-3-Clause
"""Long messages on DPDK's memif, in the clear and with each cipher, beside a floor."""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial

import hugepages
import netns
from byte_counts import COPIES, ByteCounts
from callgrind import Counter
from cpg_load import MESSAGES
from results import Figures
from section import BASELINE, CORONET, HEADLINE_S, Ratio, Run, Section, Skipped
from sections.bypass import two_cpus
from sections.corosync import GCM
from stream_load import ANSWER, Memif, embedded_kind
from testbed import Setup, Testbed

FLOOR, RATE = "floor", "[MB/s]"
CLEAR, AES_GCM, CBC = "in the clear", "AES-GCM", "aes256, sha256"
# The last is the longest message of a group, 1 KiB less than its name says.
SIZES = {"4 KiB": 4096, "64 KiB": 65536, "1 MiB": 1047552}
HUGEPAGES_MIB = 1024


@dataclass(frozen=True)
class Mtu:
    """What follows from a link's MTU [bytes]."""

    ip: int
    payload: int  # of a packet of the floor
    buffer: int  # of memif, so that a packet takes one


MTUS = (Mtu(1500, 1408, 2048), Mtu(9000, 8896, 10240))


def flood(cipher: str, mtu: Mtu, size: str) -> str:
    return f"{cipher}, MTU {mtu.ip}, {size}"


HEADLINE = flood(AES_GCM, MTUS[0], "64 KiB")


def nodes(run: Run, bed: Testbed, build: str, cipher: str, mtu: Mtu,
          pages: str = "yes") -> Memif:
    """Embedded nodes of this build. With a cipher they speak knet, as after `coronet init`."""
    kind = embedded_kind(netns.CoronetDpdk, build)
    kind.port = {"idle": "spin", "mtu": mtu.ip}
    kind.dpdk = {"hugepages": pages, "memory": 256}
    totem: dict[str, object] = {"netmtu": mtu.ip - 28} if mtu.ip > 1500 else {}
    if cipher != CLEAR:
        if not os.path.exists(bed.cluster.keyfile):
            with open(bed.cluster.keyfile, "wb") as key:
                key.write(os.urandom(256))
        totem |= {"crypto_cipher": "aes256", "crypto_hash": "sha256",
                  "keyfile": bed.cluster.keyfile}
    setup = Setup(kind, "udpu" if cipher == CLEAR else "knet", totem,
                  extra=GCM * (cipher == AES_GCM))
    return Memif(bed, run.program("perf/stream-coronet"), setup, buffer=mtu.buffer)


def floor(run: Run, bed: Testbed, cipher: str, mtu: Mtu) -> Memif:
    words = {"hugepages": 1, "payload": mtu.payload, "buffer": mtu.buffer}
    return Memif(bed, run.program("perf/stream-floor"), buffer=mtu.buffer,
                 more={**words, **({"gcm": 1} if cipher == AES_GCM else {})})


@contextmanager
def hosts() -> Iterator[Testbed]:
    two_cpus()
    with hugepages.reserved(HUGEPAGES_MIB) as has_pages:
        if not has_pages:
            raise Skipped(f"{HUGEPAGES_MIB} MiB of hugepages cannot be reserved")
        with Testbed(2) as bed:
            yield bed


def in_bytes(figures: Figures, load: str) -> Figures:
    return figures if load == ANSWER else {RATE: figures[MESSAGES] * int(load) / 1e6}


def one_turn(run: Run, system: str, contender: Memif, loads: dict[str, str]) -> None:
    todo = {case: load for case, load in loads.items() if run.wants(case, system)}
    if todo:
        with run.attempt(todo, system):
            found = contender.measure(2, list(todo.values()), run.seconds(HEADLINE_S / 2))
            for (case, load), figures in zip(todo.items(), found):
                run.sheet.add(case, system, in_bytes(figures, load))


def bulk(run: Run) -> None:
    with hosts() as bed:
        for turn in run.headline_turns([HEADLINE], (FLOOR, CORONET), 3):
            for cipher in (CLEAR, AES_GCM, CBC):
                for mtu in MTUS:
                    loads = {flood(cipher, mtu, name): str(size)
                             for name, size in SIZES.items() if mtu is MTUS[0] or name == "64 KiB"}
                    if cipher != CBC:
                        one_turn(turn, FLOOR, floor(run, bed, cipher, mtu), loads)
                    if mtu is MTUS[0] and cipher != CLEAR:  # the section dpdk has that answer
                        loads[f"{cipher}, an answer of 64 B"] = ANSWER
                    for system, build in run.builds().items():
                        one_turn(turn, system, nodes(run, bed, build, cipher, mtu), loads)


def counts_of(run: Run, bed: Testbed, build: str, cipher: str) -> Figures:
    size = SIZES["64 KiB"]
    sender, receiver = ByteCounts(run), ByteCounts(run)
    counter = Counter("coronet_poll")
    # Valgrind counts `rep movsb` once for each byte, and cannot map DPDK's hugepages.
    counting = ["env", "GLIBC_TUNABLES=glibc.cpu.x86_rep_movsb_threshold=0x7fffffff",
                *counter.command, "--zero-before=stream_measure"]
    sent = []
    for pages, own, peers in (("yes", sender.command, receiver.command),
                              ("no", counting, ["env"])):
        contender = nodes(run, bed, build, cipher, MTUS[0], pages)
        with contender.prepared((1, 2)):
            line, = contender.lines(2, [str(size)], run.seconds(1), own, peers)
        sent.append(int(line["sent"]) * size)
    return {f"sender {COPIES}": sender.per_byte(sent[0])[COPIES],
            f"receiver {COPIES}": receiver.per_byte(sent[0])[COPIES],
            "sender [instructions a byte]": counter.instructions() / sent[1]}


def counts(run: Run) -> None:
    if not shutil.which("valgrind"):
        raise Skipped("valgrind is not installed")
    with hosts() as bed:
        for _ in run.turns(1):
            for cipher in (CLEAR, AES_GCM, CBC):
                for system, build in run.builds().items():
                    run.record(cipher, system, partial(counts_of, run, bed, build, cipher))


COUNTS = Section("bulk-counts", "an embedded node's work for a byte of a 64 KiB message", counts,
                 60, {BASELINE: "baseline", CORONET: "Coronet"})
BULK = Section("bulk", "long and encrypted messages on DPDK's memif, beside a floor", bulk, 180,
               {FLOOR: "the floor", BASELINE: "baseline", CORONET: "Coronet"},
               (Ratio("against the floor", CORONET, FLOOR),
                Ratio("against the baseline", CORONET, BASELINE)))
