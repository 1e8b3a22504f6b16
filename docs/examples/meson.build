# Configurations to begin with.
install_data('dpdk.conf', 'knet.conf', 'two-nodes.conf',
  install_dir: get_option('datadir') / 'doc' / 'coronet' / 'examples')
