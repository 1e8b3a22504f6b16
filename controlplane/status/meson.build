# The status page that the daemon publishes, and the code that fills it.
status_lib = static_library('status', 'status_page.c', include_directories: root_inc)
dep_status = declare_dependency(link_with: status_lib, include_directories: root_inc)

report_src = files('recent_errors.c', 'report.c', 'report_ring.c') # a test has its own log
report_lib = static_library('report', report_src, include_directories: root_inc,
  dependencies: [dep_config, dep_loader, dep_log, dep_membership, dep_status])
dep_report = declare_dependency(link_with: report_lib, include_directories: root_inc,
  dependencies: [dep_config, dep_loader, dep_log, dep_membership, dep_status])
