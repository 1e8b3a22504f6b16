# The failure detector. Pure: no clock, no socket, no allocator.
detector_lib = static_library('detector',
  'choose.c',
  'clique.c',
  'detector.c',
  'heartbeat.c',
  'mtu_search.c',
  'path_wire.c',
  'probe.c',
  'segment.c',
  'snapshot.c',
  dependencies: dep_totem)
dep_detector = declare_dependency(link_with: detector_lib, dependencies: dep_totem)
