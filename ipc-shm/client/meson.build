# What all client libraries share. Linked into each of them, hidden.
ipc_client_lib = static_library('ipc_client',
  'aside.c',
  'assembly.c',
  'conn.c',
  'dispatch.c',
  'fork.c',
  'handle.c',
  'life.c',
  'lock.c',
  'spill.c',
  'assert_fail.c',
  include_directories: [root_inc, include_directories('../include')],
  dependencies: [dep_ipc_proto, dep_rings, dep_threads],
  pic: true,
  c_args: '-fexceptions', # a callback may leave by one
  gnu_symbol_visibility: 'hidden')
dep_ipc_client = declare_dependency(link_with: ipc_client_lib,
  include_directories: [root_inc, include_directories('../include')],
  dependencies: [dep_ipc_proto, dep_rings, dep_threads])
