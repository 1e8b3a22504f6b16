durable_bed_lib = static_library('durable_bed', 'bed.c', 'bed_network.c', 'bed_service.c',
  dependencies: [dep_sim_sockets, dep_simfs])
dep_durable_bed = declare_dependency(link_with: durable_bed_lib,
  dependencies: [dep_sim_sockets, dep_simfs])
test('durable', executable('test_durable', 'test_durable.c',
    dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_edges', executable('test_durable_edges', 'test_durable_edges.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_forks', executable('test_durable_forks', 'test_durable_forks.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_retention', executable('test_durable_retention', 'test_durable_retention.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_claims', executable('test_durable_claims', 'test_durable_claims.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_check', executable('test_durable_check', 'test_durable_check.c',
    dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_direct', executable('test_durable_direct', 'test_durable_direct.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_hand_over', executable('test_durable_hand_over', 'test_durable_hand_over.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_hot', executable('test_durable_hot', 'test_durable_hot.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_meter', executable('test_durable_meter', 'test_durable_meter.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_stream', executable('test_stream', 'test_stream.c',
    dependencies: [dep_unit, dep_durable]), suite: 'unit')
test('durable_service', executable('test_durable_service', 'test_durable_service.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('service_failover', executable('test_service_failover', 'test_service_failover.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('service_access', executable('test_service_access', 'test_service_access.c',
    service_access_file, '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('service_backups', executable('test_service_backups', 'test_service_backups.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('service_results', executable('test_service_results', 'test_service_results.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('service_load', executable('test_service_load', 'test_service_load.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('durable_sessions', executable('test_sessions', 'test_sessions.c',
    dependencies: [dep_unit, dep_durable]), suite: 'unit')
test('service_upgrade', executable('test_service_upgrade', 'test_service_upgrade.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('service_fitness', executable('test_service_fitness', 'test_service_fitness.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
test('service_barring', executable('test_service_barring', 'test_service_barring.c',
    '../../sim/mutants.c', dependencies: [dep_unit, dep_durable_bed]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'unit', timeout: 120)
