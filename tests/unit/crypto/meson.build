# Keys and sealed datagrams.
test('crypto', executable('test_crypto', 'test_crypto.c',
  c_args: '-DDATA_DIR="' + meson.project_source_root() / 'tests/data/crypto' + '"',
  dependencies: [dep_unit, dep_crypto, dep_pcap]), suite: 'unit')
# Its log, ring and poll thread are the test's.
test('crypto_rekey', executable('test_rekey', 'test_rekey.c', rekey_src,
  dependencies: [dep_unit, dep_crypto]), suite: 'unit')
test('crypto_replay', executable('test_replay', 'test_replay.c',
  dependencies: [dep_unit, dep_knet]), suite: 'unit')
test('crypto_gcm', executable('test_gcm', 'test_gcm.c',
  dependencies: [dep_unit, dep_crypto]), suite: 'unit')
test('crypto_secret', executable('test_secret', 'test_secret.c',
  dependencies: [dep_unit, dep_crypto]), suite: 'unit')
if has_ipsec_mb
  test_ipsec_mb = executable('test_ipsec_mb', 'test_ipsec_mb.c',
    dependencies: [dep_unit, dep_crypto])
  test('crypto_ipsec_mb', test_ipsec_mb, suite: 'unit')
  # As where the kernel has turned AVX-512 off, and left AVX2 on.
  test('crypto_ipsec_mb_avx2', test_ipsec_mb, env: {'GLIBC_TUNABLES': 'glibc.cpu.hwcaps=-AVX512F'},
    suite: 'unit')
endif
