# What users run. mosix-run starts with every job, so it links as little as possible.

version_h = configure_file(input: 'version.h.in', output: 'version.h',
  configuration: {'version': meson.project_version()})

lib_cli = static_library('cli',
  'client.c',
  'human.c',
  'node_list.c',
  'table.c',
  include_directories: root_inc,
  dependencies: dep_common,
)
dep_cli = declare_dependency(link_with: lib_cli, include_directories: root_inc,
  dependencies: dep_common)

lib_deputy = static_library('deputy',
  'deputy.c',
  'deputy_path.c',
  'deputy_signal.c',
  'deputy_stream.c',
  'find_program.c',
  'job_start.c',
  'term.c',
  'ufd.c',
  'user_io.c',
  include_directories: root_inc,
  dependencies: [dep_cli, dep_link],
)
dep_deputy = declare_dependency(link_with: lib_deputy, include_directories: root_inc,
  dependencies: [dep_cli, dep_link])

mosix_run = executable('mosix-run', 'run.c', 'run_checkpoint.c', 'run_opts.c', version_h,
  include_directories: root_inc,
  dependencies: dep_deputy,
  install: true,
)

dep_jansson = dependency('jansson', version: '>= 2.10').as_system()
dep_curses = dependency('ncursesw', version: '>= 6').as_system()
lib_ctl = static_library('ctl',
  'asker.c',
  'check_cpus.c',
  'check_judge.c',
  'check_users.c',
  'ctl_args.c',
  'ctl_cancel.c',
  'ctl_check.c',
  'ctl_checkpoint.c',
  'ctl_conf.c',
  'ctl_control.c',
  'ctl_explain.c',
  'ctl_help.c',
  'ctl_job.c',
  'ctl_mfs.c',
  'ctl_migrate.c',
  'ctl_mon.c',
  'ctl_cluster.c',
  'ctl_ended.c',
  'ctl_show.c',
  'ctl_wait.c',
  'ctl_top.c',
  'ctl_util.c',
  'grid.c',
  'job_fields.c',
  'live.c',
  'mon_bars.c',
  'mon_draw.c',
  'mon_keys.c',
  'mon_names.c',
  'node_text.c',
  'screen.c',
  'setup_address.c',
  'setup_conf.c',
  'setup_init.c',
  'setup_join.c',
  'setup_leave.c',
  'setup_leave_jobs.c',
  'setup_letter.c',
  'setup_run.c',
  'setup_steps.c',
  'setup_token.c',
  include_directories: root_inc,
  dependencies: [dep_cli, dep_tls, dep_jansson, dep_curses, dep_policy, dep_ckpt],
)
dep_ctl = declare_dependency(link_with: lib_ctl, include_directories: root_inc,
  dependencies: [dep_cli, dep_tls, dep_jansson, dep_curses, dep_policy, dep_ckpt])

mosixctl = executable('mosixctl', 'ctl.c', version_h,
  include_directories: root_inc,
  dependencies: dep_ctl,
  install: true,
)

# Loaded into make, which has no sanitizer's runtime.
shared_module('mosix-make', 'make_preload.c', 'make_env.c', 'make_line.c',
  name_prefix: '',
  override_options: ['b_sanitize=none'],
  c_args: ['-DMOSIX_LIBEXECDIR="@0@"'.format(libexecdir)],
  include_directories: root_inc,
  install: true,
  install_dir: libexecdir,
)

lib_make = static_library('make', 'make_env.c', 'make_line.c', include_directories: root_inc)
dep_make = declare_dependency(link_with: lib_make, include_directories: root_inc)

executable('mosix-line', 'make_line_main.c',
  include_directories: root_inc,
  dependencies: [dep_make, dep_deputy],
  install: true,
  install_dir: libexecdir,
)

mosix_make = executable('mosix-make', 'make.c', version_h,
  c_args: ['-DMOSIX_LIBEXECDIR="@0@"'.format(libexecdir)],
  include_directories: root_inc,
  dependencies: [dep_make, dep_deputy],
  install: true,
)

mosix_batch = executable('mosix-batch',
  'batch.c', 'batch_input.c', 'batch_output.c', 'batch_run.c', 'batch_state.c', version_h,
  include_directories: root_inc,
  dependencies: [dep_deputy, dep_jansson, dependency('libxxhash').as_system()],
  install: true,
)
