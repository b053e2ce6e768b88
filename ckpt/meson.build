# The migration engine. The guest links libckpt, which must stay small. A separate program, the
# worker mosix-ckpt, drives criu and the image connection.

fs = import('fs')
criu_proto = dependency('criu').get_variable('includedir') / 'rpc.proto'
gen_criu = custom_target('rpc.pb-c',
  output: ['rpc.pb-c.c', 'rpc.pb-c.h'],
  command: [protoc_c, '--proto_path=' + fs.parent(criu_proto), '--c_out=@OUTDIR@', criu_proto],
)
gen_ckpt = []
foreach name : ['images', 'worker', 'sockets']
  gen_ckpt += custom_target(name + '.pb-c',
    input: name + '.proto',
    output: [name + '.pb-c.c', name + '.pb-c.h'],
    command: [protoc_c, '--proto_path=@CURRENT_SOURCE_DIR@', '--c_out=@OUTDIR@', '@INPUT@'],
  )
endforeach

lib_ckpt_gen = static_library('ckpt-gen', gen_criu, gen_ckpt,
  c_args: lax,
  dependencies: dep_protobuf,
)
dep_ckpt_gen = declare_dependency(
  sources: [gen_criu[1], gen_ckpt[0][1], gen_ckpt[1][1], gen_ckpt[2][1]],
  link_with: lib_ckpt_gen,
  include_directories: root_inc,
  dependencies: dep_protobuf,
)

lib_ckpt = static_library('ckpt',
  'process/cpu_features.c',
  'process/file_reader.c',
  'process/file_user.c',
  'process/inject.c',
  'process/interrupted_calls.c',
  'process/job_tree.c',
  'process/pid_cursor.c',
  'process/program_paths.c',
  'process/tasks.c',
  'process/thread_stop.c',
  'criu/briefing.c',
  'criu/criu_rpc.c',
  'criu/criu_usable.c',
  'criu/hidden_pages.c',
  'criu/leftover_files.c',
  'memory/late_list.c',
  'memory/late_pages.c',
  'memory/private_memory.c',
  'memory/write_rate.c',
  'state/named_sockets.c',
  'state/descriptor_locks.c',
  'state/later_mounts.c',
  'state/open_twice.c',
  'state/remote_locks.c',
  'sockets/datagrams.c',
  'sockets/ended_connections.c',
  'sockets/finished_connections.c',
  'sockets/inner_connections.c',
  'sockets/job_sockets.c',
  'sockets/listeners.c',
  'sockets/listening.c',
  'sockets/live_sockets.c',
  'sockets/loopback_filter.c',
  'sockets/socket_options.c',
  'sockets/socket_table.c',
  'sockets/unix_datagrams.c',
  'sockets/unread_input.c',
  'sockets/waiting_connections.c',
  'movable/files.c',
  'movable/movable.c',
  'movable/name_service.c',
  'movable/sessions.c',
  'movable/shared_files.c',
  'movable/sockets.c',
  'movable/user_rights.c',
  'engine/engine.c',
  'engine/engine_command.c',
  'engine/write_watch.c',
  c_args: ['-DMOSIX_LIBEXECDIR="' + libexecdir + '"'],
  dependencies: [dep_common, dep_ckpt_gen],
)
dep_ckpt = declare_dependency(
  link_with: lib_ckpt,
  include_directories: root_inc,
  dependencies: [dep_common, dep_ckpt_gen],
)

lib_ckpt_worker = static_library('ckpt-worker',
  'criu/criu_image.c',
  'criu/criu_log.c',
  'criu/criu_progress.c',
  'criu/ghost_files.c',
  'criu/image_directory.c',
  'criu/image_fix.c',
  'memory/page_sums.c',
  'memory/reservation.c',
  'memory/rseq.c',
  'memory/shared_memory.c',
  'memory/written_pages.c',
  'state/dev_shm.c',
  'state/extra_state.c',
  'state/file_places.c',
  'state/former_init.c',
  'state/inotify_queue.c',
  'state/job_clocks.c',
  'state/lock_handover.c',
  'state/missed_events.c',
  'state/open_files.c',
  'state/saved_output.c',
  'state/saved_registers.c',
  'state/symlinks.c',
  'state/task_attributes.c',
  'transfer/codec.c',
  'transfer/page_batch.c',
  'transfer/page_store.c',
  'transfer/receiver.c',
  'transfer/sender.c',
  'transfer/transfer.c',
  'checkpoint/file.c',
  'checkpoint/rights.c',
  'checkpoint/series.c',
  'movable/amx.c',
  'worker/copy_pages.c',
  'worker/copy_rounds.c',
  'worker/destination.c',
  'worker/late_setup.c',
  'worker/mapped_files.c',
  'worker/posix_locks.c',
  'worker/prepare_images.c',
  'worker/receive.c',
  'worker/restore_files.c',
  'worker/send.c',
  'worker/source.c',
  'worker/tether_setup.c',
  c_args: ['-DMOSIX_LIBEXECDIR="' + libexecdir + '"'],
  dependencies: [dep_ckpt, dep_tls, dependency('libxxhash').as_system(),
                 dependency('liblz4').as_system(), dependency('libzstd').as_system()],
)
dep_ckpt_worker = declare_dependency(
  link_with: lib_ckpt_worker,
  dependencies: [dep_ckpt, dep_tls],
)

executable('mosix-ckpt', 'worker/worker.c',
  dependencies: dep_ckpt_worker,
  install: true,
  install_dir: libexecdir,
)

executable('mosix-store', 'checkpoint/load.c', 'checkpoint/main.c', 'checkpoint/save.c',
  dependencies: dep_ckpt_worker,
  install: true,
  install_dir: libexecdir,
)

# Preloaded into criu for a dump and for a restore, and into tar. They are built without
# sanitizers, because those programs lack their runtime.
as_user = ['preload/briefed.c', 'preload/identity.c', 'process/file_user.c']
paths = ['preload/path_calls.c', 'preload/user_paths.c', 'preload/file_owner.c',
         'preload/hide_mounts.c', '../common/fd.c']
foreach name, sources : {
  'mosix-criu-dump': paths + ['preload/hide_pages.c', 'preload/hide_tether.c',
                              'preload/skip_conntrack.c'],
  'mosix-criu': paths + ['preload/controlling_tty.c', 'preload/freeze_guard.c',
                         'preload/symlink_mounts.c', 'preload/clock_offsets.c',
                         '../common/fail_point.c'],
  'mosix-tar': ['preload/confine_tar.c', 'preload/hide_pages.c'],
}
  shared_module(name, as_user, sources,
    name_prefix: '',
    override_options: ['b_sanitize=none'],
    include_directories: root_inc,
    install: true,
    install_dir: libexecdir,
  )
endforeach
