# Real daemons in network namespaces: the programs that the test_*.py here run in them.
executable('vsclient', 'programs/vsclient.c', dependencies: dep_libcpg)
executable('killstep', 'programs/killstep.c', dependencies: dep_libcpg)
executable('group_calls', 'programs/group_calls.c', dependencies: [dep_libcoronet, dep_libcpg])
executable('quiet_client', '../../perf/compare/quiet_client.c', include_directories: root_inc,
  dependencies: [dep_libcoronet, dep_libcpg])
group_objects = libcoronet.extract_objects(group_core, 'group_daemon.c')
executable('group_kinds', 'programs/group_kinds.c', dependencies: dep_ipc_client,
  objects: group_objects)
executable('group_busy', 'programs/group_busy.c', dependencies: dep_ipc_client,
  objects: group_objects,
  link_args: '-Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=pthread_mutex_lock')
executable('layer_member', 'programs/layer_member.c', dependencies: dep_ipc_client,
  link_with: libcoronet_node, objects: [group_objects, libcoronet.extract_objects('group_node.c')])
executable('group_member', 'programs/group_member.c', dependencies: dep_libcoronet)
executable('hostile_client', 'programs/hostile.c', 'programs/hostile_client.c',
  'programs/hostile_services.c', dependencies: dep_ipc_client)
executable('send_frames', 'programs/send_frames.c', dependencies: [dep_assert_abort, dep_transport])
# Preloaded into a daemon by test_dpdk_silence.py and, in the guest, by tests/vm/test_dpdk.py.
shared_library('no_malloc', 'programs/no_malloc.c')
# Preloaded into a daemon by test_dpdk_bond.py and, in the guest, by tests/vm/test_dpdk_bond.py.
if dep_dpdk.found()
  shared_library('card_faults', 'programs/card_faults.c', dependencies: [dep_dpdk, dep_threads])
endif
# Preloaded into other tests by test_restricted_hosts.py.
shared_library('restricted_host', 'programs/restricted_host.c')
# Preloaded into nbdkit by disk/media.py.
shared_library('bad_volume', 'programs/bad_volume.c')
# Preloaded into a daemon by disks.py.
shared_library('bad_disk', 'programs/bad_disk.c')
# Preloaded into a replica by test_durable_edges.py.
shared_library('slow_host', 'programs/slow_host.c')
shared_module('stuck', 'programs/stuck.c', name_prefix: '', include_directories: root_inc,
  gnu_symbol_visibility: 'hidden')
foreach name : ['embedded_groups', 'embedded_guest', 'embedded_node', 'page_faults', 'reservations']
  executable(name, 'programs' / name + '.c', dependencies: dep_libcoronet_node)
endforeach
executable('replica_calls', 'programs/replica_calls.c', dependencies: dep_libcoronet)
executable('ledger', 'programs/ledger.c', '../../apps/examples/console.c',
  include_directories: root_inc, dependencies: dep_libcoronet_node)
executable('chain_service', 'programs/chain_service.c', '../../apps/examples/console.c',
  include_directories: root_inc, dependencies: dep_libcoronet_node)
executable('chain_client', 'programs/chain_client.c', include_directories: root_inc,
  dependencies: dep_libcoronet)
executable('chain_subscriber', 'programs/chain_subscriber.c', include_directories: root_inc,
  dependencies: dep_libcoronet)
executable('client_probe', 'programs/client_probe.c', include_directories: root_inc,
  dependencies: dep_libcoronet)
executable('load_client', 'programs/load_client.c', include_directories: root_inc,
  dependencies: dep_libcoronet)
executable('service_sample', 'programs/service_sample.c',
  dependencies: [dep_assert_abort, dep_service])
executable('durable_calls', 'programs/durable_calls.c', dependencies: [dep_libcoronet, dep_threads])
executable('replica_replay', 'programs/replica_replay.c', dependencies: dep_libcoronet)

# Applications with a DPDK of their own, for dpdk/test_dpdk_guest.py.
if dep_dpdk.found()
  dpdk_headers = dep_dpdk_flags.partial_dependency(compile_args: true, includes: true)
  executable('dpdk_host', 'programs/dpdk_host.c', 'programs/dpdk_app.c',
    include_directories: root_inc,
    dependencies: [dep_libcoronet_node, dep_dpdk, dep_threads,
      cc.find_library('dl', required: false)])
  executable('dpdk_copy_other', 'programs/dpdk_copy.c',
    dependencies: [dep_libcoronet_node, dpdk_headers],
    link_with: shared_library('rte_eal', 'programs/dpdk_other.c', name_suffix: 'so.other',
      dependencies: dpdk_headers))
  # The static EAL, with what any release or distribution makes it need, and librte_ring, of which
  # a second copy aborts the process.
  dpdk_static = []
  foreach part : ['ring', 'eal', 'argparse', 'telemetry', 'kvargs', 'log']
    dpdk_static += cc.find_library('rte_' + part, dirs: dep_dpdk_flags.get_variable('libdir'),
      static: true, required: false)
  endforeach
  foreach name : ['archive', 'bsd', 'dl', 'm', 'numa']
    dpdk_static += cc.find_library(name, required: false)
  endforeach
  foreach name, exports : dpdk_static[0].found() ? {'static': true, 'hidden': false} : {}
    executable('dpdk_copy_' + name, 'programs/dpdk_copy.c', export_dynamic: exports,
      link_args: '-Wl,-u,rte_ring_create',
      dependencies: [dep_libcoronet_node, dpdk_headers, dpdk_static, dep_threads])
  endforeach
endif
