test('host_effects', executable('test_effects', 'test_effects.c',
  link_args: ['-Wl,--wrap=malloc', '-Wl,--wrap=calloc', '-Wl,--wrap=aligned_alloc'],
  dependencies: dep_world), suite: 'unit')
test('host_blackbox', executable('test_blackbox', 'test_blackbox.c',
  dependencies: [dep_unit, dep_blackbox]), suite: 'unit')
test('host_relay', executable('test_relay', 'test_relay.c',
  dependencies: [dep_unit, dep_engine_runtime]), suite: 'unit')
office_modules = []
foreach name, service : {'one': '7', 'two': '12'}
  office_modules += shared_module('office_' + name, 'office_engine.c',
    name_prefix: '',
    c_args: ['-DENGINE_NAME="' + name + '"', '-DENGINE_SERVICE=' + service],
    include_directories: root_inc,
    gnu_symbol_visibility: 'hidden')
endforeach
test('host_office', executable('test_office', 'test_office.c',
  c_args: '-DMODULE_DIR="' + meson.current_build_dir() + '"',
  dependencies: [dep_unit, dep_engine_runtime, dep_fake_service]),
  depends: office_modules, suite: 'unit')
test('host_realtime', executable('test_realtime', 'test_realtime.c', realtime_src,
  link_args: ['-Wl,--wrap=setrlimit64', '-Wl,--wrap=getrlimit64', '-Wl,--wrap=mlockall',
    '-Wl,--wrap=sched_setscheduler', '-Wl,--wrap=setpriority', '-Wl,--wrap=open64',
    '-Wl,--wrap=write', '-Wl,--wrap=syscall',
    '-Wl,--wrap=sched_getscheduler'],
  dependencies: [dep_unit, dep_rings]), suite: 'unit')
test('host_patience', executable('test_patience', 'test_patience.c',
  dependencies: [dep_unit, dep_health]), suite: 'unit')
test('host_releases', executable('test_releases', 'test_releases.c', releases_src,
  dependencies: [dep_unit, dep_rings, dep_status]), suite: 'unit')
test('host_control_watch', executable('test_control_watch', 'test_control_watch.c',
  dependencies: [dep_unit, dep_health]), suite: 'unit')
test('host_pulse', executable('test_pulse', 'test_pulse.c',
  dependencies: [dep_unit, dep_health]), suite: 'unit')
# Its watcher is the test's.
test('host_watch_probes', executable('test_watch_probes', 'test_watch_probes.c',
  dependencies: [dep_unit, dep_watcher]), suite: 'unit')
test('host_notice_socket', executable('test_notice_socket', 'test_notice_socket.c', rekey_src,
  dependencies: [dep_unit, dep_watcher]), suite: 'unit')
test('host_isolation', find_program('python3'), args: files('test_isolation.py'), suite: 'unit')
test('host_agree', executable('test_agree', 'test_agree.c',
  dependencies: [dep_unit, dep_reload]), suite: 'unit')
test('host_log', executable('test_log', 'test_log.c',
  dependencies: [dep_unit, dep_log]), suite: 'unit')
test('host_uplink', executable('test_uplink', 'test_uplink.c',
  transport_setup_src, dependencies: [dep_unit, dep_config, dep_log]), suite: 'unit')
test('host_detector_setup', executable('test_detector_setup', 'test_detector_setup.c',
  detector_setup_src, dependencies: [dep_unit, dep_cmap, dep_config, dep_fake_host]), suite: 'unit')
test('host_notify', executable('test_notify', 'test_notify.c',
  systemd_notify_src, dependencies: dep_unit), suite: 'unit')
# Its resolver, planes and log are the test's.
test('host_control_names', executable('test_control_names', 'test_control_names.c',
  reload_src,
  dependencies: [dep_unit, dep_cmap]), suite: 'unit')
# Its clients and its map are the test's.
test('host_control_stats', executable('test_control_stats', 'test_control_stats.c',
  '../../../controlplane/host/control_stats.c', '../../../controlplane/status/link_stats.c',
  dependencies: dep_unit), suite: 'unit')
