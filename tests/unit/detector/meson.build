foreach name : ['clique', 'detector']
  test('detector_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_unit, dep_detector]), suite: 'unit')
endforeach
