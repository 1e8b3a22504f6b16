#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Faults below the ring that it must ride out: a lossy link beside a sound one, filters that refuse
or drop batches of datagrams, and interfaces that come back.

No time is asserted, and no timeout can end a ring that is to stay: the simulator has the bounds.
"""

import harness  # noqa: F401
import netns
import vsrun
from checks import expect
from network_faults import PATIENT, begin, end, go_on, interface_returns, lossy_link, nft

FORMS = {"knet": netns.Knet(crypto="openssl"), "udpu": "udpu"}


def refused(run, nodeid):
    """Sends that a node's kernel has refused, other than the probes of the path's MTU."""
    # After a stall the clients' backlog arrives at once, while the last copy of the counters still
    # lacks the refusals of that stall.
    figures = run.fresh_figures(nodeid)
    return figures["transport.tx_errors"] - figures["detector.probe_missed"]


def batches_lost(args, transport, nodeid, hook, longest):
    """A filter sees a batch as one packet. At the output the sender gets an error, at another
    node's input none."""
    with vsrun.Run(args.build, 3, PATIENT, quick=False, seed=args.seed, transport=transport) as run:
        ring = begin(run, "--rate", 100, "--min", 3000, "--max", 3000)
        nft(run.cluster, nodeid, hook, f"meta l4proto udp meta length > {longest} drop")
        go_on(run, 150)
        before = refused(run, nodeid)
        go_on(run, 3000 if args.full else 450)
        again = refused(run, nodeid) - before
        # Each new try of offload is refused once. Retransmissions would also count a late CPU.
        expect(again < 25, f"{again} more sends were refused")
        expect(any(run.figures(i)["transport.offload_pauses"] for i in run.nodes),
               "offload has paused nowhere")
        return end(run, ring)


def main():
    args = vsrun.arguments(__doc__)
    named = [("a lossy link", lossy_link)]
    for name, form in FORMS.items():
        named += [
            (f"{name}, batches refused", lambda a, f=form: batches_lost(a, f, 1, "output", 1200)),
            (f"{name}, batches dropped", lambda a, f=form: batches_lost(a, f, 2, "input", 1500)),
            (f"{name}, an interface returns", lambda a, f=form: interface_returns(a, f))]
    vsrun.parts(args, named)


if __name__ == "__main__":
    main()
