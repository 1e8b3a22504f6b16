# Files that outlive the daemon, and reports of those that cannot be written; for engines and for
# the host.
state_files_lib = static_library('state_files', 'durable_file.c', 'file_health.c', 'number_store.c',
  'staged_file.c', 'state_import.c', 'writer_thread.c',
  include_directories: root_inc, dependencies: dep_threads, pic: true,
  gnu_symbol_visibility: 'hidden')
dep_state_files = declare_dependency(link_with: state_files_lib, include_directories: root_inc,
  dependencies: dep_threads)
# A thread that hangs in a write outlives its engine, whose code must then stay loaded.
state_files_link_args = ['-Wl,-z,nodelete']
