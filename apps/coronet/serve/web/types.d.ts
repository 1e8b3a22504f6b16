// SPDX-License-Identifier: BSD-3-Clause
// The parts of /summary.json and /timeline.json that the page uses. Only the type checker reads this.

interface Status {
  up: true;
  version: string;
  cluster_name: string;
  node: number;
  ring: string;
  operational: boolean;
  quorate: boolean;
  votes: number | null;
  expected_votes: number | null;
  quorum_votes: number | null;
  token_holder: number | null;
  member: { node: number; name: string }[];
  missing: { node: number; name: string }[];
  link: Link[];
  matrix: Peer[];
  paths: Paths;
  unsound: number[];
  senders: { node: number; messages_per_second: number; bytes_per_second: number }[];
  changes: Change[];
  replica_groups: ReplicaGroup[];
  absent_groups: AbsentGroup[];
  diagnose: { findings: { kind: string; text: string }[] };
}

interface Down {
  up: false;
  error: string;
}

interface Link {
  link: number;
  /** Absent for the local node. */
  node?: number;
  address: string;
  state: string;
  up: boolean;
  /** Only with knet, or two RDMA links. */
  connected?: boolean;
  rtt_us?: number;
  in_use?: boolean;
  lossy?: boolean;
  loss_percent?: number;
}

interface Peer {
  node: number;
  state: "unknown" | "heard" | "silent" | "stopped" | "died" | "classic";
  wrong_key: boolean;
  from: Path[];
}

interface Paths {
  sound: number;
  faulty: number;
  unknown: number;
  rtt_min_us: number | null;
  rtt_max_us: number | null;
  /** Only in a large cluster: the nodes whose paths the matrix has. */
  shown?: number[];
}

interface Path {
  node: number;
  heard: boolean;
  unicast: boolean;
  broken: boolean;
  lossy: boolean;
  rtt_us: number | null;
  rtt_capped: boolean;
  mtu: number | null;
}

interface ReplicaGroup {
  group: string;
  durable: boolean;
  size: number;
  majority: number;
  copies: number;
  refuses_writes: boolean;
  mode?: "direct" | "ordered" | "none";
  sequencer?: number;
  rollbacks: number;
  /** Only if its replicas measure. */
  epoch?: number;
  commits_per_second?: number;
  elections?: Record<string, number>;
  replicas: Replica[];
}

interface AbsentGroup {
  group: string;
  voters: number[];
}

interface Replica {
  id?: number;
  node: number;
  pid: number;
  state: "ready" | "loading" | "waiting" | "no_quorum" | "unresponsive" | "unknown";
  copy: boolean;
  why: string;
  /** Absent if it has never reported. */
  index?: number;
  lag?: number;
  loaded_bytes?: number;
  /** Only if it is durable. */
  disk_bytes?: number;
  disk_free_bytes?: number;
  service?: { begun: boolean; sessions: number; timers: number; clients: number };
  refusals?: { time_s: number; count: number; text: string }[];
}

interface Change {
  time_ms: number;
  formation_us: number;
  members: number;
  cause_text: string;
  node: number | null;
  joined: number[];
  left: number[];
  failed: number[];
  omitted: number;
}

interface Timeline {
  time_ms: number;
  points: Point[];
  groups: GroupTimeline[];
}

interface ChartPoint {
  time_ms: number;
  [series: string]: number | null;
}

interface GroupTimeline {
  group: string;
  points: (ChartPoint & { epoch: number })[];
  replicas: ReplicaTimes[];
}

/** Between a replica's last two reports. */
interface ReplicaTimes {
  node: number;
  pid: number;
  commit_p99_us: number | null;
  sync_p99_us: number | null;
  apply_p99_us: number | null;
}

interface Point extends ChartPoint {
  delivered: number;
  sent: number;
  rx_bytes: number;
  tx_bytes: number;
  retransmits: number;
  rotations: number;
  latency_mean_us: number | null;
  latency_p99_us: number | null;
  latency_max_us: number | null;
}

/** A configured node or a member, with what the status says of it in several places. */
interface ClusterNode {
  id: number;
  name: string;
  member: boolean;
  local: boolean;
  /** For people: "member", or why it is none. */
  state: string;
}

interface Axis {
  ticks: number[];
  /** From 0 at the bottom to 1 at the top. */
  share: (value: number) => number;
}

interface Chart {
  format: (value: number) => string;
  axis: (values: number[]) => Axis;
  series: [label: string, key: string][];
}

/** Text, an element, or nothing. */
type Content = string | Node | false;
