# libvotequorum.so.8
libvotequorum = shared_library('votequorum',
  'votequorum.c',
  include_directories: [root_inc, include_directories('../../include')],
  dependencies: [dep_ipc_client, dep_corosync_common],
  gnu_symbol_visibility: 'hidden',
  version: '8.1.0',
  soversion: '8',
  link_args: ['-Wl,-z,defs', '-Wl,-z,now',
    '-Wl,--version-script=' + meson.current_source_dir() / 'votequorum.map'],
  link_depends: 'votequorum.map',
  install: true,
  install_dir: get_option('libdir') / 'coronet')
dep_libvotequorum = declare_dependency(link_with: libvotequorum,
  include_directories: include_directories('../../include'),
  dependencies: dep_corosync_common)
pkg.generate(
  filebase: 'libvotequorum',
  name: 'libvotequorum',
  description: 'votes of the cluster and its quorum device',
  version: client_version,
  requires: ['libcorosync_common'],
  libraries: ['-L${libdir}/coronet', '-lvotequorum'],
  subdirs: 'coronet',
  install_dir: get_option('libdir') / 'coronet' / 'pkgconfig')
