# Synchronization after a membership change, and the headers of service messages.
sync_lib = static_library('sync',
  'exec_wire.c',
  'sharing.c',
  'sync.c',
  'sync_dispatch.c',
  'sync_order.c',
  'sync_wait.c',
  'sync_wire.c',
  include_directories: root_inc)
dep_sync = declare_dependency(link_with: sync_lib, include_directories: root_inc)
