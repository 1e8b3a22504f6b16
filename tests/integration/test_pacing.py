#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""totem.pacing_rate on real daemons: frames wait for the pacer, none follows the token, and all
clients get the same messages, also when a node dies meanwhile."""

import harness  # noqa: F401
import vsrun


def paced(args):
    """Three senders offer more than the rate allows."""
    with vsrun.Run(args.build, 3, {"pacing_rate": 100, "token": 1500}, seed=args.seed,
                   quick=True) as run:
        run.up()
        for node in run.nodes:
            run.client(node, "--rate", 300, "--min", 20000, "--max", 40000)
        run.clients_have(300, 60)
        vsrun.wait_for(lambda: run.figures(1)["core.tx_paced"] > 0, 60, "no frame has waited")
        behind = run.figures(1)["srp.mcast_behind"]
        if behind != 0:
            raise vsrun.Failed(f"{behind} frames were sent behind the token")
        run.kill(3)
        run.wait([1, 2])
        run.finish()
        text = run.verdict(least=300)
        run.stop()
        return text


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("paced", paced)])
