# Process groups: the codec is a library of its own, so that tests and fuzzers link it without the
# engine.
cpg_wire_lib = static_library('cpg_wire',
  'cpg_wire.c',
  'progress_wire.c',
  include_directories: root_inc,
  pic: true)
dep_cpg_wire = declare_dependency(link_with: cpg_wire_lib, dependencies: dep_sync,
  include_directories: root_inc)

# The engine itself: for the daemon's module, the simulator and unit tests.
cpg_engine_lib = static_library('cpg_engine',
  'cpg.c',
  'cpg_backpressure.c',
  'cpg_batch.c',
  'cpg_clients.c',
  'cpg_copy.c',
  'cpg_direct.c',
  'cpg_groups.c',
  'cpg_native.c',
  'cpg_progress.c',
  'cpg_reports.c',
  'cpg_short.c',
  'cpg_sync.c',
  include_directories: root_inc,
  dependencies: [dep_cpg_wire, dep_replica_report, dep_totem],
  pic: true)
dep_cpg_engine = declare_dependency(link_with: cpg_engine_lib, include_directories: root_inc,
  dependencies: [dep_cpg_wire, dep_replica_report, dep_totem])
