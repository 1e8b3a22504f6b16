# The DPDK transport: its frames as bytes first, which need no DPDK.
dep_segment = declare_dependency(link_with: static_library('segment', 'segment.c',
  dependencies: [dep_cases, dep_dpdk_net]))
foreach name : ['netwire', 'netflow', 'neigh', 'arp', 'igmp', 'linkset',
    'nethost', 'bond_args']
  test('dpdk_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_segment, dep_dpdk_net]), suite: 'unit')
endforeach
test('dpdk_xdp_paths', executable('test_xdp_paths', 'test_xdp_paths.c',
  dependencies: [dep_unit, dep_xdp_interface]), suite: 'unit')
if has_xdp_program
  test('dpdk_xdp_filter', executable('test_xdp_filter', 'test_xdp_filter.c', xdp_program,
    dependencies: [dep_unit, dep_xdp_interface, dep_bpf]), suite: 'unit')
endif

# The transport itself, over a device that lives in the process. Its headers need DPDK's flags.
if dep_dpdk.found()
  dep_oneport = declare_dependency(dependencies: dep_segment,
    link_with: static_library('oneport', 'oneport.c', dependencies: [dep_cases, dep_dpdk]))
  test('dpdk_mempool', executable('test_mempool', 'test_mempool.c',
    dependencies: [dep_unit, dep_transport, dep_dpdk]), suite: 'unit')
  test('dpdk_nic', executable('test_nic', 'test_nic.c',
    dependencies: [dep_unit, dep_oneport, dep_pcap, dep_transport, dep_dpdk]),
    env: {'CN_TEST_PCAP': test_pcap_dir}, suite: 'unit')
  test('dpdk_nic_tx', executable('test_nic_tx', 'test_nic_tx.c',
    dependencies: [dep_unit, dep_oneport, dep_transport, dep_dpdk]), suite: 'unit')
  test('dpdk_devwatch', executable('test_devwatch', 'test_devwatch.c',
    dependencies: [dep_unit, dep_oneport, dep_transport, dep_dpdk]), suite: 'unit')
  test('dpdk_tap', executable('test_tap', 'test_tap.c',
    dependencies: [dep_unit, dep_oneport, dep_transport, dep_dpdk]), suite: 'unit')
  test('dpdk_xstats', executable('test_xstats', 'test_xstats.c',
    dependencies: [dep_unit, dep_transport, dep_dpdk]), suite: 'unit')
  test('dpdk_nic_sleep', executable('test_nic_sleep', 'test_nic_sleep.c',
    dependencies: [dep_unit, dep_oneport, dep_transport, dep_dpdk]), suite: 'unit')
  test('dpdk_steer', executable('test_steer', 'test_steer.c',
    dependencies: [dep_unit, dep_transport, dep_dpdk]), suite: 'unit')
  # Real cards' drivers, as a model; tests/integration/dpdk/test_dpdk_cards.py puts daemons on them.
  dep_fake_ethdev = declare_dependency(dependencies: [dep_dpdk, dep_threads],
    link_whole: static_library('fake_ethdev', 'cards.c', 'fake_burst.c', 'fake_ethdev.c',
      'fake_flow.c', 'fake_link.c', include_directories: root_inc, dependencies: dep_dpdk))
  dep_card_fixture = declare_dependency(
    dependencies: [dep_segment, dep_transport, dep_fake_ethdev],
    link_with: static_library('card_fixture', 'card_fixture.c', dependencies: [dep_unit, dep_dpdk]))
  test('dpdk_cards', executable('test_cards', 'test_cards.c',
    link_args: '-Wl,--wrap=ioctl',
    dependencies: [dep_unit, dep_card_fixture]), suite: 'unit', timeout: 300)
  test('dpdk_card_links', executable('test_card_links', 'test_card_links.c',
    dependencies: [dep_unit, dep_card_fixture]), suite: 'unit',
    timeout: 300)
  test('dpdk_knet', executable('test_dpdk_knet', 'test_dpdk_knet.c',
    dependencies: [dep_unit, dep_card_fixture]), suite: 'unit', timeout: 300)
  shared_library('fake_card', 'fake_card.c', include_directories: root_inc,
    dependencies: dep_fake_ethdev)
  test('dpdk_trunk', executable('test_trunk', 'test_trunk.c',
    dependencies: [dep_unit, dep_segment, dep_transport, dep_dpdk]), suite: 'unit')
endif
