# A replica's report: the library writes it, and the cpg engine reads it.
replica_report_lib = static_library('replica_report', 'replica_report.c', 'report_sections.c',
  include_directories: root_inc,
  gnu_symbol_visibility: 'hidden',
  pic: true)
dep_replica_report = declare_dependency(link_with: replica_report_lib,
  include_directories: root_inc)

# The attach handshake, layouts, the reply slot. Linked by the server and, hidden, by client
# libraries.
ipc_proto_lib = static_library('ipc_proto',
  'attach.c',
  'reply.c',
  include_directories: root_inc,
  dependencies: dep_rings,
  gnu_symbol_visibility: 'hidden')
install_headers('codes.h', 'service.h', subdir: 'coronet/ipc-shm/proto') # engine.h includes them
dep_ipc_proto = declare_dependency(link_with: ipc_proto_lib, include_directories: root_inc,
  dependencies: [dep_rings, dep_replica_report])
