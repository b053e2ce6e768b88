# The migration engine. The guest links libckpt, which must stay light; what drives criu and the
# image connection is mosix-ckpt, a program of its own.

fs = import('fs')
criu_proto = dependency('criu').get_variable('includedir') / 'rpc.proto'
gen_criu = custom_target('rpc.pb-c',
  output: ['rpc.pb-c.c', 'rpc.pb-c.h'],
  command: [protoc_c, '--proto_path=' + fs.parent(criu_proto), '--c_out=@OUTDIR@', criu_proto],
)
gen_ckpt = []
foreach name : ['images', 'worker']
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
  sources: [gen_criu[1], gen_ckpt[0][1], gen_ckpt[1][1]],
  link_with: lib_ckpt_gen,
  include_directories: root_inc,
  dependencies: dep_protobuf,
)

lib_ckpt = static_library('ckpt',
  'calls.c',
  'cpu.c',
  'criu_rpc.c',
  'criu_usable.c',
  'engine.c',
  'engine_command.c',
  'hidden.c',
  'inject.c',
  'late_list.c',
  'late_pages.c',
  'leftover.c',
  'memory.c',
  'movable.c',
  'movable_file.c',
  'movable_sock.c',
  'name_service.c',
  'named_sockets.c',
  'remote_locks.c',
  'shared_files.c',
  'spawn.c',
  'tasks.c',
  'thread_stop.c',
  'watch.c',
  'write_rate.c',
  c_args: ['-DMOSIX_LIBEXECDIR="' + libexecdir + '"'],
  dependencies: [dep_common, dep_ckpt_gen],
)
dep_ckpt = declare_dependency(
  link_with: lib_ckpt,
  include_directories: root_inc,
  dependencies: [dep_common, dep_ckpt_gen],
)

lib_ckpt_worker = static_library('ckpt-worker',
  'amx.c',
  'attributes.c',
  'checkpoint/file.c',
  'checkpoint/rights.c',
  'checkpoint/series.c',
  'codec.c',
  'criu_log.c',
  'event_queue.c',
  'extra.c',
  'ghosts.c',
  'image.c',
  'image_fix.c',
  'images.c',
  'missed_events.c',
  'open_files.c',
  'page_batch.c',
  'page_store.c',
  'page_sums.c',
  'pulse.c',
  'reservation.c',
  'rseq.c',
  'shared_memory.c',
  'shm.c',
  'symlinks.c',
  'worker_copy.c',
  'worker_dump.c',
  'worker_images.c',
  'worker_late.c',
  'worker_pages.c',
  'worker_receive.c',
  'worker_restore.c',
  'worker_send.c',
  'writes.c',
  'xfer.c',
  'xfer_recv.c',
  'xfer_send.c',
  dependencies: [dep_ckpt, dep_tls, dependency('libxxhash').as_system(),
                 dependency('liblz4').as_system(), dependency('libzstd').as_system()],
)
dep_ckpt_worker = declare_dependency(
  link_with: lib_ckpt_worker,
  dependencies: [dep_ckpt, dep_tls],
)

executable('mosix-ckpt', 'worker.c',
  dependencies: dep_ckpt_worker,
  install: true,
  install_dir: libexecdir,
)

executable('mosix-store', 'checkpoint/load.c', 'checkpoint/main.c', 'checkpoint/save.c',
  dependencies: dep_ckpt_worker,
  install: true,
  install_dir: libexecdir,
)

# Loaded into criu, which has no sanitizer's runtime: when it saves a job (into tar, too), and when it
# restores one.
shared_module('mosix-criu-dump', 'hidden_preload.c',
  name_prefix: '',
  override_options: ['b_sanitize=none'],
  include_directories: root_inc,
  install: true,
  install_dir: libexecdir,
)
shared_module('mosix-criu', 'ctty_preload.c', 'guard_preload.c', 'owner_preload.c', 'symlinks_preload.c', '../common/fail.c', '../common/fd.c',
  name_prefix: '',
  override_options: ['b_sanitize=none'],
  include_directories: root_inc,
  install: true,
  install_dir: libexecdir,
)
