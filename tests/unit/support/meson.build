support_lib = static_library('support', 'assert_fail.c',
  include_directories: root_inc,
  dependencies: dep_cmocka)

dep_cases = declare_dependency(
  link_with: support_lib,
  include_directories: root_inc,
  dependencies: dep_cmocka)

# Optimizing the unit tests' own code takes longer than running it, so a build for checks leaves it
# unoptimized. The product keeps the build's level, and so do tests that link dep_cases instead:
# those that run long, such as models and fuzz targets, or must show what a compiler reorders.
# Unoptimized code compiles faster if AddressSanitizer's checks are calls.
quick_to_compile = ['-O0']
if cc.get_id() == 'gcc'
  quick_to_compile += '--param=asan-instrumentation-with-call-threshold=0'
endif
dep_unit = declare_dependency(dependencies: dep_cases,
  compile_args: get_option('dassert') == 'on' ? quick_to_compile : [])

# Captured packets, and messages taken through all codecs; fuzz targets use the latter without
# cmocka.
wire_walk_lib = static_library('wire_walk', 'wire_walk.c',
  include_directories: root_inc)
dep_wire_walk = declare_dependency(
  link_with: wire_walk_lib,
  include_directories: root_inc,
  dependencies: [dep_totem, dep_sync, dep_cpg_wire])

pcap_lib = static_library('pcap', 'pcap.c',
  include_directories: root_inc)
dep_pcap = declare_dependency(link_with: pcap_lib, include_directories: root_inc)
test_pcap_dir = meson.project_source_root() / 'tests/data/pcap'

# A host that does not exist, for the configuration; without cmocka too.
fake_host_lib = static_library('fake_host', 'fake_host.c',
  dependencies: dep_config)
dep_fake_host = declare_dependency(link_with: fake_host_lib, dependencies: dep_config)

# A client that a test plays, for engines.
fake_client_lib = static_library('fake_client', 'fake_client.c', dependencies: dep_unit)
dep_fake_client = declare_dependency(link_with: fake_client_lib, dependencies: dep_unit)

# Loss, delay and partitions over any transport; for the simulator too.
fault_lib = static_library('fault', 'fault.c',
  include_directories: root_inc,
  dependencies: dep_rings)
dep_fault = declare_dependency(link_with: fault_lib,
  include_directories: root_inc,
  dependencies: dep_rings)

# A transport that writes down what is sent.
fake_transport_lib = static_library('fake_transport', 'fake_transport.c',
  include_directories: root_inc,
  dependencies: dep_transport)
dep_fake_transport = declare_dependency(link_with: fake_transport_lib,
  include_directories: root_inc,
  dependencies: dep_transport)
