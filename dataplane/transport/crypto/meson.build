# Keys, and sealing and opening of datagrams. hmac.h says why it needs libcrypto's older interface.
dep_libcrypto = dependency('libcrypto', version: '>=3.0')
dep_secret = declare_dependency(
  link_with: static_library('secret', 'secret.c', include_directories: root_inc))
# Only the header of IPsec-MB, from version 1.3 on: the library is loaded when a key is made.
has_ipsec_mb = cc.has_header_symbol('intel-ipsec-mb.h', 'IMB_FEATURE_SELF_TEST',
  required: get_option('ipsec_mb').require(host_machine.cpu_family() == 'x86_64',
    error_message: 'IPsec-MB is for x86-64'))
dep_dl = cc.find_library('dl', required: false)
crypto_lib = static_library('transport_crypto',
  'aes_gcm.c',
  'cbc.c',
  'crypto.c',
  'gcm.c',
  'gcm_keys.c',
  'hmac.c',
  has_ipsec_mb ? 'ipsec_mb.c' : 'ipsec_mb_none.c',
  'keyring.c',
  'secret_heap.c',
  c_args: '-DOPENSSL_SUPPRESS_DEPRECATED',
  include_directories: root_inc,
  dependencies: [dep_dl, dep_libcrypto, dep_secret])
dep_crypto = declare_dependency(link_with: crypto_lib, include_directories: root_inc,
  dependencies: [dep_dl, dep_libcrypto, dep_secret])
