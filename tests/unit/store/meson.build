store_sample_lib = static_library('store_sample', 'sample.c', dependencies: dep_store)
dep_store_sample = declare_dependency(link_with: store_sample_lib, dependencies: dep_store)
test('store', executable('test_store', 'test_store.c', dependencies: [dep_unit, dep_store_sample]),
  args: meson.project_source_root() / 'tests/data/replica/v1', suite: 'unit', timeout: 300)
test('store_thread_placement', executable('test_thread_placement', 'test_thread_placement.c',
  link_args: '-Wl,--wrap=sched_getaffinity,--wrap=pthread_setaffinity_np',
  dependencies: [dep_unit, dep_store]), suite: 'unit')
