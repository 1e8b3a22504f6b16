# The command line.
dep_coronet_args = declare_dependency(
  link_with: static_library('coronet_args', 'args.c', include_directories: root_inc))
coronet_cmd_conf = files('setup/cmd_conf.c')
coronet_doctor = files('doctor/card_family.c', 'doctor/cmd_doctor.c', 'doctor/doctor.c',
  'doctor/doctor_card.c', 'doctor/doctor_host.c', 'doctor/doctor_hugepages.c',
  'doctor/doctor_large.c', 'doctor/doctor_latency.c', 'doctor/doctor_links.c',
  'doctor/doctor_frames.c', 'doctor/doctor_patience.c', 'doctor/doctor_rdma.c',
  'doctor/doctor_demands.c', 'doctor/doctor_speed.c', 'doctor/doctor_arp.c',
  'doctor/doctor_stall.c', 'doctor/doctor_process.c', 'doctor/doctor_realtime.c',
  'doctor/doctor_xdp.c')
coronet_dpdk_ports = files('status/dpdk_ports.c')
coronet_pages = files('stats/counters.c', 'stats/pages.c')
coronet_rdma_status = files('status/rdma_status.c')
coronet_render = files('stats/render.c')
coronet_top_members = files('stats/top_members.c')

# What is made of a struct cn_status: text, JSON, metrics and findings.
dep_jansson = dependency('jansson', version: '>=2.11')
coronet_status_lib = static_library('coronet_status',
  'diagnose/diagnose.c', 'diagnose/diagnose_paths.c', 'diagnose/diagnose_peers.c',
  'diagnose/diagnose_file.c', 'diagnose/diagnose_links.c', 'diagnose/diagnose_votes.c',
  'diagnose/diagnose_watchers.c',
  'diagnose/diagnose_replicas.c', 'groups/activity.c', 'groups/replica_output.c',
  'groups/next_ring.c', 'groups/stop_check.c', 'groups/logic_output.c',
  'diagnose/findings.c', 'status/fold.c', 'status/gcm_output.c', 'status/json.c',
  'status/links_output.c',
  'status/matrix_output.c',
  'status/status_json.c', 'status/status_metrics.c', 'status/status_text.c',
  dependencies: [dep_config, dep_detector, dep_jansson, dep_status])
dep_coronet_status = declare_dependency(link_with: coronet_status_lib,
  dependencies: [dep_config, dep_detector, dep_jansson, dep_status])

subdir('replica')
subdir('serve')

coronet_exe = executable('coronet', 'main.c', coronet_cmd_conf, coronet_doctor,
  coronet_dpdk_ports, coronet_rdma_status, coronet_render,
  'capture/capture_file.c', 'capture/cmd_capture.c', 'doctor/cmd_doctor_speed.c',
  'groups/cmd_groups.c', 'groups/cmd_ok_to_stop.c', 'groups/ring_probe.c', 'replica/retire.c',
  'setup/cmd_config.c', 'setup/cmd_enable.c', 'setup/cmd_init.c', 'setup/init_conf.c',
  'status/cmd_status.c', 'status/cmd_transport.c',
  'stats/cmd_stats.c', 'stats/cmd_top.c', 'stats/keyboard.c', coronet_pages, coronet_top_members,
  c_args: ['-DCN_VERSION="' + meson.project_version() + '"',
    '-DCN_UNIT_DIR="' + unit_dir + '"', '-DCN_SHARE_DIR="' + share_dir + '"'],
  dependencies: [dep_assert_abort, dep_coronet_serve, dep_coronet_status, dep_ipc_proto,
    dep_libcmap, dep_libcpg, dep_libvotequorum, dep_authkey, dep_preflight, dep_coronet_replica,
    dep_coronet_args, dep_dpdk_net, dep_xdp_interface],
  install: true,
  build_rpath: transport_build_rpath,
  install_rpath: get_option('prefix') / get_option('libdir') / 'coronet' + ':' + transport_rpath)
