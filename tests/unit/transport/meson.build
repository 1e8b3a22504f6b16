# Transports on the loopback interface of this host. Sending and receiving are wrapped, so
# that a full buffer and a flood can be had when a case wants one.
net_lib = static_library('test_net', 'net.c', include_directories: root_inc,
  dependencies: [dep_unit, dep_transport])
test('transport_udp', executable('test_udp', 'test_udp.c',
  link_with: net_lib, link_args: '-Wl,--wrap=cn_socket_send,--wrap=cn_socket_receive',
  dependencies: [dep_unit, dep_transport]), suite: 'unit')
test('transport_udp_form', executable('test_udp_form', 'test_udp_form.c',
  link_with: net_lib, link_args: '-Wl,--wrap=getsockopt,--wrap=setsockopt',
  dependencies: [dep_unit, dep_transport]), suite: 'unit')
test('transport_udp_change', executable('test_udp_change', 'test_udp_change.c',
  link_with: net_lib, link_args: '-Wl,--wrap=bind,--wrap=clock_gettime,--wrap=freeifaddrs,' +
    '--wrap=getifaddrs,--wrap=if_nametoindex,--wrap=cn_socket_send,--wrap=sendto',
  dependencies: [dep_unit, dep_transport]), suite: 'unit')
test('transport_udp_order', executable('test_udp_order', 'test_udp_order.c',
  link_with: net_lib, link_args: '-Wl,--wrap=cn_socket_send',
  dependencies: [dep_unit, dep_transport]), suite: 'unit')
test('transport_direct_sockets', executable('test_direct_sockets', 'test_direct_sockets.c',
  dependencies: [dep_unit, dep_transport]), suite: 'unit')
socket_library = []
foreach call : ['sendto', 'sendmmsg', 'recvfrom', 'recvmsg', 'recvmmsg']
  socket_library += '-Wl,--wrap=@0@,--defsym=__wrap_@0@=library_call'.format(call)
endforeach
test('transport_socket_calls', executable('test_socket_calls', 'test_socket_calls.c',
  link_args: socket_library, dependencies: [dep_unit, dep_socket]), suite: 'unit')
test('transport_offload', executable('test_offload', 'test_offload.c',
  dependencies: [dep_unit, dep_core]), suite: 'unit')
test('transport_registry', executable('test_registry', 'test_registry.c',
  dependencies: [dep_unit, dep_transport]), suite: 'unit')
test('transport_fault', executable('test_fault', 'test_fault.c',
  dependencies: [dep_unit, dep_fake_transport, dep_fault]), suite: 'unit')
test('transport_decompress', executable('test_decompress', 'test_decompress.c', 'compress.c',
  link_args: '-Wl,--wrap=dlopen', dependencies: [dep_unit, dep_decompress]), suite: 'unit')
