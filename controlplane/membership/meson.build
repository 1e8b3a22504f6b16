# Gather, commit, recovery. Pure: no clock, no socket, no allocator.
membership_lib = static_library('membership',
  'commit.c',
  'evs.c',
  'gather.c',
  'hearing.c',
  'memb_in.c',
  'memb_out.c',
  'membership.c',
  'open_offer.c',
  'proc_set.c',
  'proposed.c',
  'recovery.c',
  'ring_seq.c',
  'state_table.c',
  include_directories: root_inc,
  dependencies: [dep_totem])
dep_membership = declare_dependency(link_with: membership_lib, include_directories: root_inc,
  dependencies: [dep_totem])
