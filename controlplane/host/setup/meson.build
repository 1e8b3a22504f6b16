# Builds the data plane and its transport from a configuration, and sets the process up.
# Unit tests compile the four named files with fakes.
detector_setup_src = files('detector_setup.c')
realtime_src = files('realtime.c')
systemd_notify_src = files('systemd_notify.c')
transport_setup_src = files('transport_setup.c')
setup_deps = [dep_config, dep_core, dep_engine_runtime, dep_ipc_server, dep_loader, dep_log,
  dep_rings, dep_sync, dep_threads]
version_parts = meson.project_version().split('.')
setup_lib = static_library('setup',
  'core_ops.c', 'cpg_setup.c', 'dataplane_setup.c', 'placement.c', detector_setup_src,
  realtime_src, systemd_notify_src, transport_setup_src,
  c_args: ['-DCN_VERSION_MAJOR=' + version_parts[0], '-DCN_VERSION_MINOR=' + version_parts[1],
    '-DCN_VERSION_PATCH=' + version_parts[2]],
  include_directories: root_inc,
  dependencies: setup_deps)
dep_setup = declare_dependency(link_with: setup_lib, include_directories: root_inc,
  dependencies: setup_deps)
