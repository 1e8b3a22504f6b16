foreach name : ['conf_parse', 'conf_tree', 'schema', 'conf_apply', 'conf_local', 'conf_diff',
  'conf_crypto', 'conf_digest', 'conf_dpdk', 'conf_job', 'conf_rdma', 'conf_reload', 'cgroup',
  'eal_parse']
  test('config_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_config, dep_fake_host]), suite: 'unit')
endforeach

# Every allocation of the whole chain fails once.
test('config_conf_nomem', executable('test_conf_nomem', 'test_conf_nomem.c',
  link_args: ['-Wl,--wrap=malloc', '-Wl,--wrap=calloc', '-Wl,--wrap=realloc'],
  dependencies: [dep_unit, dep_config, dep_fake_host]), suite: 'unit')

# Its resolver takes as long as the test wants.
test('config_conf_names', executable('test_conf_names', 'test_conf_names.c',
  link_args: '-Wl,--wrap=getaddrinfo',
  dependencies: [dep_unit, dep_config, dep_threads]), suite: 'unit')

# Counts the basic blocks that reading a configuration executes.
conf_counted_lib = static_library('conf_counted', config_src, cmap_src, preflight_src,
  c_args: '-fsanitize-coverage=trace-pc',
  override_options: 'optimization=0',
  include_directories: root_inc)
test('config_conf_scale', executable('test_conf_scale', 'test_conf_scale.c',
  '../support/large_conf.c',
  link_with: conf_counted_lib,
  dependencies: [dep_unit, dep_rings, dep_secret, dep_threads]), suite: 'unit')
