# Builds /mfs, the cluster file system: wire protocol, server, FUSE client and mount helper.

lib_mfs_wire = static_library('mfs-wire',
  'wire/block_hash.c', 'wire/job_groups.c', 'wire/profile.c', 'wire/retire.c', 'wire/upgrade.c',
  'wire/daemon_link.c', 'wire/kernel_features.c', 'wire/name_set.c', 'wire/sockets.c', 'wire/program.c', 'wire/status_rows.c', 'wire/wire.c',
  include_directories: root_inc,
  dependencies: [dep_tls, dep_proto, dependency('libxxhash').as_system()],
)
dep_mfs_wire = declare_dependency(
  link_with: lib_mfs_wire,
  include_directories: root_inc,
  dependencies: [dep_tls, dep_proto],
)

# All of the server except main().
lib_mfs_srv = static_library('mfs-srv',
  'server/upgrade/retire.c', 'server/upgrade/saved_sessions.c', 'server/upgrade/upgrade.c',
  'server/first_run/hashes.c', 'server/first_run/profiles.c',
  'server/witness/authors.c', 'server/witness/lengths.c', 'server/witness/lists.c', 'server/witness/other_files.c', 'server/witness/short_threads.c',
  'server/witness/local_files.c',
  'server/witness/holders.c', 'server/witness/copies.c', 'server/witness/events.c', 'server/witness/account.c',
  'server/witness/plan.c', 'server/witness/requests.c', 'server/witness/rewind.c',
  'server/witness/trail.c', 'server/witness/trail_store.c', 'server/witness/watch.c',
  'server/survey/findings.c', 'server/survey/survey.c',
  'server/delegation/disk_room.c', 'server/delegation/polled_events.c', 'server/delegation/polling.c',
  'server/cached_replies.c', 'server/credentials.c', 'server/mounts.c',
  'server/locks/loans.c', 'server/locks/local_requests.c', 'server/locks/offers.c',
  'server/ops/data.c', 'server/ops/readdir.c', 'server/ops/lock.c', 'server/ops/inode.c', 'server/ops/names.c', 'server/ops/open.c', 'server/ops/records.c', 'server/ops/uses.c', 'server/ops/working_directories.c', 'server/ops/xattr.c',
  'server/delegation/write_behind.c', 'server/reply_buffers.c', 'server/callbacks.c', 'server/closer.c', 'server/connection.c', 'server/delegation/delegations.c', 'server/era.c', 'server/file_events.c', 'server/exports.c', 'server/fanotify.c',
  'server/gate.c', 'server/delegation/grant.c', 'server/delegation/grant_file.c', 'server/delegation/lease.c', 'server/sharing/local_mappings.c', 'server/sharing/mappers.c', 'server/delegation/mount_changes.c',
  'server/delegation/lone_changers.c', 'server/delegation/mirrors.c', 'server/delegation/mutation.c',
  'server/handles.c', 'server/delegation/object.c', 'server/ops/table.c', 'server/request_order.c', 'server/event_record.c', 'server/session.c', 'server/daemon_requests.c', 'server/delegation/local_changes.c',
  'server/gate_call.c', 'server/sharing/lone_mappers.c', 'server/sharing/questions.c', 'server/sharing/running_programs.c', 'server/subvolume_groups.c',
  'server/fleeting_files.c', 'server/link_paths.c', 'server/pins/nfs_files.c', 'server/pins/pins.c', 'server/sharing/writers.c',
  include_directories: root_inc,
  dependencies: [dep_mfs_wire, dependency('threads')],
)
dep_mfs_srv = declare_dependency(link_with: lib_mfs_srv, dependencies: dep_mfs_wire)

mosix_mfsd = executable('mosix-mfsd', 'server/main.c',
  include_directories: root_inc,
  dependencies: [dep_mfs_srv, dependency('threads')],
  install: true,
  install_dir: libexecdir,
)

lib_mfs_client = static_library('mfs-client',
  'client/ops/mount_edges.c',
  'client/first_run/duplicates.c', 'client/first_run/learning.c', 'client/first_run/local_reads.c',
  'client/first_run/pieces.c', 'client/first_run/plan.c', 'client/first_run/prefetch.c',
  'client/open_requests.c', 'client/retire.c', 'client/saved_copies.c',
  'client/attributes.c', 'client/cache/write_behind.c', 'client/peer/call.c', 'client/peer/connect.c', 'client/cache/page_copies.c', 'client/ops/data.c', 'client/cache/delegations.c', 'client/ops/open.c', 'client/cache/first_bytes.c', 'client/lock_table.c',
  'client/denied_names.c', 'client/inotify/subscriptions.c', 'client/inodes.c', 'client/inode_places.c', 'client/ops/ioctl.c', 'client/cache/cached_names.c', 'client/ops/readdir.c', 'client/cache/local_opens.c',
  'client/ops/lock.c', 'client/cache/known_directories.c', 'client/cache/refused_mappings.c', 'client/ops/inode.c', 'client/ops/names.c', 'client/ops/symlink.c', 'client/peer/node_table.c',
  'client/cache/shared_pages.c', 'client/peer/thread.c', 'client/peer/recover_inodes.c', 'client/peer/reopen_files.c', 'client/inotify/replayed_ops.c', 'client/root.c', 'client/kernel_session.c', 'client/cache/cached_attributes.c', 'client/saved_state.c',
  'client/closes.c', 'client/working_directories.c', 'client/questions.c', 'client/write_errors.c',
  'client/unsynced.c', 'client/job_usage.c', 'client/peer/watchdog.c', 'client/ops/xattr.c', 'client/lock_notices.c',
  'client/log/job_logs.c', 'client/log/new_files.c', 'client/log/own_files.c', 'client/log/records.c',
  'client/cache/kept_pages.c', 'client/cache/kernel_size.c', 'client/cache/writable_dirs.c',
  'client/sealed/descriptions.c', 'client/sealed/implied_files.c', 'client/sealed/opening.c', 'client/sealed/operations.c',
  'client/sealed/listers.c', 'client/sealed/locks.c', 'client/sealed/readers.c', 'client/sealed/sweeper.c', 'client/sealed/top.c',
  'client/cache/granted_rights.c', 'client/cache/listed_inodes.c', 'client/cache/mirrors.c', 'client/cache/stat_ahead.c',
  include_directories: root_inc,
  dependencies: [dep_mfs_wire, dep_fuse, dependency('libxxhash').as_system(), dependency('threads')],
)
dep_mfs_client = declare_dependency(
  link_with: lib_mfs_client,
  dependencies: [dep_mfs_wire, dep_fuse],
)

mosix_mfs = executable('mosix-mfs', 'client/main.c',
  include_directories: root_inc,
  c_args: '-DMOUNT_MFS="@0@/mount.mfs"'.format(sbindir),
  dependencies: [dep_mfs_client, dependency('threads')],
  install: true,
  install_dir: libexecdir,
)

executable('mosix-mfs-inotify', 'client/inotify/main.c', 'client/inotify/replay_changes.c', 'client/inotify/scan_watches.c', 'wire/job_groups.c',
  include_directories: root_inc,
  dependencies: [dep_common],
  install: true,
  install_dir: libexecdir,
)

executable('mount.mfs', 'mount/main.c', 'mount/dead_mounts.c',
  include_directories: root_inc,
  dependencies: [dep_common],
  install: true,
  install_dir: sbindir,
)
install_symlink('mount.fuse.mfs', install_dir: sbindir, pointing_to: 'mount.mfs')
