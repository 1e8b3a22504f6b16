# The RDMA transport, over a fabric that lives in the process.
if dep_verbs.found()
  rdma_bed = files('bed.c', 'fabric.c', 'fabric_cm.c', 'fabric_wire.c', 'families.c')
  rdma_bed_deps = [dep_threads, dep_cases, dep_transport, dep_verbs]
  dep_rdma_bed = declare_dependency(dependencies: rdma_bed_deps,
    link_with: static_library('rdma_bed', rdma_bed, dependencies: rdma_bed_deps))
  foreach name : ['rdma', 'rdma_block', 'rdma_bulk', 'rdma_cards', 'rdma_class', 'rdma_cm',
    'rdma_dual', 'rdma_parts', 'rdma_port', 'rdma_probe', 'rdma_seal']
    test(name, executable('test_' + name, 'test_' + name + '.c',
      dependencies: [dep_unit, dep_rdma_bed]), suite: 'unit')
  endforeach
  test('rdma_ring', executable('test_rdma_ring', 'test_rdma_ring.c', 'ring_bed.c',
    dependencies: [dep_rdma_bed, dep_effects, dep_membership, dep_core]), suite: 'unit')
  # The switches on events must compile against a library that has more of them.
  static_library('rdma_future', '../../../dataplane/transport/rdma/rdma_cm.c',
    '../../../dataplane/transport/rdma/rdma_group.c', include_directories: root_inc,
    c_args: ['-Werror=switch-enum', '-include', 'tests/unit/rdma/future_events.h'],
    dependencies: dep_verbs)
  # For tests/vm/test_rdma.py: over real devices.
  executable('rdma-heal', 'rdma_heal.c',
    dependencies: [dep_assert_abort, dep_transport, dep_verbs])
endif
