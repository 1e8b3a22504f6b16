foreach name : ['histogram', 'load_modes', 'load_options', 'load_session', 'load_wire', 'tally']
  test('apps_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_bench]), suite: 'unit')
endforeach

test('apps_cmd_conf', executable('test_cmd_conf', 'test_cmd_conf.c', coronet_cmd_conf,
  dependencies: [dep_unit, dep_coronet_args, dep_preflight]), suite: 'unit')

foreach name : ['diagnose', 'replica_status', 'status_output']
  test('apps_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_coronet_status]), suite: 'unit')
endforeach
test('apps_diagnose_matrix', executable('test_diagnose_matrix', 'test_diagnose_matrix.c',
  dependencies: [dep_unit, dep_coronet_status, dep_status_collect]), suite: 'unit')
test('apps_next_ring', executable('test_next_ring', 'test_next_ring.c',
  dependencies: [dep_unit, dep_coronet_status, dep_status_collect]), suite: 'unit')
test('apps_fold', executable('test_fold', 'test_fold.c', coronet_pages, coronet_render,
  coronet_top_members, dependencies: [dep_unit, dep_coronet_serve]),
  suite: 'unit')
test('apps_doctor', executable('test_doctor', 'test_doctor.c', coronet_doctor,
  dependencies: [dep_unit, dep_coronet_args, dep_ipc_proto,
    dep_dpdk_net, dep_preflight, dep_xdp_interface]), suite: 'unit')
foreach name : ['doctor_rdma', 'doctor_speed', 'doctor_stall']
  test('apps_' + name, executable('test_' + name, 'test_' + name + '.c', coronet_doctor,
    dependencies: [dep_unit, dep_ipc_proto, dep_dpdk_net, dep_preflight, dep_xdp_interface,
      dep_coronet_args, dep_config, dep_fake_host]), suite: 'unit')
endforeach
test('apps_suite_advice', find_program('python3'), args: ['-B', files('test_suite_advice.py')],
  suite: 'unit')
test('apps_dpdk_ports', executable('test_dpdk_ports', 'test_dpdk_ports.c', coronet_dpdk_ports,
  dependencies: [dep_unit]), suite: 'unit')
mirror_wrap = []
foreach name : ['cn_mirror_begin_next', 'cn_mirror_close', 'cn_mirror_drop_next',
  'cn_mirror_open', 'cn_mirror_replace', 'cn_offline_execute', 'cn_replica_cmd_connect',
  'cn_store_finish', 'cn_store_maintenance_due', 'coronet_client_explain', 'coronet_client_fd',
  'coronet_client_poll', 'coronet_disconnect']
  mirror_wrap += '-Wl,--wrap=' + name
endforeach
test('apps_mirror', executable('test_mirror', 'test_mirror.c', link_args: mirror_wrap,
  dependencies: [dep_unit, dep_coronet_replica]), env: {'MALLOC_PERTURB_': '0'}, suite: 'unit')
test('apps_rdma_status', executable('test_rdma_status', 'test_rdma_status.c', coronet_rdma_status,
  dependencies: [dep_unit, dep_rings]), suite: 'unit')
test('apps_render', executable('test_render', 'test_render.c', coronet_render,
  dependencies: [dep_unit, dep_coronet_serve]), suite: 'unit')
test('apps_usage', find_program('python3'), args: [files('test_usage.py'), coronet_exe],
  suite: 'unit')
test('apps_serve', executable('test_serve', 'test_serve.c', coronet_pages, coronet_render,
  dependencies: [dep_unit, dep_coronet_serve]), suite: 'unit')
test('disk_record', executable('test_disk_record', 'test_disk_record.c',
  '../../../apps/disk/record.c', include_directories: root_inc, dependencies: dep_unit),
  suite: 'unit')
test('apps_activity', executable('test_activity', 'test_activity.c',
  dependencies: [dep_unit, dep_coronet_serve]), suite: 'unit')
