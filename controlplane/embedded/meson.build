# libcoronet-node.so.1: the daemon's code as a library. It stays loaded, because a thread that hangs
# in a write or a name lookup outlives its node.
libcoronet_node = shared_library('coronet-node',
  'control_thread.c',
  'node.c',
  c_args: ['-DCN_VERSION="' + meson.project_version() + '"',
    '-DCN_WATCHER_PATH="' + get_option('prefix') / get_option('sbindir') / 'coronet-watch"',
    '-DCN_ENGINE_DIR="' + engine_dir + '"'],
  include_directories: [root_inc, client_inc],
  dependencies: [dep_host, dep_preflight],
  gnu_symbol_visibility: 'hidden',
  link_args: ['-Wl,-z,defs', '-Wl,-z,now', '-Wl,-z,nodelete',
    '-Wl,--version-script=' + meson.current_source_dir() / 'coronet-node.map'],
  link_depends: 'coronet-node.map',
  version: '1.1.0',
  build_rpath: transport_build_rpath,
  install_rpath: '$ORIGIN/transports:' + transport_dir,
  install: true,
  install_dir: get_option('libdir') / 'coronet')
dep_libcoronet_node = declare_dependency(link_with: libcoronet_node, dependencies: dep_libcoronet)

pkg.generate(
  filebase: 'libcoronet-node',
  name: 'libcoronet-node',
  description: 'a node of Coronet inside the application',
  version: meson.project_version(),
  requires: 'libcoronet',
  libraries: ['-L${libdir}/coronet', '-lcoronet-node'],
  install_dir: get_option('libdir') / 'coronet' / 'pkgconfig')
