# The encryption key: built at the start, and changed by a reload.
rekey_src = files('rekey.c') # a unit test compiles it with its own log
rekey_deps = [dep_crypto, dep_log]
rekey_lib = static_library('rekey', rekey_src,
  include_directories: root_inc,
  dependencies: rekey_deps)
dep_rekey = declare_dependency(link_with: rekey_lib, include_directories: root_inc,
  dependencies: rekey_deps)
