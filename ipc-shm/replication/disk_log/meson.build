# The directory of a durable replica. The simulator links it too, above a file system of its own.
dep_xxhash = dependency('libxxhash', version: '>=0.8')
xxh3_avx2 = []
has_xxh3_avx2 = meson.get_compiler('c').has_header_symbol('sys/platform/x86.h',
  'CPU_FEATURE_ACTIVE')
if has_xxh3_avx2
  xxh3_avx2 = static_library('xxh3_avx2', 'xxh3_avx2.c', c_args: '-mavx2',
    include_directories: root_inc, dependencies: dep_xxhash.as_system(),
    gnu_symbol_visibility: 'hidden', pic: true)
endif
store_lib = static_library('store',
  'ahead.c', 'check.c', 'disk_thread.c', 'entry.c', 'files.c', 'format.c', 'fs_caveat.c',
  'fs_posix.c', 'load.c', 'log_read.c', 'log_write.c', 'maintenance.c', 'offline.c', 'recovery.c',
  'reuse.c', 'snapshot.c', 'state_file.c', 'store.c', 'thread_placement.c', 'watermark.c',
  c_args: has_xxh3_avx2 ? ['-DHAVE_XXH3_AVX2'] : [],
  link_with: xxh3_avx2,
  include_directories: root_inc,
  dependencies: [dep_xxhash, dep_threads, dep_rings],
  gnu_symbol_visibility: 'hidden',
  pic: true)
dep_store = declare_dependency(link_with: store_lib, include_directories: root_inc,
  dependencies: [dep_xxhash, dep_threads, dep_rings])
