# Detects a synchronisation that hangs and a poll thread that stalls.
health_lib = static_library('health', 'stall_detect.c', 'sync_timeout.c',
  include_directories: root_inc)
dep_health = declare_dependency(link_with: health_lib, include_directories: root_inc)
