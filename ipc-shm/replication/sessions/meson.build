# The replicated state of sessions and timers. It is sans-I/O.
sessions_lib = static_library('sessions', 'buffer.c', 'image.c', 'op.c', 'sessions.c', 'timers.c',
  'timer_index.c', 'versions.c',
  include_directories: replica_inc,
  dependencies: dep_store,
  gnu_symbol_visibility: 'hidden',
  pic: true)
