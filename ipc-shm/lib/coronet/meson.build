# libcoronet.so.1: what Corosync's libraries do not have.
# Groups without their link to a node, which tests and fuzzers supply themselves.
group_core = files('group.c', 'group_descriptor.c', 'group_large.c', 'group_layer.c',
  'group_node_watch.c', 'group_poll.c', 'group_table.c', 'group_view.c')
# The client of a replicated service, which `coronet replica` has built in too.
service_client_io = files('alarm.c', 'service/address.c', 'service/address_list.c',
  'service/certificates.c', 'service/client_connection.c', 'service/client_handle.c',
  'service/client_life.c', 'service/fork_guard.c', 'service/key_file.c', 'service/lookup.c',
  'service/position.c', 'service/tls.c', 'service/tls_peer.c', 'service/tls_policy.c',
  'service/typed_text.c', 'service/validity.c', 'service/watched_files.c')
service_access_file = files('service/access_file.c')
service_refusals = files('service/refusals.c')
dep_libssl = [dependency('libssl', version: '>=3.0'), dep_libcrypto]
dep_service_text = declare_dependency(
  sources: files('service/access_file.c', 'service/address.c', 'service/fork_guard.c',
    'service/position.c', 'service/typed_text.c'),
  include_directories: client_inc,
  dependencies: dep_libcrypto)
libcoronet = shared_library('coronet',
  'coronet.c',
  service_client_io,
  service_access_file,
  service_refusals,
  'service/listen_clients.c',
  'service/listen_keys.c',
  'service/listen_ports.c',
  'service/listener.c',
  group_core,
  'group_daemon.c',
  'group_node.c',
  'replica.c',
  'replica_create.c',
  'replica_durable.c',
  'replica_explain.c',
  'replica_memory.c',
  'replica_reader.c',
  'replica_replay.c',
  dependencies: [dep_ipc_client, dep_corosync_common, dep_libssl, dep_replica, dep_service],
  version: '1.5.0',
  # The thread of a look-up can outlast its client, so dlclose() must leave the code in place.
  kwargs: client_kwargs + {'link_args': client_kwargs['link_args'] + ['-Wl,-z,nodelete']})
dep_libcoronet = declare_dependency(link_with: libcoronet,
  include_directories: client_inc,
  dependencies: dep_corosync_common)
install_headers('../../include/coronet/client.h',
  '../../include/coronet/coronet.h',
  '../../include/coronet/group.h',
  '../../include/coronet/node.h',
  '../../include/coronet/replica.h',
  '../../include/coronet/replica_config.h',
  '../../include/coronet/replica_replay.h',
  '../../include/coronet/replica_status.h',
  install_dir: get_option('includedir') / 'coronet' / 'coronet')
