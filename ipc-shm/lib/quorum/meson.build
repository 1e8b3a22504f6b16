# libquorum.so.5
libquorum = shared_library('quorum',
  'quorum.c',
  dependencies: [dep_ipc_client, dep_corosync_common],
  version: '5.1.0',
  kwargs: client_kwargs)
dep_libquorum = declare_dependency(link_with: libquorum,
  include_directories: client_inc,
  dependencies: dep_corosync_common)
