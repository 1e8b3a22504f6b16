want_xdp = get_option('xdp').require(dep_dpdk.found(), error_message: 'xdp needs DPDK')
dep_bpf = dependency('libbpf', version: '>=0.8', required: want_xdp)
clang = find_program('clang', native: true, required: want_xdp)
has_xdp_program = dep_bpf.found() and clang.found()

# AF_XDP on an interface that the kernel goes on using. The checks need no DPDK: `coronet doctor`
# runs them too.
dep_xdp_interface = declare_dependency(dependencies: [dep_socket, dep_dpdk_net, dep_card_access],
  link_with: static_library('xdp_interface', 'interface.c', 'paths.c', 'permission.c', 'route.c',
    'rtnetlink.c', c_args: '-DCN_XDP_PROGRAM_IS_BUILT=@0@'.format(has_xdp_program.to_int()),
    include_directories: root_inc))

xdp_sources = files('bypass.c', 'kernel_udp.c', 'packet.c', 'slow_path.c', 'xdp.c', 'xdp_io.c',
  'xsk.c')
if has_xdp_program
  # For the BPF target clang does not find Debian's <asm/types.h>. -g makes the map's BTF.
  multiarch = run_command(meson.get_compiler('c', native: true).cmd_array(), '-dumpmachine',
    check: true).stdout().strip().replace('-pc-', '-').replace('-unknown-', '-')
  xdp_object = custom_target('filter.bpf.o', input: 'filter.bpf.c', output: 'filter.bpf.o',
    depend_files: 'rule.h',
    command: [clang, '-target', 'bpf', '-O2', '-g', '-Wall', '-fdebug-compilation-dir=.',
      '-I@SOURCE_ROOT@', '-idirafter', '/usr/include' / multiarch,
      '-idirafter', dep_bpf.get_variable('includedir'), '-c', '@INPUT@', '-o', '@OUTPUT@'])
  xdp_program = [files('program.c'), custom_target('xdp_object.c', input: xdp_object,
    output: 'xdp_object.c', command: [find_program('embed.py'), '@INPUT@'], capture: true)]
  xdp_sources += xdp_program
else
  xdp_sources += files('program_none.c')
endif
