# Lock-free rings, arenas, wake-ups, and the limits of a process. Knows nothing of Totem.

# AddressSanitizer sees use after put only if each frame is an allocation of its own.
pool_store = get_option('b_sanitize').contains('address') ? 'ring/pool_heap.c' : 'ring/pool_bump.c'
hugepages_map = dep_hugetlbfs.found() ? 'arena/hugepages_lib.c' : 'arena/hugepages_none.c'

rings_lib = static_library('rings',
  'ring/spsc.c',
  'ring/spsc_var.c',
  'ring/pool.c',
  pool_store,
  'arena/arena.c',
  'arena/hugepages.c',
  hugepages_map,
  'arena/resident.c',
  'arena/shm.c',
  'process/cgroup.c',
  'process/dpdk_threads.c',
  'process/hugepage_room.c',
  'process/numa.c',
  'process/privileges.c',
  'wake/wake.c',
  'wake/bell.c',
  'wake/linger.c',
  'wake/slice.c',
  include_directories: root_inc,
  dependencies: dep_hugetlbfs,
  gnu_symbol_visibility: 'hidden')

# What engine.h and its parts include.
install_headers('base/assert.h', 'base/bits.h', 'base/frame.h', 'base/limits.h', 'base/msg.h',
  'base/time.h', 'base/verdict.h', subdir: 'coronet/rings/base')

dep_rings = declare_dependency(
  link_with: rings_lib,
  include_directories: root_inc,
  dependencies: dep_hugetlbfs)
