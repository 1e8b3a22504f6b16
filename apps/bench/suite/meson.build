# `coronet-bench suite`. The copies in the build directory let it run without an installation.
foreach name : ['advice', 'baseline', 'host_agent', 'inventory', 'main', 'page', 'plot', 'remote',
  'stages', 'stalls', 'steps']
  configure_file(input: name + '.py', output: name + '.py', copy: true, install_dir: suite_dir)
endforeach

executable('durable-writes', writes_coronet_source,
  dependencies: [dep_writes, dep_libcoronet_node],
  install: true,
  install_dir: suite_dir,
  install_rpath: get_option('prefix') / get_option('libdir') / 'coronet')
