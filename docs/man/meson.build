# Manual pages. Those of the libraries are made from the public headers, that of the configuration
# file from docs/reference/configuration.md.
man_pages = files('coronet-bench.1', 'coronet.8', 'coronet_libraries.7', 'coronetd.8')
install_man(man_pages)
# Beside the tools, these stay apart from the pages of Corosync's packages.
tool_pages = files('corosync-blackbox.8', 'corosync-cfgtool.8', 'corosync-cmapctl.8',
  'corosync-cpgtool.8', 'corosync-keygen.8', 'corosync-quorumtool.8')
install_data(tool_pages, install_dir: get_option('datadir') / 'coronet' / 'man' / 'man8')
man_pages += tool_pages
man_made = []
foreach library, header : {
  'coronet_client': 'coronet/client.h',
  'coronet_group': 'coronet/group.h',
  'coronet_replica': 'coronet/replica.h',
  'coronet_replica_replay': 'coronet/replica_replay.h',
  'libcfg': 'corosync/cfg.h',
  'libcmap': 'corosync/cmap.h',
  'libcoronet': 'coronet/coronet.h',
  'libcoronet-node': 'coronet/node.h',
  'libcorosync_common': 'corosync/corotypes.h',
  'libcpg': 'corosync/cpg.h',
  'libquorum': 'corosync/quorum.h',
  'libsam': 'corosync/sam.h',
  'libvotequorum': 'corosync/votequorum.h',
}
  man_made += custom_target(library + '.3',
    input: ['header_man.py', '../../ipc-shm/include' / header],
    depend_files: ['../../ipc-shm/include/coronet/replica_config.h',
      '../../ipc-shm/include/coronet/replica_status.h'],
    output: library + '.3',
    command: [find_program('python3'), '@INPUT0@', '@INPUT1@', library, '@OUTPUT@'],
    install: true,
    install_dir: get_option('mandir') / 'man3')
endforeach
custom_target('function_pages',
  input: ['function_pages.py', man_made],
  output: 'man3',
  command: [find_program('python3'), '@INPUT0@', '@OUTPUT@', man_made],
  install: true,
  install_dir: get_option('mandir'))
man_made += custom_target('coronet.conf.5',
  input: ['conf_man.py', '../reference/configuration.md', 'header_man.py'],
  output: 'coronet.conf.5',
  command: [find_program('python3'), '@INPUT0@', '@INPUT1@', '@OUTPUT@'],
  install: true,
  install_dir: get_option('mandir') / 'man5')
