test('status_page', executable('test_status_page', 'test_status_page.c',
  dependencies: [dep_cases, dep_status, dep_threads]), suite: 'unit')
test('status_recent_errors', executable('test_recent_errors', 'test_recent_errors.c',
  dependencies: [dep_unit, dep_status_collect]), suite: 'unit')
# The loader is the test's.
test('status_collect', executable('test_status_collect', 'test_status_collect.c',
  status_collect_src, dependencies: [dep_unit, dep_cmap, dep_state_files, dep_status]),
  suite: 'unit')
# The log is the test's.
test('status_logs', executable('test_logs', 'test_logs.c', status_log_src,
  dependencies: [dep_unit, dep_core, dep_status]), suite: 'unit')
test('status_group_registry', executable('test_group_registry', 'test_group_registry.c',
  '../../../controlplane/status/group_registry.c', '../../../controlplane/host/group_recorder.c',
  dependencies: [dep_unit, dep_cmap, dep_status]), suite: 'unit')
test('status_links', executable('test_links', 'test_links.c',
  '../../../controlplane/status/link_log.c', '../../../controlplane/status/link_stats.c',
  '../../../controlplane/status/wrong_key.c',
  dependencies: [dep_unit, dep_cmap, dep_status]), suite: 'unit')
