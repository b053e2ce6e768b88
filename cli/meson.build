# What users run. mosix-run starts with every job, so it links as little as possible.

lib_cli = static_library('cli',
  'base/capacity.c',
  'base/daemon_client.c',
  'base/human.c',
  'base/moment.c',
  'base/node_list.c',
  'base/queue_options.c',
  'base/signal_name.c',
  'base/table.c',
  'base/task_list.c',
  'base/waiting_jobs.c',
  include_directories: root_inc,
  dependencies: dep_common,
)
dep_cli = declare_dependency(link_with: lib_cli, include_directories: root_inc,
  dependencies: dep_common)

lib_deputy = static_library('deputy',
  '../job/container/pid_range.c',
  '../job/init/script_digest.c',
  'run/advice/mount_edges.c',
  'run/advice/pitfalls.c',
  'run/advice/warnings.c',
  'run/command/checkpoint_files.c',
  'run/command/find_program.c',
  'run/command/options.c',
  'run/command/private_folders.c',
  'run/deputy.c',
  'run/deputy/carrier.c',
  'run/deputy/child_job.c',
  'run/deputy/connection.c',
  'run/deputy/descriptors.c',
  'run/deputy/hold_thread.c',
  'run/deputy/home.c',
  'run/deputy/inputs.c',
  'run/deputy/job_control.c',
  'run/deputy/job_start.c',
  'run/deputy/mimic.c',
  'run/deputy/nodes.c',
  'run/deputy/outputs.c',
  'run/deputy/parking.c',
  'run/deputy/signals.c',
  'run/deputy/start.c',
  'run/deputy/terminal.c',
  'run/family/proxy.c',
  'run/family/kept_call.c',
  'run/family/real_socket.c',
  'run/deputy/relayed_output.c',
  'run/family/semaphores.c',
  'run/script/script_copy.c',
  'run/script/script_list.c',
  'run/user/caller.c',
  'run/user/carried_fds.c',
  'run/user/group_witness.c',
  'run/user/input_peek.c',
  'run/user/open_file.c',
  'run/user/output_file.c',
  'run/user/shared_offset.c',
  'run/user/typed_ahead.c',
  'run/user/user_descriptors.c',
  'run/user/user_fd.c',
  'run/user/user_io.c',
  'run/user/user_terminal.c',
  'run/user/voice.c',
  'run/wide/own_choice.c',
  'run/wide/wide.c',
  c_args: ['-DMOSIX_LIBEXECDIR="@0@"'.format(libexecdir)],
  include_directories: root_inc,
  dependencies: [dep_cli, dep_link],
)
dep_deputy = declare_dependency(link_with: lib_deputy, include_directories: root_inc,
  dependencies: [dep_cli, dep_link])

# The dynamic linker would take a tenth of a job's start, so the deputies are static where that is
# possible. They have only their user's rights. Meson would add the shared libraries of these
# archives, so they are named by their paths.
static_protobuf = cc.find_library('protobuf-c', static: true, required: false)
deputy_linkage = {'dependencies': [dep_deputy]}
if static_protobuf.found() and not sanitized and not fuzzing
  archives = [lib_deputy, lib_cli, lib_link, lib_common, lib_proto, lib_proto_gen]
  static_args = ['-static-pie']
  foreach archive : archives
    static_args += archive.full_path()
  endforeach
  deputy_linkage = {
    'dependencies': [dep_deputy.partial_dependency(compile_args: true, sources: true), static_protobuf],
    'link_args': static_args,
    'link_depends': archives,
  }
endif

mosix_run = executable('mosix-run', 'run/main.c', 'run/replicas.c',
  include_directories: root_inc,
  kwargs: deputy_linkage,
  install: true,
)
install_data('run/wide/sitecustomize.py', 'run/wide/wide.R', install_dir: libexecdir / 'wide')

dep_jansson = dependency('jansson', version: '>= 2.10').as_system()
dep_curses = dependency('ncursesw', version: '>= 6').as_system()
lib_ctl = static_library('ctl',
  'ctl/check/check.c',
  'ctl/check/cpus.c',
  'ctl/check/firewall.c',
  'ctl/check/judge.c',
  'ctl/check/old_code.c',
  'ctl/check/system.c',
  'ctl/check/users.c',
  'ctl/control/checkpoint.c',
  'ctl/control/end_user.c',
  'ctl/control/kill.c',
  'ctl/control/migrate.c',
  'ctl/control/steering.c',
  'ctl/control/wait.c',
  'ctl/core/async_client.c',
  'ctl/core/errors.c',
  'ctl/core/output.c',
  'ctl/core/progress.c',
  'ctl/core/requests.c',
  'ctl/rows/cluster_jobs.c',
  'ctl/rows/ended_jobs.c',
  'ctl/rows/job_choice.c',
  'ctl/rows/job_fields.c',
  'ctl/rows/job_tree.c',
  'ctl/rows/jobs_json.c',
  'ctl/rows/node_fields.c',
  'ctl/screen/grid.c',
  'ctl/screen/live_data.c',
  'ctl/screen/mon_bars.c',
  'ctl/screen/mon_command.c',
  'ctl/screen/mon_draw.c',
  'ctl/screen/mon_keys.c',
  'ctl/screen/mon_labels.c',
  'ctl/screen/screen.c',
  'ctl/screen/top_command.c',
  'ctl/setup/address.c',
  'ctl/setup/config.c',
  'ctl/setup/edit_settings.c',
  'ctl/setup/init.c',
  'ctl/setup/invite.c',
  'ctl/setup/join.c',
  'ctl/setup/join_by_token.c',
  'ctl/setup/leave.c',
  'ctl/setup/leave_jobs.c',
  'ctl/setup/letter.c',
  'ctl/setup/run_program.c',
  'ctl/setup/steps.c',
  'ctl/show/explain.c',
  'ctl/show/holdings.c',
  'ctl/show/logs.c',
  'ctl/show/mfs.c',
  'ctl/show/moves.c',
  'ctl/show/nproc.c',
  'ctl/show/show.c',
  'ctl/show/usage.c',
  'web/access.c',
  include_directories: root_inc,
  dependencies: [dep_cli, dep_tls, dep_jansson, dep_curses, dep_policy, dep_ckpt],
)
dep_ctl = declare_dependency(link_with: lib_ctl, include_directories: root_inc,
  dependencies: [dep_cli, dep_tls, dep_jansson, dep_curses, dep_policy, dep_ckpt])

mosixctl = executable('mosixctl',
  'ctl/arguments.c', 'ctl/guess.c', 'ctl/help.c', 'ctl/main.c', 'ctl/show/web_command.c',
  'web/commands.c', 'web/server.c',
  c_args: ['-DMOSIX_WEBDIR="@0@"'.format(webdir)],
  include_directories: root_inc,
  dependencies: [dep_ctl, dependency('libmicrohttpd', version: '>= 0.9.75').as_system()],
  install: true,
)
install_subdir('web/page', install_dir: webdir, strip_directory: true)

executable('mosix-deputy', 'deputy/main.c', 'deputy/after_split.c', 'deputy/ties.c',
  include_directories: root_inc,
  kwargs: deputy_linkage,
  install: true,
  install_dir: libexecdir,
)

mosix_make = executable('mosix-make', 'make/main.c',
  include_directories: root_inc,
  dependencies: [dep_deputy],
  install: true,
)

mosix_batch = executable('mosix-batch',
  'batch/main.c', 'batch/input.c', 'batch/output.c', 'batch/runner.c', 'batch/state_file.c',
  'batch/submit.c', 'batch/output_dir.c', 'batch/review.c', 'batch/run_options.c',
  include_directories: root_inc,
  dependencies: [dep_deputy, dep_jansson, dependency('libxxhash').as_system()],
  install: true,
)

subdir('rsh')
subdir('slurm')
