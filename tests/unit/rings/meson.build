foreach name : ['spsc', 'spsc_var', 'hostile', 'pool', 'arena', 'wake', 'bell', 'linger',
    'thread']
  test('rings_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_rings]), suite: 'unit')
endforeach
# On a host whose pages are larger.
test('rings_shm', executable('test_shm', 'test_shm.c', link_args: '-Wl,--wrap=sysconf',
  dependencies: [dep_unit, dep_rings]), suite: 'unit')
foreach name : ['hash', 'printable', 'ratelimit']
  test('rings_' + name, executable('test_' + name, 'test_' + name + '.c', dependencies: dep_unit),
    suite: 'unit')
endforeach
