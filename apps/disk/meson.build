# The replicated disk: a plugin for nbdkit, its unit, and its resource agent for Pacemaker.
# apps/examples joins these files in this order, so their static names must differ.
disk_store_sources = files('settings.h', 'record.h', 'index.h', 'device.h', 'volume.h', 'table.h',
  'recent.h', 'journal.h', 'freeze.h', 'reclaim.h', 'blocks.h', 'repair.h', 'own_log.h',
  'migration.h', 'staleness.h', 'copy.h', 'privacy.h', 'privacy.c', 'settings.c', 'record.c',
  'index.c', 'device.c', 'volume.c', 'table.c', 'recent.c', 'journal.c', 'freeze.c', 'reclaim.c',
  'blocks.c', 'repair.c', 'own_log.c', 'migration.c', 'staleness.c', 'copy.c')
disk_sources = disk_store_sources + files('census.h', 'upkeep.h', 'server.h', 'condition.h',
  'connection.h', 'census.c', 'upkeep.c', 'server.c', 'condition.c', 'connection.c', 'plugin.c')
dep_nbdkit = dependency('nbdkit', required: false)
if not dep_nbdkit.found()
  subdir_done()
endif

disk_plugin_dir = get_option('prefix') / get_option('libdir') / 'nbdkit' / 'plugins'
shared_module('nbdkit-coronet-plugin', disk_sources,
  name_prefix: '',
  include_directories: root_inc,
  dependencies: [dep_libcoronet, dep_nbdkit, dep_threads, dep_xxhash],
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
