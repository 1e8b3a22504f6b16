project('coronet', 'c',
  version: '0.10.0',
  license: 'BSD-3-Clause',
  meson_version: '>=0.63.0',
  default_options: ['c_std=gnu17', 'cpp_std=gnu++17', 'warning_level=2',
    'buildtype=debugoptimized'])

cc = meson.get_compiler('c')

add_project_arguments(cc.get_supported_arguments([
  '-Wshadow', '-Wconversion', '-Wsign-conversion', '-Wstrict-prototypes',
  '-Wmissing-prototypes', '-Wundef', '-Wvla', '-Walloca', '-Wcast-qual',
  '-Wcast-align=strict', '-Wwrite-strings', '-Wformat=2',
  '-Wimplicit-fallthrough', '-Wswitch-enum', '-Wduplicated-cond',
  '-Wlogical-op',
  '-fstack-protector-strong', '-fno-strict-aliasing',
  # Most code ends up in libraries too. Without these, no global function is inlined there.
  '-fno-semantic-interposition', '-fno-plt',
]), language: 'c')
add_project_arguments('-D_GNU_SOURCE', language: 'c')
finds_bugs = get_option('buildtype') == 'debug' or get_option('fuzz') or get_option('mutant') != ''
if get_option('dassert') == 'on' or (get_option('dassert') == 'auto' and finds_bugs)
  add_project_arguments('-DCN_DASSERT=1', language: 'c')
endif
if get_option('fuzz')
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif
if get_option('mutant') == 'all'
  add_project_arguments('-DCN_MUTANT_AT_RUN_TIME=1', language: 'c')
elif get_option('mutant') != ''
  add_project_arguments('-DCN_MUTANT_CHOSEN=CN_MUTANT_' + get_option('mutant').to_lower(),
    language: 'c')
endif

root_inc = include_directories('.')
dep_threads = dependency('threads')
dep_qb = dependency('libqb')
dep_jemalloc = dependency('jemalloc', required: get_option('jemalloc'))
dep_hugetlbfs = cc.find_library('hugetlbfs', has_headers: 'hugetlbfs.h',
  required: get_option('hugetlbfs'))
# Only the parts that the transport uses; the drivers are loaded as plug-ins when it starts.
dep_dpdk_flags = dependency('libdpdk', version: '>=22.11', required: get_option('dpdk'),
  include_type: 'system')
dep_dpdk = dep_dpdk_flags
if dep_dpdk_flags.found()
  dpdk_parts = []
  dpdk_names = ['eal', 'ethdev', 'ip_frag', 'mbuf', 'mempool', 'pcapng', 'timer']
  if dep_dpdk_flags.version().version_compare('>=23.11')
    dpdk_names += 'log'
  endif
  # From the prefix that the headers come from, even if the system has another DPDK.
  foreach part : dpdk_names
    dpdk_parts += cc.find_library('rte_' + part, dirs: dep_dpdk_flags.get_variable('libdir'))
  endforeach
  dep_dpdk = declare_dependency(
    dependencies: [dep_dpdk_flags.partial_dependency(compile_args: true, includes: true)] + dpdk_parts)
endif
dep_verbs = dependency('libibverbs', required: get_option('rdma'))
if dep_verbs.found()
  dep_rdmacm = dependency('librdmacm', required: get_option('rdma'))
  dep_verbs = dep_rdmacm.found() ? declare_dependency(dependencies: [dep_verbs, dep_rdmacm]) : dep_rdmacm
endif
dep_cmocka = dependency('cmocka', required: get_option('tests'))

subdir('rings')
subdir('ipc-shm/proto') # the cpg engine reads what its clients write
subdir('dataplane')
subdir('ipc-shm')
subdir('controlplane')
subdir('apps')
subdir('perf')
subdir('docs/examples')
subdir('docs/man')

subdir('tests') # last: it tests the others
