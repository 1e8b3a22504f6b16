# Membership against liars and against extended virtual synchrony, in a small world of real cores.
foreach name : ['evs', 'hostile']
  test('model_membership_' + name, executable('model_' + name, 'model_' + name + '.c',
    dependencies: [dep_cases, dep_memb_world]), suite: 'model', timeout: 120,
    # Filling each new node's memory would take nearly all of that test's time.
    env: name == 'hostile' ? {'MALLOC_PERTURB_': '0'} : {})
endforeach
