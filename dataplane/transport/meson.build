# Transports: the registry with kernel UDP and knet, and a module for each of the others.
transport_dir = get_option('prefix') / get_option('libdir') / 'coronet' / 'transports'
transport_version = '-DCN_VERSION="' + meson.project_version() + '"'
# Beside the installed program first, so that an installation that was moved finds its own modules.
transport_rpath = '$ORIGIN/../' + get_option('libdir') + '/coronet/transports:' + transport_dir
# The run path of a program two levels below the build directory. Installing replaces it.
transport_build_rpath = '$ORIGIN/../../dataplane/transport'

subdir('crypto')

# Only headers: the libraries are loaded when a peer compresses.
foreach header : ['bzlib.h', 'lzma.h', 'zlib.h']
  cc.has_header(header, required: true)
endforeach
dep_decompress = declare_dependency(include_directories: root_inc,
  link_with: static_library('decompress', 'knet/decoders.c', 'knet/decompress.c',
    include_directories: root_inc),
  dependencies: cc.find_library('dl', required: false))

# The knet endpoint, without sockets.
knet_lib = static_library('knet',
  'knet/check.c',
  'knet/endpoint.c',
  'knet/linkstate.c',
  'knet/loss.c',
  'knet/mtu.c',
  'knet/notice.c',
  'knet/offer.c',
  'knet/ping.c',
  'knet/reassembly.c',
  'knet/receive.c',
  'knet/replay.c',
  'knet/report.c',
  'knet/rollback.c',
  'knet/seal.c',
  'knet/send.c',
  'knet/window.c',
  'knet/wire.c',
  dependencies: [dep_rings, dep_crypto, dep_decompress, dep_detector])
dep_knet = declare_dependency(include_directories: root_inc, link_with: knet_lib,
  dependencies: [dep_rings, dep_crypto, dep_decompress])

dep_socket = declare_dependency(include_directories: root_inc,
  link_with: static_library('socket', 'offload.c', 'socket.c', include_directories: root_inc))

registry_lib = static_library('transport',
  'direct_sockets.c',
  'dpdk_copies.c',
  'knet/kernel.c',
  'knet/kernel_rx.c',
  'knet/kernel_tx.c',
  'registry.c',
  'udp/udp.c',
  'udp/udp_rx.c',
  'udp/udp_sock.c',
  'udp/udp_tx.c',
  c_args: [transport_version, '-DCN_TRANSPORT_DIR="' + transport_dir + '"',
    '-DCN_DPDK_VERSION="' + (dep_dpdk_flags.found() ? dep_dpdk_flags.version() : '') + '"'],
  include_directories: root_inc,
  dependencies: [dep_rings, dep_knet, dep_socket])
# A sanitizer calls dlopen() from its own library, for which only the older DT_RPATH counts.
dep_registry = declare_dependency(link_with: registry_lib, include_directories: root_inc,
  link_args: get_option('b_sanitize') != 'none' ? ['-Wl,--disable-new-dtags'] : [],
  dependencies: [dep_rings, dep_knet, cc.find_library('dl', required: false)])

# Each adds itself to optional_transports if its libraries are there.
optional_transports = {}
subdir('dpdk')
subdir('rdma')

transport_modules = []
linked_transports = []
foreach name, dep : optional_transports
  # --exclude-libs hides all but the entry point, so that calls within a module are direct.
  transport_modules += shared_module('coronet-' + name,
    'module.c', '../../controlplane/engines/engine_assert.c',
    name_prefix: '',
    c_args: [transport_version, '-DCN_MODULE=cn_' + name + '_module',
      '-DCN_MODULE_OPS=cn_' + name + '_ops'],
    dependencies: dep,
    gnu_symbol_visibility: 'hidden',
    link_args: ['-Wl,--exclude-libs,ALL', '-Wl,-z,now'],
    install: true,
    install_dir: transport_dir)
  linked_transports += dep
endforeach

# For tests and benchmarks, which call a transport's functions or load its module.
dep_transport = declare_dependency(link_args: '-Wl,-rpath,' + meson.current_build_dir(),
  dependencies: [dep_registry, linked_transports])
