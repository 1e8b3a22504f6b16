#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A slow reader slows the senders of its own group, on every node, and nobody else.

The readers here take exactly as many events as the test allows, so no verdict depends on speed.
"""

import json
import os
import signal
import subprocess
import sys
import time

import harness  # noqa: F401
import netns
import vsrun
from checks import expect, expect_safe
from paced_member import HERE, Member

MIB = 1 << 20
SIZE = 16000
# Half of the default ipc.client_backlog, where backpressure begins.
HALF = 32 * MIB
PATIENT = "ipc {\n\tclient_patience: 600000\n}\n"
CS_OK = 1


def cluster(args, extra=PATIENT, **more):
    return vsrun.Run(args.build, 3, totem={"token": 3000}, seed=args.seed, extra=extra, **more)


def stop_reader(run, senders, size=SIZE):
    """Floods a group from these nodes, until a reader on node 3 that takes nothing has half of its
    backlog. Returns the reader and the senders."""
    reader = Member(run, 3, "flooded")
    members = [Member(run, node, "flooded") for node in senders]
    reader.ask("read 0")
    for member in members:
        member.ask(f"send -1 {size}")
    vsrun.wait_for(lambda: run.figures(3)["ipc.backlog_peak"] > HALF + MIB // 4, 60,
                   "the backlog does not grow")
    return reader, members


def wait_held(run, node, member):
    """Waits until a node holds a sender back and the sender's submit queue is full."""
    def held():
        expect(run.figures(3)["ipc.slowed"] == 0, "the reader slows the whole ring")
        return run.figures(node).get("ipc.held", 0) != 0 and member.ask()["refused"]
    vsrun.wait_for(held, 60, f"the sender on node {node} is not held")


def use_other_group(run, node):
    """Sends twice a submit queue's worth through a group of its own."""
    member = Member(run, node, f"other-{node}")
    member.ask(f"send 256 {SIZE}")
    member.wait_messages(member, 256)


def drain(reader, senders):
    """Stops the senders and lets the reader take everything: nothing may be missing."""
    counts = [sender.ask(f"send 0 {SIZE}")["sent"] for sender in senders]
    reader.ask("read -1")
    for sender, count in zip(senders, counts):
        reader.wait_messages(sender, count)
    return sum(counts)


def findings(run, node):
    """What `coronet diagnose` finds at a node."""
    program = os.path.join(run.build, "apps", "coronet", "coronet")
    out = run.cluster.run(node, [program, "diagnose", "--json"], check=False).stdout
    return " ".join(finding["text"] for finding in json.loads(out)["findings"])


def only_its_group(args):
    """Senders to the group get TRY_AGAIN and take turns at the reader's pace; all else goes on."""
    with cluster(args) as run:
        run.up()
        reader, senders = stop_reader(run, (1, 2, 3))
        for node, sender in zip(run.nodes, senders):
            wait_held(run, node, sender)
            expect(sender.ask("local")["result"] == CS_OK, "a held sender gets no answer")
            use_other_group(run, node)
        visitor = Member(run, 1, "flooded")
        expect(visitor.ask("leave")["result"] == CS_OK, "a member cannot leave")
        visitor.wait(lambda state: state["members"] == 4, "its leave")
        named = f'rocess {reader.pid} on node 3 reads group "flooded" too slowly'
        for node in run.nodes:
            run.cluster.wait_log(node, named)
            vsrun.wait_for(lambda: named in findings(run, node), 60,
                           lambda: f"diagnose on node {node} finds: {findings(run, node)}")

        before = [senders[0].got(sender) for sender in senders]

        def all_moved():
            reader.ask("read 8")
            expect(named in findings(run, 2), "diagnose has lost sight of the reader")
            return all(senders[0].got(s) >= n + 10 for s, n in zip(senders, before))
        vsrun.wait_for(all_moved, 120, "a sender does not get its turn")
        total = drain(reader, senders)
        figures = run.figures(3)
        expect(figures["ipc.slowed"] == 0, "the reader has slowed the whole ring")
        reader.ask("leave")
        vsrun.wait_for(lambda: named not in findings(run, 1), 60, "diagnose still names it")
        run.stop()
        return f"{total} messages, none lost; {figures['ipc.backlog_peak'] >> 20} MiB waited"


def changes(args):
    """Backpressure reaches a node that joins later, and ends with the reader. The messages of a
    sender that dies while it is held are delivered before its leave."""
    with cluster(args) as run:
        run.up(1, 3)
        reader, (sender,) = stop_reader(run, (1,))
        wait_held(run, 1, sender)
        run.up(2)
        late = Member(run, 2, "flooded")
        late.ask(f"send -1 {SIZE}")
        wait_held(run, 2, late)
        count = late.ask(f"send 0 {SIZE}")["sent"]
        late.proc.kill()
        use_other_group(run, 2)
        expect_safe(sender.ask()["members"] == 3, "a leave has overtaken held messages")
        stuck = sender.ask()["sent"]
        reader.proc.kill()
        sender.wait(lambda state: state["members"] == 1, "both leaves")
        sender.wait_messages(late, count)
        sender.wait(lambda state: state["sent"] > stuck + 500, "progress without the reader")
        run.stop()
        return f"{count} messages of the dead sender arrived"


def stopped_reader(args):
    """A reader that takes nothing for ipc.client_patience is disconnected; its group goes on."""
    with cluster(args, "ipc {\n\tclient_patience: 1000\n}\n") as run:
        run.up()
        reader = Member(run, 3, "flooded")
        reader.proc.send_signal(signal.SIGSTOP)
        sender = Member(run, 1, "flooded")
        sender.ask(f"send 3000 {SIZE}")
        sender.wait_messages(sender, 3000)
        sender.wait(lambda state: state["members"] == 1, "the reader's leave")
        figures = run.figures(3)
        expect((figures["ipc.cut_slow"], figures["ipc.slowed"]) == (1, 0),
               f"{figures['ipc.cut_slow']} disconnected, ring slowed {figures['ipc.slowed']} times")
        reader.proc.kill()
        run.stop()


def long_messages(args):
    """A message in several parts outlasts being held: it is not abandoned and sent again."""
    with cluster(args) as run:
        run.up()
        reader = Member(run, 3, "flooded")
        sender = Member(run, 1, "flooded")
        reader.ask("read 0")
        count, parts = 8, 6
        before = run.figures(1)["ipc.messages"]
        sender.ask(f"send {count} {parts * 1000000}")
        vsrun.wait_for(lambda: run.figures(1).get("ipc.held", 0) != 0, 60, "no sender is held")
        time.sleep(1.5)  # longer than libcpg tries to submit a part
        reader.ask("read -1")
        reader.wait_messages(sender, count)
        sent = run.figures(1)["ipc.messages"] - before
        expect(sent == count * parts, f"{sent} parts were sent for {count * parts}")
        run.stop()


def answering_reader(args):
    """A slow reader that answers from its callback does not deadlock, although it dispatches
    nothing until its answer is accepted, and its answers are held until it reads."""
    with cluster(args) as run:
        run.up()
        reader = Member(run, 3, "flooded")
        sender = Member(run, 1, "flooded")
        reader.ask("read 0")
        count = (HALF + 10 * MIB) // SIZE
        sender.ask(f"send {count} {SIZE}")
        vsrun.wait_for(lambda: run.figures(3)["ipc.backlog_peak"] > HALF + MIB // 4, 60,
                       "the backlog does not grow")
        reader.ask("echo")
        reader.ask("read -1")
        sender.wait_messages(reader, count)
        reader.wait_messages(sender, count)
        run.stop()


def beside_corosync(args):
    """With a member that does not take part, the ring is slowed and nothing is announced."""
    kinds = {1: netns.Coronet.of_build(args.build), 2: netns.Corosync(),
             3: netns.Coronet.of_build(args.build)}
    with cluster(args, kind=kinds) as run:
        run.up()
        reader, senders = stop_reader(run, (1,))
        vsrun.wait_for(lambda: run.figures(3)["ipc.slowed"] != 0, 60, "the ring is not slowed")
        total = drain(reader, senders)
        expect(run.figures(3)["ipc.lag_reports"] == 0, "Corosync was sent a report")
        run.stop()
        return f"{total} messages, none lost"


def stopped_tracker(args):
    """A client of the control plane that takes nothing slows nobody, up to its disconnection."""
    with vsrun.Run(args.build, 1, totem={"token": 3000}, seed=args.seed,
                   extra="ipc {\n\tclient_backlog: 2\n\tclient_patience: 600000\n}\n") as run:
        run.up()
        call = [sys.executable, "-S", os.path.join(HERE, "keyscall.py")]
        tracker = run.cluster.popen(1, call + ["track"], env=run.kind.load_env(),
                                    stdout=subprocess.PIPE, text=True)
        expect("ready" in vsrun.read_until(tracker, "ready"), "the tracker does not start")
        tracker.send_signal(signal.SIGSTOP)
        writer = run.cluster.popen(1, call + ["calls"], env=run.kind.load_env(), text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        results = writer.communicate("".join(f"set\tshared.key\t{i:08000}\n" for i in range(400)),
                                     timeout=120)[0].split()
        expect(results == [str(CS_OK)] * 400, f"writes are answered with {set(results)}")
        run.cluster.wait_log(1, rf"process {tracker.pid}, was disconnected")
        expect(run.figures(1)["ipc.slowed"] == 0, "the tracker has slowed the ring")
        tracker.kill()
        run.stop()


def main():
    vsrun.parts(vsrun.arguments(__doc__), [
        ("only its group", only_its_group),
        ("changes of members", changes),
        ("stopped reader", stopped_reader),
        ("long messages", long_messages),
        ("answering reader", answering_reader),
        ("beside Corosync", beside_corosync),
        ("stopped tracker", stopped_tracker)])


if __name__ == "__main__":
    main()
