# The configuration and statistics database.
cmap_src = files(
  'cmap_conf.c',
  'cmap_index.c',
  'cmap_names.c',
  'cmap_runtime.c',
  'cmap_stats.c',
  'cmap_store.c',
  'cmap_track.c')
cmap_lib = static_library('cmap_store', cmap_src,
  include_directories: root_inc,
  dependencies: dep_config)
dep_cmap = declare_dependency(link_with: cmap_lib, include_directories: root_inc,
  dependencies: dep_config)
