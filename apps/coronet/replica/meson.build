# `coronet replica`. It has libcoronet's groups built in, since its requests are messages of a kind
# that the library's public calls do not send.
coronet_replica_deps = [dep_authkey, dep_coronet_status, dep_corosync_common, dep_durable,
  dep_coronet_args, dep_ipc_client, dep_libcrypto, dep_libssl, dep_service, dep_store]
coronet_replica_lib = static_library('coronet_replica',
  'check.c', 'cmd_replica.c', 'convert.c', 'create.c', 'directory.c', 'dump.c', 'keygen.c',
  'member.c', 'mirror.c', 'mirror_keep.c', 'mirror_store.c', 'mirror_view.c', 'output.c',
  'piped_keys.c', 'recover.c', 'remote.c', 'resize.c', 'sessions.c', 'inquiry.c',
  'hand_over.c', 'snapshot.c', 'trust.c', 'upgrade.c', 'results.c',
  objects: libcoronet.extract_objects(group_core, 'group_daemon.c', 'replica_create.c',
    'replica_reader.c', service_client_io),
  dependencies: coronet_replica_deps)
dep_coronet_replica = declare_dependency(link_with: coronet_replica_lib,
  dependencies: coronet_replica_deps)
