# The protocol of durable replicas. It is sans-I/O, so the simulator links it too.
durable_lib = static_library('durable',
  'apply.c', 'catch_up.c', 'comparison.c', 'digest.c', 'donor.c', 'durable.c', 'election.c',
  'group.c', 'health.c', 'history.c', 'log.c', 'median.c', 'pace.c', 'queue.c', 'reads.c',
  'receiver.c', 'recover.c', 'reports.c', 'snapshot.c', 'status.c', 'tally.c', 'voters.c',
  'wire.c', 'writes.c', 'export.c', 'retention.c', 'service.c', 'snapshot_request.c',
  'fitness.c', 'meter.c', 'room.c', 'spans.c', 'spans_verdict.c', 'upgrade.c', 'version_range.c',
  'version_request.c', 'barring.c', 'past.c', 'snapshot_turn.c', 'snapshot_claim.c',
  'direct/choice.c', 'direct/connection.c', 'direct/datagram.c', 'direct/fallback.c',
  'direct/follower.c', 'direct/hand_over.c', 'direct/sequencer.c', 'direct/stream.c',
  'direct/throttle.c',
  include_directories: replica_inc,
  gnu_symbol_visibility: 'hidden',
  pic: true)
dep_durable = declare_dependency(link_with: [durable_lib, sessions_lib],
  include_directories: replica_inc,
  dependencies: [dep_replica_report, dep_store])
