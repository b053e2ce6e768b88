# What users run. mosix-run starts with every job, so it links as little as possible.

lib_cli = static_library('cli',
  'capacity.c',
  'daemon_client.c',
  'human.c',
  'node_list.c',
  'queue_options.c',
  'table.c',
  include_directories: root_inc,
  dependencies: dep_common,
)
dep_cli = declare_dependency(link_with: lib_cli, include_directories: root_inc,
  dependencies: dep_common)

lib_deputy = static_library('deputy',
  'run/advice/pitfalls.c',
  'run/advice/warnings.c',
  'run/caller.c',
  'run/deputy.c',
  'run/deputy_daemon.c',
  'run/deputy_descriptors.c',
  'run/deputy_family.c',
  'run/deputy_input.c',
  'run/deputy_signal.c',
  'run/deputy_stream.c',
  'run/find_program.c',
  'run/home_shm.c',
  'run/mount_edges.c',
  'run/group_witness.c',
  'run/input_peek.c',
  'run/job_start.c',
  'run/open_file.c',
  'run/output_file.c',
  'run/family/proxy.c',
  'run/family/relayed_output.c',
  'run/family/semaphores.c',
  'run/script/script_copy.c',
  'run/script/script_list.c',
  '../job/init/script_digest.c',
  '../job/container/pid_range.c',
  'run/typed_ahead.c',
  'run/user_descriptors.c',
  'run/user_terminal.c',
  'run/user_fd.c',
  'run/user_io.c',
  include_directories: root_inc,
  dependencies: [dep_cli, dep_link],
)
dep_deputy = declare_dependency(link_with: lib_deputy, include_directories: root_inc,
  dependencies: [dep_cli, dep_link])

lib_make = static_library('make', 'make/environment.c', 'make/recipe_line.c', include_directories: root_inc)
dep_make = declare_dependency(link_with: lib_make, include_directories: root_inc)

# The dynamic linker would take a tenth of a job's start, so the deputies are static where that is
# possible. They have only their user's rights. Meson would add the shared libraries of these
# archives, so they are named by their paths.
static_protobuf = cc.find_library('protobuf-c', static: true, required: false)
deputy_linkage = {'dependencies': [dep_make, dep_deputy]}
if static_protobuf.found() and not sanitized and not fuzzing
  archives = [lib_make, lib_deputy, lib_cli, lib_link, lib_common, lib_proto, lib_proto_gen]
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

mosix_run = executable('mosix-run', 'run/main.c', 'run/checkpoint_files.c', 'run/options.c', 'run/replicas.c',
  include_directories: root_inc,
  kwargs: deputy_linkage,
  install: true,
)

dep_jansson = dependency('jansson', version: '>= 2.10').as_system()
dep_curses = dependency('ncursesw', version: '>= 6').as_system()
lib_ctl = static_library('ctl',
  'ctl/async_client.c',
  'ctl/check/cpus.c',
  'ctl/check/firewall.c', 'ctl/check/judge.c', 'ctl/check/old_code.c',
  'ctl/check/users.c',
  'ctl/arguments.c',
  'ctl/progress.c',
  'ctl/check/check.c',
  'ctl/checkpoint.c',
  'ctl/config.c',
  'ctl/steering.c',
  'ctl/explain.c',
  'ctl/help.c',
  'ctl/kill.c',
  'ctl/mfs.c',
  'ctl/migrate.c',
  'ctl/nproc.c',
  'screen/mon_command.c',
  'ctl/cluster_jobs.c',
  'ctl/ended_jobs.c',
  'ctl/show.c',
  'ctl/past/moves.c',
  'ctl/past/past_time.c',
  'ctl/past/usage.c',
  'ctl/wait.c',
  'screen/top_command.c',
  'ctl/requests.c',
  'screen/grid.c',
  'ctl/job_choice.c',
  'ctl/job_fields.c',
  'ctl/jobs_json.c',
  'ctl/waiting_jobs.c',
  'ctl/job_tree.c',
  'screen/live_data.c',
  'screen/mon_bars.c',
  'screen/mon_draw.c',
  'screen/mon_keys.c',
  'screen/mon_labels.c',
  'ctl/node_fields.c',
  'screen/screen.c',
  'ctl/setup/address.c',
  'ctl/setup/edit_settings.c',
  'ctl/setup/init.c',
  'ctl/setup/invite.c',
  'ctl/setup/join.c',
  'ctl/setup/leave.c',
  'ctl/setup/leave_jobs.c',
  'ctl/setup/letter.c',
  'ctl/setup/run_program.c',
  'ctl/setup/steps.c',
  'ctl/setup/join_by_token.c',
  'web/access.c',
  include_directories: root_inc,
  dependencies: [dep_cli, dep_tls, dep_jansson, dep_curses, dep_policy, dep_ckpt],
)
dep_ctl = declare_dependency(link_with: lib_ctl, include_directories: root_inc,
  dependencies: [dep_cli, dep_tls, dep_jansson, dep_curses, dep_policy, dep_ckpt])

mosixctl = executable('mosixctl', 'ctl/main.c', 'web/commands.c', 'web/server.c', 'web/web_command.c',
  c_args: ['-DMOSIX_WEBDIR="@0@"'.format(webdir)],
  include_directories: root_inc,
  dependencies: [dep_ctl, dependency('libmicrohttpd', version: '>= 1.0').as_system()],
  install: true,
)
install_subdir('web/page', install_dir: webdir, strip_directory: true)

# Loaded into make, which has no sanitizer's runtime.
shared_module('mosix-make', 'make/preload.c', 'make/environment.c', 'make/recipe_line.c',
  name_prefix: '',
  override_options: ['b_sanitize=none'],
  c_args: ['-DMOSIX_LIBEXECDIR="@0@"'.format(libexecdir)],
  include_directories: root_inc,
  install: true,
  install_dir: libexecdir,
)

executable('mosix-line', 'make/line_main.c',
  include_directories: root_inc,
  dependencies: [dep_make, dep_deputy],
  install: true,
  install_dir: libexecdir,
)

executable('mosix-deputy', 'deputy/main.c', 'deputy/after_split.c', 'deputy/ties.c',
  include_directories: root_inc,
  kwargs: deputy_linkage,
  install: true,
  install_dir: libexecdir,
)

mosix_make = executable('mosix-make', 'make/main.c',
  c_args: ['-DMOSIX_LIBEXECDIR="@0@"'.format(libexecdir)],
  include_directories: root_inc,
  dependencies: [dep_make, dep_deputy],
  install: true,
)

mosix_batch = executable('mosix-batch',
  'batch/main.c', 'batch/input.c', 'batch/output.c', 'batch/runner.c', 'batch/state_file.c',
  'batch/submit.c', 'batch/output_dir.c', 'batch/review.c', 'batch/shell_line.c',
  'ctl/waiting_jobs.c',
  include_directories: root_inc,
  dependencies: [dep_deputy, dep_jansson, dependency('libxxhash').as_system()],
  install: true,
)
