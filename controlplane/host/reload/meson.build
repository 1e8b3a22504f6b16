# Reloads the configuration: the pre-check on all members, name resolution, the reload itself.
reload_src = files('reload.c', 'resolver.c') # a unit test compiles them with fakes
reload_deps = [dep_cmap, dep_config, dep_log]
reload_lib = static_library('reload', reload_src, 'precheck.c', 'precheck_proto.c',
  include_directories: root_inc,
  dependencies: reload_deps)
dep_reload = declare_dependency(link_with: reload_lib, include_directories: root_inc,
  dependencies: reload_deps)
