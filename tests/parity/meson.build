# Runs with our libraries and with Corosync's.
executable('witness', 'witness.c', dependencies: [dep_libcpg, dep_libquorum])
shared_module('guest_clock', 'guest_clock.c', name_prefix: '')
