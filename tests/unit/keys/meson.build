keys_bed_lib = static_library('keys_bed', 'bed.c', 'bed_check.c', 'bed_count.c',
  include_directories: root_inc,
  dependencies: [dep_cases, dep_cmap, dep_keys_engine, dep_vote])
dep_keys_bed = declare_dependency(link_with: keys_bed_lib,
  dependencies: [dep_cases, dep_cmap, dep_keys_engine, dep_vote])
foreach name : ['keys_table', 'keys_wire', 'keys_disk', 'keys_log', 'keys_durable']
  test(name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_keys_bed]), suite: 'unit')
endforeach
foreach name : ['keys_engine', 'keys_votes']
  test(name, executable('test_' + name, 'test_' + name + '.c', '../../sim/mutants.c',
    dependencies: [dep_unit, dep_keys_bed]), suite: 'unit')
endforeach
test('keys_store', executable('test_keys_store', 'test_keys_store.c',
  dependencies: [dep_unit, dep_keys_bed], link_args: '-Wl,--wrap=fstatvfs64'), suite: 'unit')
