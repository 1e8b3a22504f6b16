# The simulator and its checkers. sim_check knows the trace only; sim_lib runs the daemon's own
# code.
sim_check_lib = static_library('sim_check',
  'check/trace.c', 'check/check.c', 'check/spans.c', 'check/check_evs.c', 'check/check_graph.c',
  'check/check_order.c', 'check/check_confs.c', 'check/check_prefix.c', 'check/check_token.c',
  'check/check_cpg.c', 'check/check_missing.c', 'check/check_live.c', 'check/check_backpressure.c',
  'check/check_park.c', 'check/check_failover.c', include_directories: root_inc,
  dependencies: dep_xxhash)
dep_sim_check = declare_dependency(link_with: sim_check_lib, include_directories: root_inc)

# Calls between the daemon's libraries that observe.c looks at.
sim_wrap = []
foreach name : ['cn_memb_step', 'cn_channel_command', 'cn_channel_event', 'cn_ring_init',
    'cn_totem_on_frame', 'cn_pacer_admit', 'cn_path_mtu_reassemble', 'cn_offer_make',
    'cn_offer_settle', 'cn_outbox_send_lent']
  sim_wrap += '-Wl,--wrap=' + name
endforeach

sim_lib = static_library('sim',
  'sim.c', 'cluster/net.c', 'cluster/node.c', 'cluster/load.c', 'cluster/faults.c', 'swarm.c',
  'cluster/observe.c', 'cover.c', 'cluster/disk.c', 'mutants.c', 'cluster/switch.c',
  'cluster/packets.c', 'transcript.c', 'cluster/reader.c', 'cluster/load_source.c',
  'cluster/lasting.c', 'cluster/observe_messages.c', 'knet/knet_net.c', 'quorum/votes.c',
  'cluster/observe_offers.c',
  include_directories: root_inc, dependencies: [dep_rings, dep_totem, dep_core, dep_membership,
  dep_effects, dep_sync, dep_cpg_engine, dep_ipc_server, dep_knet, dep_vote, dep_fault])
dep_sim = declare_dependency(link_with: [sim_lib, sim_check_lib], link_args: sim_wrap,
  include_directories: root_inc,
  dependencies: [dep_rings, dep_totem, dep_core, dep_membership, dep_effects, dep_sync,
    dep_cpg_engine, dep_ipc_server, dep_knet, dep_vote, dep_fault])

sim_run = executable('sim_run', 'sim_run.c', dependencies: dep_sim)
sim_scenario = executable('sim_scenario', 'scenario/sim_scenario.c', 'scenario/scenario.c',
  'scenario/scenario_ring.c', 'scenario/scenario_message.c', dependencies: dep_sim)
test('sim_scenarios', sim_scenario, args: ['--compare', meson.current_source_dir() / 'golden'],
  suite: 'sim')
sim_swarm = executable('sim_swarm', 'sim_swarm.c', dependencies: dep_sim)
# Not a meson test: it fails in a build without -Ddassert=on. tests/run and test_mutants.py run it.
executable('sim_dassert', 'sim_dassert.c', dependencies: dep_totem)

sim_replica = executable('sim_replica', 'replica/sim_replica.c', 'replica/replica_run.c',
  'replica/replica_model.c', 'seeds.c',
  link_args: ['-Wl,--wrap=cn_observe_conf,--wrap=cn_observe_message,--wrap=cn_observe_event'],
  dependencies: [dep_sim, dep_replica])
# Meson has malloc() fill what it returns, which would touch all the pools of each node.
test('sim_replica', sim_replica, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 3600)

sim_narrow = executable('sim_narrow', 'scenario/sim_narrow.c', 'scenario/scenario.c', 'seeds.c',
  link_args: '-Wl,--wrap=cn_observe_tx,--wrap=cn_totem_reconf', dependencies: dep_sim)
test('sim_narrow', sim_narrow, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 120)

sim_token_loss = executable('sim_token_loss', 'scenario/sim_token_loss.c',
  dependencies: [dep_sim, dep_assert_abort])
test('sim_token_loss', sim_token_loss, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 120)

sim_hot = executable('sim_hot', 'scenario/sim_hot.c', 'scenario/hot_run.c', 'scenario/hot_safe.c',
  'scenario/scenario.c', link_args: '-Wl,--wrap=cn_observe_tx',
  dependencies: [dep_sim, dep_assert_abort, cc.find_library('m')])
test('sim_hot', sim_hot, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 120)

sim_sharing = executable('sim_sharing', 'scenario/sim_sharing.c', 'scenario/sharing_load.c',
  'scenario/scenario.c', 'seeds.c', dependencies: dep_sim)
test('sim_sharing', sim_sharing, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 600)

sim_paths = executable('sim_paths', 'scenario/sim_paths.c', 'scenario/path_play.c',
  'scenario/sharing_load.c', 'scenario/scenario.c', 'seeds.c',
  dependencies: [dep_sim, cc.find_library('m')])
test('sim_paths', sim_paths, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 3600)

sim_quorum = executable('sim_quorum', 'quorum/sim_quorum.c', 'quorum/untidy.c',
  'quorum/check_quorum.c', 'quorum/detector_notes.c', 'quorum/plays/plays.c',
  'quorum/plays/leases.c', 'quorum/plays/outsiders.c', 'quorum/plays/choice.c',
  'quorum/plays/membership.c', 'quorum/plays/patience.c', 'quorum/plays/restarts.c',
  'quorum/plays/rivals.c', 'quorum/check_fencing.c', 'quorum/rates.c', 'quorum/soundness.c',
  'quorum/operator.c', 'quorum/plays/operators.c', 'seeds.c',
  link_args: '-Wl,--wrap=cn_detector_check,--wrap=cn_detect_receive', dependencies: dep_sim)
test('sim_quorum', sim_quorum, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 3600)
test('sim_quorum_known', executable('test_quorum_known', 'quorum/test_known.c',
  objects: sim_quorum.extract_all_objects(recursive: false), dependencies: [dep_sim, dep_cmocka],
  link_args: ['-Wl,--wrap=cn_detector_check,--wrap=cn_detect_receive',
    '-Wl,--wrap=cn_untidy_run,--wrap=cn_operator_play,--wrap=cn_seeds_main']),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 120)

sim_links = executable('sim_links', 'knet/sim_links.c', 'scenario/scenario.c', 'seeds.c',
  dependencies: dep_sim)
test('sim_links', sim_links, suite: 'sim', timeout: 1200)

sim_scale = executable('sim_scale', 'scale/sim_scale.c', 'scale/scale_play.c',
  'scenario/scenario.c', dependencies: dep_sim)
test('sim_scale', sim_scale, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 300)

sim_knet = executable('sim_knet', 'knet/sim_knet.c', 'knet/knet_world.c', 'mutants.c', 'seeds.c',
  dependencies: [dep_knet, dep_sim_check])
test('sim_knet', sim_knet, suite: 'sim', timeout: 600)

test('sim_keys', executable('sim_keys', 'keys/keys_disks.c', 'keys/sim_keys.c', 'mutants.c',
    'seeds.c', dependencies: [dep_keys_bed, dep_sim_check]),
  suite: 'sim', timeout: 600)

if dep_verbs.found()
  rdma_wrap = []
  foreach name : ['calloc', 'cn_rdma_note_put', 'cn_rdma_note_take', 'cn_rdma_states_manage',
    'cn_rdma_states_poll']
    rdma_wrap += '-Wl,--wrap=' + name
  endforeach
  test('sim_rdma', executable('sim_rdma', 'rdma/rdma_cover.c', 'rdma/rdma_faults.c',
      'rdma/rdma_world.c', 'rdma/sim_rdma.c', 'mutants.c', 'seeds.c', link_args: rdma_wrap,
      dependencies: [dep_rdma_bed, dep_sim_check]),
    env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 600)
  test('sim_rdma_dual', executable('sim_rdma_dual', 'rdma/dual_world.c', 'rdma/sim_rdma_dual.c',
      '../unit/rdma/ring_bed.c', 'mutants.c', 'seeds.c',
      dependencies: [dep_rdma_bed, dep_sim_check, dep_effects, dep_membership, dep_core]),
    env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 1200)
endif

simfs_lib = static_library('simfs', 'disk_log/simfs.c', 'disk_log/simfs_damage.c',
  include_directories: root_inc)
dep_simfs = declare_dependency(link_with: simfs_lib, dependencies: dep_store)
sim_store = executable('sim_store', 'disk_log/sim_store.c', 'disk_log/store_model.c',
  'disk_log/reuse_plays.c', 'mutants.c', 'seeds.c',
  dependencies: [dep_simfs, dep_sim_check])
test('sim_store', sim_store, env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 300)

if dep_nbdkit.found()
  volume_wrap = []
  foreach name : ['_exit', 'fallocate64', 'fdatasync', 'fstatvfs64', 'fsync', 'ftruncate64',
      'open64', 'openat64', 'pread64', 'pwrite64']
    volume_wrap += '-Wl,--wrap=' + name
  endforeach
  # Its caches are small, so that they overflow. Fortified calls would pass the wrappers by.
  # The parser of the parameters is left out, since it needs nbdkit.
  volume_node = shared_module('volume_node', 'volume/node.c', disk_store_sources,
    c_args: ['-DCN_TABLE_PAGES=24u', '-DCN_JOURNAL_BLOCKS=16u', '-U_FORTIFY_SOURCE',
      '-ffunction-sections'],
    link_args: volume_wrap + '-Wl,--gc-sections', gnu_symbol_visibility: 'hidden',
    include_directories: root_inc,
    dependencies: [dep_libcoronet.partial_dependency(includes: true), dep_nbdkit, dep_xxhash])
  test('sim_volume', executable('sim_volume', 'volume/media.c', 'volume/sim_volume.c',
      'volume/world.c', '../../apps/disk/record.c', 'mutants.c', 'seeds.c',
      c_args: '-DCN_NODE_MODULE="@0@"'.format(volume_node.full_path()),
      export_dynamic: true, link_depends: volume_node,
      dependencies: [dep_sim_check, dep_libcoronet.partial_dependency(includes: true), dep_nbdkit]),
    suite: 'sim', timeout: 600)
endif

mirror_wrap = []
foreach name : ['clock_gettime', 'cn_fs_posix_close', 'cn_fs_posix_open', 'cn_mirror_keep',
  'cn_mirror_replace', 'cn_replica_cmd_connect', 'coronet_client_explain', 'coronet_client_fd',
  'coronet_client_poll', 'coronet_disconnect', 'getentropy', 'poll']
  mirror_wrap += '-Wl,--wrap=' + name
endforeach
test('sim_mirror', executable('sim_mirror', 'mirror/group.c', 'mirror/sim_mirror.c', 'mutants.c',
    'seeds.c', link_args: mirror_wrap,
    dependencies: [dep_simfs, dep_sim_check, dep_coronet_replica]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 600)

dep_sim_sockets = declare_dependency(dependencies: dep_service,
  link_with: static_library('sim_sockets', 'durable/sockets.c', dependencies: dep_service))
sim_durable_deps = [dep_sim, dep_sim_sockets, dep_simfs, dep_coronet_status]
sim_durable_lib = static_library('sim_durable', 'durable/admin.c', 'durable/clients.c',
  'durable/hand_over.c',
  'durable/compare.c', 'durable/datagrams.c', 'durable/disk.c', 'durable/ending.c',
  'durable/link.c', 'durable/operator.c', 'durable/program.c', 'durable/reports.c',
  'durable/access.c', 'durable/run.c', 'durable/service.c', 'durable/strikes.c', 'seeds.c',
  'durable/upgrade.c', 'durable/faulty.c', 'durable/small_disks.c', 'durable/shortages.c',
  'durable/record.c', 'durable/subscribers.c', service_access_file,
  dependencies: sim_durable_deps)
foreach name, main : {'sim_durable': 'main.c', 'sim_service': 'main_service.c'}
  test(name, executable(name, 'durable' / main,
      link_whole: sim_durable_lib,
      link_args: ['-Wl,--wrap=cn_observe_conf,--wrap=cn_observe_event',
        '-Wl,--wrap=cn_direct_put,--wrap=cn_direct_unicast,--wrap=cn_durable_history_tick',
        '-Wl,--wrap=cn_durable_decide_upgrade'],
      dependencies: sim_durable_deps),
    env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 3600)
endforeach

test('sim_groups', executable('sim_groups', 'scale/sim_groups.c',
    link_args: '-Wl,--wrap=cn_observe_event',
    dependencies: [dep_sim, dep_durable, dep_simfs, dep_assert_abort]),
  env: {'MALLOC_PERTURB_': '0'}, suite: 'sim', timeout: 120)
