# Small programs that people would start from.
executable('hello_cpg', 'hello_cpg.c', dependencies: dep_libcpg)
executable('zero_copy', 'zero_copy.c', dependencies: dep_libcpg)
executable('text_log', 'text_log.c', dependencies: dep_libcpg)
executable('order_book', 'order_book.c', 'console.c', dependencies: dep_libcoronet)
executable('block_store', 'block_store.c', 'console.c', dependencies: dep_libcoronet)
if dep_dpdk.found()
  executable('dpdk_feed', 'dpdk_feed.c', dependencies: [dep_libcoronet_node, dep_dpdk])
endif

# apps/disk as one file; docs/reference/disk.md has the command that builds it.
disk_in_one_file = custom_target('replicated_disk.c', input: disk_sources,
  output: 'replicated_disk.c',
  command: [find_program('sed'), '/^#include "/d', '@INPUT@'],
  capture: true,
  install: true,
  install_dir: get_option('datadir') / 'doc' / 'coronet' / 'examples')
if dep_nbdkit.found()
  shared_module('replicated_disk', disk_in_one_file,
    name_prefix: '',
    dependencies: [dep_libcoronet, dep_nbdkit, dep_threads, dep_xxhash])
endif

# A service engine, built so that it stays true and installed as source.
shared_module('notice', 'notice.c',
  name_prefix: '',
  include_directories: root_inc,
  gnu_symbol_visibility: 'hidden',
  link_args: ['-Wl,-z,defs', '-Wl,-z,now'])
install_data('hello_cpg.c', 'text_log.c', 'order_book.c', 'block_store.c', 'console.c', 'console.h',
  'gateway.py', 'Gateway.java', 'drop_copy.py', 'notice.c', 'dpdk_feed.c',
  '../../controlplane/engines/engine_assert.c',
  install_dir: get_option('datadir') / 'doc' / 'coronet' / 'examples')
