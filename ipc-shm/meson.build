# Shared-memory IPC: the server's two halves, the client libraries. proto/ comes earlier.
subdir('server')
subdir('client')
subdir('replication/disk_log')
subdir('replication/memory')
subdir('replication/sessions')
subdir('replication/consensus')
subdir('replication/service')
subdir('lib')
