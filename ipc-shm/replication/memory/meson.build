# The protocol of libcoronet's replicas. It is sans-I/O, so the simulator links it too.
replica_inc = [root_inc, include_directories('../../include')]
replica_lib = static_library('replica',
  'replica.c', 'replica_primary.c', 'replica_restore.c',
  'replica_transfer.c', 'replica_wire.c',
  include_directories: replica_inc,
  gnu_symbol_visibility: 'hidden',
  pic: true)
dep_replica = declare_dependency(link_with: replica_lib, include_directories: replica_inc)
