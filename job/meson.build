# The code for one copy of a job: the job link, the container, mosix-init and mosix-guest.

job_args = ['-DMOSIX_LIBEXECDIR="@0@"'.format(libexecdir)]

# The job link, which the deputy uses too. It depends on neither protobuf nor the daemon.
lib_link = static_library('job-link',
  'link/endpoint.c', 'link/endpoint_control.c', 'link/endpoint_pack.c', 'link/fifo.c', 'link/link.c',
  'link/pieces.c',
  include_directories: root_inc,
)
dep_link = declare_dependency(link_with: lib_link, include_directories: root_inc)

lib_job = static_library('job',
  'container/container.c', 'container/container_start.c', 'container/job_spec.c', 'init/spec.c', 'container/home_mounts.c', 'container/stdio_ends.c',
  'container/stdio_move.c', 'container/terminal.c', 'container/usage.c', 'container/network.c',
  'container/bpf_program.c', 'container/descriptor_spec.c', 'container/home_addresses.c',
  'container/loopback_servers.c', 'container/pipe_pieces.c',
  'names/nscd.c',
  c_args: job_args,
  include_directories: root_inc,
  dependencies: [dep_common, dep_link],
)
dep_job = declare_dependency(link_with: lib_job, dependencies: [dep_common, dep_link])

# mosix-init runs inside the container and is part of every image, so it is static and small. It is
# never built with sanitizers, because their runtimes cannot be linked statically.
executable('mosix-init', 'init/main.c', 'init/capabilities.c', 'init/descriptors.c', 'init/spec.c', 'init/start.c',
  'init/syscall_filter.c', '../common/fd.c',
  c_args: job_args + ['-ffunction-sections'],
  link_args: ['-static', '-Wl,--gc-sections'],
  override_options: ['b_sanitize=none'],
  include_directories: root_inc,
  install: true,
  install_dir: libexecdir,
)

executable('mosix-names', 'names/main.c',
  include_directories: root_inc,
  dependencies: [dep_job, dependency('threads')],
  install: true,
  install_dir: libexecdir,
)

executable('mosix-guest',
  'guest/children.c',
  'guest/daemon_connection.c',
  'guest/dispatch.c',
  'guest/event_loop.c',
  'guest/explain.c',
  'guest/inspector.c',
  'guest/job_copy.c',
  'guest/keeper.c',
  'guest/kill_orders.c',
  'guest/late_memory.c',
  'guest/lease.c',
  'guest/lifecycle.c',
  'guest/main.c',
  'guest/mount_watch.c',
  'guest/network.c',
  'guest/obstacles.c',
  'guest/relay_connection.c',
  'guest/socket_names.c',
  'guest/store_process.c',
  'guest/streams.c',
  'guest/tree_walks.c',
  'guest/user_names.c',
  'guest/family/family_socket.c',
  'guest/measure/open_rate.c',
  'guest/measure/probes.c',
  'guest/measure/serving.c',
  'guest/measure/stats.c',
  'guest/measure/stopped_vfork.c',
  'guest/move/carried_state.c',
  'guest/move/checkpoint.c',
  'guest/move/destination.c',
  'guest/move/filter_check.c',
  'guest/move/move.c',
  'guest/move/source.c',
  'guest/move/step.c',
  'guest/tether/filter.c',
  'guest/tether/judge.c',
  'guest/tether/named_pipes.c',
  'guest/tether/receiver.c',
  'guest/tether/tail.c',
  'guest/tether/tether.c',
  c_args: job_args,
  include_directories: root_inc,
  dependencies: [dep_job, dep_ckpt, dep_ev, dep_policy],
  install: true,
  install_dir: libexecdir,
)
