# Process groups: the codec is a library of its own, so that tests and fuzzers link it without the
# engine.
cpg_wire_lib = static_library('cpg_wire',
  'cpg_wire.c',
  include_directories: root_inc,
  pic: true)
dep_cpg_wire = declare_dependency(link_with: cpg_wire_lib, dependencies: dep_sync,
  include_directories: root_inc)

# The engine itself: a module of the daemon, and a static library for the simulator and unit tests.
cpg_engine_lib = static_library('cpg_engine',
  'cpg.c',
  'cpg_backpressure.c',
  'cpg_clients.c',
  'cpg_copy.c',
  'cpg_groups.c',
  'cpg_native.c',
  'cpg_short.c',
  'cpg_sync.c',
  include_directories: root_inc,
  dependencies: [dep_cpg_wire, dep_totem],
  pic: true)
dep_cpg_engine = declare_dependency(link_with: cpg_engine_lib, include_directories: root_inc,
  dependencies: [dep_cpg_wire, dep_totem])
cpg_engine = shared_module('cpg', '../../controlplane/engines/engine_assert.c',
  name_prefix: '',
  link_whole: cpg_engine_lib,
  dependencies: dep_cpg_engine,
  gnu_symbol_visibility: 'hidden',
  link_args: ['-Wl,-z,defs', '-Wl,-z,now', '-Wl,--exclude-libs,libtotem.a:libsync.a:libcpg_wire.a'],
  install: true,
  install_dir: engine_dir)
