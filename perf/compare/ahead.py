# SPDX-License-Identifier: BSD-3-Clause
"""The list of where other systems are ahead."""

from dataclasses import replace

from charts import SHARED, Pair, at_random
from cpg_load import MESSAGES, SIZES
from flood_load import FLOOD
from results import Results
from section import P50, P99
from sections import aeron, arrivals, large, leader, replicas, sharing, sharing_hot
from tables import factor

# The strongest cases of other systems. Each title is a sentence that makes sense without the
# others, and takes the factor, or {theirs} and {ours}. Cases with the same title or detail are
# variants, of which the list has the worst for Coronet.
CONTESTED = [
    Pair("On sockets, Aeron's round trip is {} faster than an embedded node's", "",
         "answer", aeron.ROUND_TRIP, P50, "aeron", "embedded"),
    Pair("On sockets, Aeron's round trip is {} faster at the 99th percentile", "",
         "answer", aeron.ROUND_TRIP, P99, "aeron", "embedded"),
    Pair("Aeron's polling driver answers {} faster than Coronet's sleeping daemon",
         "", "answer", aeron.ROUND_TRIP, P50, "aeron-driver", "daemon"),
    # Aeron has no SAFE delivery, so it cannot be ahead in that.
    *(replace(pair, detail=f"{system} {figure}", system=system, figure=figure,
              title=f"{what} (Coronet on {arrivals.NODES[system]}; {pair.title}, {pair.detail})")
      for pair in (at_random(row) for row in arrivals.ROWS if not row.safe)
      for system in ("sockets", "xdp")
      for figure, what in ((P50, "Aeron's median latency is {} lower"),
                           (P99, "Aeron's 99th percentile is {} lower"))),
    *(Pair(f"To two receivers on sockets, Aeron sends {size} messages {{}} faster", "rate",
           "rates", aeron.flood(size), MESSAGES, theirs, ours) for size in SIZES
      for theirs, ours in (("aeron-multicast", "embedded"), ("aeron-driver", "daemon"))),
    *(Pair(f"{what} (Coronet on {arrivals.NODES[system]})", "",
           "sharing-hot", case, figure, "aeron", system)
      for case in sharing_hot.ROWS for system in ("sockets", "xdp")
      for figure, what in ((P50, "Beside bulk data, Aeron's median latency is up to {} lower"),
                           (P99, "Beside bulk data, Aeron's 99th percentile is up to {} lower"),
                           (FLOOD, "Beside short messages, Aeron's bulk data is up to {} faster"))),
    *(replace(SHARED, title=title, detail="", case=f"{link}, {who}", figure=figure)
      for link in sharing.LINKS for who, senders in sharing.SENDERS.items() if senders
      for figure, title in (
          (SHARED.figure, "Beside bulk data on slow links, Corosync answers up to {} faster"),
          (FLOOD, "Beside short messages on slow links, Corosync's bulk data is up to {} faster"))),
    Pair("libraft commits a single write {} faster than replicas that use daemons", "",
         "durable", replicas.ONE, P50, "libraft"),
    Pair("libraft commits a single write {} faster than embedded replicas", "",
         "durable", replicas.ONE, P50, "libraft", "embedded"),
    Pair("At the 99th percentile, libraft commits a single write {} faster", "",
         "durable", replicas.ONE, P99, "libraft"),
    Pair("Without a sync, libraft's 99th percentile is {} lower", "",
         "durable-variants", replicas.UNSYNCED, P99, "libraft"),
    Pair("When the leader's host fails, etcd commits again after {theirs}, Coronet after "
         "{ours} (`patience: short`)", "", "leader", leader.SILENT, replicas.PAUSE, "etcd"),
    Pair("Among 16 idle nodes, each sends {theirs} with Corosync, {ours} with Coronet",
         "", "large", "16 nodes", large.IDLE_SENT),
    Pair("In an idle ring of 32 nodes, Corosync takes {} less CPU time",
         "", "large", "32 nodes", large.IDLE_CPU)]


def others_ahead(results: Results, each_once: bool = False) -> str:
    """A list of the cases in which another system leads, the furthest first. each_once: only the
    best case of each system."""
    lost = {pair: ratio for pair in CONTESTED if (ratio := pair.ratio(results)) and ratio < 1}
    shown: dict[str, str] = {}
    for pair, ratio in sorted(lost.items(), key=lambda item: item[1]):
        theirs, ours = pair.amounts(results)
        shown.setdefault(pair.other.partition("-")[0] if each_once else pair.detail or pair.title,
                         f"- {pair.title.format(factor(ratio), theirs=theirs, ours=ours)}.")
    return "\n".join(shown.values())
