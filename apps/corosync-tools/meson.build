# Corosync's command-line tools. They use the public client libraries only. Like those, they install
# into a directory of their own, so that they never replace the files of Corosync's packages.
tools_lib = static_library('corosync_tools', 'cli.c', 'nodes.c',
  include_directories: [root_inc, client_inc])

foreach name, tool : {
  'blackbox': {'uses': [dep_libcmap]},
  'cfgtool': {'uses': [dep_libcfg, dep_libcmap], 'more': ['cfgtool_links.c']},
  'cmapctl': {'uses': [dep_libcmap], 'more': ['cmapctl_value.c']},
  'cpgtool': {'uses': [dep_libcfg, dep_libcmap, dep_libcpg]},
  'keygen': {'uses': [dep_authkey]},
  'quorumtool': {'uses': [dep_libcfg, dep_libcmap, dep_libquorum, dep_libvotequorum],
    'more': ['quorumtool_report.c']},
}
  executable('corosync-' + name, name + '.c', tool.get('more', []),
    c_args: '-DCN_COROSYNC_VERSION="' + client_version + '"',
    include_directories: [root_inc, client_inc],
    link_with: tools_lib,
    dependencies: tool['uses'],
    install: true,
    install_dir: get_option('libexecdir') / 'coronet',
    install_rpath: get_option('prefix') / get_option('libdir') / 'coronet')
endforeach
