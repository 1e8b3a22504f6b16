# Modules for the loader: name, what it is built with. The test links them into its own directories.
test_modules = []
foreach name, args : {
    'good': ['-DMODULE_SERVICE=9'],
    'late': ['-DMODULE_SERVICE=12', '-DMODULE_PRIORITY=2'],
    'short': ['-DMODULE_SERVICE=12', '-DMODULE_SIZE=offsetof(struct cn_engine, backpressure)'],
    'far': ['-DMODULE_SERVICE=63', '-DMODULE_PRIORITY=9'],
    'twin': ['-DMODULE_SERVICE=9'],
    'old': ['-DMODULE_SERVICE=10', '-DMODULE_ABI=0'],
    'bare': ['-DMODULE_SERVICE=10', '-DMODULE_NO_SYMBOL'],
    'mute': ['-DMODULE_SERVICE=10', '-DMODULE_NO_HANDLER'],
    'halfsync': ['-DMODULE_SERVICE=10', '-DMODULE_SYNC=true'],
    'broken': ['-DMODULE_SERVICE=10', '-DMODULE_INIT_RC=-EIO'],
    'unused': ['-DMODULE_SERVICE=11', '-DMODULE_INIT_RC=-ENODEV'],
    'first': ['-DMODULE_SERVICE=3', '-DMODULE_NEEDS="late"', '-DMODULE_PRIORITY=0'],
    'onunused': ['-DMODULE_SERVICE=4', '-DMODULE_NEEDS="first","unused"'],
    'lonely': ['-DMODULE_SERVICE=5', '-DMODULE_NEEDS="nobody"'],
    'hen': ['-DMODULE_SERVICE=6', '-DMODULE_NEEDS="egg"'],
    'egg': ['-DMODULE_SERVICE=7', '-DMODULE_NEEDS="hen"'],
    'turnless': ['-DMODULE_SERVICE=10', '-DMODULE_SYNC=true', '-DMODULE_PLANE=CN_PLANE_CONTROL'],
  }
  test_modules += shared_module(name, 'module.c',
    name_prefix: '',
    c_args: args + ['-DMODULE_NAME="' + name + '"'],
    include_directories: root_inc,
    gnu_symbol_visibility: 'hidden')
endforeach
test('engines_loader', executable('test_loader', 'test_loader.c',
  c_args: '-DMODULE_DIR="' + meson.current_build_dir() + '"',
  dependencies: [dep_unit, dep_loader]),
  depends: test_modules, suite: 'unit')
test('engine_assert', executable('test_engine_assert', 'test_engine_assert.c',
  '../../../controlplane/engines/engine_assert.c', link_args: '-Wl,--wrap=alarm',
  dependencies: dep_unit), suite: 'unit')

test('engines_file_health', executable('test_file_health', 'test_file_health.c',
  dependencies: [dep_unit, dep_cmap, dep_state_files]), suite: 'unit')
test('engines_number_store', executable('test_number_store', 'test_number_store.c',
  dependencies: [dep_unit, dep_state_files]), suite: 'unit')
