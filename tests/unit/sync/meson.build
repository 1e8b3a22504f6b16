foreach name : ['exec_wire', 'sharing', 'sync_wire', 'sync_wait']
  test('sync_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_sync]), suite: 'unit')
endforeach
sync_bed_lib = static_library('sync_bed', 'bed.c', include_directories: root_inc,
  dependencies: [dep_unit, dep_sync, dep_totem])
dep_sync_bed = declare_dependency(link_with: sync_bed_lib,
  dependencies: [dep_unit, dep_sync, dep_totem])
foreach name : ['sync', 'sync_control']
  test(name, executable('test_' + name, 'test_' + name + '.c', dependencies: dep_sync_bed),
    suite: 'unit')
endforeach
test('sync_forged', executable('test_sync_forged', 'test_sync_forged.c',
  dependencies: [dep_unit, dep_sync, dep_totem]), suite: 'unit')
test('sync_short', executable('test_sync_short', 'test_sync_short.c',
  dependencies: [dep_unit, dep_sync, dep_totem]), suite: 'unit')
