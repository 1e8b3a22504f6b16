# Service engines. Each is a module of its own that links its parts statically.
engine_dir = get_option('prefix') / get_option('libdir') / 'coronet' / 'engines'

loader_lib = static_library('loader',
  'loader.c',
  include_directories: root_inc,
  dependencies: [dep_rings])
dep_loader = declare_dependency(link_with: loader_lib, include_directories: root_inc,
  dependencies: [dep_rings, cc.find_library('dl', required: false)])

# For engines that are built elsewhere.
install_headers('engine.h', 'manage.h', 'map.h', subdir: 'coronet/controlplane/engines')
pkg.generate(
  filebase: 'coronet-engine',
  name: 'coronet-engine',
  description: 'service engines of Coronet',
  version: meson.project_version(),
  subdirs: 'coronet',
  variables: 'enginedir=${libdir}/coronet/engines',
  install_dir: get_option('libdir') / 'coronet' / 'pkgconfig')

subdir('cpg')
subdir('cmap')
subdir('cfg')
subdir('quorum')
subdir('votequorum')
subdir('keys')
subdir('mon')
subdir('wd')
