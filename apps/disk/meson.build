# The replicated disk: a plugin for nbdkit, its unit, and its resource agent for Pacemaker.
# apps/examples joins these files in this order, so their static names must differ.
disk_sources = files('settings.h', 'record.h', 'witness.h', 'index.h', 'device.h', 'deferred.h',
  'volume.h', 'lookahead.h', 'freeze.h', 'staleness.h', 'copy.h', 'census.h', 'server.h',
  'condition.h', 'connection.h', 'privacy.h', 'privacy.c',
  'settings.c', 'record.c', 'witness.c', 'index.c', 'device.c',
  'deferred.c', 'volume.c', 'lookahead.c', 'freeze.c', 'staleness.c', 'copy.c', 'census.c',
  'server.c', 'condition.c', 'connection.c', 'plugin.c')
dep_nbdkit = dependency('nbdkit', required: false)
if not dep_nbdkit.found()
  subdir_done()
endif

disk_plugin_dir = get_option('prefix') / get_option('libdir') / 'nbdkit' / 'plugins'
shared_module('nbdkit-coronet-plugin', disk_sources,
  name_prefix: '',
  include_directories: root_inc,
  dependencies: [dep_libcoronet, dep_nbdkit, dep_threads],
  install: true,
  install_dir: disk_plugin_dir,
  install_rpath: get_option('prefix') / get_option('libdir') / 'coronet')
configure_file(input: 'coronet-disk.service.in', output: 'coronet-disk@.service',
  configuration: {'plugin': disk_plugin_dir / 'nbdkit-coronet-plugin.so'}, install_dir: unit_dir)
install_data('disk-export', install_dir: 'lib/ocf/resource.d/coronet', install_mode: 'rwxr-xr-x')
# Pacemaker would list it as an agent, but for the dot.
executable('.nbd-tls-relay',
  'tls_relay/main.c', 'tls_relay/pipeline.c', 'tls_relay/psk_file.c', 'tls_relay/starttls.c',
  include_directories: root_inc,
  dependencies: dep_libssl,
  install: true,
  install_dir: 'lib/ocf/resource.d/coronet')
