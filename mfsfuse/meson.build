# The cluster file system: wire protocol, server, FUSE client, mount helper.

lib_mfs_wire = static_library('mfs-wire',
  'dlink.c', 'kernel.c', 'nameset.c', 'net.c', 'program.c', 'status_rows.c', 'wire.c',
  include_directories: root_inc,
  dependencies: [dep_tls, dep_proto, dependency('libxxhash').as_system()],
)
dep_mfs_wire = declare_dependency(
  link_with: lib_mfs_wire,
  include_directories: root_inc,
  dependencies: [dep_tls, dep_proto],
)

# All of the server but main(): the tests use it too.
lib_mfs_srv = static_library('mfs-srv',
  'ident.c', 'mounts.c',
  'op_data.c', 'op_dirs.c', 'op_lock.c', 'op_meta.c', 'op_names.c', 'op_open.c', 'op_uses.c', 'op_xattr.c',
  'srv_behind.c', 'srv_buffer.c', 'srv_callback.c', 'srv_close.c', 'srv_conn.c', 'srv_deleg.c', 'srv_era.c', 'srv_events.c', 'srv_exports.c', 'srv_fanotify.c',
  'srv_gate.c', 'srv_grant.c', 'srv_grant_file.c', 'srv_lease.c', 'srv_local_maps.c', 'srv_mappers.c', 'srv_mutation.c',
  'srv_node.c', 'srv_object.c', 'srv_ops.c', 'srv_order.c', 'srv_record.c', 'srv_session.c', 'srv_settle.c', 'srv_watch.c',
  'srv_writers.c',
  include_directories: root_inc,
  dependencies: [dep_mfs_wire, dependency('threads')],
)
dep_mfs_srv = declare_dependency(link_with: lib_mfs_srv, dependencies: dep_mfs_wire)

mosix_mfsd = executable('mosix-mfsd', 'mfsd.c',
  include_directories: root_inc,
  dependencies: [dep_mfs_srv, dependency('threads')],
  install: true,
  install_dir: libexecdir,
)

lib_mfs_cli = static_library('mfs-cli',
  'cli_attr.c', 'cli_behind.c', 'cli_call.c', 'cli_connect.c', 'cli_copies.c', 'cli_data.c', 'cli_deleg.c', 'cli_file.c', 'cli_first.c', 'cli_held.c',
  'cli_denied.c', 'cli_events.c', 'cli_inode.c', 'cli_ioctl.c', 'cli_kept.c', 'cli_list.c', 'cli_local.c',
  'cli_lock.c', 'cli_made.c', 'cli_maps.c', 'cli_meta.c', 'cli_names.c', 'cli_nodes.c',
  'cli_pages.c', 'cli_peer.c', 'cli_recover.c', 'cli_reopen.c', 'cli_replay.c', 'cli_root.c', 'cli_session.c', 'cli_stat.c', 'cli_state.c',
  'cli_unsynced.c', 'cli_usage.c', 'cli_watch.c', 'cli_xattr.c', 'job_groups.c',
  include_directories: root_inc,
  dependencies: [dep_mfs_wire, dep_fuse, dependency('threads')],
)

mosix_mfs = executable('mosix-mfs', 'mfs.c',
  include_directories: root_inc,
  c_args: '-DMOUNT_MFS="@0@/mount.mfs"'.format(sbindir),
  link_with: lib_mfs_cli,
  dependencies: [dep_mfs_wire, dep_fuse, dependency('threads')],
  install: true,
  install_dir: libexecdir,
)

executable('mosix-mfs-inotify', 'inotify_main.c', 'inotify_replay.c', 'inotify_scan.c', 'job_groups.c',
  include_directories: root_inc,
  dependencies: [dep_common],
  install: true,
  install_dir: libexecdir,
)

executable('mount.mfs', 'mount_mfs.c', 'mount_dead.c',
  include_directories: root_inc,
  dependencies: [dep_common],
  install: true,
  install_dir: sbindir,
)
install_symlink('mount.fuse.mfs', install_dir: sbindir, pointing_to: 'mount.mfs')
