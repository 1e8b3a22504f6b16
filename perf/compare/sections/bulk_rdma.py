# SPDX-License-Identifier: BSD-3-Clause
"""Long writes and long messages on soft RoCE, in the guest of the tests."""

import json
import re
import time
from functools import partial

import guest
import rdma_streams
from checks import Failed
from durable_book import Program
from guest_ring import NODES
from rdma_ring import address
from rdma_streams import CBC, CLEAR, GCM, Ring
from results import Figures
from section import BASELINE, CORONET, Ratio, Run, Section, Void
from sections.bypass import soft_roce

CIPHERS = {CLEAR: "in the clear", GCM: "AES-GCM", CBC: "aes256, sha256"}
WRITE, MESSAGE = "a durable write of 256 KiB to two peers", "messages of 64 KiB"
STREAM, REST = "for its data [work requests]", "tokens, heartbeats, records [work requests]"
DROPPED, RATE = "dropped by the sender [datagrams]", "[MB/s]"
PERFTEST = "perftest"
MESSAGE_BYTES = 65536
# One work request each, since only bundles and datagrams are long here. A baseline may lack some.
SENDS = ("tx_bundles", "tx_ud", "tx_rc", "tx_group")


def counts(ring: Ring) -> Figures:
    """What node 1's daemon has sent and dropped so far."""
    time.sleep(0.5)  # the statistics page is renewed at intervals
    sent = {name: ring.stat(1, name) or 0 for name in SENDS}
    unbundled = ring.stat(1, "tx_unbundled")
    if unbundled is None:  # a baseline without bundles
        unbundled = ring.counter(1, "core.direct_tx")
    stream = sent["tx_bundles"] + unbundled
    return {STREAM: stream, REST: sum(sent.values()) - stream,
            DROPPED: ring.counter(1, "core.direct_tx_dropped")}


def writes(ring: Ring, writer: Program, count: int) -> Figures:
    before = counts(ring)
    done, failed = rdma_streams.write(writer, count, window=1)
    if failed:
        raise Void(f"{failed} writes have failed")
    return {name: (value - before[name]) / (1 if name == DROPPED else done)
            for name, value in counts(ring).items()}


def messages(run: Run, ring: Ring) -> Figures:
    argv = [run.program("apps/bench/coronet-bench", ring.build), "--members=2", "--api=native",
            "--json"]
    receiver = ring.g.popen([argv[0], "receive", *argv[1:]], env=ring.env(2))
    ring.g.run([argv[0], "throughput", f"--size={MESSAGE_BYTES}", f"--duration={run.seconds(2)}",
                *argv[1:]], env=ring.env(1))
    if receiver.wait(120) != 0:
        raise Void(f"the receiver has failed: {receiver.text}")
    return {RATE: json.loads(receiver.text)["received"]["msgs_per_s"] * MESSAGE_BYTES / 1e6}


def send_bw(host: guest.Guest) -> Figures:
    argv = ["ib_send_bw", "-x", "1", "-s", str(MESSAGE_BYTES), "-n", "200", "-t", "16", "-F"]
    server = host.popen([*argv, "-d", "rxe1"])
    while server.poll() is None:
        client = host.run([*argv, "-d", "rxe0", address(2)], check=False)
        if found := re.search(rf"^ {MESSAGE_BYTES} +\d+ +[\d.]+ +([\d.]+)", client.text, re.M):
            server.wait(60)
            return {RATE: float(found[1]) * 2**20 / 1e6}
        time.sleep(0.2)
    raise Void(f"ib_send_bw has failed: {server.text}")


def one_ring(run: Run, ring: Ring, system: str, with_writes: bool) -> None:
    cases = [f"{case}, {CIPHERS[ring.cipher]}" for case in (WRITE, MESSAGE)]
    if not any(run.wants(case, system) for case in cases):
        return
    writers = []
    try:
        ring.up()
        run.record(cases[1], system, partial(messages, run, ring))
        if with_writes and run.wants(cases[0], system):
            writers = [ring.writer(node) for node in NODES]
            rdma_streams.write(writers[0], 4, window=1)  # node 1 becomes the sequencer
            run.record(cases[0], system,
                       partial(writes, ring, writers[0], 4 if run.options.quick else 20))
    except Failed as reason:
        for case in cases:
            run.sheet.add_void(case, system, str(reason))
    ring.end(writers)


def measure(run: Run) -> None:
    run.program("apps/bench/suite/durable-writes")
    with soft_roce(len(NODES), "ib_send_bw") as host:
        for turn in run.turns(3):
            run.record(f"{MESSAGE}, {CIPHERS[CLEAR]}", PERFTEST, partial(send_bw, host))
            for cipher in CIPHERS:
                for system, build in run.builds().items():
                    # The writes take most of the time, and their counts hardly vary.
                    one_ring(run, Ring(host, build, f"{system}-{cipher}-{turn}", cipher),
                             system, with_writes=turn == 0)
    run.note("Tokens and heartbeats go by the clock, so a slow guest has more for each write.")


SECTION = Section("bulk-rdma", "long writes and messages over soft RoCE in QEMU", measure, 500,
                  {PERFTEST: "`ib_send_bw`", BASELINE: "baseline", CORONET: "Coronet"},
                  (Ratio("Coronet is", CORONET, BASELINE),), on_request=True, needs_guest=True)
