# The client libraries. They install into a folder of their own, so that they never clash with
# those of Corosync's packages; whoever wants them there sets a library path.
pkg = import('pkgconfig')
# What programs that ask for a version of Corosync's libraries are told: the one we are compatible
# with.
client_version = '3.1.7'

client_inc = include_directories('../include')

# Folder, name and description for pkg-config of each library. A library comes after those that it
# links. Meson puts a target into the folder that declares it, so each folder has its own call of
# shared_library(), with its sources, dependencies and version.
client_libraries = [
  ['common', 'corosync_common',
    'names of errors and conversions, for programs of the cluster engine'],
  ['cpg', 'cpg', 'closed process groups of the cluster engine'],
  ['cmap', 'cmap', 'configuration and statistics of the cluster engine'],
  ['cfg', 'cfg', 'managing the daemon and its cluster'],
  ['quorum', 'quorum', 'quorum and members of the cluster'],
  ['votequorum', 'votequorum', 'votes of the cluster and its quorum device'],
  ['coronet', 'coronet', 'what Coronet offers beyond the cluster engine\'s libraries'],
  ['sam', 'sam', 'a process that is looked after by the cluster engine'],
]
foreach row : client_libraries
  name = row[1]
  symbols = row[0] / name + '.map'
  client_kwargs = {
    'include_directories': [root_inc, client_inc],
    'gnu_symbol_visibility': 'hidden',
    'link_args': ['-Wl,-z,defs', '-Wl,-z,now',
      '-Wl,--version-script=' + meson.current_source_dir() / symbols],
    'link_depends': files(symbols),
    'install': true,
    'install_dir': get_option('libdir') / 'coronet',
  }
  subdir(row[0])
  pkg.generate(
    filebase: 'lib' + name,
    name: 'lib' + name,
    description: row[2],
    version: name == 'coronet' ? meson.project_version() : client_version,
    requires: name == 'corosync_common' ? [] : ['libcorosync_common'],
    libraries: ['-L${libdir}/coronet', '-l' + name],
    subdirs: 'coronet',
    install_dir: get_option('libdir') / 'coronet' / 'pkgconfig')
endforeach

install_headers(
  '../include/corosync/cfg.h',
  '../include/corosync/cmap.h',
  '../include/corosync/corodefs.h',
  '../include/corosync/corotypes.h',
  '../include/corosync/cpg.h',
  '../include/corosync/hdb.h',
  '../include/corosync/quorum.h',
  '../include/corosync/sam.h',
  '../include/corosync/votequorum.h',
  install_dir: get_option('includedir') / 'coronet' / 'corosync')
