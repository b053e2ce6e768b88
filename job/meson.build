# The job: link between deputy and guest, container, init, guest process.

job_args = ['-DMOSIX_LIBEXECDIR="@0@"'.format(libexecdir)]

# The deputy's and mosix-init's part: no protobuf, no daemon.
lib_link = static_library('job-link',
  'endpoint.c', 'endpoint_control.c', 'endpoint_pack.c', 'fifo.c', 'link.c', 'pack.c',
  include_directories: root_inc,
)
dep_link = declare_dependency(link_with: lib_link, include_directories: root_inc)

lib_job = static_library('job',
  'container.c', 'container_start.c', 'guest_spec.c', 'init_spec.c', 'mounts.c', 'stdio_ends.c',
  'stdio_move.c', 'terminal.c', 'usage.c',
  c_args: job_args,
  include_directories: root_inc,
  dependencies: [dep_common, dep_link],
)
dep_job = declare_dependency(link_with: lib_job, dependencies: [dep_common, dep_link])

# Alone in the container, and part of every image: static and small, also in sanitizer builds, whose
# runtimes cannot be linked statically.
executable('mosix-init', 'init_main.c', 'init_caps.c', 'init_filter.c', 'init_spec.c', 'pack.c',
  c_args: job_args,
  link_args: ['-static'],
  override_options: ['b_sanitize=none'],
  include_directories: root_inc,
  install: true,
  install_dir: libexecdir,
)

executable('mosix-guest',
  'guest_check.c', 'guest_daemon.c', 'guest_destination.c', 'guest_job.c', 'guest_late.c', 'guest_main.c',
  'guest_move.c', 'guest_probes.c', 'guest_relay.c', 'guest_sockets.c', 'guest_source.c', 'guest_state.c',
  'guest_lease.c', 'guest_save.c', 'guest_stats.c', 'guest_store.c', 'guest_walk.c', 'keeper.c',
  'open_rate.c',
  c_args: job_args,
  include_directories: root_inc,
  dependencies: [dep_job, dep_ckpt, dep_ev],
  install: true,
  install_dir: libexecdir,
)
