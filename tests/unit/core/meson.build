# The poll core and what is around it. "world" is a node of the real parts with a transport that
# writes down what is sent.
world_lib = static_library('test_world', 'world.c', include_directories: root_inc,
  dependencies: [dep_unit, dep_effects, dep_fake_transport])
dep_world = declare_dependency(link_with: world_lib,
  dependencies: [dep_unit, dep_effects, dep_membership, dep_core, dep_fake_transport])
test('core', executable('test_core', 'test_core.c',
  dependencies: dep_world), suite: 'unit')
test('core_members', executable('test_members', 'test_members.c',
  dependencies: dep_world), suite: 'unit')
test('core_direct', executable('test_direct', 'test_direct.c',
  dependencies: dep_world), suite: 'unit')
test('core_stages', executable('test_stages', 'test_stages.c',
  link_args: '-Wl,--wrap=clock_gettime', dependencies: dep_world), suite: 'unit')
test('core_no_malloc', executable('test_no_malloc', 'test_no_malloc.c',
  link_args: ['-Wl,--wrap=malloc', '-Wl,--wrap=calloc', '-Wl,--wrap=realloc',
    '-Wl,--wrap=aligned_alloc', '-Wl,--wrap=free'],
  dependencies: dep_world), suite: 'unit')
test('core_idle', executable('test_idle', 'test_idle.c',
  link_args: ['-Wl,--wrap=sched_setscheduler,--wrap=sched_getscheduler',
    '-Wl,--wrap=sched_yield,--wrap=cn_slice_ask'],
  dependencies: [dep_unit, dep_core, dep_fake_transport, dep_threads]), suite: 'unit')
foreach name : ['channel', 'copies', 'latency', 'recorder', 'senders', 'snapshots', 'stall_meter',
    'stats']
  test('core_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_cases, dep_core, dep_threads]), suite: 'unit')
endforeach
