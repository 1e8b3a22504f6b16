# The command line.
coronet_cmd_conf = files('cmd_conf.c')
coronet_doctor = files('card_family.c', 'cmd_doctor.c', 'doctor.c', 'doctor_card.c',
  'doctor_host.c', 'doctor_hugepages.c')
coronet_dpdk_ports = files('dpdk_ports.c')
coronet_pages = files('counters.c', 'pages.c')
coronet_rdma_status = files('rdma_status.c')
coronet_render = files('render.c')

# What is made of a struct cn_status: text, JSON, metrics and findings.
dep_jansson = dependency('jansson', version: '>=2.11')
coronet_status_lib = static_library('coronet_status',
  'diagnose.c', 'diagnose_paths.c', 'diagnose_peers.c', 'findings.c', 'json.c', 'matrix_output.c',
  'status_json.c', 'status_metrics.c', 'status_text.c',
  dependencies: [dep_jansson, dep_status])
dep_coronet_status = declare_dependency(link_with: coronet_status_lib,
  dependencies: [dep_jansson, dep_status])

subdir('serve')

coronet_exe = executable('coronet', 'main.c', coronet_cmd_conf, coronet_doctor,
  coronet_dpdk_ports, coronet_rdma_status, coronet_render,
  'cmd_config.c', 'cmd_dpdk.c', 'cmd_enable.c', 'cmd_groups.c', 'cmd_init.c', 'cmd_rdma.c',
  'init_conf.c',
  'cmd_stats.c', 'cmd_status.c', 'cmd_top.c', 'keyboard.c', coronet_pages,
  c_args: ['-DCN_VERSION="' + meson.project_version() + '"',
    '-DCN_UNIT_DIR="' + unit_dir + '"', '-DCN_SHARE_DIR="' + share_dir + '"'],
  dependencies: [dep_assert_abort, dep_coronet_serve, dep_coronet_status, dep_ipc_proto,
    dep_libcmap, dep_libcpg, dep_authkey, dep_preflight],
  install: true,
  build_rpath: transport_build_rpath,
  install_rpath: get_option('prefix') / get_option('libdir') / 'coronet' + ':' + transport_rpath)
