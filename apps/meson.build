# Programs, a folder each, and their bash completion. They may use everything below.
assert_abort_lib = static_library('assert_abort', 'assert_abort.c', include_directories: root_inc)
dep_assert_abort = declare_dependency(link_with: assert_abort_lib)

# What corosync-keygen and `coronet init` share.
dep_authkey = declare_dependency(link_with: static_library('authkey', 'authkey.c',
  include_directories: root_inc, dependencies: dep_libcrypto), dependencies: dep_state_files)

# Where coronetd's unit lies, and the file that leads the dynamic linker to the client libraries:
# `coronet enable` links to both.
unit_dir = get_option('prefix') / 'lib' / 'systemd' / 'system'
share_dir = get_option('prefix') / get_option('datadir') / 'coronet'

subdir('bench')
subdir('completion')
subdir('coronet')
subdir('coronetd')
subdir('corosync-tools')
subdir('disk')
subdir('examples')
subdir('wireshark')
