# Shared-memory IPC: the server's two halves, the client libraries. proto/ comes earlier.
subdir('server')
subdir('client')
subdir('store')
subdir('replica')
subdir('durable')
subdir('lib')
