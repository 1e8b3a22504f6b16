# SPDX-License-Identifier: BSD-3-Clause
"""Which file of its directory a durable replica relies on."""


def relies_on(g, node):
    """The replica is repaired: it forms a majority with one other, from the disks alone."""
    g.whole()
    spare = node % 3 + 1
    g.kill(*g.nodes)
    g.start(*(n for n in g.nodes if n != spare))
    g.working(*g.running)
    g.start(spare)
    g.whole()
