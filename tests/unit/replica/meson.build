test('replica', executable('test_replica', 'test_replica.c', 'bus.c',
  dependencies: [dep_unit, dep_replica]), suite: 'unit')
