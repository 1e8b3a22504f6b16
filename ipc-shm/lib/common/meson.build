# libcorosync_common.so.4: exports its three names without a version, as Corosync's does.
corosync_common_lib = shared_library('corosync_common',
  'common.c',
  version: '4.0.0',
  kwargs: client_kwargs + {'gnu_symbol_visibility': '', 'include_directories': client_inc})
dep_corosync_common = declare_dependency(link_with: corosync_common_lib,
  include_directories: client_inc)
pkg.generate(
  filebase: 'corosync',
  name: 'corosync',
  description: 'headers of the cluster engine, and where it has its files',
  version: client_version,
  requires: ['libqb'],
  subdirs: 'coronet',
  variables: ['corosysconfdir=/etc/corosync', 'logdir=/var/log/corosync'],
  install_dir: get_option('libdir') / 'coronet' / 'pkgconfig')
