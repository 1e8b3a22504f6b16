# libsam.so.4
libsam = shared_library('sam',
  'sam.c',
  'sam_link.c',
  'sam_parent.c',
  include_directories: [root_inc, include_directories('../../include')],
  dependencies: [dep_ipc_client, dep_libquorum, dep_libcmap, dep_threads],
  gnu_symbol_visibility: 'hidden',
  version: '4.4.0',
  soversion: '4',
  link_args: ['-Wl,-z,defs', '-Wl,-z,now',
    '-Wl,--version-script=' + meson.current_source_dir() / 'sam.map'],
  link_depends: 'sam.map',
  install: true,
  install_dir: get_option('libdir') / 'coronet')
dep_libsam = declare_dependency(link_with: libsam,
  include_directories: include_directories('../../include'),
  dependencies: dep_corosync_common)
pkg.generate(
  filebase: 'libsam',
  name: 'libsam',
  description: 'a process that is looked after by the cluster engine',
  version: client_version,
  requires: ['libcorosync_common'],
  libraries: ['-L${libdir}/coronet', '-lsam'],
  subdirs: 'coronet',
  install_dir: get_option('libdir') / 'coronet' / 'pkgconfig')
