# Checks of the tree itself: seconds, with no code of ours but the tools. Each is also run on a
# small tree that is wrong on purpose (bad/), to show that it can fail. clang-tidy on the whole
# tree takes minutes and is run by `tests/run --full`; the form of the rest is `LINT --root DIR`.
python = find_program('python3')
lint_root = meson.project_source_root()

foreach name : ['contracts', 'docs', 'layers', 'mutant_hooks', 'roles', 'script_imports', 'size',
  'spdx']
  test('lint_' + name, python,
    args: [files(name + '.py'), '--root', lint_root], suite: 'lint', timeout: 120)
endforeach

foreach name : ['format', 'headers']
  test('lint_' + name, files(name + '.sh'), args: lint_root, suite: 'lint', timeout: 120)
endforeach

# tests/run defers these two to other suites, and has new_files.py in the suite tidy.

test('lint_debian', python,
  args: [files('debian.py'), '--root', lint_root, '--build', meson.project_build_root()],
  suite: 'lint')

test('lint_installed_headers', python,
  args: [files('installed_headers.py'), '--root', lint_root, '--build', meson.project_build_root()],
  suite: 'lint', timeout: 120)

test('lint_pure', files('pure.sh'),
  args: [totem_lib, detector_lib, membership_lib, sync_lib, cpg_wire_lib, cpg_engine_lib,
    replica_lib, replica_report_lib, knet_lib, durable_lib, sessions_lib, service_lib],
  suite: 'lint')

test('conf_doc', python,
  args: [files('conf_doc.py'), coronet_exe, lint_root / 'docs/reference/configuration.md'],
  suite: 'lint')

foreach name : ['contracts.py', 'debian.py', 'docs.py', 'format.sh', 'headers.sh', 'layers.py',
  'installed_headers.py', 'new_files.py', 'pure.sh', 'roles.py', 'script_imports.py', 'size.py',
  'mutant_hooks.py', 'spdx.py', 'tidy.sh']
  test('can_fail_' + name.split('.')[0], python, args: [files('selftest.py'), name],
    suite: 'lint', timeout: 120)
endforeach
test('can_fail_exempt', python, args: files('selftest_exempt.py'), suite: 'lint')
test('can_fail_run', python, args: files('selftest_run.py'), suite: 'lint')
foreach name : ['install', 'known', 'stages', 'tidy_cache']
  test('can_fail_' + name, python, args: files('selftest_' + name + '.py'), suite: 'lint',
    timeout: 120)
endforeach
mandoc = find_program('mandoc', required: false)
if mandoc.found()
  test('lint_man', mandoc, args: ['-T', 'lint', '-W', 'warning', man_pages, man_made],
    suite: 'lint')
endif

test('abi', python,
  args: [files('abi.py'), lint_root / 'tests/data/abi',
    lint_root / 'ipc-shm/include', ' '.join(cc.cmd_array()),
    corosync_common_lib, cpg_lib, libcmap, libcfg, libcoronet, libsam, libquorum, libvotequorum,
    libcoronet_node],
  suite: 'lint')
