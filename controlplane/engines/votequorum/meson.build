# Votes: the arithmetic and the codec are libraries of their own, tested without the engine.
vote_lib = static_library('vote', 'vote.c', 'vq_wire.c', include_directories: root_inc, pic: true)
dep_vote = declare_dependency(link_with: vote_lib, include_directories: root_inc)
vq_engine_lib = static_library('votequorum_engine',
  'votequorum.c',
  'vq_changes.c',
  'vq_clients.c',
  'vq_conf.c',
  'vq_device_keys.c', 'vq_extra.c',
  include_directories: root_inc,
  dependencies: [dep_vote, dep_state_files],
  pic: true)
votequorum_engine = shared_module('votequorum', '../engine_assert.c',
  name_prefix: '',
  link_whole: vq_engine_lib,
  dependencies: [dep_vote, dep_state_files],
  include_directories: root_inc,
  gnu_symbol_visibility: 'hidden',
  link_args: ['-Wl,-z,defs', '-Wl,-z,now', '-Wl,--exclude-libs,libvote.a'] + state_files_link_args,
  install: true,
  install_dir: engine_dir)
dep_vq_engine = declare_dependency(link_with: vq_engine_lib, include_directories: root_inc,
  dependencies: [dep_vote, dep_state_files])
