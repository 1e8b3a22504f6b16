# The status as data and the page that shares it: all that `coronet` links of this folder.
status_lib = static_library('status', 'matrix_query.c', 'replica_query.c', 'status.c',
  'status_page.c',
  include_directories: root_inc)
dep_status = declare_dependency(link_with: status_lib, include_directories: root_inc,
  dependencies: [dep_membership, dep_replica_report]) # the former names states and causes

# The daemon's side. Unit tests compile the sources with a log and a loader of their own.
status_collect_src = files('link_stats.c', 'matrix_collect.c', 'matrix_quality.c',
  'recent_errors.c', 'status_collect.c', 'votes_collect.c')
status_log_src = files('detector_log.c', 'device_log.c', 'drop_log.c', 'link_log.c',
  'membership_log.c', 'wrong_key.c')
status_collect_deps = [dep_config, dep_loader, dep_log, dep_state_files, dep_status]
status_collect_lib = static_library('status_collect', status_collect_src, status_log_src,
  'group_registry.c', 'local_links.c', 'replica_collect.c', 'replica_log.c',
  include_directories: root_inc,
  dependencies: status_collect_deps)
dep_status_collect = declare_dependency(link_with: status_collect_lib,
  include_directories: root_inc,
  dependencies: status_collect_deps)
