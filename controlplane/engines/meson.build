# Service engines. Each is a module of its own that links its parts statically.
loader_lib = static_library('loader',
  'loader.c',
  include_directories: root_inc,
  dependencies: [dep_rings])
dep_loader = declare_dependency(link_with: loader_lib, include_directories: root_inc,
  dependencies: [dep_rings, cc.find_library('dl', required: false)])

# Files that outlive the daemon, and reports of those that cannot be written; for engines and for
# the host.
state_files_lib = static_library('state_files', 'durable_file.c', 'file_health.c', 'number_store.c',
  include_directories: root_inc, dependencies: dep_threads, pic: true,
  gnu_symbol_visibility: 'hidden')
dep_state_files = declare_dependency(link_with: state_files_lib, include_directories: root_inc,
  dependencies: dep_threads)
# A thread that hangs in a write outlives its engine, whose code must then stay loaded.
state_files_link_args = ['-Wl,-z,nodelete']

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

subdir('cmap')
subdir('cfg')
subdir('quorum')
subdir('votequorum')
subdir('keys')
subdir('mon')
subdir('wd')
