# Programs that the test_*.py here run with our libraries and with Corosync's.
executable('samcalls', 'samcalls.c', dependencies: [dep_libsam, dep_libcmap])
executable('forkcalls', 'fork/concurrent.c', 'fork/fixture.c', 'fork/sequential.c',
  'fork/supervised.c',
  include_directories: root_inc,
  link_args: '-Wl,-z,now', # a call that is traced step by step holds no symbol lookup
  dependencies: [dep_libcfg, dep_libcmap, dep_libcoronet, dep_libcpg, dep_libquorum, dep_libsam,
    dep_libvotequorum, dep_threads])
executable('extra_info', 'extra_info.c', dependencies: dep_libvotequorum)
