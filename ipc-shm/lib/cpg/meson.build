# libcpg.so.4
cpg_lib = shared_library('cpg',
  'cpg.c',
  'cpg_barrier.c',
  'cpg_events.c',
  'cpg_iteration.c',
  'cpg_large.c',
  dependencies: [dep_ipc_client, dep_corosync_common],
  c_args: '-fexceptions', # a callback may leave by one
  version: '4.1.0',
  kwargs: client_kwargs)
dep_libcpg = declare_dependency(link_with: cpg_lib,
  include_directories: client_inc,
  dependencies: dep_corosync_common)
