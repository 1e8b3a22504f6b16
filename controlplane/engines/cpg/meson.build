# The loadable module of process groups. Its code runs on the poll thread and is in dataplane/cpg.
cpg_engine = shared_module('cpg', '../engine_assert.c',
  name_prefix: '',
  link_whole: cpg_engine_lib,
  dependencies: dep_cpg_engine,
  gnu_symbol_visibility: 'hidden',
  link_args: ['-Wl,-z,defs', '-Wl,-z,now', '-Wl,--exclude-libs,libtotem.a:libsync.a:libcpg_wire.a'],
  install: true,
  install_dir: engine_dir)
