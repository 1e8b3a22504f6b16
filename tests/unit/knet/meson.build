# knet: its pure modules, an endpoint against scripted peers, and the transport on loopback.
foreach name : ['packets', 'links', 'endpoint', 'keys', 'kernel']
  test('knet_' + name, executable('test_' + name, 'test_' + name + '.c',
    link_args: name == 'kernel' ? ['-Wl,--wrap=getifaddrs'] : [],
    dependencies: [dep_unit, dep_registry]), suite: 'unit')
endforeach
