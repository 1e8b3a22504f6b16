# Shared-memory IPC: what both sides agree on, the server's two halves, the client libraries.
subdir('proto')
subdir('server')
subdir('client')
subdir('store')
subdir('replica')
subdir('durable')
subdir('lib')
