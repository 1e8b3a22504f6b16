# The poll core of one pinned thread, the channel between the planes, the flight recorder.
core_lib = static_library('core',
  'channel.c',
  'copies.c',
  'core.c',
  'demotion.c',
  'detect.c',
  'idle.c',
  'outbox.c',
  'pacer.c',
  'recorder.c',
  'senders.c',
  'snapshots.c',
  'stats.c',
  'stepper.c',
  include_directories: root_inc,
  dependencies: [dep_rings, dep_totem, dep_detector, dep_registry])
dep_core = declare_dependency(link_with: core_lib, include_directories: root_inc,
  dependencies: [dep_rings, dep_totem, dep_detector, dep_registry])
