# The simulator's checkers, and what it stands on. They are built in tests/sim, which the unit tests
# come before: so tests/meson.build enters this folder behind both.
test('sim_check', executable('test_check', 'test_check.c',
  dependencies: [dep_unit, dep_sim_check]), suite: 'unit')
test('sim_trace', executable('test_trace', 'test_trace.c', dependencies: [dep_unit, dep_sim]),
  suite: 'unit')
test('sim_lossy', executable('test_lossy', 'test_lossy.c', dependencies: [dep_unit, dep_sim]),
  suite: 'unit')
test('sim_check_backpressure', executable('test_check_backpressure', 'test_check_backpressure.c',
  dependencies: [dep_unit, dep_sim_check]), suite: 'unit')
test('sim_pacing', executable('test_pacing', 'test_pacing.c', dependencies: [dep_unit, dep_sim]),
  suite: 'unit')
# Meson has malloc() fill what it returns, which would touch all the pools of 64 nodes.
test('sim_park', executable('test_park', 'test_park.c', dependencies: [dep_unit, dep_sim]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit')
test('sim_failover', executable('test_failover', 'test_failover.c',
  dependencies: [dep_unit, dep_sim]), env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('sim_check_failover', executable('test_check_failover', 'test_check_failover.c',
  dependencies: [dep_unit, dep_sim_check]), suite: 'unit')
test('sim_seeds', executable('test_seeds', 'test_seeds.c', '../../sim/seeds.c',
  '../../sim/mutants.c', dependencies: [dep_cmocka, dep_sim_check]), suite: 'unit')
