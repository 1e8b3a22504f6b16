# The daemon's side of coronet-watch, the process that reports the daemon's end to its peers.
watcher_deps = [dep_config, dep_core, dep_knet, dep_log]
watcher_lib = static_library('watcher', 'notice_socket.c', 'notice_wire.c', 'watch_probes.c',
  'watcher.c',
  include_directories: root_inc,
  dependencies: watcher_deps)
dep_watcher = declare_dependency(link_with: watcher_lib, include_directories: root_inc,
  dependencies: watcher_deps)
