#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Other files fill disks of the size that the manual asks for, and then go. sim_load has more
variants, in virtual time."""

import os
import shutil
import signal
import threading
import time

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect
from finite_disks import STATE_MIB, Disks


def shortage(args, restarts):
    with Disks(args) as g:
        g.start()
        g.run_short()
        if restarts:
            g.kill(*g.nodes)
            g.start()
            vsrun.wait_for(g.is_full, 60, "the replicas do not say that their disks are full")
        g.restore_room()
        for node in g.nodes:
            g.running[node].wait("with room", lambda s: s["reason"] != str(ledger.DISK_FULL))
        expect(g.flood(STATE_MIB + 20), "the group does not go on when its room is back")


def restart_in_shortage(args):
    """The log is far from its limit, so a restart is no reason to stop it, or to try a snapshot."""
    with Disks(args) as g:
        g.start()
        expect(g.flood(STATE_MIB // 4), "the writes stand still")
        g.admin(1, "snapshot", "--timeout=60", "ledger")
        expect(g.flood(STATE_MIB // 10), "the writes stand still")
        g.leave_free(3 * STATE_MIB // 4)
        g.fresh_replicas()
        g.call()
        g.kill(*g.nodes)
        g.start()
        expect(g.flood(STATE_MIB // 4), "the group does not serve after its restart")


def hold_back(process, done):
    """Lets a replica run only so often that its donor does not give it up."""
    while True:
        process.send_signal(signal.SIGSTOP)
        is_done = done.wait(2)
        process.send_signal(signal.SIGCONT)
        if is_done:
            return
        time.sleep(0.001)


def refill_after_shortage(args):
    """A snapshot fails, and the room returns. A donor's log then passes a shortage's limit."""
    state_mib, done = 48, threading.Event()
    with Disks(args, options={"ballast": state_mib, "retention": 1}) as g:
        g.start()
        expect(g.flood(40), "the writes stand still")
        g.admin(1, "snapshot", "--timeout=60", "ledger")
        g.kill(*g.nodes)  # a start deletes the spare segments, which are room too
        g.start()
        g.call()
        g.leave_free(state_mib // 4)
        expect(g.coronet(1, "replica", "snapshot", "--timeout=2", "ledger").returncode != 0,
               "a snapshot fits")
        time.sleep(5)  # the request expires
        g.restore_room()
        g.kill(3)
        shutil.rmtree(g.outside(3, g.directory(3)))
        g.fresh_replicas()
        emptied = g.launch(3)
        directory, until = g.outside(3, g.directory(3)), time.monotonic() + 60
        while not (os.path.isdir(directory) and any("/snapshot-" in f for f in g.files(3))):
            expect(time.monotonic() < until, "the refill does not begin")
        threading.Thread(target=hold_back, args=(emptied.process, done)).start()
        try:
            expect(g.flood(3 * state_mib, n_full_max=0), "a donor stops its log")
        finally:
            done.set()
        emptied.wait_ready(3)


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("the replicas run on", lambda a: shortage(a, False)),
                       *[("the replicas restart", lambda a: shortage(a, True))] * args.full,
                       *[("a restart in a shortage", restart_in_shortage),
                         ("a refill after a shortage", refill_after_shortage)] * args.full])


if __name__ == "__main__":
    main()
