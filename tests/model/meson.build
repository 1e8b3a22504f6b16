# Random operations against naive twins, and walks over all interleavings. Seeded, no clock.
models = {
  'model_barring': [dep_durable, dep_assert_abort],
  'model_batch': [dep_cpg_engine, dep_fake_service],
  'model_bell': [dep_rings],
  'model_desk': [dep_ipc_server, dep_fake_service],
  'model_flow': [dep_ipc_server],
  'model_pack': [dep_totem],
  'model_pool': [dep_rings],
  'model_spsc': [dep_rings],
  'model_spsc_var': [dep_rings],
  'model_window': [dep_totem],
  'stress_rings': [dep_rings, dep_threads],
  'model_wire': [dep_pcap, dep_wire_walk],
}

foreach name, deps : models
  test(name, executable(name, name + '.c', dependencies: [dep_cases] + deps), suite: 'model',
    env: {'CN_TEST_PCAP': test_pcap_dir})
endforeach

# Files whose fate under Corosync is recorded; and the records against an installed one.
model_conf_exe = executable('model_conf', 'model_conf.c',
  dependencies: [dep_cases, dep_config, dep_fake_host])
test('model_conf', model_conf_exe, suite: 'model')
test('conf_corosync', model_conf_exe, args: '--corosync', suite: 'interop')
subdir('membership')
test('model_cpg', executable('model_cpg', 'model_cpg.c', 'cpg_twin.c',
  dependencies: dep_bed), suite: 'model')

# The DPDK transport under load and under fire; its headers need DPDK's flags.
if dep_dpdk.found()
  test('stress_dpdk', executable('stress_dpdk', 'stress_dpdk.c', '../unit/dpdk/segment.c',
    dependencies: [dep_cases, dep_transport, dep_dpdk, dep_pcap, dep_wire_walk]), suite: 'model',
    env: {'CN_TEST_PCAP': test_pcap_dir}, timeout: 1200)
  test('stress_dpdk_ring', executable('stress_dpdk_ring', 'stress_dpdk_ring.c',
      '../unit/dpdk/segment.c', dependencies: [dep_cases, dep_totem, dep_transport, dep_dpdk]),
    suite: 'model', timeout: 3600)
endif

# The RDMA transport with its threads.
if dep_verbs.found()
  test('stress_rdma', executable('stress_rdma', 'stress_rdma.c', dependencies: dep_rdma_bed),
    suite: 'model', timeout: 180)
endif
test('model_keys', executable('model_keys', 'model_keys.c', dependencies: dep_keys_bed),
  suite: 'model')

# The tables of quorum. With --play it is the player of tests/interop/test_quorum_tables.py.
test('model_votes', executable('model_votes', 'model_votes.c', 'votes_cluster.c',
  dependencies: [dep_cases, dep_cmap, dep_vq_engine]), suite: 'model',
  env: {'CN_TEST_QUORUM': meson.project_source_root() / 'tests/data/quorum/recorded.txt'})
