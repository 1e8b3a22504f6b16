# `coronet serve`. The files of the live page and the counters' help texts are compiled in.
dep_microhttpd = dependency('libmicrohttpd', version: '>=0.9.72')

serve_page = files('web/changes.js', 'web/charts.js', 'web/dom.js', 'web/format.js',
  'web/icon.svg', 'web/index.html', 'web/main.js', 'web/matrix.js', 'web/nodes.js', 'web/ring.js',
  'web/commits.js', 'web/replicas.js', 'web/style.css', 'web/summary.js')
serve_embedded = custom_target('serve_embedded',
  input: ['embed.py', meson.project_source_root() / 'docs/reference/statistics.md', serve_page],
  output: 'embedded.c',
  command: [find_program('python3'), '@INPUT0@', '--output', '@OUTPUT@', '@INPUT1@', serve_page])

serve_deps = [dep_coronet_args, dep_coronet_status, dep_ipc_proto, dep_microhttpd]
serve_lib = static_library('coronet_serve',
  '../stats/stages_output.c',
  '../stats/xstats_output.c',
  'cmd_serve.c',
  'documents.c',
  'exposition.c',
  'group_timeline.c',
  'http.c',
  'listener.c',
  'metrics.c',
  'metrics_activity.c',
  'metrics_peers.c',
  'metrics_replicas.c',
  'privileges.c',
  'reader.c',
  'timeline.c',
  serve_embedded,
  dependencies: serve_deps)
dep_coronet_serve = declare_dependency(link_with: serve_lib, dependencies: serve_deps)

configure_file(input: 'coronet-serve.service.in', output: 'coronet-serve.service',
  configuration: {'coronet': get_option('prefix') / get_option('bindir') / 'coronet'},
  install_dir: unit_dir)
install_data('sysusers.conf', rename: 'coronet.conf',
  install_dir: get_option('prefix') / 'lib' / 'sysusers.d')
install_data('alerts.yml', install_dir: share_dir / 'prometheus')
