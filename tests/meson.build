# All tests. Suites by speed: lint, unit, model, sim, fuzz, integration, interop, vm.

# Each test runs without the host's cluster files and ports. meson's --gdb and --wrapper need
# --setup=plain, which leaves that out. A python3 on the PATH may be a shim that is slow to start.
add_test_setup('isolated', is_default: true,
  exe_wrapper: [find_program('/usr/bin/python3', 'python3'), '-BS',
    meson.current_source_dir() / 'integration/lib/isolate_program.py'])
add_test_setup('plain')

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
