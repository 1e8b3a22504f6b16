# coronet-bench. Links the public cpg interface only: installed it finds Coronet's library, and
# LD_LIBRARY_PATH chooses another one at run time. It loads libcoronet when asked to.

# Knows cpg's header only; the unit tests link it with a cpg of their own.
bench_lib = static_library('bench', 'histogram.c', 'load_cpg.c', 'load_modes.c', 'load_native.c',
  'load_options.c', 'load_report.c', 'load_session.c', 'load_wire.c', 'tally.c',
  c_args: ['-DCN_VERSION="@0@"'.format(meson.project_version())],
  dependencies: [meson.get_compiler('c').find_library('m'), dependency('dl'),
    dep_libcpg.partial_dependency(compile_args: true, includes: true, sources: true)],
  include_directories: root_inc)
dep_bench = declare_dependency(link_with: bench_lib, include_directories: root_inc,
  dependencies: dep_libcpg.partial_dependency(compile_args: true, includes: true))
suite_dir = get_option('prefix') / get_option('libexecdir') / 'coronet' / 'bench-suite'
executable('coronet-bench', 'bench.c', 'suite_exec.c',
  c_args: '-DCN_SUITE_DIR="@0@"'.format(suite_dir),
  dependencies: [dep_assert_abort, dep_bench, dep_libcpg],
  build_rpath: meson.project_build_root() / 'ipc-shm/lib/coronet:' +
    meson.project_build_root() / 'controlplane/embedded',
  install: true,
  install_rpath: get_option('prefix') / get_option('libdir') / 'coronet')

# The load generator for durable writes, which perf/ also links with other systems.
dep_writes = declare_dependency(sources: files('writes/writes.c'),
  dependencies: [dep_assert_abort, dep_bench])
writes_coronet_source = files('writes/writes_coronet.c')

subdir('suite')
