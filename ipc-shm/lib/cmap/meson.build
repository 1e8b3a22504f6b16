# libcmap.so.4
libcmap = shared_library('cmap',
  'cmap.c',
  'cmap_values.c',
  dependencies: [dep_ipc_client, dep_corosync_common],
  version: '4.1.0',
  kwargs: client_kwargs)
dep_libcmap = declare_dependency(link_with: libcmap,
  include_directories: client_inc,
  dependencies: dep_corosync_common)
