# The IPC as a whole: a server in the test's own process, real libcpg clients.
ipc_world_lib = static_library('ipc_world', 'ipc_world.c', 'tiny_cpg.c',
  include_directories: root_inc,
  dependencies: [dep_ipc_server, dep_threads])
dep_ipc_world = declare_dependency(link_with: ipc_world_lib,
  dependencies: [dep_ipc_server, dep_threads])
ipc_member_lib = static_library('ipc_member', 'member.c',
  include_directories: root_inc,
  dependencies: [dep_cases, dep_libcpg])
dep_ipc_member = declare_dependency(link_with: ipc_member_lib,
  dependencies: [dep_cases, dep_libcpg])

foreach name : ['dispatch_rules', 'hostile_client', 'libcpg', 'slow_client']
  test('ipc_' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [dep_ipc_member, dep_ipc_world]), suite: 'integration', timeout: 120)
endforeach

# A client in a process of its own; once more as Debian's packages would build it, run on ours.
client_process = executable('client_process', 'client_process.c', dependencies: dep_libcpg)
processes_env = {
  'CN_CLIENT_PROCESS': client_process.full_path(),
  'LD_LIBRARY_PATH': meson.project_build_root() / 'ipc-shm/lib/cpg:' +
    meson.project_build_root() / 'ipc-shm/lib/common',
}
processes_depends = [client_process]
debian = [dependency('libcpg', version: '>=3', required: false),
  dependency('libcorosync_common', version: '>=3', required: false)]
if debian[0].found() and debian[1].found()
  client_debian = executable('client_debian', 'client_process.c', dependencies: debian)
  processes_env += {'CN_CLIENT_DEBIAN': client_debian.full_path()}
  processes_depends += client_debian
endif
test('ipc_processes', executable('test_processes', 'test_processes.c',
  dependencies: [dep_cases, dep_ipc_world, dep_libcpg]),
  env: processes_env, depends: processes_depends, suite: 'integration', timeout: 120)

# A client killed at any instruction. With AddressSanitizer a call takes five times the
# instructions: fewer points. ThreadSanitizer sees nothing between processes.
if get_option('b_sanitize') != 'thread'
  killstep_victim = executable('killstep_victim', 'killstep_victim.c',
    include_directories: root_inc, dependencies: dep_libcpg)
  test('ipc_killstep', executable('test_killstep', 'test_killstep.c',
    dependencies: [dep_cases, dep_ipc_world, dep_libcpg]),
    env: {'CN_KILLSTEP_VICTIM': killstep_victim.full_path()}, depends: killstep_victim,
    args: get_option('b_sanitize') == 'none' ? [] : ['10'],
    suite: 'integration', timeout: 600)
endif
