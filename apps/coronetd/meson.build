# The daemon looks for its watcher in its own directory, here and once installed.
coronet_watch_exe = executable('coronet-watch', 'watch_main.c',
  include_directories: root_inc,
  dependencies: dependency('threads'),
  install: true,
  install_dir: get_option('sbindir'))

# The daemon.
coronetd_args = [
  '-DCN_VERSION="' + meson.project_version() + '"',
  '-DCN_COROSYNC_VERSION="' + client_version + '"',
  '-DCN_ENGINE_DIR="' + engine_dir + '"',
  '-DCN_HAVE_HUGETLBFS="' + (dep_hugetlbfs.found() ? 'yes' : 'no') + '"',
  '-DCN_HAVE_JEMALLOC="' + (dep_jemalloc.found() ? 'yes' : 'no') + '"',
]
coronetd_exe = executable('coronetd',
  '../../controlplane/engines/engine_assert.c',
  'daemonize.c',
  'device_wait.c',
  'main.c',
  'options.c',
  'process_name.c',
  'version.c',
  c_args: coronetd_args,
  dependencies: [dep_host, dep_jemalloc, dep_preflight],
  # With LTO the linker sees no call of malloc(), and would drop jemalloc.
  link_args: '-Wl,--no-as-needed',
  link_depends: coronet_watch_exe,
  build_rpath: transport_build_rpath,
  install_rpath: transport_rpath,
  install: true,
  install_dir: get_option('sbindir'))

# For the service manager and the dynamic linker. Both are inert until `coronet enable`.
unit_conf = configuration_data({
  'coronetd': get_option('prefix') / get_option('sbindir') / 'coronetd',
  'libdir': get_option('prefix') / get_option('libdir') / 'coronet',
})
configure_file(input: 'systemd/coronetd.service.in', output: 'coronetd.service',
  configuration: unit_conf, install_dir: unit_dir)
configure_file(input: 'systemd/ld.so.conf.in', output: 'ld.so.conf',
  configuration: unit_conf, install_dir: share_dir)
