# The server: desk, flow, intake, port on the data plane; server, session, report on the control
# plane. It knows neither the poll core nor the control thread's loop.
ipc_server_lib = static_library('ipc_server',
  'barrier.c',
  'barrier_marker.c',
  'desk.c',
  'desk_poll.c',
  'desk_turn.c',
  'flow.c',
  'flow_batch.c',
  'hugepage_budget.c',
  'idle_clients.c',
  'intake.c',
  'port.c',
  'prefault_queue.c',
  'report.c',
  'server.c',
  'session.c',
  'status_socket.c',
  'watermark.c',
  include_directories: root_inc,
  dependencies: [dep_ipc_proto, dep_rings])
dep_ipc_server = declare_dependency(link_with: ipc_server_lib, include_directories: root_inc,
  dependencies: [dep_ipc_proto, dep_rings])
