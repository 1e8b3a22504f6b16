# Membership alone, and as a small cluster of real cores in virtual time.
memb_world_lib = static_library('memb_world', 'memb_report.c', 'memb_world.c',
  include_directories: root_inc,
  dependencies: [dep_membership])
dep_memb_world = declare_dependency(link_with: memb_world_lib,
  dependencies: [dep_membership])

test('membership_proc_set', executable('test_proc_set', 'test_proc_set.c',
  dependencies: [dep_unit, dep_membership]), suite: 'unit')
test('membership_hearing', executable('test_hearing', 'test_hearing.c',
  dependencies: [dep_unit, dep_membership]), suite: 'unit')
test('membership_state_table', executable('test_state_table', 'test_state_table.c',
  dependencies: [dep_unit, dep_membership]), suite: 'unit',
  args: [meson.project_source_root() / 'docs/internals/protocol.md'])

foreach name : ['commit', 'disk', 'evs', 'gather', 'nomem', 'recovery', 'ring_seq', 'timeline']
  test('membership_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_memb_world]), suite: 'unit')
endforeach
