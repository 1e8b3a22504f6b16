# All tests. Suites by speed: lint, unit, model, sim, fuzz, integration, interop, vm.
subdir('lint')
if dep_cmocka.found()
  subdir('unit')
  subdir('model')
  subdir('sim')
  subdir('unit/sim')
  subdir('unit/durable')
  subdir('sim/load')
  subdir('fuzz')
  subdir('integration/ipc')
endif
if not get_option('tests').disabled()
  subdir('integration')
  subdir('interop')
  subdir('parity')
endif
