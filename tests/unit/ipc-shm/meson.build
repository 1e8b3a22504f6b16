test('ipc_attach', executable('test_attach', 'test_attach.c',
  dependencies: [dep_unit, dep_ipc_proto, dep_threads]), suite: 'unit')
test('ipc_reply', executable('test_reply', 'test_reply.c', link_args: '-Wl,--wrap=poll',
  dependencies: [dep_unit, dep_ipc_proto, dep_threads]), suite: 'unit')
test('ipc_report_sections', executable('test_report_sections', 'test_report_sections.c',
  dependencies: [dep_unit, dep_replica_report]), suite: 'unit')
foreach name : ['flow', 'port', 'report', 'server']
  test('ipc_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_ipc_server]), suite: 'unit')
endforeach
fake_service_lib = static_library('fake_service', 'fake_service.c',
  include_directories: root_inc, dependencies: dep_ipc_server)
dep_fake_service = declare_dependency(link_with: fake_service_lib,
  dependencies: dep_ipc_server)
foreach name : ['backpressure', 'barrier_marker', 'desk', 'desk_interleave', 'desk_unparked',
    'idle_clients', 'intake']
  test('ipc_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_fake_service]), suite: 'unit')
endforeach
# The client side brings its own end of broken invariants: these link its objects, and cmocka's.
ipc_client_objects = ipc_client_lib.extract_objects('aside.c', 'assembly.c', 'conn.c', 'dispatch.c',
  'fork.c', 'handle.c', 'lock.c', 'spill.c')
foreach name, args : {'dispatch': ['-Wl,--wrap=malloc,--wrap=sendmmsg'], 'handle': [],
    'liveness': [], 'spill': []}
  test('ipc_' + name, executable('test_' + name, 'test_' + name + '.c',
    c_args: '-fexceptions', link_args: args,
    objects: ipc_client_objects,
    include_directories: include_directories('../../../ipc-shm/include'),
    dependencies: [dep_unit, dep_ipc_proto, dep_rings, dep_threads]), suite: 'unit')
endforeach
test('ipc_cpg_lib', executable('test_cpg_lib', 'test_cpg_lib.c',
  objects: [ipc_client_objects, ipc_client_lib.extract_objects('life.c'),
    cpg_lib.extract_objects('cpg.c', 'cpg_barrier.c', 'cpg_events.c', 'cpg_iteration.c',
      'cpg_large.c')],
  include_directories: include_directories('../../../ipc-shm/include'),
  link_args: ['-Wl,--wrap=cn_conn_open', '-Wl,--wrap=cn_conn_call', '-Wl,--wrap=cn_conn_post',
    '-Wl,--wrap=cn_conn_mark', '-Wl,--wrap=cn_handle_get'],
  dependencies: [dep_unit, dep_ipc_proto, dep_rings, dep_threads]), suite: 'unit')
test('ipc_common', executable('test_common', 'test_common.c',
  dependencies: [dep_unit, dep_corosync_common]), suite: 'unit')
test('ipc_sam_parent', executable('test_sam_parent', 'test_sam_parent.c',
  objects: libsam.extract_objects('sam_link.c', 'sam_parent.c'),
  include_directories: include_directories('../../../ipc-shm/include'),
  dependencies: dep_unit), suite: 'unit')
# A group's handle whose node is the test itself.
dep_group_bed = declare_dependency(sources: [files('group_bed.c'), group_core],
  include_directories: [root_inc, client_inc],
  dependencies: [dep_replica_report, dep_ipc_client])
test('ipc_group', executable('test_group', 'test_group.c',
  link_args: '-Wl,--wrap=calloc,--wrap=realloc', dependencies: [dep_unit, dep_group_bed]),
  suite: 'unit')
test('access', executable('test_access', 'test_access.c', service_access_file, service_refusals,
    dependencies: [dep_unit, dep_replica_report, dep_service]), suite: 'unit')
