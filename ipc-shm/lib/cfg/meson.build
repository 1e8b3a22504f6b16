# libcfg.so.7
libcfg = shared_library('cfg',
  'cfg.c',
  dependencies: [dep_ipc_client, dep_corosync_common],
  version: '7.3.0',
  kwargs: client_kwargs)
dep_libcfg = declare_dependency(link_with: libcfg,
  include_directories: client_inc,
  dependencies: dep_corosync_common)
