# The daemon's log, and the file that the flight recorders are written to.
log_lib = static_library('log', 'log.c', 'log_file.c', 'log_writer.c',
  include_directories: root_inc,
  dependencies: [dep_qb, dep_rings, dep_state_files])
dep_log = declare_dependency(link_with: log_lib, include_directories: root_inc,
  dependencies: [dep_qb, dep_rings, dep_state_files])

blackbox_lib = static_library('blackbox', 'blackbox.c', include_directories: root_inc,
  dependencies: [dep_core, dep_membership, dep_state_files])
dep_blackbox = declare_dependency(link_with: blackbox_lib, include_directories: root_inc,
  dependencies: [dep_core, dep_membership, dep_state_files])
