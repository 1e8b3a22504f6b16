test('cpg_wire', executable('test_cpg_wire', 'test_cpg_wire.c',
  dependencies: [dep_unit, dep_wire_walk]), suite: 'unit')

bed_lib = static_library('test_bed', 'bed.c', 'direct_fixture.c', include_directories: root_inc,
  dependencies: [dep_cases, dep_cpg_engine])
dep_bed = declare_dependency(link_with: bed_lib, dependencies: [dep_cases, dep_cpg_engine])
test('cpg_groups', executable('test_cpg_groups', 'test_cpg_groups.c',
  dependencies: [dep_unit, dep_cpg_engine]), suite: 'unit')
test('cpg_clients', executable('test_cpg_clients', 'test_cpg_clients.c',
  dependencies: [dep_unit, dep_bed]), suite: 'unit')
test('cpg_compact', executable('test_cpg_compact', 'test_cpg_compact.c',
  dependencies: [dep_unit, dep_bed]), suite: 'unit')
test('cpg_native', executable('test_cpg_native', 'test_cpg_native.c',
  dependencies: [dep_unit, dep_bed]), suite: 'unit')
test('cpg_progress', executable('test_cpg_progress', 'test_cpg_progress.c',
  '../../sim/mutants.c', dependencies: [dep_unit, dep_bed]), suite: 'unit')
test('cpg_direct', executable('test_cpg_direct', 'test_cpg_direct.c',
  dependencies: [dep_unit, dep_bed]), suite: 'unit')
test('cpg_turns', executable('test_cpg_turns', 'test_cpg_turns.c',
  dependencies: [dep_unit, dep_bed]), suite: 'unit')
test('cpg_sync', executable('test_cpg_sync', 'test_cpg_sync.c',
  dependencies: [dep_unit, dep_bed, dep_wire_walk]), suite: 'unit')
test('cpg_copy', executable('test_cpg_copy', 'test_cpg_copy.c',
  dependencies: [dep_unit, dep_cpg_engine]), suite: 'unit')
test('cpg_backpressure', executable('test_cpg_backpressure', 'test_cpg_backpressure.c',
  dependencies: [dep_unit, dep_bed]), suite: 'unit')
test('cpg_short', executable('test_cpg_short', 'test_cpg_short.c',
  dependencies: [dep_unit, dep_bed]), suite: 'unit')
test('cpg_reports', executable('test_cpg_reports', 'test_cpg_reports.c',
  dependencies: [dep_unit, dep_cpg_engine]), suite: 'unit')
