# Micro-benchmarks by google-benchmark through a C shim; compare/ holds the comparison with
# Corosync.
if get_option('perf').disabled()
  subdir_done()
endif

dep_benchmark = dependency('benchmark', required: get_option('perf'))
have_cpp = add_languages('cpp', required: get_option('perf'), native: false)
if dep_benchmark.found() and have_cpp
  perf_lib = static_library('perf',
    '../tests/unit/support/large_conf.c',
    'bench_conf.c',
    'bench_ipc.c',
    'bench_rings.c',
    'bench_totem.c',
    'bench_window.c',
    'bench_wire.c',
    include_directories: root_inc,
    dependencies: [dep_libcpg, dep_preflight, dep_rings, dep_totem, dep_cpg_wire])
  executable('coronet-perf', 'bench_main.cc',
    link_with: perf_lib,
    include_directories: root_inc,
    dependencies: [dep_benchmark, dep_cpg_wire, dep_libcpg, dep_rings, dep_threads, dep_totem])
endif

# What the DPDK transport costs a frame; a program of its own, because DPDK starts once a process.
if dep_dpdk.found()
  executable('dpdk-cost', 'dpdk_cost.c', '../tests/unit/dpdk/segment.c',
    include_directories: root_inc,
    dependencies: [dep_transport, dep_dpdk])
  # The hop of a token between two processes.
  executable('dpdk-hop', 'dpdk_hop.c', 'hop.c',
    include_directories: root_inc,
    dependencies: [dep_core, dep_transport])
endif

# The same of the RDMA transport: its code over a device that does nothing, and a token's hop
# between two devices.
if dep_verbs.found()
  executable('rdma-cost', 'rdma_cost.c', '../tests/unit/rdma/fabric.c',
    '../tests/unit/rdma/fabric_cm.c', '../tests/unit/rdma/fabric_wire.c',
    '../tests/unit/rdma/families.c',
    include_directories: root_inc,
    dependencies: [dep_transport, dep_verbs])
  executable('rdma-hop', 'rdma_hop.c', 'hop.c',
    include_directories: root_inc,
    dependencies: [dep_core, dep_transport])
endif

# Counts the bytes that any program copies and hashes. A sanitizer would have to be loaded first.
shared_module('byte-counts', 'byte_counts.c', c_args: '-fno-builtin',
  override_options: ['b_lto=false', 'b_sanitize=none'],
  dependencies: meson.get_compiler('c').find_library('dl', required: false))

# Calls of libcmap; perf/compare/compare runs it with either side's library.
executable('cmap-load', 'compare/cmap_load.c', include_directories: root_inc,
  dependencies: [dep_assert_abort, dep_libcmap])

# The two references of perf/compare/compare: no protocol, over the same network.
executable('floor', 'compare/floor.c', 'compare/hosts.c',
  dependencies: [dep_assert_abort, dep_bench])
executable('raw-udp', 'compare/raw_udp.c', 'compare/hosts.c', include_directories: root_inc)

# A sender or reader with a set rate, for the section neighbours of perf/compare/compare.
executable('paced-load', 'compare/paced_load.c', dependencies: [dep_assert_abort, dep_libcpg])

# A flood and a long path, for the sections on a shared ring.
executable('flood-load', 'compare/flood_load.c', include_directories: root_inc,
  dependencies: [dep_assert_abort, dep_libcpg])
executable('delay-line', 'compare/delay_line.c', 'compare/hosts.c', include_directories: root_inc)

# A client of a polling daemon, for the section pinned.
executable('quiet-client', 'compare/quiet_client.c', include_directories: root_inc,
  dependencies: [dep_libcoronet, dep_libcpg])

# The contenders of stream/stream.h. Aeron's is compiled by perf/compare/compare.
stream_deps = {'coronet': dep_libcoronet_node, 'socket': []}
if dep_dpdk.found()
  dep_bare_port = declare_dependency(sources: 'stream/bare_port.c', dependencies: dep_dpdk)
  stream_deps += {'dpdk': dep_bare_port, 'floor': [dep_bare_port, dep_crypto, dep_assert_abort]}
endif
foreach name, deps : stream_deps
  executable('stream-' + name, 'stream/arrivals.c', 'stream/background.c', 'stream/stream.c',
    'stream/stream_' + name + '.c',
    include_directories: root_inc,
    dependencies: [deps, meson.get_compiler('c').find_library('m')])
endforeach

# A sender that times the gaps between deliveries, for perf/compare/failover.
executable('steady-sender', 'compare/steady_sender.c',
  dependencies: [dep_assert_abort, dep_libcpg])

# The clients of the section fan-out.
executable('listeners', 'durable/listeners.c', include_directories: root_inc,
  dependencies: dep_libcoronet)

# The contenders of apps/bench/writes/writes.h.
foreach name, deps : {
  'client': [dep_libcoronet],
  'crowd': [dep_libcoronet],
  'floor': [dep_threads],
  'coronet': [dep_libcoronet_node],
  'disk': [],
  'etcd': dep_libssl,
  'raft': [dependency('raft', required: false, disabler: true),
    dependency('libuv', required: false, disabler: true)],
}
  executable('writes-' + name,
    name == 'coronet' ? writes_coronet_source : 'durable/writes_' + name + '.c',
    dependencies: [dep_writes, deps])
endforeach
