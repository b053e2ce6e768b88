# Builds /mfs, the cluster file system: wire protocol, server, FUSE client and mount helper.

lib_mfs_wire = static_library('mfs-wire',
  'wire/block_hash.c', 'wire/job_groups.c', 'wire/upgrade.c',
  'wire/daemon_link.c', 'wire/kernel_features.c', 'wire/name_set.c', 'wire/sockets.c', 'wire/program.c', 'wire/status_rows.c', 'wire/wire.c',
  include_directories: root_inc,
  dependencies: [dep_tls, dep_proto, dependency('libxxhash').as_system()],
)
dep_mfs_wire = declare_dependency(
  link_with: lib_mfs_wire,
  include_directories: root_inc,
  dependencies: [dep_tls, dep_proto],
)

subdir('server')
subdir('client')

executable('mount.mfs', 'mount/main.c', 'mount/dead_mounts.c',
  include_directories: root_inc,
  dependencies: [dep_common],
  install: true,
  install_dir: sbindir,
)
install_symlink('mount.fuse.mfs', install_dir: sbindir, pointing_to: 'mount.mfs')
