# The transport over RDMA verbs. The libraries' own table of functions is verbs.c; tests bring
# another.
if dep_verbs.found()
  rdma_lib = static_library('rdma',
    'rdma.c',
    'rdma_ah.c',
    'rdma_auth.c',
    'rdma_cm.c',
    'rdma_depth.c',
    'rdma_group.c',
    'rdma_hello.c',
    'rdma_link.c',
    'rdma_mem.c',
    'rdma_note.c',
    'rdma_page.c',
    'rdma_port.c',
    'rdma_qp.c',
    'rdma_repair.c',
    'rdma_report.c',
    'rdma_rq.c',
    'rdma_rx.c',
    'rdma_seal.c',
    'rdma_sq.c',
    'rdma_thread.c',
    'rdma_tx.c',
    'verbs.c',
    include_directories: root_inc,
    dependencies: [dep_rings, dep_crypto, dep_socket, dep_verbs, dep_threads])
  optional_transports += {'rdma': declare_dependency(link_with: rdma_lib,
    dependencies: [dep_rings, dep_crypto, dep_socket, dep_verbs, dep_threads])}
endif
