# The protocol between durable replicas and clients outside the ring. It is sans-I/O.
service_lib = static_library('service',
  'access.c', 'admission.c', 'client.c', 'client_failover.c', 'client_input.c', 'expiry.c',
  'feed.c', 'frame.c', 'identity.c', 'queries.c', 'results.c', 'revocation.c', 'server.c',
  'server_input.c', 'server_output.c', 'session_list.c', 'subscribers.c', 'sweep.c', 'timers.c',
  'pongs.c',
  include_directories: replica_inc,
  gnu_symbol_visibility: 'hidden',
  pic: true)
dep_service = declare_dependency(link_with: service_lib, dependencies: dep_durable)
