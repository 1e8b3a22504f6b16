# corosync.conf: grammar, table of keys, plain values.
config_src = files(
  'conf.c',
  'conf_addresses.c',
  'conf_apply.c',
  'conf_diag.c',
  'conf_diff.c',
  'conf_dpdk.c',
  'conf_env.c',
  'conf_job.c',
  'conf_learn.c',
  'conf_links.c',
  'conf_local.c',
  'conf_logging.c',
  'conf_names.c',
  'conf_nodes.c',
  'conf_normalise.c',
  'conf_parse.c',
  'conf_print.c',
  'conf_reload.c',
  'conf_scan.c',
  'conf_text.c',
  'conf_timers.c',
  'conf_tree.c',
  'schema.c',
  'schema_doc.c',
  'schema_rows.c')
config_lib = static_library('config', config_src,
  c_args: (dep_dpdk.found() ? ['-DCN_CONF_HAVE_DPDK'] : []) +
    (dep_verbs.found() ? ['-DCN_CONF_HAVE_RDMA'] : []),
  include_directories: root_inc,
  dependencies: dep_threads)
dep_config = declare_dependency(link_with: config_lib, include_directories: root_inc,
  dependencies: dep_threads)
