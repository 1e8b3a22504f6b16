# libvotequorum.so.8
libvotequorum = shared_library('votequorum',
  'votequorum.c',
  dependencies: [dep_ipc_client, dep_corosync_common],
  version: '8.1.0',
  kwargs: client_kwargs)
dep_libvotequorum = declare_dependency(link_with: libvotequorum,
  include_directories: client_inc,
  dependencies: dep_corosync_common)
