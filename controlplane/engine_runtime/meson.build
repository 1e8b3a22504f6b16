# Runs the engines of the control plane: all but cpg.
engine_runtime_lib = static_library('engine_runtime', 'engine_runtime.c', 'event_queue.c',
  include_directories: root_inc,
  dependencies: [dep_ipc_server, dep_loader, dep_rings])
dep_engine_runtime = declare_dependency(link_with: engine_runtime_lib,
  include_directories: root_inc,
  dependencies: [dep_ipc_server, dep_loader, dep_rings, dep_sync, dep_totem])
