# Keys, and sealing and opening of datagrams. hmac.h says why it needs libcrypto's older interface.
dep_libcrypto = dependency('libcrypto', version: '>=3.0')
dep_secret = declare_dependency(
  link_with: static_library('secret', 'secret.c', include_directories: root_inc))
crypto_lib = static_library('transport_crypto',
  'aes_gcm.c',
  'cbc.c',
  'crypto.c',
  'gcm.c',
  'gcm_keys.c',
  'hmac.c',
  'keyring.c',
  'secret_heap.c',
  c_args: '-DOPENSSL_SUPPRESS_DEPRECATED',
  include_directories: root_inc,
  dependencies: [dep_libcrypto, dep_secret])
dep_crypto = declare_dependency(link_with: crypto_lib, include_directories: root_inc,
  dependencies: [dep_libcrypto, dep_secret])
