foreach name : ['pack_wire', 'park_wire', 'seq', 'wire']
  test('totem_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_totem, dep_wire_walk]), suite: 'unit')
endforeach

test('totem_captured', executable('test_captured', 'test_captured.c',
    dependencies: [dep_unit, dep_pcap, dep_wire_walk]),
  env: {'CN_TEST_PCAP': test_pcap_dir}, suite: 'unit')

cluster_lib = static_library('cluster', 'cluster.c',
  include_directories: root_inc, dependencies: [dep_unit, dep_totem])
dep_cluster = declare_dependency(link_with: cluster_lib, dependencies: [dep_unit, dep_totem])

foreach name : ['accelerated', 'deliver', 'flow', 'handover', 'install',
  'token_rest', 'totem', 'window']
  test('totem_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: dep_cluster), suite: 'unit')
endforeach

foreach name : ['congestion', 'pack', 'park', 'token']
  test('totem_' + name, executable('test_' + name, 'test_' + name + '.c', '../../sim/mutants.c',
    dependencies: dep_cluster), suite: 'unit')
endforeach
