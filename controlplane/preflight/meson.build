# What the start would refuse in a configuration, found without starting anything.
preflight_src = files('preflight.c', '../engines/votequorum/vq_conf.c')
preflight_lib = static_library('preflight', preflight_src, 'preflight_transport.c',
  include_directories: root_inc,
  dependencies: [dep_cmap, dep_registry])
dep_preflight = declare_dependency(link_with: preflight_lib, include_directories: root_inc,
  dependencies: [dep_cmap, dep_registry])
