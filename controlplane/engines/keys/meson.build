# Keys below `shared.`, equal on every node.
keys_engine_lib = static_library('keys_engine',
  'keys.c',
  'keys_disk.c',
  'keys_durable.c',
  'keys_log.c',
  'keys_store.c',
  'keys_sync.c',
  'keys_table.c',
  'keys_wire.c',
  include_directories: root_inc,
  dependencies: dep_state_files,
  pic: true)
keys_engine = shared_module('keys', '../engine_assert.c',
  name_prefix: '',
  link_whole: keys_engine_lib,
  dependencies: dep_state_files,
  include_directories: root_inc,
  gnu_symbol_visibility: 'hidden',
  link_args: ['-Wl,-z,defs', '-Wl,-z,now'] + state_files_link_args,
  install: true,
  install_dir: engine_dir)
dep_keys_engine = declare_dependency(link_with: keys_engine_lib, include_directories: root_inc,
  dependencies: dep_state_files)
