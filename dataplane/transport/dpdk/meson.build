# The DPDK transport. Frames, neighbours and groups are bytes and time alone: they are built, and
# tested, with or without DPDK.
dpdk_net_lib = static_library('dpdk_net',
  'arp.c',
  'bond_args.c',
  'igmp.c',
  'linkset.c',
  'neigh.c',
  'netflow.c',
  'nethost.c',
  'netsum.c',
  'netwire.c',
  include_directories: root_inc,
  dependencies: [dep_rings])
dep_dpdk_net = declare_dependency(link_with: dpdk_net_lib, include_directories: root_inc,
  dependencies: [dep_rings])

# `coronet doctor` runs this check too.
dep_card_access = declare_dependency(dependencies: dep_rings,
  link_with: static_library('card_access', 'card_access.c', include_directories: root_inc))

subdir('xdp')

# DPDK's flags choose an instruction set: nobody else may see them.
if dep_dpdk.found()
  dpdk_lib = static_library('dpdk',
    'bond.c',
    'capture.c',
    'capture_blocks.c',
    'card_stats.c',
    'devwatch.c',
    'dpdk.c',
    'dpdk_knet.c',
    'drivers.c',
    'eal.c',
    'eal_device.c',
    'eal_guest.c',
    'eal_log.c',
    'eal_memory.c',
    'ethdev.c',
    'filter.c',
    'fragment.c',
    'mempool.c',
    'netdev.c',
    'nic.c',
    'nic_rx.c',
    'nic_stats.c',
    'nic_tx.c',
    'phy.c',
    'pump.c',
    'steer.c',
    'sysfs.c',
    'tap.c',
    'trunk.c',
    'xstats.c',
    xdp_sources,
    c_args: ['-include', 'dataplane/transport/dpdk/lcore.h'],
    include_directories: root_inc,
    dependencies: [dep_rings, dep_dpdk_net, dep_knet, dep_dpdk, dep_xdp_interface, dep_bpf])
  optional_transports += {'dpdk': declare_dependency(link_with: dpdk_lib,
    dependencies: [dep_rings, dep_dpdk_net, dep_knet, dep_xdp_interface, dep_bpf,
      dep_dpdk.partial_dependency(links: true, link_args: true)])}
endif
