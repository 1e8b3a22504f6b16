# Detects a synchronisation that hangs, and a poll thread or control thread that stalls.
health_lib = static_library('health', 'control_watch.c', 'stall_detect.c', 'sync_timeout.c',
  dependencies: dep_threads,
  include_directories: root_inc)
dep_health = declare_dependency(link_with: health_lib, include_directories: root_inc,
  dependencies: dep_threads)
