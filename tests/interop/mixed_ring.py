# SPDX-License-Identifier: BSD-3-Clause
"""A ring of Corosync and Coronet nodes: one order, long messages, and a kill of each node."""

import os
import re
import subprocess
import time

import checks
import mixed_merge as merge
import netns
import vsrun

NODES = (1, 2, 3)
# Only timeouts reveal a killed Corosync. But a mixed ring may lose messages when it ends, so a
# stall must not end it, even while all nodes send as fast as they can.
SHORT = {**vsrun.SHORT, "token": 1500}
# A client's record of a change in which a member has left with its node.
NODE_DOWN = re.compile(r"\nC [^|]*\|[^|]*\.3[,|]")
MIXES = {"two corosync, one coronetd": "ccr", "one corosync, two coronetd": "rrc"}
# All that a healthy corosync says in such a run; whatever else there is in its log fails the test.
EXPECTED = re.compile("|".join((
    # its start and its configuration
    r"\[(SERV|WD|QB) *\]", r"Corosync (Cluster Engine|built-in features)", r"Configuring link",
    r"Could not increase RLIMIT_MEMLOCK", r"Initializing transport", r"adding new UDPU member",
    r"network interface \[.*\] is now up",
    r"totemknet initialized", r"Configured link number", r"pmtud: MTU manually set to: 0$",
    r"common: crypto_\w+\.so has been loaded",
    # knet's links, which come and go with the nodes
    r"(rx|link): host: \d link: \d is (up|down)$", r"link: Resetting MTU for link",
    r"host: host: \d (\(passive\) best link|has (no|\d) active links)",
    r"pmtud: (PMTUD link change|Global data MTU changed)",
    # a node that is killed or stalls while knet probes the path to it
    r"pmtud: (possible MTU misconfiguration|This can be caused by this node interface MTU)",
    # who comes and goes
    r"A new membership \(", r"Sync (members|joined|left)\[", r"Q empty, queued:",
    r"Completed service synchronization", r"Failed to receive the leave message",
    r"Token has not been received in", r"A processor failed, forming new configuration",
    # datagrams that the kernel dropped, and hosts that are busy with other things
    r"Retransmit List:", r"main process was not scheduled", r"Process pause detected",
    # a JOIN that comes while it reads its sockets empty ahead of a token: its rule over udp
    r"Discarding JOIN message during flush",
    # a client that ended while corosync had an event for it: EPIPE, ECONNRESET, ENOTCONN
    r"event_send retuned -(32|104|107),")))
# Messages of each node, from 10 bytes to 100 KB; then (sizes, messages of each node) of those above
# corosync's limit for one piece.
SMALLEST, LONGEST = 10, 100000
COUNT = {False: 600, True: 10000}
LARGE = {False: (("1500K", 2), ("5M", 1)), True: (("1500K", 5), ("5M", 3), ("20M", 2))}


def all_send(run, count):
    """Every node sends at once, as fast as its daemon takes it; all must see one order."""
    for n in NODES:
        run.client(n, "--min", SMALLEST, "--max", LONGEST, "--rate", 0, "--safe", 0,
                   "--count", count, "--await", len(NODES))

    def has_all(client):
        got = client.got()  # first, so that the search covers all that is counted
        checks.expect(not NODE_DOWN.search(client.trace()), "the ring has split without a fault")
        return got >= count * len(NODES)

    vsrun.wait_for(lambda: all(map(has_all, run.running())), 600,
                   lambda: f"the clients have {[c.got() for c in run.clients]} messages")
    run.finish()
    run.verdict(least=len(NODES) ** 2 * count)
    run.clients = []


def large(run, size, count):
    """The same with messages that go in parts, each byte of which is looked at."""
    bench = os.path.join(run.build, "apps", "bench", "coronet-bench")
    clients = [run.cluster.popen(n, [bench, "integrity", "-m", "3", "-s", size, "-n", str(count),
                                     "--timeout", "60"],
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
               for n in NODES]
    for node, client in zip(NODES, clients):
        out, _ = client.communicate(timeout=900)
        if client.returncode != 0:
            kind = vsrun.Failed if "nothing arrived for" in out else vsrun.Unsafe
            raise kind(f"{count} messages of {size}: node {node}'s client says\n{out}")


def kill_each(run, letters, seconds):
    """Each node in turn is killed and comes back; all that live send throughout."""
    def client(node):
        run.client(node, "--min", SMALLEST, "--rate", 100, "--safe", 0)

    for n in NODES:
        client(n)
    time.sleep(seconds)
    for n in NODES:
        run.kill(n)
        run.wait([m for m in NODES if m != n])
        time.sleep(seconds)
        run.cluster.start(n)
        run.wait(list(NODES))
        client(n)
        time.sleep(seconds)
    run.finish()
    bad, text = merge.judge(run, merge.logs_of(run, letters), letters)
    if bad:
        raise vsrun.Unsafe("\n".join(bad[:20] + [text]))
    return text


def check_logs(run, letters):
    """Corosync's logs hold nothing but what its healthy nodes say."""
    for n, letter in zip(NODES, letters):
        if letter != "c":
            continue
        bad = [line for line in run.cluster.log_text(n).splitlines() if not EXPECTED.search(line)]
        if bad:
            raise vsrun.Failed(f"corosync on node {n} says:\n" + "\n".join(bad[:20]))


def part(transport, letters, first):
    """The test of one ring through all of it; `first` starts alone, the others after it."""
    def act(args):
        coronet = netns.Coronet.of_build(args.build)
        with vsrun.Run(args.build, 3, None if args.full else SHORT, seed=args.seed, kind=coronet,
                       transport=transport) as run:
            for n, letter in zip(NODES, letters):
                if letter == "c":
                    run.cluster.nodes[n].kind = netns.Corosync()
            run.up(first)
            run.up()
            ours = letters.index("r") + 1
            vsrun.wait_for(lambda: run.figures(ours)["ring.members"] == len(NODES), 60,
                           "the statistics do not show the ring")
            before = run.figures(ours)
            all_send(run, COUNT[args.full])
            run.kept_rotating(ours, before)
            text = kill_each(run, letters, 5 if args.full else 0.7)
            checks.subject_is_a_pause("in the last step, Corosync's libcpg begins a long message "
                                      "again whenever one of its pieces has waited for 1 s")
            for size, count in LARGE[args.full]:
                large(run, size, count)
            check_logs(run, letters)
            run.cluster.stop()
            return (f"{COUNT[args.full]} messages of {SMALLEST} B to {LONGEST // 1000} KB and some "
                    f"of {', '.join(size for size, _ in LARGE[args.full])} from each node in one "
                    f"order; each node killed and back; {text}")
    return act
