# Configurations to begin with.
example_confs = files('multicast.conf', 'two-nodes.conf', 'udpu.conf')
example_dpdk_conf = files('dpdk.conf')
install_data(example_confs, example_dpdk_conf, 'knet.conf',
  install_dir: get_option('datadir') / 'doc' / 'coronet' / 'examples')
