# Fuzz targets. To add one: fuzz_NAME.c with LLVMFuzzerTestOneInput(), inputs in corpus/NAME/, and a
# line below: its dependencies and how many mutated inputs an ordinary test run makes of the corpus.
# In every build the corpus and the mutations run as a test (replay.c). With
#   CC=clang meson setup DIR -Dfuzz=true -Db_sanitize=address,undefined -Db_lundef=false
# there is also the libFuzzer program DIR/tests/fuzz/fuzz_NAME, and a test that runs it on 'runs'
# inputs (default: 'mutations'), which should take a few seconds.
fuzz_targets = {
  'client_protocol': {'deps': [dep_durable_bed], 'mutations': 1500, 'runs': 50},
  'conf': {'deps': [dep_config, dep_fake_host], 'mutations': 100000, 'runs': 4000},
  'cpg_wire': {'deps': [dep_wire_walk], 'mutations': 100000},
  'decompress': {'deps': [dep_decompress], 'mutations': 10000, 'runs': 5000},
  'detector': {'deps': [dep_detector], 'mutations': 5000, 'runs': 2000},
  'direct': {'deps': [dep_bed], 'mutations': 50000},
  'durable': {'deps': [dep_durable_bed], 'mutations': 1500, 'runs': 1000},
  'replica_streams': {'deps': [dep_durable_bed], 'mutations': 300, 'runs': 100},
  'group': {'deps': [dep_group_bed], 'mutations': 20000},
  'keys_wire': {'deps': [dep_keys_engine], 'mutations': 100000},
  'knet': {'deps': [dep_knet], 'mutations': 10000, 'runs': 2000},
  'netwire': {'deps': [dep_dpdk_net], 'mutations': 1000000, 'runs': 400000},
  'notice': {'deps': [dep_watcher], 'mutations': 3000},
  'ordered': {'deps': [dep_bed, dep_sync, dep_totem], 'mutations': 4000, 'runs': 200},
  'park': {'deps': [dep_totem], 'mutations': 100000},
  'progress': {'deps': [dep_cpg_wire, dep_replica_report], 'mutations': 50000},
  'service_frames': {'deps': [dep_service], 'mutations': 20000, 'runs': 5000},
  'service_ops': {'deps': [dep_service], 'mutations': 20000, 'runs': 3000},
  'service_text': {'deps': [dep_service, dep_service_text], 'mutations': 20000, 'runs': 10000},
  'sessions_image': {'deps': [dep_service], 'mutations': 20000, 'runs': 10000},
  'services': {'deps': [dep_reload, dep_cfg_wire, dep_cmap_wire], 'mutations': 100000},
  'store': {'deps': [dep_simfs, dep_store_sample], 'mutations': 1000, 'runs': 500},
  'totem': {'deps': [dep_totem], 'mutations': 20000, 'runs': 1500},
  'wire': {'deps': [dep_wire_walk], 'mutations': 100000},
}

if dep_verbs.found()
  fuzz_targets += {'rdma': {'deps': [dep_rdma_bed], 'mutations': 10000, 'runs': 3000},
    'rdma_bulk': {'deps': [dep_rdma_bed], 'mutations': 500, 'runs': 300}}
endif

replay_lib = static_library('replay', 'replay.c', 'assert_fail.c', 'leaks.c',
  include_directories: root_inc)
foreach name, target : fuzz_targets
  replay_exe = executable('replay_' + name, 'fuzz_' + name + '.c',
    objects: replay_lib.extract_all_objects(recursive: false),
    include_directories: root_inc,
    dependencies: target['deps'])
  test('fuzz_' + name, replay_exe,
    args: ['--mutate', target['mutations'].to_string(),
      meson.current_source_dir() / 'corpus' / name],
    # Meson has malloc() fill what it returns, which would touch whole pools for each input.
    env: name in ['group', 'ordered'] ? {'MALLOC_PERTURB_': '0'} : {},
    suite: 'fuzz',
    timeout: 300)
  if get_option('fuzz')
    fuzz_exe = executable('fuzz_' + name, 'fuzz_' + name + '.c', 'assert_fail.c', 'leaks.c',
      include_directories: root_inc,
      link_args: '-fsanitize=fuzzer',
      dependencies: target['deps'])
    test('libfuzzer_' + name, files('libfuzzer.sh'),
      args: [fuzz_exe, meson.current_source_dir() / 'corpus' / name,
        target.get('runs', target['mutations']).to_string()],
      depends: fuzz_exe,
      suite: 'libfuzzer',
      timeout: 300)
  endif
endforeach
