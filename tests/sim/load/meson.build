test('sim_load', executable('sim_load', 'sim_load.c', 'finite_disks.c', 'snapshot_turns.c',
    '../mutants.c', '../seeds.c', dependencies: [dep_durable_bed, dep_sim_check]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 3600)
