# The control thread: its loop, and what connects it to membership, clients and engines.
subdir('health')
subdir('rekey')
subdir('reload')
subdir('setup')
subdir('watcher')

# A library of its own, because the simulator links it without the loop.
effects_lib = static_library('effects',
  'effects.c',
  include_directories: root_inc,
  dependencies: [dep_core])
dep_effects = declare_dependency(link_with: effects_lib, include_directories: root_inc,
  dependencies: [dep_core, dep_membership])

releases_src = files('releases.c') # a unit test compiles it too
host_deps = [dep_blackbox, dep_cfg_wire, dep_cmap, dep_effects, dep_health, dep_state_files,
  dep_reload, dep_rekey, dep_setup, dep_status_collect, dep_watcher]
host_lib = static_library('host',
  'capture_socket.c',
  'control.c',
  'control_cfg.c',
  'control_cmap.c',
  'control_engines.c',
  'control_files.c',
  'control_guest.c',
  'control_init.c',
  'control_prefault.c',
  'control_ipc.c',
  'control_membership.c',
  'control_rekey.c',
  'control_releases.c',
  'control_reload.c',
  'control_stats.c',
  'control_sync_timeout.c',
  'group_recorder.c',
  releases_src,
  'ring_id_store.c',
  include_directories: root_inc,
  dependencies: host_deps)
dep_host = declare_dependency(link_with: host_lib, include_directories: root_inc,
  dependencies: host_deps)
