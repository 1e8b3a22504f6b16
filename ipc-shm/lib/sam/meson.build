# libsam.so.4
libsam = shared_library('sam',
  'sam.c',
  'sam_link.c',
  'sam_parent.c',
  dependencies: [dep_ipc_client, dep_libquorum, dep_libcmap, dep_threads],
  version: '4.4.0',
  kwargs: client_kwargs)
dep_libsam = declare_dependency(link_with: libsam,
  include_directories: client_inc,
  dependencies: dep_corosync_common)
